/*
 * threshold: keeps the entries with |x_i| >= lambda s, where s is the scale of the current round, or with
 * |x_i| >= rel max |x|.
 *
 * The absolute threshold has the error bound Delta^2 = d lambda^2 s^2, since each dropped entry is below lambda s.
 * The relative threshold is contractive with delta = 1 / (1 + (d - 1) rel^2); the worst case has one entry equal to 1
 * and all others just below rel.
 *
 * Dutta et al., arXiv:1911.08250; Sahu et al., arXiv:2108.00951.
 */
#include "core/compress/kernels/top_collect.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

typedef struct {
    double lambda, rel;
    int64_t index, vt;
} threshold_param;

static p2p_status
threshold_open(p2pi_sparsifier *self)
{
    const threshold_param *o = self->param;
    double d = (double)self->shape.dim;

    self->most = self->shape.dim;
    self->sent = true;
    self->needs_scale = o->rel == 0;
    if (self->needs_scale) {
        self->constants.traits = P2P_COMPRESSOR_ABSOLUTE;
        self->constants.error2 = d * o->lambda * o->lambda;
        self->constants.range = INFINITY;
    } else
        p2pi_contractive(&self->constants, 1 / (1 + (d - 1) * o->rel * o->rel));
    return P2P_OK;
}

static size_t
threshold_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const threshold_param *o = self->param;
    double least = o->rel == 0 ? o->lambda * self->env->scale : o->rel * p2p_vec_norminf(x);

    return p2pi_reaching(x, least, index);
}

static const p2pi_sparsifier_vt threshold_sparsifier = { .open = threshold_open, .pick = threshold_pick };

static const p2p_option threshold_options[] = {
    { "lambda", P2P_OPT_REAL, "1", "(0", NULL, "threshold, as a multiple of the current round's scale",
      offsetof(threshold_param, lambda) },
    { "rel", P2P_OPT_REAL, "0", "0", "1", "threshold, as a fraction of the largest magnitude; 0: use lambda",
      offsetof(threshold_param, rel) },
    P2PI_OPTION_INDEX(threshold_param, index),
    P2PI_OPTION_VT(threshold_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_threshold = {
    .entry = { .name = "threshold",
               .help = "keep the entries that reach a threshold",
               .source = "arXiv:2108.00951",
               .options = threshold_options,
               .param_size = sizeof(threshold_param) },
    .family = 7,
    .sparsifier = &threshold_sparsifier,
};
