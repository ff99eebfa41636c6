/*
 * Estimates the strong convexity constant mu, on which the optimal momentum depends, during the run (measured_mu.h).
 * The secants are computed in cache-sized blocks.
 *
 * q estimates step * mu from the curvature (x - X)'(g - G) / |x - X|^2, where X and G are exponential moving
 * averages of the iterate x and its gradient g.
 */
#include "core/method/gossip/measured_mu.h"

#include "core/method/first_step.h"
#include "core/method/method_steps.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>
#include <sys/param.h>

p2p_status
p2pi_measured_mu_start(p2pi_measured_mu *self, p2p_method_context *m)
{
    P2P_TRY(p2p_state_scalar(m, "step-mu", P2P_STATE_LOCAL, &self->q));
    P2P_TRY(p2p_state_scalar(m, "measures-mu", P2P_STATE_LOCAL, &self->begun));
    P2P_TRY(p2p_state_vector(m, "mean-point", P2P_STATE_LOCAL, 0, &self->x));
    return p2p_state_vector(m, "mean-gradient", P2P_STATE_LOCAL, 0, &self->g);
}

/* Entries per block. Blocks of four vectors of doubles fit in the L1 cache together. */
enum { PIECE = 1024 };

typedef struct {
    double size, moved; /* |x| and |x - X| */
    double bend;        /* (x - X)'(g - G) */
} secant;

/* Replaces hypot, whose last bit depends on the platform. */
static double
join_norms(double a, double b)
{
    return p2p_vec_norm2((p2p_view){ (const double[]){ a, b }, 2, P2P_F64 });
}

/* To save two vectors, the means hold x - X and g - G until the last lines make them means again. */
static void
update_piece(p2p_vec mean_x, p2p_vec mean_g, p2p_view x, p2p_view g, double kept, secant *sums)
{
    const p2p_view dx = p2p_view_of(mean_x), dg = p2p_view_of(mean_g);

    sums->size = join_norms(sums->size, p2p_vec_norm2(x));
    sums->moved = join_norms(sums->moved, p2p_vec_distance(x, dx));
    p2p_vec_sub(mean_x, x, dx);
    p2p_vec_sub(mean_g, g, dg);
    sums->bend += p2p_vec_dot(dx, dg);
    p2p_vec_combine(mean_x, 1, x, -kept, dx);
    p2p_vec_combine(mean_g, 1, g, -kept, dg);
}

/*
 * The first call only initialises the means. A drift within rounding error is ignored, and the first measurement is
 * adopted in full.
 */
void
p2pi_measured_mu_update(p2pi_measured_mu *self, const p2p_method_context *m, p2p_view x, double damping,
                        double mixing)
{
    const double kept = self->begun ? 1 - damping : 0;
    secant s = { 0 };

    for (size_t from = 0; from < x.dim; from += PIECE) {
        const size_t n = MIN(PIECE, x.dim - from);
        const p2p_view piece_of_x = { (const char *)x.data + from * p2p_dtype_size(x.type), n, x.type };

        update_piece(p2pi_slice(self->x, from, n), p2pi_slice(self->g, from, n), piece_of_x,
                     p2p_view_of(p2pi_slice(m->g, from, n)), kept, &s);
    }
    if (self->begun && s.moved > P2PI_POINT_ROUNDINGS * p2p_dtype_epsilon(x.type) * s.size) {
        const double q = fmin(1, fmax(0, m->step * s.bend / s.moved / s.moved));

        self->q += (self->q > 0 ? fmin(damping, mixing) : 1) * (q - self->q);
    }
    self->begun = 1;
}

/* Averages q with the estimates that the neighbours attached to their messages. */
void
p2pi_measured_mu_hear(p2pi_measured_mu *self, p2p_method_context *m, const p2p_collective *c, size_t tag)
{
    float tags[P2P_TAGS_MAX];
    size_t heard = 0;

    for (; p2p_tags_of(m, c, heard, tags); heard++)
        self->q += (double)tags[tag];
    self->q /= (double)heard + 1;
}
