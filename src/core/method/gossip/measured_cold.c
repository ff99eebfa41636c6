/*
 * The round of COLD for unknown L, in which each node adapts its own step size (measured_step.h). To keep the fixed
 * point independent of the step sizes, a node sends prox_{step r}(y_i) instead of y_i, as in PDFP (Chen, Huang,
 * Zhang, Inverse Problems 29(2), 2013). The weight w_ij of an edge is divided by the larger step size of its two
 * ends. The remaining equations are those of cold.c.
 */
#include "core/method/gossip/cold_state.h"

#include <p2popt/unstable/method_details.h>

/*
 * The measurement of the step size may need the gradient at a probe near x. Such a pass sends nothing, and leaves x
 * as it is.
 */
static p2p_view
at_x_or_probe(void *instance, p2p_method_context *m)
{
    const p2pi_cold *self = instance;

    return p2p_round_rests(m) ? P2P_NO_VECTOR : p2pi_measured_step_ask(&self->step, m, p2p_view_of(m->x));
}

/* Adapt the step size and send prox(y_i), leaving y_i = x_i - step (grad f_i(x_i) + d_i) in m->g. */
static p2p_status
send_prox_of_y(void *instance, p2p_method_context *m)
{
    p2pi_cold *self = instance;
    const p2p_vec y = m->g, sent = self->step.trial;

    if (p2p_round_rests(m))
        return p2pi_send_at_rest(m, self->e, (const float[]){ 0 });
    p2pi_measured_step_measure(&self->step, m, p2p_view_of(m->x));
    if (p2pi_measured_step_probes(&self->step))
        return P2P_OK;
    P2P_TRY(p2pi_measured_step_update(&self->step, m, p2p_view_of(m->x)));
    /* If a restart has lost d_i, estimate it as -grad f_i(x_i). Otherwise this has no effect. */
    p2p_duals_guess(m, self->d, -1, p2p_view_of(m->g));
    p2p_vec_combine3(y, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g), -m->step, p2p_duals_sum(m, self->d));
    /* The tag 1 / step weights the edges, so unlike in cold.c the gain is not divided by the step size. */
    m->dual_gain = self->dual;
    p2p_tag(m, self->e, (const float[]){ p2pi_step_tag(m, 1) });
    p2p_vec_copy(sent, p2p_view_of(y));
    P2P_TRY(p2p_method_prox(m, m->step, sent));
    return p2p_collective_send(m, self->e, p2p_view_of(sent));
}

/*
 * Update d_i and set x_i = prox(y_i - gossip step s_i). The factor `step` offsets the division in the edge weights.
 */
static p2p_status
update_with_weights(void *instance, p2p_method_context *m)
{
    p2pi_cold *self = instance;
    const p2p_view y = p2p_view_of(m->g);

    if (p2p_round_rests(m))
        return p2p_laplacian_into(m, self->e, m->dual_gain, self->d, y, 0, m->g);
    if (p2pi_measured_step_probes(&self->step))
        return P2P_OK;
    P2P_TRY(p2p_laplacian_into(m, self->e, m->dual_gain, self->d, y, -self->gossip * m->step, m->x));
    /* Read the neighbours' step sizes from tag 0, for the next adaptation. */
    p2pi_measured_step_hear(&self->step, m, self->e, 0);
    return p2p_method_prox(m, m->step, m->x);
}

const p2p_stage p2pi_measured_cold_round = {
    .send_point = at_x_or_probe, .send = send_prox_of_y, .receive_point = NULL, .receive = update_with_weights
};
