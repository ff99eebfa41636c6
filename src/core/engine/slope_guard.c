/*
 * Keeps a robust minimisation without a preconditioner from ending above the loss of its initial point x_0.
 *
 * Clipping leaves a bias b in the aggregated gradient R, which moves the fixed point by H^-1 b. Along flat
 * directions, that harm is unbounded. The guard therefore assumes the worst case along one direction,
 * u = (y - x_0) / |y - x_0|: it raises the slope of R by the margin by which the slope of any n - f clipped gradients
 * can exceed it. This amounts to a ridge penalty around x_0 that vanishes if the sites agree. It is applied
 * implicitly, which is stable at any size:
 *
 *     k = 1 / (1 + step margin / |y - x_0|);  x' = prox_{k step}(x_0 + k (y - step R - x_0))
 *
 * At an unconstrained fixed point, the honest loss, weighted by the clipping factors, thus has no positive slope
 * along u. If it is convex, x is no worse than x_0. Nothing is guaranteed before a fixed point is reached.
 */
#include <p2popt/unstable/method_details.h>

#include "core/aggregate/aggregator_family.h"
#include "core/engine/part.h"

#include <math.h>

p2p_status
p2p_slope_guard_start(p2p_method_context *m)
{
    p2pi_part *part = p2pi_part_of(m);

    if (!m->setting->robust || m->setting->roots != m->setting->nodes)
        return P2P_OK;
    P2P_TRY(p2p_state_vector(m, "x0", P2P_STATE_LOCAL, 0, &part->origin));
    p2p_vec_copy(part->origin, p2p_view_of(m->x));
    return P2P_OK;
}

/* Returns the lambda for which `aggregate` + lambda (y - x_0) has the raised slope. */
static double
ridge_of(p2p_method_context *m, p2p_view y, p2p_view aggregate)
{
    const p2pi_part *part = p2pi_part_of(m);
    const p2pi_screening *screening = &part->comm.screening;

    if (part->origin.data == NULL || part->coordinates != NULL || screening->precond != NULL)
        return 0;
    p2p_vec_sub(m->g, y, p2p_view_of(part->origin));
    const double distance = p2p_vec_norm2(p2p_view_of(m->g));

    if (!isnormal(distance))
        return 0;
    p2p_vec_scale(m->g, 1 / distance);
    return p2pi_aggregator_slope_margin(screening->rule, aggregate, p2p_view_of(m->g)) / distance;
}

/*
 * Replace the gradient R in `next` by (y - step R + step ridge x_0) / (1 + step ridge), a proximal step for a ridge
 * penalty around x_0. Returns the effective step size.
 */
double
p2p_slope_guard_step(p2p_method_context *m, p2p_view y, double step, p2p_vec next)
{
    const double kept = 1 / (1 + step * ridge_of(m, y, p2p_view_of(next)));

    p2p_vec_axpby(next, 1, y, -step);
    if (!(kept < 1))
        return step;
    p2p_vec_axpby(next, 1 - kept, p2p_view_of(p2pi_part_of(m)->origin), kept);
    return kept * step;
}
