/*
 * COLD is the primal-dual form of NIDS with innovation compression: nodes send only the compressed difference from a
 * reference vector e_j, of which the sender and its neighbours keep identical copies.
 *
 *     y_i = x_i - step (grad f_i(x_i) + d_i)
 *     e_j <- e_j + C(y_j - e_j)                   for j = i and every neighbour j, which sends C(y_j - e_j)
 *     s_i = sum_j w_ij (e_i - e_j)
 *     d_i <- d_i + (dual / step) s_i              by default, dual = gossip for unbiased C
 *     x_i <- prox_{step r}(y_i - gossip s_i)
 *
 * Dyna-COLD quantises within a shrinking range, C = scale_k Q(. / scale_k). By default each message uses the smallest
 * range that contains y_j - e_j. Setting the option decay or scale selects the paper's schedule scale_{k+1} = decay
 * scale_k, whose decay is derived from mu and is often far too pessimistic.
 *
 * See measured_cold.c for the round with unknown L, and cold_parameters.c for the automatic step size, gains and
 * range. doc/THEORY.md proves that the round below converges linearly for small enough gains.
 *
 * Source: Zhang, You, Xie, "Innovation compression for communication-efficient distributed optimization with linear
 * convergence", IEEE TAC 68(11), 2023, arXiv:2105.06697.
 */
#include "core/method/gossip/cold_state.h"

#include <p2popt/unstable/method_details.h>

/* ---- a round. m->g is grad f_i(x_i) at first, and then holds y_i */

static p2p_status
send_y(void *instance, p2p_method_context *m)
{
    const p2pi_cold *self = instance;
    const p2p_vec y = m->g;

    /*
     * Not in the paper: after a restart without a checkpoint, d_i = 0 would lead the node to its own optimum. So it
     * guesses d_i = -grad f_i(x_i). Test: a_node_without_its_duals_guesses_them.
     */
    p2p_duals_guess(m, self->d, -1, p2p_view_of(m->g));
    /* y_i = x_i - step (grad f_i(x_i) + d_i) */
    p2p_vec_combine3(y, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g), -m->step, p2p_duals_sum(m, self->d));
    /* The gain of d is set here, because it may travel with the message. */
    m->dual_gain = self->dual / m->step;
    /* e_i <- e_i + C(y_i - e_i), at this node and at its neighbours */
    return p2p_collective_send(m, self->e, p2p_view_of(y));
}

static p2p_status
update_d_and_x(void *instance, p2p_method_context *m)
{
    const p2pi_cold *self = instance;
    const p2p_view y = p2p_view_of(m->g);

    /*
     * d_i <- d_i + (dual / step) s_i and x_i <- y_i - gossip s_i, in the pass that sums s_i = sum_j w_ij (e_i - e_j)
     */
    P2P_TRY(p2p_laplacian_into(m, self->e, m->dual_gain, self->d, y, -self->gossip, m->x));
    /* x_i <- prox_{step r}(x_i) */
    return p2p_method_prox(m, m->step, m->x);
}

static const p2p_stage paper_round = {
    .send_point = p2pi_at_x, .send = send_y, .receive_point = NULL, .receive = update_d_and_x
};

/* ---- start */

/*
 * Choose the round, and open e and d. flags: those of e that the compressor or the range needs. With an adaptive step
 * size, P2P_COLLECTIVE_RESTARTS enables preconditioning. With a fixed one, P2P_COLLECTIVE_AGGREGATED lets the
 * configured aggregator replace the weighted mean.
 */
static p2p_status
start(p2pi_cold *self, p2p_method_context *m, unsigned flags)
{
    p2p_collective_config e = { .size = sizeof e, .name = "e", .memory = P2P_MEMORY_REFERENCE, .rate = 1, .gain = 1 };

    P2P_TRY(p2pi_check_gains(m, self->gossip, self->dual));
    if (p2pi_step_is_measured(&self->step)) {
        self->round = (p2pi_chosen_round){ &p2pi_measured_cold_round, self };
        e.tags = 1; /* 1 / step, which weights the edges */

        /*
         * P2P_COLLECTIVE_WIDENS marks a range that follows `decay`. It would not fit after a change of variables, so
         * preconditioning is disabled. Test: a_range_with_a_decay_refuses_restarts.
         */
        e.flags = flags | P2P_COLLECTIVE_WEIGHTED | (flags & P2P_COLLECTIVE_WIDENS ? 0 : P2P_COLLECTIVE_RESTARTS);
    } else {
        self->round = (p2pi_chosen_round){ &paper_round, self };
        e.flags = flags | P2P_COLLECTIVE_AGGREGATED;
    }
    P2P_TRY(p2p_collective_open(m, &self->e, &e));
    return p2p_duals_new(m, "d", &self->d);
}

/* An adaptive step size depends on norms of the whole vector, so only a fixed one allows splitting it into chunks. */
static p2p_status
cold_start(void *instance, p2p_method_context *m)
{
    p2pi_cold *self = instance;
    unsigned flags;

    P2P_TRY(p2pi_cold_parameters(self, m, &flags));
    if (!p2pi_step_is_measured(&self->step))
        m->separable = P2P_SEPARABLE_BY_ENTRIES;
    return start(self, m, flags);
}

/* With P2P_COLLECTIVE_OWN_RANGE each message carries its range, so there is no schedule to set up. */
static p2p_status
dyna_cold_start(void *instance, p2p_method_context *m)
{
    p2pi_cold *self = instance;
    unsigned flags;

    P2P_TRY(p2pi_dyna_cold_parameters(self, m, &flags));
    P2P_TRY(start(self, m, flags));
    if (flags & P2P_COLLECTIVE_OWN_RANGE)
        return P2P_OK;
    if (self->measures_scale)
        P2P_TRY(p2p_method_agree_max(m, &self->scale));
    /* scale_{k+1} = decay scale_k */
    return p2p_collective_set_range(m, self->e, &self->scale, self->decay);
}

/* ---- options and vtables */

P2PI_FORWARD_STAGES(p2pi_cold, stages);

#define STEP(limit) P2PI_OPTION_STEP("step size, below " limit)
#define GAINS P2PI_OPTIONS_GAINS(p2pi_cold)
#define RANGE P2PI_OPTIONS_AUTO_SCHEDULE, P2PI_OPTIONS_RANGE(p2pi_cold, "auto")
static const p2p_option cold_options[] = { STEP("2/L"), P2PI_OPTIONS_AUTO_SCHEDULE, GAINS, P2PI_OPTION_REGULARISER,
                                           P2PI_END };
static const p2p_option dyna_cold_options[] = { STEP("2/L"), GAINS, RANGE, P2PI_OPTION_REGULARISER, P2PI_END };

#define ROW(id, name, help, source, traits_, compressor_)                                                            \
    P2PI_METHOD(id, p2pi_cold, e, name, help, source, id##_options,                                                  \
                .traits = P2P_METHOD_EXACT | P2P_METHOD_PROX | P2P_METHOD_SKIPS_STRAGGLERS | P2PI_METHOD_SCALES |    \
                          (traits_),                                                                                 \
                .start = id##_start, .initial_point = p2pi_cold_initial_point, .initial = p2pi_cold_initial,         \
                .compressor = compressor_, P2PI_STAGES(stages))
#define GUARANTEE                                                                                                    \
    "linear convergence is proved for small enough gains (gossip, dual), but the automatic ones are usually larger"
ROW(cold, "cold", "COLD: exact, with a contractive or unbiased compressor; " GUARANTEE, "arXiv:2105.06697", 0, NULL);
ROW(dyna_cold, "dyna-cold", "Dyna-COLD: exact, with one bit per entry in a shrinking range; " GUARANTEE,
    "arXiv:2105.06697", P2P_METHOD_RANGE, "binary");
