/*
 * MARINA: the root updates its estimate G by compressed gradient differences, and replaces it in some rounds.
 *
 *     in round 0, and with probability p at all nodes:   send g_i(x) uncompressed;    G = mean
 *     else all workers, or `part` random ones:           send C(g_i(x) - g_i(x'));    G <- G + mean
 *
 * x' is the model of the previous round. Both gradients of a difference use the same minibatch.
 *
 * Source: Gorbunov, Burlachenko, Li, Richtarik, "MARINA: faster non-convex distributed learning with compression",
 * ICML 2021, arXiv:2102.07845.
 */
#include "core/method/parallel/compose.h"

enum { FULL, BATCHES, PARTIAL };

typedef struct {
    p2pi_compose base;
    double p;
    int64_t part;
    p2p_vec G, before, g_before; /* before is x' */
} marina;

/* ---- a round */

static bool
is_dense(const marina *self, const p2p_method_context *m)
{
    return m->round == 0 || p2p_method_bernoulli(m, P2P_NODE_SHARED, 0, self->p);
}

static p2p_view
difference_point(void *instance, p2p_method_context *m)
{
    marina *self = instance;

    if (is_dense(self, m)) {
        m->draw = P2P_ALL_SAMPLES;
        return m->pass == 0 ? P2P_NO_VECTOR : p2pi_model(&self->base, m);
    }
    self->base.absent = self->part > 0 && !p2p_method_sample_participants(m, (size_t)self->part, m->round);
    if (self->base.absent)
        return P2P_NO_VECTOR;
    return m->pass == 0 ? p2p_view_of(self->before) : p2pi_model(&self->base, m);
}

static p2p_status
difference_compute(void *instance, p2p_method_context *m)
{
    marina *self = instance;

    if (is_dense(self, m))
        return P2P_OK;
    if (m->pass == 0)
        p2p_vec_copy(self->g_before, p2p_view_of(m->g));
    else
        p2p_vec_sub(m->g, p2p_view_of(m->g), p2p_view_of(self->g_before));
    return P2P_OK;
}

static p2p_status
difference_send(void *instance, p2p_method_context *m)
{
    marina *self = instance;

    p2p_vec_copy(self->before, p2pi_model(&self->base, m));
    return is_dense(self, m) ? p2p_collective_send(m, self->base.up_dense, p2p_view_of(m->g)) : p2pi_send_up(self, m);
}

static p2p_status
difference_receive(void *instance, p2p_method_context *m)
{
    marina *self = instance;
    const bool dense = is_dense(self, m);

    P2P_TRY(p2p_collective_receive(m, dense ? self->base.up_dense : self->base.up, self->base.out));
    if (!m->root)
        return P2P_OK;
    if (!dense)
        p2p_vec_axpy(self->base.out, 1, p2p_view_of(self->G));
    p2p_vec_copy(self->G, p2p_view_of(self->base.out));
    return P2P_OK;
}

/* ---- automatic parameters */

/*
 * Set the automatic options, and return the step size times L. The theorem for linear convergence has a factor 2,
 * which the theorem for nonconvex problems lacks. vr-marina assumes that each sample has the smoothness constant of
 * its node.
 */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    marina *self = instance;
    double variance = p2pi_omega(c), p = p2pi_payload_share(at, c), senders = (double)at->nodes;

    if (self->base.row.variant == BATCHES) {
        variance = 1 + 2 * variance;
        p = fmin(p, 0.1);
    } else if (self->base.row.variant == PARTIAL) {
        if (self->part == 0)
            self->part = (int64_t)(at->nodes + 1) / 2;
        senders = (double)self->part;
        variance = 1 + variance;
        p = fmin(1, p * senders / (double)at->nodes);
    }
    p2pi_if_auto(&self->p, p);
    return p2pi_tracking_step(at, self->p,
                              (at->convexity > 0 ? 2 : 1) * (1 - self->p) * variance /
                                  (self->p * p2pi_independent_senders(c, senders)));
}

/* ---- start */

static p2p_status
difference_start(void *instance, p2p_method_context *m)
{
    marina *self = instance;

    self->base.gradients = 2;
    P2P_TRY(p2pi_need_gradients(m));
    P2P_TRY(p2pi_check_part(m, self->part));
    P2P_TRY(p2p_collective_open(m, &self->base.up, P2PI_GATHER(NULL)));
    P2P_TRY(p2p_collective_open(m, &self->base.up_dense, P2PI_GATHER("identity")));
    P2P_TRY(p2p_state_vector(m, "G", P2P_STATE_REPLICATED, 0, &self->G));
    P2P_TRY(p2p_state_vector(m, "before", P2P_STATE_REPLICATED, 0, &self->before));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->g_before);
}

/* ---- the tables */

static const p2pi_source source = { .point = difference_point, .compute = difference_compute };
static const p2pi_compose_link uplink = { .start = difference_start,
                                          .send = difference_send,
                                          .receive = difference_receive };

#define P P2PI_FRACTION("p", "auto", "probability of a round without compression", marina, p)

static const p2p_option options[] = { P2PI_STEP, P, P2PI_DOWN_MODE, P2PI_END };
static const p2p_option partial_options[] = {
    P2PI_STEP, P, P2PI_INT("part", "0", "0", NULL, "number of workers per round; 0: half of them", marina, part),
    P2PI_DOWN_MODE, P2PI_END
};

#define ROW(id, name, help, options, words, variant_)                                                                \
    P2PI_ROW(id, marina, name, help, "arXiv:2102.07845", options, P2P_METHOD_EXACT, NULL, .source = &source,         \
             .up = &uplink, .down = &p2pi_down_model, P2PI_NEEDS(P2P_COMPRESSOR_UNBIASED, words), .choose = choose,  \
             .variant = variant_)

ROW(marina, "marina", "MARINA: compressed differences of successive gradients; exact", options, "unbiased", FULL);
ROW(vr_marina, "vr-marina", "marina with minibatches and variance reduction; exact", options, "unbiased", BATCHES);
ROW(pp_marina, "pp-marina", "marina with partial participation; exact", partial_options, "unbiased", PARTIAL);
