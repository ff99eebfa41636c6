/*
 * Average consensus with compressed messages. There is no objective: all x_i converge to the mean of the x_i(0).
 *
 *     choco-gossip:  q_i = C(x_i - e_i) -> sent;  e_j <- e_j + q_j;  x_i <- x_i - gossip sum_j w_ij (e_i - e_j)
 *     dyna-gossip:   the same with C = s_k Q(. / s_k), s_{k+1} = decay s_k
 *
 * The sum of all x_i is constant, for any compression error. x_i is x_i(0) minus the flows over its edges, so a node
 * that fails removes only its own value from the sum. The dual variables of cold would only slow the consensus.
 * This also holds on a time-varying graph, whose columns of W sum to 1. Test: auto-average-survives-restarts.
 *
 * Sources: Koloskova, Stich, Jaggi, ICML 2019, arXiv:1902.00340; the range of dyna-gossip: arXiv:2105.06697.
 */
#include "core/method/gossip/gossiping.h"

#include <math.h>

typedef struct {
    p2p_method_options common;
    double gossip, decay, scale;
    p2p_collective *e;
    p2p_vec own; /* x_i(0) */
    p2p_duals *flows;
} consensus;

/* ---- a round */

static p2p_status
consensus_send(void *instance, p2p_method_context *m)
{
    consensus *self = instance;

    p2pi_flows_settle(m, self->flows, self->own, m->x);
    return p2p_collective_send(m, self->e, p2p_view_of(m->x));
}

/* Add this round's exchange to the flows, and set x = own - flows. */
static p2p_status
consensus_receive(void *instance, p2p_method_context *m)
{
    consensus *self = instance;
    const p2p_status st = p2p_collective_laplacian(m, self->e, self->gossip, self->flows, P2PI_UNWANTED(m));

    p2pi_flows_settle(m, self->flows, self->own, m->x);
    return st;
}

/* ---- automatic parameters */

/*
 * A scaled compressor reports its own contraction. Scaling turns a high-variance compressor into a contractive one,
 * which then takes the gain for biased compressors. beta is the largest eigenvalue of I - W.
 */
static p2p_status
choose_gossip(consensus *self, p2p_method_context *m, p2pi_compression *c)
{
    p2p_status st = p2pi_scaled_class_of(m, c);

    if (st != P2P_OK || c->loss == P2PI_EXACT || c->loss == P2PI_LOW_VARIANCE) {
        p2pi_if_auto(&self->gossip,
                     c->loss == P2PI_EXACT && m->setting->beta > 0 ? fmin(1, 1 / m->setting->beta) : 0.5);
        return st;
    }
    p2pi_biased_gossip(m, c, &self->gossip);
    return p2pi_need_spectral_gap(m, "gossip");
}

/* ---- start */

static p2p_status
make_state(consensus *self, p2p_method_context *m, unsigned flags)
{
    P2P_TRY(p2pi_check_gossip(m, self->gossip));
    P2P_TRY(p2p_state_vector(m, "own", P2P_STATE_LOCAL, 0, &self->own));
    P2P_TRY(p2p_duals_new(m, "given", &self->flows));
    return p2pi_open_references(m, "e", 1, flags, &self->e);
}

static p2p_status
choco_start(void *instance, p2p_method_context *m)
{
    consensus *self = instance;
    p2pi_compression c = { .flags = 0 };

    if (p2p_is_auto(self->gossip))
        P2P_TRY(choose_gossip(self, m, &c));
    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    return make_state(self, m, c.flags);
}

/*
 * The range must shrink more slowly than the disagreement, whose rate is about gossip times the spectral gap. As that
 * is an estimate, a range with automatic decay may widen again (P2P_COLLECTIVE_WIDENS).
 */
static p2p_status
dyna_start(void *instance, p2p_method_context *m)
{
    consensus *self = instance;

    p2pi_if_auto(&self->gossip, 0.3);
    P2P_TRY(make_state(self, m, p2p_is_auto(self->decay) ? P2P_COLLECTIVE_WIDENS : 0));
    if (p2p_is_auto(self->decay)) {
        P2P_TRY(p2pi_need_spectral_gap(m, "decay"));
        self->decay = 1 - 0.7 * fmin(self->gossip * m->setting->gap, 0.1);
    }
    if (p2p_is_auto(self->scale))
        P2P_TRY(p2p_method_agree_max(m, &self->scale));
    return p2p_collective_set_range(m, self->e, &self->scale, self->decay);
}

static void
initial(void *instance, p2p_method_context *m)
{
    consensus *self = instance;

    p2p_vec_copy(self->own, p2p_view_of(m->x));
    if (p2p_is_auto(self->scale))
        self->scale = 2 * p2p_vec_norminf(p2p_view_of(m->x));
}

/* ---- options and vtables */

static const p2p_stage stages[] = { { NULL, consensus_send, NULL, consensus_receive } };
static const p2p_option choco_options[] = { P2PI_OPTION_GOSSIP(consensus), P2PI_END };
static const p2p_option dyna_options[] = { P2PI_OPTION_GOSSIP(consensus), P2PI_OPTIONS_RANGE(consensus, "auto"),
                                           P2PI_END };

#define ROW(id, help, source, traits_, compressor_)                                                                  \
    P2PI_METHOD(id##_gossip, consensus, e, #id "-gossip", help, source, id##_options,                                \
                .traits = P2P_METHOD_CONSENSUS | P2P_METHOD_EXACT | (traits_), .start = id##_start,                  \
                .initial = initial, .compressor = compressor_, P2PI_STAGES(stages))
ROW(choco, "CHOCO-Gossip: average consensus with compressed messages", "arXiv:1902.00340", P2P_METHOD_ROBUST, NULL);
ROW(dyna, "average consensus with one bit per entry in a shrinking range", "arXiv:2105.06697", P2P_METHOD_RANGE,
    "binary");
