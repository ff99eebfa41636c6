/*
 * Data-parallel training methods like those of training_rows.c, each with its own compressor from the catalogue.
 *
 * Sources: Seide et al., Interspeech 2014 (onebit-sgd); Horvath et al., arXiv:1905.10988 (natural-sgd); Wen et al.,
 * arXiv:1705.07878 (terngrad); Chen et al., arXiv:1712.02679 (adacomp); Lim et al., arXiv:1802.07389 (3lc); Vogels et
 * al., arXiv:1905.13727 (powersgd); Xie et al., arXiv:2509.11254 (powersgd+); arXiv:2306.08881 (acpsgd); Chen et al.,
 * arXiv:2507.08784 (greedylore); Chen et al., arXiv:2104.11125 (scalecom); Vineeth, arXiv:2109.12497 (qallreduce).
 */
#include "core/method/parallel/training_rows.h"

#include <stdio.h>

/* Append key and value to option up, if it selects this compressor without the key. */
static void
add_default(p2pi_compose *self, const p2p_method_context *m, const char *compressor, const char *key,
            const char *value)
{
    char *spec = self->up_spec.s;
    const size_t len = strlen(spec);

    if (p2pi_up_spec(self, m) == spec && strncmp(spec, compressor, strlen(compressor)) == 0 && !strstr(spec, key))
        snprintf(spec + len, P2P_TEXT_MAX - len, "%c%s%s", strchr(spec, ':') ? ',' : ':', key, value);
}

/* ---- over a root */

ROW(onebit_sgd, "onebit-sgd", "1-bit SGD, with error feedback in both directions", "Interspeech 2014", "auto", "sgd",
    "onebit", "same");
ROW(natural_sgd, "natural-sgd", "sgd with powers of two in both directions", "arXiv:1905.10988", "auto", "sgd",
    "cnat", "same");
ROW(adacomp, "adacomp", "AdaComp: adaptive sparsification in bins", "arXiv:1712.02679", "auto", "heavy-ball",
    "adacomp", "nonzeros");

static const p2p_option terngrad_options[] = { COMMON("auto", "heavy-ball", "terngrad:clip=2.5"), P2PI_DOWN("none"),
                                               P2PI_END };
static const p2p_option threelc_options[] = { COMMON("auto", "heavy-ball", "threelc:code=best"), P2PI_DOWN("same"),
                                              P2PI_EF, P2PI_END };

/* TernGrad uses no error feedback (P2P_MEMORY_NONE), which would undo the clipping, its only source of bias. */
P2PI_ROW(terngrad, p2pi_compose, "terngrad", "TernGrad: clipped random ternary gradients", "arXiv:1705.07878",
         terngrad_options, 0, "auto", P2PI_AVERAGE(P2P_MEMORY_NONE));

/* Keeps code=best when the user overrides option `up` without choosing a code, for example to set the sparsity. */
static p2p_status
add_code(void *instance, p2p_method_context *m)
{
    add_default(instance, m, "threelc", "code=", "best");
    return P2P_OK;
}

static const p2pi_source with_best_code = { .start = add_code, .separable = true };

P2PI_ROW(threelc, p2pi_compose, "3lc", "3LC: ternary values with error feedback in both directions",
         "arXiv:1802.07389", threelc_options, 0, "auto", .up = &p2pi_up_mean, .down = &p2pi_down_replica,
         .memory = P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED, .source = &with_best_code);

/* ---- over an all-reduce */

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
add_schedule(void *instance, p2p_method_context *m)
{
    add_default(instance, m, "greedylore", "tau=", "200");
    add_default(instance, m, "greedylore", "start=", "10");
    return P2P_OK;
}

static const p2pi_source scheduled = { .start = add_schedule, .separable = true };

#define GREEDY_ROW(id, name, help, step, optimiser)                                                                  \
    static const p2p_option id##_options[] = { COMMON(step, optimiser, "greedylore:tau=200,memory=own"), P2PI_END }; \
    P2PI_ROW(id, p2pi_compose, name, help, "arXiv:2507.08784", id##_options, 0, "auto",                              \
             P2PI_AVERAGE(P2P_MEMORY_NONE), .flags = P2P_COLLECTIVE_SUMMED, .source = &scheduled)

GREEDY_ROW(greedylore, "greedylore", "GreedyLore: projection on the best stored singular vectors", "auto",
           "heavy-ball");
GREEDY_ROW(greedylore_adam, "greedylore-adam", "greedylore with Adam", "1e-3", "adam");
