/*
 * The root's part of tree-lbfgs (tree_root.h). With the gradient g at the best point and the L-BFGS inverse Hessian
 * H, the step is p = -H g, cut to the trust radius. Its "gain" is the first-order decrease -g'p, and its "rise"
 * bounds how much of that the curvature takes back. A "trip" is one round trip over the tree, which may also carry a
 * sketch of the Hessian.
 */
#include "core/method/tree/tree_root.h"

#include <math.h>

enum { PROBES = 4 };       /* random vectors used to estimate the trace of H */
enum { FIRST_RADIUS = 4 }; /* relative to |x| */
enum { FRAMING = 2 * 25 }; /* header bytes of the two messages on an edge in one round trip */

p2p_status
p2pi_root_init(p2pi_tree_root *self, p2p_method_context *m, size_t columns, size_t pairs)
{
    if ((self->head = p2p_state_bytes(m, "root", sizeof *self->head)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_doubles_new(m, "root.gradient", 1, &self->gradient));
    return p2pi_inverse_init(&self->inverse, m, columns, pairs);
}

void
p2pi_root_restart(p2pi_tree_root *self, size_t nodes, double point)
{
    *self->head = (p2pi_root_head){ .radius = FIRST_RADIUS * fmax(point, 1), .nodes = nodes };
}

/*
 * Returns true if the step s, with the gradient g at its end, is accepted, and updates H and the trust radius. A
 * rejected step still provides a curvature pair, and shrinks the radius to the minimiser of a parabola fitted along
 * it, kept between 0.1 and 0.5 of its length.
 */
bool
p2pi_root_assess_step(p2pi_tree_root *self, const p2pi_trip_sums *sums, p2pi_hessian_sketch *sketch, p2p_vec s,
                      p2p_vec g)
{
    p2pi_root_head *h = self->head;
    const double gain = -p2pi_inner(self->gradient, s);
    const bool accepts = ++h->trips == 1 || sums->rise <= gain;

    h->radius = accepts ? 4 * h->radius : p2pi_length(s) * fmin(fmax(fabs(gain) / (2 * sums->rise), 0.1), 0.5);
    h->unamortised_bytes = (sketch != NULL ? sums->sketch_bytes : h->unamortised_bytes) - sums->plain_bytes - FRAMING;
    h->sketched = sketch != NULL ? h->trips : h->sketched;
    if (accepts && sketch != NULL) {
        p2pi_inverse_reset(&self->inverse, sketch);
        p2pi_assign(self->gradient, g);
    } else if (isfinite(sums->rise)) {
        p2pi_add(g, -1, self->gradient);
        p2pi_inverse_learn(&self->inverse, s, g);
        p2pi_add(self->gradient, accepts, g);
    }
    return accepts;
}

/*
 * Estimates the trace of H as the mean of z'H z for normal vectors z.
 * Source: Hutchinson, Commun. Stat. Simul. Comput. 18(3), 1989.
 */
static double
trace_of_inverse(const p2pi_tree_root *self, p2p_random random, p2p_vec z, p2p_vec product)
{
    double sum = 0;

    for (size_t i = 0; i < PROBES; i++) {
        p2p_random_normal(&random, z.dim, z.data);
        p2pi_assign(product, z);
        p2pi_inverse_apply(&self->inverse, product);
        sum += fabs(p2pi_inner(z, product));
    }
    return sum / PROBES;
}

/*
 * Compute p and the spacings of the quantisation grids. A spacing s causes a squared error of s^2 / 12 per entry,
 * which is kept at P2PI_TREE_NOISE^2 times the gain in the norm of H or its inverse. The gain falls slowly enough for
 * the grids to hold the next innovations in few bits.
 */
p2pi_spacings
p2pi_root_step(p2pi_tree_root *self, size_t nodes, p2p_random random, p2p_vec p, p2p_vec work)
{
    const double trace = trace_of_inverse(self, random, p, work);
    double *gains = self->head->gains;
    double mean_square;

    p2pi_assign(p, self->gradient);
    p2pi_inverse_apply(&self->inverse, p);
    if (p2pi_is_moderate(p) && p2pi_length(p) > 0)
        p2p_vec_scale(p, -fmin(1, self->head->radius / p2pi_length(p)));
    else
        p2p_vec_zero(p);
    gains[2] = gains[1];
    gains[1] = gains[0];
    gains[0] = fmax(-p2pi_inner(self->gradient, p), P2PI_TREE_NOISE * P2PI_TREE_NOISE * gains[1]);
    mean_square = p2pi_length(p) > 0 ? p2pi_inner(p, p) / (double)p.dim : (double)INFINITY;
    return (p2pi_spacings){ P2PI_TREE_NOISE * sqrt(12 * gains[0] / ((double)nodes * trace)),
                            P2PI_TREE_NOISE * sqrt(12 * fmin(gains[0] / self->inverse.head->trace, mean_square)) };
}

/*
 * Returns true if the plain messages have cost as much as the last sketch, the trips have grown by 40 % since then,
 * and the gain falls by less than a factor of 4 per trip.
 */
bool
p2pi_root_wants_sketch(p2pi_tree_root *self, size_t bytes)
{
    p2pi_root_head *h = self->head;

    h->unamortised_bytes -= (double)bytes;
    return h->unamortised_bytes <= 0 && h->trips > 2 && 5 * h->trips >= 7 * h->sketched &&
           h->gains[0] > h->gains[2] / 16;
}
