/*
 * scaffnew (ProxSkip): local steps with a control variate. The nodes average their models in random rounds.
 *
 *     y = x - lr (g_i(x) - h)
 *     with probability p, at all nodes:  x <- mean y,  h <- h + (p / lr)(x - y);   else x <- y
 *
 * The sum of all h is 0. A node sends y - (lr / p) h, so the next mean restores this sum after a node has failed.
 *
 * Mishchenko, Malinovsky, Stich, Richtarik, ICML 2022, arXiv:2202.09357.
 */
#include "core/method/automatic.h"

#include <math.h>

typedef struct {
    p2p_method_options common;
    double p;

    p2p_collective *mean;
    p2p_vec y, h;
} scaffnew;

/* ---- a round */

static bool
averages(const scaffnew *self, const p2p_method_context *m)
{
    p2p_random r = p2p_random_open(m->setting->seed, P2P_NODE_SHARED, m->round, P2P_STREAM_SHARED);
    uint32_t word;

    p2p_random_words(&r, 1, &word);
    return ldexp(word >> 8, -24) < self->p;
}

static p2p_status
scaffnew_send(void *instance, p2p_method_context *m)
{
    scaffnew *self = instance;

    p2p_vec_combine3(self->y, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g), m->step, p2p_view_of(self->h));
    if (!averages(self, m))
        return P2P_OK;
    p2p_vec_combine(m->g, 1, p2p_view_of(self->y), -m->step / self->p, p2p_view_of(self->h));
    return p2p_collective_send(m, self->mean, p2p_view_of(m->g));
}

static p2p_status
scaffnew_receive(void *instance, p2p_method_context *m)
{
    scaffnew *self = instance;
    const double a = self->p / m->step;

    if (!averages(self, m)) {
        p2p_vec_copy(m->x, p2p_view_of(self->y));
    } else {
        P2P_TRY(p2p_collective_receive(m, self->mean, m->x));
        p2p_vec_combine3(self->h, 1, p2p_view_of(self->h), a, p2p_view_of(m->x), -a, p2p_view_of(self->y));
    }
    return P2P_OK;
}

/* ---- start */

static p2p_status
scaffnew_start(void *instance, p2p_method_context *m)
{
    scaffnew *self = instance;

    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    p2pi_if_auto(&self->p, p2pi_averaging_probability(m->setting));
    P2P_TRY(p2p_method_auto_step(m, 1, 2));
    P2P_TRY(p2pi_open_plain(m, &self->mean, P2P_ROUTE_ALL_REDUCE, 0));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->y));
    return p2p_state_vector(m, "h", P2P_STATE_LOCAL, 0, &self->h);
}

/* ---- the tables */

static const p2p_stage stages[] = { { p2pi_at_x, scaffnew_send, NULL, scaffnew_receive } };

static const p2p_option scaffnew_options[] = {
    P2PI_OPTION(P2P_OPT_STEP, "step|lr", "auto", "(0", NULL, "step size, at most 1/L", p2p_method_options, step),
    P2PI_FRACTION("p", "auto", "probability of averaging in a round", scaffnew, p), P2PI_END
};

P2PI_METHOD(scaffnew, scaffnew, mean, "scaffnew",
            "ProxSkip: local steps with a control variate, averaging in random rounds; exact", "arXiv:2202.09357",
            scaffnew_options, .traits = P2P_METHOD_EXACT, .start = scaffnew_start, P2PI_STAGES(stages),
            .compressor = "identity");
