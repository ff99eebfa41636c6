/*
 * NIDS (also called exact diffusion) and D2: uncompressed methods whose step size does not depend on the graph.
 *
 *     h^k = x^k - step_k grad f(x^k),  r = step_k / step_{k-1}
 *     round 0:  x^1 = prox(h^0), nothing is sent       (mixed, or a node that joins: u = h - p -> sent, as below)
 *     then:     u^k = h^k + r (x^k - h^{k-1})  -> sent
 *               p^{k+1} = r p^k + lazy sum_j w_ij (u_i - u_j);  x^{k+1} = prox(h^k - p^{k+1})
 *
 * This is the usual recursion z^{k+1} = z^k - x^k + (1 - lazy) u^k + lazy W u^k, x = prox(z), summed over k:
 * z^{k+1} = h^k - p^{k+1}. p is stored per edge, so its sum over the swarm stays zero if edges fail.
 *
 * NIDS has lazy = 1/2. D2 has lazy = 1, which is faster, but needs lambda_min(W) > -1/3.
 *
 * Sources: Li, Shi, Yan, IEEE TSP 2019, arXiv:1704.07807; Yuan, Ying, Zhao, Sayed, IEEE TSP 2019; Tang et al., "D2",
 * ICML 2018, arXiv:1803.07068.
 */
#include "core/method/gossip/gossiping.h"

typedef struct {
    p2p_method_options common;
    double lazy;
    int64_t mixed;
    p2p_collective *mix;
    double begun; /* 0 in the first round of this node */
    p2p_vec h;
    p2p_duals *p;
} nids;

/* ---- a round */

static bool
mixes(const nids *self, const p2p_method_context *m)
{
    return m->round > 0 || self->mixed;
}

static p2p_status
nids_send(void *instance, p2p_method_context *m)
{
    nids *self = instance;
    const double r = m->step / m->step_before;
    const p2p_vec h = self->h, u = m->g;

    if (r != 1)
        /* p <- r p */
        p2p_duals_blend(m, self->p, r, NULL, 0);
    /* If a restart has lost p, estimate it as -step grad f(x). Otherwise this has no effect. */
    p2p_duals_guess(m, self->p, -m->step, p2p_view_of(m->g));
    if (self->begun == 0) {
        p2p_vec_combine(h, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g));
        p2p_vec_sub(u, p2p_view_of(h), p2p_duals_sum(m, self->p));
        self->begun = 1;
        return mixes(self, m) ? p2p_collective_send(m, self->mix, p2p_view_of(u)) : P2P_OK;
    }
    p2p_vec_combine3(u, 1 + r, p2p_view_of(m->x), -m->step, p2p_view_of(m->g), -r, p2p_view_of(h));
    /* h^k = u^k - r (x^k - h^{k-1}) */
    p2p_vec_combine3(h, 1, p2p_view_of(u), -r, p2p_view_of(m->x), r, p2p_view_of(h));
    return p2p_collective_send(m, self->mix, p2p_view_of(u));
}

static p2p_status
nids_receive(void *instance, p2p_method_context *m)
{
    nids *self = instance;

    if (mixes(self, m))
        P2P_TRY(p2p_collective_laplacian(m, self->mix, self->lazy, self->p, P2PI_UNWANTED(m)));
    p2p_vec_sub(m->x, p2p_view_of(self->h), p2p_duals_sum(m, self->p));
    return p2p_method_prox(m, m->step, m->x);
}

/* ---- start */

/*
 * beta is 1 - lambda_min(W). A robust aggregator can act like an eigenvalue of -1, for which the same condition gives
 * lazy < 2/3. The automatic step size is 1 / L, and the stability limit 2 / L.
 */
static p2p_status
nids_start(void *instance, p2p_method_context *m)
{
    nids *self = instance;
    const double beta = m->setting->beta, least = 1 - self->lazy * beta;

    if (least <= -1.0 / 3 + 1e-9)
        return p2p_fail(P2P_ENOTSUP,
                        "lazy=%g: the smallest eigenvalue of (1 - lazy) I + lazy W is %.4f, expected above "
                        "-1/3: use lazy below %.4f, or mixing weights with a larger diagonal (lazy)",
                        self->lazy, least, 4 / (3 * beta));
    if (m->setting->robust && self->lazy >= 2.0 / 3)
        return p2p_fail(P2P_ENOTSUP,
                        "lazy=%g diverges if aggregator \"%s\" discards the local iterate: expected lazy below 2/3",
                        self->lazy, m->setting->aggregator);
    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    P2P_TRY(p2p_method_auto_step(m, 1, 2));
    P2P_TRY(p2pi_open_plain(m, &self->mix, P2P_ROUTE_GOSSIP, P2P_COLLECTIVE_AGGREGATED));
    P2P_TRY(p2p_state_scalar(m, "begun", P2P_STATE_LOCAL, &self->begun));
    P2P_TRY(p2p_state_vector(m, "h", P2P_STATE_LOCAL, 0, &self->h));
    return p2p_duals_new(m, "p", &self->p);
}

/* ---- options and vtables */

static const p2p_stage stages[] = { { p2pi_at_x, nids_send, NULL, nids_receive } };

#define OPTIONS(lazy_default)                                                                                        \
    P2PI_OPTION_STEP("step size, below 2/L"), P2PI_OPTIONS_SCHEDULE,                                                 \
        P2PI_FRACTION("lazy", lazy_default, "weight of W in the mixing", nids, lazy),                                \
        P2PI_BOOL("mixed", "no", "mix in the first round too", nids, mixed), P2PI_OPTION_REGULARISER, P2PI_END
static const p2p_option nids_options[] = { OPTIONS("1/2") }, d2_options[] = { OPTIONS("1") };

#define ROW(id, name, help, source, options)                                                                         \
    P2PI_METHOD(id, nids, mix, name, help, source, options, .traits = P2P_METHOD_EXACT | P2P_METHOD_PROX,            \
                .start = nids_start, .compressor = "identity", P2PI_STAGES(stages))
ROW(nids, "nids", "NIDS: exact, linearly convergent, uncompressed; the step size is independent of the graph",
    "arXiv:1704.07807", nids_options);
ROW(exact_diffusion, "exact-diffusion", "exact diffusion: the same recursion as nids", "Yuan et al., IEEE TSP 2019",
    nids_options);
ROW(d2, "d2", "D2: nids with full mixing; needs lambda_min(W) > -1/3", "arXiv:1803.07068", d2_options);
