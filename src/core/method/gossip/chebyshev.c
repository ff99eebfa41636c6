/*
 * Chebyshev acceleration of gossip with the mixing matrix W (chebyshev.h). With weights w that make the result a
 * Chebyshev polynomial of W times the first v, each hop computes
 *
 *     d <- (w - 1) d + w gain (I - W) v,   v <- v - d
 */
#include "core/method/gossip/chebyshev.h"

/* The non-zero eigenvalues of I - W lie in [low, high], which I - gain (I - W) maps to [-rho, rho]. */
p2p_status
p2pi_chebyshev_start(p2pi_chebyshev *self, p2p_method_context *m, const char *name)
{
    const p2p_run_info *at = m->setting;
    const double low = at->nodes > 1 ? at->gap : 1, high = fmax(low, at->beta);

    if (!(low > 0))
        return p2p_fail(P2P_ENOTSUP, "method \"%s\" needs the spectral gap of W, which is unknown", at->method);
    self->gain = 2 / (high + low);
    self->rho = (high - low) / (high + low);
    self->root = sqrt(high / low);
    return p2p_duals_for(m, self->mix, name, &self->d);
}

/*
 * ((sqrt kappa - 1) / (sqrt kappa + 1))^hops, where kappa is the ratio of the extreme non-zero eigenvalues of I - W.
 */
double
p2pi_chebyshev_rate(const p2pi_chebyshev *self, int64_t hops)
{
    return pow((self->root - 1) / (self->root + 1), (double)hops);
}

/* The weights follow the Chebyshev recurrence w_0 = 1, w_1 = 2 / (2 - rho^2), w_(k+1) = 1 / (1 - rho^2 w_k / 4). */
p2p_status
p2pi_chebyshev_receive(p2pi_chebyshev *self, p2p_method_context *m, size_t hop, p2p_vec v)
{
    const double before = hop == 1 ? 2 : self->w;

    self->w = hop == 0 ? 1 : 1 / (1 - self->rho * self->rho * before / 4);
    p2p_duals_blend(m, self->d, self->w - 1, NULL, 0);
    P2P_TRY(p2p_collective_laplacian(m, self->mix, self->w * self->gain, self->d, (p2p_vec){ NULL, v.dim, v.type }));
    p2p_vec_axpy(v, -1, p2p_duals_sum(m, self->d));
    return P2P_OK;
}

/*
 * Chooses mu and the number of hops, by default floor(sqrt(kappa)) up to 250. Adding 1e-6 keeps rounding errors from
 * giving machines different results when that root is an integer.
 */
p2p_status
p2pi_accelerated_start(p2pi_chebyshev *self, p2p_method_context *m, double *mu, int64_t *hops)
{
    p2pi_if_auto(mu, m->setting->convexity);
    if (!(*mu > 0))
        return p2p_fail(P2P_EINVAL, "method \"%s\": mu=auto requires a strongly convex problem; set mu explicitly",
                        m->setting->method);
    P2P_TRY(p2pi_open_plain(m, &self->mix, P2P_ROUTE_GOSSIP, 0));
    P2P_TRY(p2pi_chebyshev_start(self, m, "d"));
    if (*hops == P2P_AUTO_INT)
        *hops = (int64_t)fmin(250, self->root + 1e-6);
    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    return P2P_OK;
}
