/*
 * DASHA: worker i keeps an estimate h_i of its gradient, which its reference vector own_i tracks through compressed
 * updates.
 *
 *     round 0:  h_i = own_i = g_i(x), sent uncompressed.  With init=zero, own_i = 0 and nothing is sent.
 *     later:    send m_i = C(h' - h_i - a (own_i - h_i));  h_i <- h';  own_i <- own_i + m_i
 *     G = mean own_i
 *
 *     dasha           h' = g_i(x)
 *     dasha-page      h' = g_i(x) with probability p at all nodes, else h_i + b_i(x) - b_i(x')
 *     dasha-mvr       h' = b_i(x) + (1 - b) (h_i - b_i(x'))
 *     dasha-sync-mvr  with probability p, h' = own_i = the gradient over `big` samples, uncompressed; else as page
 *
 * b_i is the gradient over a minibatch, which is the same at both points. x' is the model of the previous round.
 *
 * Applying a robust aggregator to the reference vectors gives Byz-DASHA-PAGE (Rammal et al., arXiv:2310.09804).
 *
 * Source: Tyurin, Richtarik, "DASHA: distributed nonconvex optimization with communication compression, optimal
 * oracle complexity, and no client synchronization", ICLR 2023, arXiv:2202.01268.
 */
#include "core/method/parallel/compose.h"

enum { GRAD, PAGE, MVR, SYNC };

typedef struct {
    p2pi_compose base;
    double a, b, p; /* b and p are 0 in rows that do not have them */
    int64_t from_zero, big;
    p2p_vec h, before, scratch; /* before is x' */
    size_t *samples, drawn;     /* the big minibatch; 0 drawn: all samples */
} dasha;

/* ---- source: h' */

static bool
restarts(const dasha *self, const p2p_method_context *m)
{
    return m->round == 0 || p2p_method_bernoulli(m, P2P_NODE_SHARED, 0, self->p);
}

static bool
uses_difference(const dasha *self, const p2p_method_context *m)
{
    return self->base.row.variant != GRAD && !restarts(self, m);
}

static p2p_view
estimate_point(void *instance, p2p_method_context *m)
{
    const dasha *self = instance;

    if (m->pass == 0)
        return uses_difference(self, m) ? p2p_view_of(self->before) : P2P_NO_VECTOR;
    if (restarts(self, m)) {
        m->draw = P2P_ALL_SAMPLES;
        m->samples = self->samples;
        m->sample_count = self->drawn;
    }
    return p2pi_model(&self->base, m);
}

/* The first pass stores b_i(x'), or draws the big minibatch for the second one. */
static p2p_status
estimate_compute(void *instance, p2p_method_context *m)
{
    dasha *self = instance;
    const p2p_run_info *at = m->setting;
    const p2p_batch big = { .samples = m->round > 0 ? (size_t)self->big : 0, .shuffle = at->shuffle };
    const double kept = 1 - self->b;

    if (uses_difference(self, m) && m->pass == 0)
        p2p_vec_copy(self->scratch, p2p_view_of(m->g));
    else if (uses_difference(self, m))
        p2p_vec_combine3(m->g, 1, p2p_view_of(m->g), -kept, p2p_view_of(self->scratch), kept, p2p_view_of(self->h));
    else if (self->base.row.variant == SYNC && m->pass == 0)
        return p2p_problem_batch(m->problem, &big, at->seed, (uint32_t)at->rank, m->round, self->samples,
                                 &self->drawn);
    return P2P_OK;
}

/* ---- uplink */

static p2p_status
change_send(void *instance, p2p_method_context *m)
{
    dasha *self = instance;
    const p2p_view fresh = p2p_view_of(m->g), h = p2p_view_of(self->h), change = p2p_view_of(self->scratch);

    if (self->base.row.variant != GRAD)
        p2p_vec_copy(self->before, p2pi_model(&self->base, m));
    p2p_vec_sub(self->scratch, p2p_collective_memory(m, self->base.up), h);
    p2p_vec_combine3(self->scratch, 1, fresh, -1, h, -self->a, change);
    p2p_vec_copy(self->h, fresh);
    if (m->round == 0 && self->from_zero)
        return P2P_OK;
    if (m->round == 0 || (self->base.row.variant == SYNC && restarts(self, m)))
        return p2p_collective_send(m, self->base.up_dense, fresh);
    return p2p_collective_send_innovation(m, self->base.up, change);
}

/* ---- automatic parameters */

/*
 * Set the automatic options, and return the step size times L. The bounds are for a minibatch of one sample that has
 * the smoothness constant of its node.
 */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    dasha *self = instance;
    const double omega = p2pi_omega(c), n = p2pi_independent_senders(c, (double)at->nodes),
                 k = omega * (2 * omega + 1) / n;
    const double kept = (1 - self->b) * (1 - self->b);

    p2pi_if_auto(&self->a, 1 / (2 * omega + 1));
    switch (self->base.row.variant) {
    case PAGE:
        p2pi_if_auto(&self->p, 0.1);
        return p2pi_tracking_step(at, self->a, 48 * k * (2 - self->p) + 2 * (1 - self->p) / (self->p * n));
    case MVR:
        return p2pi_tracking_step(at, self->a, 96 * k * (kept + 1) + 4 * kept / (self->b * n));
    case SYNC:
        p2pi_if_auto(&self->p, fmin(p2pi_payload_share(at, c), 0.25));
        return p2pi_tracking_step(at, self->a, 24 * k * (1 - self->p) + (1 - self->p) / (n * self->p));
    default:
        return p2pi_tracking_step(at, self->a, 40 * k);
    }
}

/* ---- start */

static p2p_status
estimate_start(void *instance, p2p_method_context *m)
{
    dasha *self = instance;

    self->base.gradients = 2;
    if (self->base.row.variant != GRAD)
        P2P_TRY(p2pi_need_gradients(m));
    if (self->base.row.variant == SYNC && p2p_problem_samples(m->problem) == 0)
        return p2p_fail(P2P_ENOTSUP, "method \"%s\" requires a problem with data samples", m->setting->method);
    if (self->big > 0 && (self->samples = p2p_method_alloc(m, (size_t)self->big * sizeof *self->samples)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2p_state_vector(m, "h", P2P_STATE_LOCAL, 0, &self->h));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->scratch));
    return self->base.row.variant == GRAD ? P2P_OK
                                          : p2p_state_vector(m, "before", P2P_STATE_REPLICATED, 0, &self->before);
}

static p2p_status
change_start(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    P2P_TRY(p2p_collective_open(
        m, &self->up, P2PI_GATHER(NULL, P2PI_REFERENCES(1), .name = "own", .flags = P2P_COLLECTIVE_AGGREGATED)));
    return p2p_collective_open(m, &self->up_dense, P2PI_GATHER("identity", P2PI_REFERENCES(1), .of = self->up));
}

/* ---- the tables */

static const p2pi_source estimate = { .start = estimate_start, .point = estimate_point, .compute = estimate_compute };

static const p2pi_compose_link changes = { .start = change_start, .send = change_send, .updated = p2pi_receive_up };

#define P(help) P2PI_FRACTION("p", "auto", help, dasha, p)
#define B P2PI_FRACTION("b", "0.1", "weight of a new batch", dasha, b)
#define BIG P2PI_INT("big", "64", "1", "1000000", "number of samples in a large minibatch", dasha, big)
#define FIRST                                                                                                        \
    P2PI_STEP,                                                                                                       \
        P2PI_GAIN("a", "(0", "1", "rate at which the reference vector approaches the local estimate", dasha, a),     \
        P2PI_CHOICE("init", "grad", "grad|zero", "initial reference vectors: the gradients, or zero", dasha,         \
                    from_zero)

static const p2p_option dasha_options[] = { FIRST, P2PI_DOWN_MODE, P2PI_END };
static const p2p_option page_options[] = { FIRST, P("probability of a full gradient"), P2PI_DOWN_MODE, P2PI_END };
static const p2p_option mvr_options[] = { FIRST, B, P2PI_DOWN_MODE, P2PI_END };
static const p2p_option sync_options[] = { FIRST, P("probability of a round without compression"), BIG,
                                           P2PI_DOWN_MODE, P2PI_END };

#define ROW(id, name, help, options, traits, variant_)                                                               \
    P2PI_ROW(id, dasha, name, help, "arXiv:2202.01268", options, P2P_METHOD_ROBUST | (traits), NULL,                 \
             .source = &estimate, .up = &changes, .down = &p2pi_down_model,                                          \
             P2PI_NEEDS(P2P_COMPRESSOR_UNBIASED, "unbiased"), .choose = choose, .variant = variant_)

ROW(dasha, "dasha", "DASHA: compressed gradient differences with momentum; exact", dasha_options, P2P_METHOD_EXACT,
    GRAD);
ROW(dasha_page, "dasha-page", "dasha with minibatches, and full gradients with probability p; exact", page_options,
    P2P_METHOD_EXACT, PAGE);
ROW(dasha_mvr, "dasha-mvr", "dasha with momentum variance reduction; inexact", mvr_options, 0, MVR);
ROW(dasha_sync_mvr, "dasha-sync-mvr", "dasha with large minibatches in random rounds; inexact", sync_options, 0,
    SYNC);
