/*
 * Data-parallel training methods (compose.h) that average the gradients and then apply an optimiser at every node.
 *
 *     q_i = C(g_i + e_i);  e_i <- g_i + e_i - q_i with error feedback, else 0;  x along mean q_i
 *
 * Sources: see optimiser.h (sgd to lans); Li, Karimi, Li, arXiv:2205.05632 (comp-ams); Zhong et al., arXiv:2105.07829
 * (clan); Vogels et al., arXiv:1905.13727 (allreduce).
 */
#include "core/method/parallel/training_rows.h"

#include <p2popt/unstable/spec_traits.h>

/* ---- over a root */

/* With a delay, a quadratic needs step L < 1 instead of 2. Rates: Stich, Karimireddy, arXiv:1909.05350. */
static double
choose_for_delay(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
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
         P2P_METHOD_EXACT_IF_LOSSLESS, "auto", P2PI_AVERAGE(P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED),
         .choose = choose_for_delay);

static const p2p_option heavy_ball_options[] = { COMMON("auto", "heavy-ball", "identity"), P2PI_DOWN("none"), P2PI_EF,
                                                 P2PI_END };

P2PI_ROW(heavy_ball, p2pi_compose, "heavy-ball", "sgd with Polyak momentum", "Polyak 1964", heavy_ball_options,
         P2P_METHOD_EXACT_IF_LOSSLESS, "auto", P2PI_AVERAGE(P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED));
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

static double
choose_nesterov(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    p2pi_compose *self = instance;
    const bool compresses = (p2p_spec_traits("compressor", self->up_spec.s) & P2P_SPEC_COMPRESSES) != 0;
    const bool lossless = (c->traits & P2P_COMPRESSOR_LOSSLESS) && !compresses && p2pi_down_is_exact(self);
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
         P2P_METHOD_EXACT_IF_LOSSLESS, "auto", P2PI_AVERAGE(P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED),
         .choose = choose_nesterov);

/* ---- over an all-reduce */

SUM_ROW(allreduce, "allreduce", "any optimiser on an all-reduce of compressed gradients", "arXiv:1905.13727", "auto",
        "sgd", "identity");
