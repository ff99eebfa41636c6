/*
 * Extragradient methods with uncompressed gossip for variational inequalities. P projects onto the feasible set.
 *
 *     d-eg:      h <- P(W^mixes (x - step F(x)));   x <- P(W^mixes (x - step F(h)))
 *     local-eg:  local times  h <- P(x - step F(x)), x <- P(x - step F(h));   x <- W x
 *
 * Neither method corrects the differences between the operators of the nodes. With a constant step size, x ends near
 * the solution. For d-eg, the distance is proportional to lambda_2^mixes.
 *
 * Sources: Beznosikov, Samokhin, Gasnikov, arXiv:2010.13112; Beznosikov, Dvurechensky, Koloskova, Samokhin, Stich,
 * Gasnikov, NeurIPS 2022, arXiv:2106.08315.
 */
#include "core/method/gossip/gossiping.h"

typedef struct {
    p2p_method_options common;
    int64_t mixes, local; /* one of them is 0 */
    p2p_collective *mix;
    p2p_vec h;
} gossip_eg;

/* ---- d-eg: each pass mixes once */

static p2p_view
d_point(void *instance, p2p_method_context *m)
{
    gossip_eg *self = instance;

    m->draw = 2 * m->round + (m->pass > 0);
    if (m->pass % (size_t)self->mixes != 0)
        return P2P_NO_VECTOR;
    return p2p_view_of(m->pass > 0 ? self->h : m->x);
}

static p2p_status
d_send(void *instance, p2p_method_context *m)
{
    gossip_eg *self = instance;

    if (m->pass % (size_t)self->mixes == 0)
        p2p_vec_combine(self->h, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g));
    return p2p_collective_send(m, self->mix, p2p_view_of(self->h));
}

/* A round has `mixes` gossip passes for h and as many for x. Each series ends with the projection. */
static p2p_status
d_receive(void *instance, p2p_method_context *m)
{
    gossip_eg *self = instance;
    const size_t done = m->pass + 1, mixes = (size_t)self->mixes;
    const p2p_vec z = done == 2 * mixes ? m->x : self->h;

    P2P_TRY(p2p_collective_receive(m, self->mix, z));
    if (done % mixes != 0)
        return P2P_OK;
    return p2p_method_prox(m, m->step, z);
}

/* ---- local-eg: each pass is a half step */

static p2p_view
local_point(void *instance, p2p_method_context *m)
{
    gossip_eg *self = instance;

    m->draw = 2 * m->round * (uint32_t)self->local + (uint32_t)m->pass;
    return p2p_view_of(m->pass % 2 == 0 ? m->x : self->h);
}

/* Even passes extrapolate to h, and odd passes update x. Only the last pass sends. */
static p2p_status
local_send(void *instance, p2p_method_context *m)
{
    gossip_eg *self = instance;
    const p2p_vec z = m->pass % 2 == 0 ? self->h : m->x;

    P2P_TRY(p2pi_prox_step(m, m->step, m->g, z));
    if (m->pass + 1 != 2 * (size_t)self->local)
        return P2P_OK;
    return p2p_collective_send(m, self->mix, p2p_view_of(m->x));
}

static p2p_status
local_receive(void *instance, p2p_method_context *m)
{
    gossip_eg *self = instance;

    return m->pass + 1 == 2 * (size_t)self->local ? p2p_collective_receive(m, self->mix, m->x) : P2P_OK;
}

/* ---- start */

static p2p_status
start(void *instance, p2p_method_context *m)
{
    gossip_eg *self = instance;
    const size_t passes = 2 * (size_t)(self->mixes + self->local);
    const double steps = self->mixes > 0 ? 1 / (double)self->mixes : (double)self->local;

    p2p_method_set_passes(m, passes);
    P2P_TRY(p2pi_mixing_step(m, 0.3, 1, steps));
    P2P_TRY(p2pi_open_plain(m, &self->mix, P2P_ROUTE_GOSSIP, P2P_COLLECTIVE_AGGREGATED));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->h);
}

/* ---- the tables */

static const p2p_stage d_stages[] = { { d_point, d_send, NULL, d_receive } };
static const p2p_stage local_stages[] = { { local_point, local_send, NULL, local_receive } };

#define OPTIONS(key, value, most, help)                                                                              \
    P2PI_OPTION_STEP("step size, below 1/L"), P2PI_OPTIONS_SCHEDULE,                                                 \
        P2PI_INT(#key, value, "1", most, help, gossip_eg, key), P2PI_END
static const p2p_option d_options[] = { OPTIONS(mixes, "4", "127", "number of gossip hops after each update") };
static const p2p_option local_options[] = { OPTIONS(local, "1", "1000000", "number of local steps per round") };

#define ROW(id, help, source)                                                                                        \
    P2PI_METHOD(id##_eg, gossip_eg, mix, #id "-eg", help, source, id##_options,                                      \
                .traits = P2P_METHOD_VI | P2P_METHOD_PROX, .start = start, .compressor = "identity",                 \
                P2PI_STAGES(id##_stages))
ROW(d, "extragradient method over uncompressed gossip; inexact", "arXiv:2010.13112");
ROW(local, "local extragradient steps and gossip, for similar operators; inexact", "arXiv:2106.08315");
