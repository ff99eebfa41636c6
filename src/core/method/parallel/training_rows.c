/*
 * Data-parallel training methods (compose.h) that average the gradients and then apply an optimiser at every node.
 *
 *     q_i = C(g_i + e_i);  e_i <- g_i + e_i - q_i with error feedback, else 0;  x along mean q_i
 *
 * Sources: see optimiser.h (sgd to lans); Li, Karimi, Li, arXiv:2205.05632 (comp-ams); Zhong et al., arXiv:2105.07829
 * (clan); Seide et al., Interspeech 2014 (onebit-sgd); Horvath et al., arXiv:1905.10988 (natural-sgd); Wen et al.,
 * arXiv:1705.07878 (terngrad); Chen et al., arXiv:1712.02679 (adacomp); Lim et al., arXiv:1802.07389 (3lc); Vogels et
 * al., arXiv:1905.13727 (powersgd); Xie et al., arXiv:2509.11254 (powersgd+); arXiv:2306.08881 (acpsgd); Chen et al.,
 * arXiv:2507.08784 (greedylore); Chen et al., arXiv:2104.11125 (scalecom); Vineeth, arXiv:2109.12497 (qallreduce).
 */
#include "core/method/parallel/compose.h"

#include <p2popt/unstable/spec_traits.h>
#include <stdio.h>

#define COMMON(step, optimiser, up) P2PI_LR(step), P2PI_OPTIMISER(optimiser), P2PI_CLIP, P2PI_UP(up)

/* Append key and value to option up, if it selects this compressor without the key. */
static void
add_default(p2pi_compose *self, const p2p_context *m, const char *compressor, const char *key, const char *value)
{
    char *spec = self->up_spec.s;
    const size_t len = strlen(spec);

    if (p2pi_up_spec(self, m) == spec && strncmp(spec, compressor, strlen(compressor)) == 0 && !strstr(spec, key))
        snprintf(spec + len, P2P_TEXT_MAX - len, "%c%s%s", strchr(spec, ':') ? ',' : ':', key, value);
}

/* ---- over a root */

#define ROW(id, name, help, paper, step, optimiser, up, down)                                                        \
    static const p2p_option id##_options[] = { COMMON(step, optimiser, up), P2PI_DOWN(down), P2PI_EF, P2PI_END };    \
    P2PI_ROW(id, p2pi_compose, name, help, paper, id##_options, 0, "auto", P2PI_AVERAGE(P2P_ERROR_IF_BIASED))

/* With a delay, a quadratic needs step L < 1 instead of 2. Rates: Stich, Karimireddy, arXiv:1909.05350. */
static double
choose_for_delay(void *instance, const p2p_setting *at, const p2p_compressor_constants *c)
{
    (void)at, (void)c;
    return ((p2pi_compose *)instance)->delay ? 0.5 : 1;
}

static const p2p_option sgd_options[] = {
    COMMON("auto", "sgd", "identity"), P2PI_DOWN("none"), P2PI_EF,
    P2PI_INT("delay", "0", "0", "1", "1: send the gradient of the previous round while computing the next one",
             p2pi_compose, delay),
    P2PI_END
};

P2PI_ROW(sgd, p2pi_compose, "sgd", "data-parallel stochastic gradient descent", "-", sgd_options,
         P2P_METHOD_EXACT_IF_LOSSLESS, "auto", P2PI_AVERAGE(P2P_ERROR_IF_BIASED), .choose = choose_for_delay);

static const p2p_option heavy_ball_options[] = { COMMON("auto", "heavy-ball", "identity"), P2PI_DOWN("none"), P2PI_EF,
                                                 P2PI_END };

P2PI_ROW(heavy_ball, p2pi_compose, "heavy-ball", "sgd with Polyak momentum", "Polyak 1964", heavy_ball_options,
         P2P_METHOD_EXACT_IF_LOSSLESS, "auto", P2PI_AVERAGE(P2P_ERROR_IF_BIASED));
ROW(adam, "adam", "Adam on the mean gradient", "arXiv:1412.6980", "auto", "adam", "identity", "none");
ROW(amsgrad, "amsgrad", "adam with the running maximum of the second moment", "ICLR 2018", "1e-3", "amsgrad",
    "identity", "none");
ROW(adamw, "adamw", "adam with decoupled weight decay", "arXiv:1711.05101", "1e-3", "adamw", "identity", "none");
ROW(lamb, "lamb", "adam with updates proportional to the norm of each layer", "arXiv:1904.00962", "1e-3", "lamb",
    "identity", "none");
ROW(lans, "lans", "lamb with normalised gradients and Nesterov momentum", "arXiv:2006.13484", "1e-3", "lans",
    "identity", "none");
ROW(comp_ams, "comp-ams", "amsgrad on compressed gradients, with error feedback", "arXiv:2205.05632", "1e-3",
    "amsgrad", "sign", "none");
ROW(clan, "clan", "lans with compression and error feedback in both directions", "arXiv:2105.07829", "auto", "lans",
    "sign", "same");
ROW(onebit_sgd, "onebit-sgd", "1-bit SGD, with error feedback in both directions", "Interspeech 2014", "auto", "sgd",
    "onebit", "same");
ROW(natural_sgd, "natural-sgd", "sgd with powers of two in both directions", "arXiv:1905.10988", "auto", "sgd",
    "cnat", "same");
ROW(adacomp, "adacomp", "AdaComp: adaptive sparsification in bins", "arXiv:1712.02679", "auto", "heavy-ball",
    "adacomp", "nonzeros");

static double
choose_nesterov(void *instance, const p2p_setting *at, const p2p_compressor_constants *c)
{
    p2pi_compose *self = instance;
    const bool compresses = (p2p_spec_traits("compressor", self->up_spec.s) & P2P_SPEC_COMPRESSES) != 0;
    const bool lossless = (c->traits & P2P_LOSSLESS) && !compresses && p2pi_down_is_exact(self);
    const bool exact = lossless && at->batch == 0 && !at->robust;

    return p2pi_optimiser_auto_beta(&self->optimiser_options, at, exact && p2p_is_auto(self->common.step));
}

static const p2p_option nesterov_options[] = { P2PI_LR("auto"),
                                               P2PI_OPTIMISER_WITH_BETA("nesterov", "auto", p2pi_compose,
                                                                        optimiser_options),
                                               P2PI_OPTIONS_SCHEDULE,
                                               P2PI_CLIP,
                                               P2PI_UP("identity"),
                                               P2PI_DOWN("none"),
                                               P2PI_EF,
                                               P2PI_END };

P2PI_ROW(nesterov, p2pi_compose, "nesterov", "sgd with Nesterov momentum", "Nesterov 1983", nesterov_options,
         P2P_METHOD_EXACT_IF_LOSSLESS, "auto", P2PI_AVERAGE(P2P_ERROR_IF_BIASED), .choose = choose_nesterov);

static const p2p_option terngrad_options[] = { COMMON("auto", "heavy-ball", "terngrad:clip=2.5"), P2PI_DOWN("none"),
                                               P2PI_END };
static const p2p_option threelc_options[] = { COMMON("auto", "heavy-ball", "threelc:code=best"), P2PI_DOWN("same"),
                                              P2PI_EF, P2PI_END };

/* TernGrad uses no error feedback (P2P_FORGET), which would undo the clipping, its only source of bias. */
P2PI_ROW(terngrad, p2pi_compose, "terngrad", "TernGrad: clipped random ternary gradients", "arXiv:1705.07878",
         terngrad_options, 0, "auto", P2PI_AVERAGE(P2P_FORGET));

/* Keeps code=best when the user overrides option `up` without choosing a code, for example to set the sparsity. */
static p2p_status
add_code(void *instance, p2p_context *m)
{
    add_default(instance, m, "threelc", "code=", "best");
    return P2P_OK;
}

static const p2pi_source with_best_code = { .start = add_code, .separable = true };

P2PI_ROW(threelc, p2pi_compose, "3lc", "3LC: ternary values with error feedback in both directions",
         "arXiv:1802.07389", threelc_options, 0, "auto", .up = &p2pi_up_mean, .down = &p2pi_down_replica,
         .memory = P2P_ERROR_IF_BIASED, .source = &with_best_code);

/* ---- over an all-reduce */

#define SUM_ROW(id, name, help, paper, step, optimiser, up)                                                          \
    static const p2p_option id##_options[] = { COMMON(step, optimiser, up), P2PI_END };                              \
    P2PI_ROW(id, p2pi_compose, name, help, paper, id##_options, 0, "auto", P2PI_AVERAGE(P2P_FORGET),                 \
             .flags = P2P_SUMMED | P2P_SUM_ONLY)

SUM_ROW(allreduce, "allreduce", "any optimiser on an all-reduce of compressed gradients", "arXiv:1905.13727", "auto",
        "sgd", "identity");
SUM_ROW(powersgd, "powersgd", "PowerSGD: low-rank gradients in an all-reduce", "arXiv:1905.13727", "auto", "add",
        "powersgd");
SUM_ROW(powersgd_plus, "powersgd+", "powersgd with periodic restarts from the uncompressed matrix",
        "arXiv:2509.11254", "auto", "heavy-ball", "powersgd+:tau=200");
SUM_ROW(acpsgd, "acpsgd", "powersgd with one new factor per round", "arXiv:2306.08881", "auto", "heavy-ball",
        "acpsgd:memory=own");
SUM_ROW(scalecom, "scalecom", "ScaleCom: top-k with shared indices in an all-reduce", "arXiv:2104.11125", "auto",
        "heavy-ball", "clt:k=1%,beta=0.1");
SUM_ROW(qallreduce, "qallreduce", "all-reduce of quantised gradients", "arXiv:2109.12497", "auto", "heavy-ball",
        "maxnorm:levels=15,norm=inf");
SUM_ROW(qallreduce_ms, "qallreduce-ms", "qallreduce with finer levels for small entries", "arXiv:2109.12497", "auto",
        "heavy-ball", "multiscale:levels=7/63,norm=inf");

/* ---- greedylore */

/* Give the uplink compressor the schedule of the published implementation, unless the option up specifies one. */
static p2p_status
add_schedule(void *instance, p2p_context *m)
{
    add_default(instance, m, "greedylore", "tau=", "200");
    add_default(instance, m, "greedylore", "start=", "10");
    return P2P_OK;
}

static const p2pi_source scheduled = { .start = add_schedule, .separable = true };

#define GREEDY_ROW(id, name, help, step, optimiser)                                                                  \
    static const p2p_option id##_options[] = { COMMON(step, optimiser, "greedylore:tau=200,memory=own"), P2PI_END }; \
    P2PI_ROW(id, p2pi_compose, name, help, "arXiv:2507.08784", id##_options, 0, "auto", P2PI_AVERAGE(P2P_FORGET),    \
             .flags = P2P_SUMMED, .source = &scheduled)

GREEDY_ROW(greedylore, "greedylore", "GreedyLore: projection on the best stored singular vectors", "auto",
           "heavy-ball");
GREEDY_ROW(greedylore_adam, "greedylore-adam", "greedylore with Adam", "1e-3", "adam");
