/*
 * Optimisers: they compute the update of x from a gradient, or from an estimate g of it.
 *
 *     sgd         x -= lr g
 *     heavy-ball  m = b m + (1 - damp) g;  x -= lr m
 *     nesterov    m = b m + (1 - damp) g;  x -= lr (g + b m)
 *     add         m = b m + (1 - damp) g;  x -= lr (g + m)
 *     muon        nesterov, with the update of each matrix orthogonalised at the same norm
 *     adam        m = b m + (1 - b) g, v = b2 v + (1 - b2) g^2, divided by 1 - b^t and 1 - b2^t;
 *                 x -= lr m / (sqrt(v) + eps)
 *     adamw       adam with decoupled weight decay
 *     amsgrad     top = max(top, v);  x -= lr m / sqrt(top + eps), without bias correction
 *     adam-amsgrad  adam with the maximum of the corrected v over all updates
 *     lamb        for each layer: r = adam's direction + wd x;  x -= lr (|x| / |r|) r
 *     lans        for each layer: lamb of g / |g|, with weight b for the r of m and 1 - b for the r of g
 *
 * Weight decay adds wd x to g, except in adamw, lamb and lans. Decoupled weight decay subtracts lr wd x from x before
 * the update. Nodes with equal g get bitwise identical x. With muon they also need the same BLAS and processor.
 *
 * Polyak 1964; Nesterov 1983; arXiv:1412.6980 (adam); Reddi, Kale, Kumar, ICLR 2018 (amsgrad); arXiv:1711.05101
 * (adamw); arXiv:1904.00962 (lamb); arXiv:2006.13484 (lans).
 */
#ifndef P2PI_OPTIMISER_H
#define P2PI_OPTIMISER_H

#include "core/method/automatic.h"

typedef struct {
    int64_t kind, decoupled;
    double beta, beta2, eps, wd, damp, least, most;
} p2pi_optimiser_param;

typedef struct {
    p2pi_optimiser_param p; /* without automatic values */
    p2p_vec m, v, top;
    p2p_vec r;    /* scratch */
    p2p_vec work; /* scratch of muon, else no data */
    double took;  /* number of updates */
    const p2p_layer *layer;
    size_t layers;
} p2pi_optimiser;

/** Parse the value of option `key`, such as "(adam:beta=0.8)". It may have a schedule, unless `schedule` is NULL. */
p2p_status p2pi_optimiser_parse(const char *key, p2p_text spec, p2pi_optimiser_param *p, p2p_step_schedule *schedule);
/** Replace the automatic values of p, and allocate the state, which is P2P_STATE_REPLICATED. */
p2p_status p2pi_optimiser_start(p2pi_optimiser *self, p2p_method_context *m, p2pi_optimiser_param *p);
/** As p2pi_optimiser_start, for a second optimiser whose state is P2P_STATE_LOCAL. */
p2p_status p2pi_optimiser_start_own(p2pi_optimiser *self, p2p_method_context *m, p2pi_optimiser_param *p);
/** Returns an optimiser for one layer. It borrows the layer, and the state of self from entry `from` on. */
p2pi_optimiser p2pi_optimiser_slice(const p2pi_optimiser *self, size_t from, const p2p_layer *layer);
/** Update x along g with the step size lr. g may be overwritten. */
void p2pi_optimiser_step(p2pi_optimiser *self, p2p_vec x, p2p_vec g, double lr);
/**
 * p2p_method_auto_step with `share` of the usual step size of the optimiser, also for updates. Second moments need no
 * L.
 */
p2p_status p2pi_optimiser_auto_step(const p2pi_optimiser_param *p, p2p_method_context *m, double share);
/**
 * Replace beta=auto. Returns the `share` that suits it. exact: the optimiser gets the exact gradient of f, so
 * Nesterov's method can take the step size 1/L.
 */
double p2pi_optimiser_auto_beta(p2pi_optimiser_param *p, const p2p_run_info *at, bool exact);
/** Returns true if the optimiser has no second moments. Its step size is then in units of 1/L. */
bool p2pi_optimiser_heeds_curvature(const p2pi_optimiser_param *p);

#define P2PI_OPTIMISERS "sgd|heavy-ball|nesterov|add|muon|adam|adamw|amsgrad|adam-amsgrad|lamb|lans"

/* Options at `member`, a p2pi_optimiser_param of struct `type`. */
#define P2PI_OPTIMISER_OPTIONS(kind, type, member) P2PI_OPTIMISER_WITH_BETA(kind, "0.9", type, member)
#define P2PI_OPTIMISER_WITH_BETA(kind_, beta_, type, member)                                                         \
    P2PI_CHOICE("optimiser|opt", kind_, P2PI_OPTIMISERS, "optimiser that updates the model", type, member.kind),     \
        P2PI_REAL("beta|beta1|b1", beta_, "0", "1)", "momentum", type, member.beta),                                 \
        P2PI_REAL("beta2|b2", "0.999", "0", "1)", "decay of the second moment", type, member.beta2),                 \
        P2PI_REAL("eps", "auto", "0", NULL, "constant that keeps the denominator above 0", type, member.eps),        \
        P2PI_REAL("wd", "auto", "0", NULL, "weight decay", type, member.wd),                                         \
        P2PI_BOOL("decoupled", "no", "decoupled weight decay, as in AdamW", type, member.decoupled),                 \
        P2PI_REAL("damp", "0", "0", "1)", "damping of the gradient in the momentum", type, member.damp),             \
        P2PI_REAL("ratio-least", "0", "0", NULL, "lower limit of the norm of a layer in the trust ratio", type,      \
                  member.least),                                                                                     \
        P2PI_POSITIVE("ratio-most", "1e300", "upper limit of the norm of a layer in the trust ratio", type,          \
                      member.most)

#endif
