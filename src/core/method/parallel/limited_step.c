#include "core/method/parallel/limited_step.h"

#include "core/method/gossip/noisy_step.h"

#include <math.h>
#include <p2popt/unstable/problem_details.h>

/* In units of rms(x_0). The first is that of noisy_step.c. The second was tuned on Fashion-MNIST under attacks. */
static const double shortest = 1.0 / 100, longest = 1.0 / 4;
static const double theta = 0.2; /* movement in a round, in units of r. Tuned on the same runs */

/*
 * Only built-in classifiers have an accuracy. The start of a program may be 0, or differ between the nodes. A part of the
 * model may have only biases, which begin at 0.
 */
bool
p2pi_limited_step_fits(const p2p_context *m)
{
    const bool is_network = (p2p_problem_flags(m->problem) & P2P_PROBLEM_NETWORK) != 0;
    double accuracy;

    if (!is_network || m->setting->noisy_rounds == 0 || m->x.dim != p2p_problem_dim(m->problem))
        return false;
    return p2p_problem_accuracy(m->problem, p2p_view_of(m->x), &accuracy) == P2P_OK;
}

p2p_status
p2pi_limited_step_start(p2pi_limited_step *self, p2p_context *m, double step)
{
    self->factor = p2p_auto_factor(step);
    P2P_TRY(p2p_vector(m, "origin", P2P_OWN, 0, &self->origin));
    return p2p_problem_start(m->problem, self->origin);
}

/* All lengths are norms, because the ratio of two of them is that of their root mean squares. */
double
p2pi_limited_step_size(const p2pi_limited_step *self, const p2p_context *m, p2p_view aggregate)
{
    const p2p_view origin = p2p_view_of(self->origin);
    const double unit = p2p_vec_norm2(origin);
    const double wish = p2pi_noisy_step_wish(p2p_vec_distance(p2p_view_of(m->x), origin), 1, m->round);
    const double r = fmin(fmax(wish, shortest * unit), longest * unit);
    const double step = self->factor * theta * r * m->scheduled / p2p_vec_norm2(aggregate);

    return isfinite(step) ? step : 0;
}
