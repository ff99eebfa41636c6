/*
 * Normalised averaging (FedNova) for rounds of fixed duration, in which the nodes complete different numbers of local
 * steps (paced_steps.h). If node i moves from x to y_i, and its "work" a_i is the sum of its step sizes,
 *
 *     direction = mean ((x - y_i) / a_i) / mean (1 / a_i)
 */
#include "core/method/parallel/paced_steps.h"

#include <math.h>

/* Returns 1 / number, or 0 if the number is so small that its inverse might overflow a float. */
static double
inverse(double number)
{
    return number > 1e-35 ? 1 / number : 0;
}

/* ---- local steps */

void
p2pi_paced_draw(const p2pi_paced *self, p2p_method_context *m)
{
    m->draw = (uint32_t)fmod(self->steps, P2P_ALL_SAMPLES);
}

/* Adds this step, shortened to at most limit * duration, to the round's work a_i. Returns whether it is the last. */
int
p2pi_paced_count(p2pi_paced *self, const p2p_method_context *m)
{
    const p2p_local_step step = p2p_method_local_step(m);

    self->shortening = self->limit > 0 ? fmin(1, self->limit * step.duration) : 1;
    self->size = step.size;
    self->work = (m->pass > 0 ? self->work : 0) + self->shortening * self->size;
    self->steps++;
    return step.last;
}

/* ---- the merge */

p2p_status
p2pi_paced_send_up(p2pi_paced *self, p2p_method_context *m)
{
    const double weight = inverse(self->work);

    p2p_vec_scale(m->g, weight);
    p2p_vec_convert(self->weight, (p2p_view){ &weight, 1, P2P_F64 });
    return p2p_collective_send(m, self->up, p2p_view_of(self->weight));
}

p2p_status
p2pi_paced_receive_up(p2pi_paced *self, p2p_method_context *m)
{
    return p2p_collective_receive(m, self->up, self->weight);
}

p2p_status
p2pi_paced_send_down(p2pi_paced *self, p2p_method_context *m)
{
    return self->down != NULL ? p2p_collective_send(m, self->down, p2p_view_of(self->weight)) : P2P_OK;
}

p2p_status
p2pi_paced_receive_down(p2pi_paced *self, p2p_method_context *m)
{
    return self->down != NULL ? p2p_collective_receive(m, self->down, self->weight) : P2P_OK;
}

void
p2pi_paced_scale(const p2pi_paced *self, p2p_vec mean)
{
    double weight;

    p2p_vec_convert((p2p_vec){ &weight, 1, P2P_F64 }, p2p_view_of(self->weight));
    p2p_vec_scale(mean, inverse(weight));
}

/* ---- start */

bool
p2pi_paced_needs_limit(const p2p_method_options *options, const p2p_run_info *at)
{
    return p2p_is_auto(options->step) && at->smoothness > 0;
}

p2p_status
p2pi_paced_limit(p2pi_paced *self, p2p_method_context *m, int64_t tau)
{
    self->limit = tau != P2P_AUTO_INT ? (double)tau : 0;
    if (self->limit > 0 && (p2p_problem_flags(m->problem) & P2P_PROBLEM_PSEUDO_GRADIENT))
        return p2p_fail(P2P_ENOTSUP,
                        "method \"%s\": tau=%lld cannot limit the steps that the application takes: remove tau",
                        m->setting->method, (long long)tau);
    return P2P_OK;
}

/* The weights 1 / a_i travel by the same route as the nodes' vectors, so that both means cover the same nodes. */
p2p_status
p2pi_paced_open(p2pi_paced *self, p2p_method_context *m, p2p_route route)
{
    p2p_collective_config config = { .route = route, .compressor = "identity", .dim = 1 };

    config.flags = route == P2P_ROUTE_ALL_REDUCE ? P2P_COLLECTIVE_SUMMED : 0;
    P2P_TRY(p2p_state_scalar(m, "steps", P2P_STATE_LOCAL, &self->steps));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 1, &self->weight));
    P2P_TRY(p2p_collective_open(m, &self->up, &config));
    if (route == P2P_ROUTE_ALL_REDUCE || m->setting->roots > 1)
        return P2P_OK;
    config.route = P2P_ROUTE_BROADCAST;
    return p2p_collective_open(m, &self->down, &config);
}
