/*
 * Newton's method on any graph. Each node tracks the mean gradient in t and the mean Hessian in H.
 *
 *     t <- mix(t + g_i(x) - previous g_i)
 *     H <- mix(H + X_i(x) - previous X_i)      X_i is the Hessian of f_i; compressed differences are sent
 *     x <- mix(x - step (H + shift I)^-1 t)    trust_region.h chooses the shift
 *
 * Each mixing step takes `hops` hops, and t and H are sent together. A node stores the flows of t and H over each
 * edge, so both track the means of the remaining nodes after a failure. Hessians are scaled as described in
 * common_scale.h.
 *
 * Source: Liu, Zhang, So, Ling, IEEE TSIPN 9, 2023, arXiv:2210.00184. p2popt-methods-gossip(7) describes our additions.
 */
#include "core/method/gossip/chebyshev.h"
#include "core/method/matrices.h"
#include "core/method/newton/common_scale.h"
#include "core/method/newton/trust_region.h"

/* hops=auto aims to reduce the disagreement between the nodes by this factor. */
static const double MIXING_TARGET = 0.02;
/* Below this mixing rate, one hop counts as an exact mean. */
static const double EXACT_RATE = 1e-6;
/* Compression errors up to which a compressor counts as fine, and as lossless. */
static const double FINE_ERROR = 1e-3, LOSSLESS_ERROR = 1e-12;

enum { DIM_MAX = 4096, HOPS_MAX = 80 };

typedef struct {
    p2pi_chebyshev mixing;
    p2p_duals *flows;
    p2p_vec mean; /* the term of this node minus the flows */
} tracker;

typedef struct {
    p2p_method_options common;
    int64_t hops;
    double gossip;
    tracker t, H;
    p2pi_chebyshev x;
    size_t t_from, t_end, x_from; /* passes that mix t and H, and the first pass that mixes x */
    bool lossy;
    p2p_vec X; /* the last Hessian of this node; 0: there is none yet */
    p2pi_common_scale scale;
    p2pi_trust_region region;
} newton_tracking;

/* ---- a round */

static p2p_view
point(void *instance, p2p_method_context *m)
{
    const newton_tracking *self = instance;

    return m->pass == self->t_from ? p2pi_at_x(instance, m) : P2P_NO_VECTOR;
}

/*
 * Each new Hessian brings new compression errors, which hide the small eigenvalues. The interval between Hessians
 * therefore grows with the round, so that the errors have time to vanish with any compressor.
 */
static bool
needs_hessian(const newton_tracking *self, uint32_t round)
{
    uint32_t interval = 1;

    while (self->lossy && interval <= round / 8 && interval < 256)
        interval *= 2;
    return round % interval == 0 || p2p_vec_norminf(p2p_view_of(self->X)) == 0;
}

static p2p_status
send_trackers(newton_tracking *self, p2p_method_context *m)
{
    if (m->pass == self->t_from) {
        p2pi_common_scale_update(&self->scale);
        if (needs_hessian(self, m->round))
            P2P_TRY(p2pi_common_scale_hessian(&self->scale, m, self->region.matrix, self->X));
        p2pi_flows_settle(m, self->H.flows, self->X, self->H.mean);
        p2pi_flows_settle(m, self->t.flows, m->g, self->t.mean);
    }
    P2P_TRY(p2p_collective_send(m, self->t.mixing.mix, p2p_view_of(self->t.mean)));
    return p2p_collective_send(m, self->H.mixing.mix, p2p_view_of(self->H.mean));
}

/* The nodes agree on the scale at the beginning of round 0. Later rounds repeat it once, for nodes that join. */
static bool
sends_scale(const newton_tracking *self, const p2p_method_context *m)
{
    return m->round == 0 ? m->pass < self->t_from : m->pass == self->t_from;
}

static p2p_status
send_hop(void *instance, p2p_method_context *m)
{
    newton_tracking *self = instance;

    if (sends_scale(self, m))
        P2P_TRY(p2p_collective_send(m, self->scale.gossip, p2p_view_of(self->scale.curvature)));
    if (m->pass >= self->x_from)
        P2P_TRY(p2p_collective_send(m, self->x.mix, p2p_view_of(m->x)));
    if (m->pass >= self->t_from && m->pass < self->t_end)
        return send_trackers(self, m);
    return P2P_OK;
}

static p2p_status
track(tracker *self, p2p_method_context *m, size_t hop)
{
    const p2p_status st = p2pi_chebyshev_receive(&self->mixing, m, hop, self->mean);

    p2p_duals_blend(m, self->flows, 1, self->mixing.d, 1);
    return st;
}

/* x <- x - step S (H + shift I)^-1 S t, where H is the tracked Hessian under the common diagonal scaling S. */
static p2p_status
newton_step(newton_tracking *self, p2p_method_context *m)
{
    const p2p_vec v = self->t.mean;

    p2pi_common_scale_apply(&self->scale, v);
    P2P_TRY(p2pi_trust_region_solve(&self->region, m->round, p2p_view_of(self->H.mean), v));
    p2pi_common_scale_apply(&self->scale, v);
    p2p_vec_axpy(m->x, -m->step, p2p_view_of(v));
    return P2P_OK;
}

static p2p_status
receive_hop(void *instance, p2p_method_context *m)
{
    newton_tracking *self = instance;

    if (sends_scale(self, m))
        p2pi_common_scale_receive(&self->scale, m);
    if (m->pass >= self->x_from)
        P2P_TRY(p2pi_chebyshev_receive(&self->x, m, m->pass - self->x_from, m->x));
    if (m->pass < self->t_from || m->pass >= self->t_end)
        return P2P_OK;
    P2P_TRY(track(&self->t, m, m->pass - self->t_from));
    P2P_TRY(track(&self->H, m, m->pass - self->t_from));
    return m->pass + 1 == self->t_end ? newton_step(self, m) : P2P_OK;
}

/* ---- automatic parameters */

/*
 * Chebyshev mixing amplifies compression errors, so compressed Hessians are mixed by plain gossip. If a single hop
 * gives the exact means, all nodes compute the same update, or almost the same with a fine compressor. x then needs
 * no hop of its own, and travels with t.
 */
static void
choose_mixing(newton_tracking *self, p2p_method_context *m, double error)
{
    const bool same_update = self->x.rho < EXACT_RATE && p2p_is_auto(self->gossip) && error < FINE_ERROR;

    if (self->hops == P2P_AUTO_INT)
        for (self->hops = 1; self->hops < HOPS_MAX && p2pi_chebyshev_rate(&self->x, self->hops) > MIXING_TARGET;)
            self->hops++;
    self->lossy = error > LOSSLESS_ERROR;
    if (self->lossy)
        p2pi_if_auto(&self->gossip, (1 - fmin(error, 0.999)) / fmax(1, m->setting->beta));
    if (!p2p_is_auto(self->gossip)) {
        self->H.mixing.gain = self->gossip;
        self->H.mixing.rho = 0;
    }
    self->t_from = m->setting->diameter < HOPS_MAX ? m->setting->diameter : HOPS_MAX;
    self->t_end = self->t_from + (size_t)self->hops;
    self->x_from = same_update ? self->t_from : self->t_end;
    p2p_method_set_passes(m, self->x_from + (size_t)self->hops);
}

/* ---- start */

static p2p_status
tracker_start(tracker *self, p2p_method_context *m, const p2p_collective_config *config, const char *flows,
              const char *d)
{
    P2P_TRY(p2p_collective_open(m, &self->mixing.mix, config));
    P2P_TRY(p2pi_chebyshev_start(&self->mixing, m, d));
    P2P_TRY(p2p_duals_for(m, self->mixing.mix, flows, &self->flows));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, config->dim, &self->mean);
}

/*
 * *error is the relative squared error of a message. An unbiased compressor with a large error is scaled down. Its
 * noise makes H indefinite unless the gossip is slow, so its contraction is squared.
 */
static p2p_status
start_hessians(newton_tracking *self, p2p_method_context *m, double *error)
{
    const size_t packed = m->setting->dim * (m->setting->dim + 1) / 2;
    p2p_collective_config config = {
        .name = "H", .memory = P2P_MEMORY_REFERENCE, .rate = 1, .gain = 1, .dim = packed
    };
    const p2p_compressor_constants *c;

    P2P_TRY(p2p_method_compressor_constants(m, NULL, packed, &c, error));
    if (!(c->traits & (P2P_COMPRESSOR_LOSSLESS | P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_CONTRACTIVE)))
        return p2p_fail(P2P_ENOTSUP, "method \"%s\": compressor \"%s\" is neither unbiased nor contractive",
                        m->setting->method, m->setting->compressor);
    if ((c->traits & P2P_COMPRESSOR_UNBIASED) && *error > 0.25) {
        config.rate = config.gain = 1 / (1 + *error);
        *error = 1 - config.rate * config.rate;
    }
    return tracker_start(&self->H, m, &config, "H-flows", "H-d");
}

static p2p_status
start(void *instance, p2p_method_context *m)
{
    const p2p_collective_config plain = { .compressor = "identity" };
    newton_tracking *self = instance;
    double error = 0;

    P2P_TRY(p2pi_check_matrix_size(m, DIM_MAX));
    P2P_TRY(p2pi_need_all_samples(m));
    P2P_TRY(p2p_method_auto_step(m, 1, 0));
    P2P_TRY(p2pi_trust_region_start(&self->region, m));
    P2P_TRY(p2p_collective_open(m, &self->x.mix, &plain));
    P2P_TRY(p2pi_chebyshev_start(&self->x, m, "d"));
    P2P_TRY(tracker_start(&self->t, m, &plain, "t-flows", "t-d"));
    P2P_TRY(start_hessians(self, m, &error));
    P2P_TRY(p2p_state_vector(m, "X", P2P_STATE_LOCAL, self->H.mean.dim, &self->X));
    P2P_TRY(p2pi_common_scale_start(&self->scale, m, self->region.matrix));
    choose_mixing(self, m, error);
    return p2p_is_auto(self->gossip) ? P2P_OK : p2pi_check_gossip(m, self->gossip);
}

/* ---- the tables */

static const p2p_stage stages[] = { { point, send_hop, NULL, receive_hop } };

static const p2p_option options[] = {
    P2PI_OPTION(P2P_OPT_STEP, "step", "1", "(0", NULL, "step size along the Newton direction", p2p_method_options,
                step),
    P2PI_INT("hops", "auto", "1", "80", "number of exchanges with the neighbours per mixing step", newton_tracking,
             hops),
    P2PI_POSITIVE("gossip", "auto", "consensus step size of the Hessians, at most 1/beta", newton_tracking, gossip),
    P2PI_END,
};

P2PI_METHOD(newton_tracking, newton_tracking, t, "newton-tracking",
            "Newton's method on any graph, with compressed Hessians: exact in few rounds, for small convex models",
            "arXiv:2210.00184", options, .traits = P2P_METHOD_EXACT | P2P_METHOD_SECOND_ORDER, .start = start,
            P2PI_STAGES(stages));
