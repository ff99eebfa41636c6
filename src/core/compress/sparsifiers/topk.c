/*
 * topk: keeps the k entries of largest magnitude. Ties, including those between zeros, go to the lower index.
 *
 * It is contractive with delta = k/d, because the dropped entries have at most the mean energy on average. The bound
 * is tight when all magnitudes are equal.
 *
 * Alistarh et al., arXiv:1809.10505; Stich, Cordonnier, Jaggi, arXiv:1809.07599; Aji, Heafield, arXiv:1704.05021.
 */
#include "core/compress/kernels/top_selection.h"
#include "core/compress/pipeline/pipeline_parts.h"

typedef struct {
    p2p_count k;
    int64_t index, vt;
} topk_param;

static p2p_status
topk_open(p2pi_sparsifier *self)
{
    const topk_param *o = self->param;
    size_t k = p2p_count_of(o->k, self->shape.dim);

    self->least = self->most = k;
    self->sent = self->picks_raw = true;
    p2pi_contractive(&self->constants, (double)k / (double)self->shape.dim);
    return p2pi_top_open(self->work, self->shape.dim, self->arena);
}

static size_t
topk_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    p2pi_top_select(self->work, x, self->most, index);
    return self->most;
}

static const p2pi_sparsifier_vt topk_sparsifier = { .open = topk_open, .pick = topk_pick };

static const p2p_option topk_options[] = { { "k", P2P_OPT_COUNT, "10%", "1", "100%",
                                             "number or percentage of the entries that are kept",
                                             offsetof(topk_param, k) },
                                           P2PI_OPTION_INDEX(topk_param, index),
                                           P2PI_OPTION_VT(topk_param, vt),
                                           P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_topk = {
    .entry = { .name = "topk",
               .help = "keep the k entries of largest magnitude",
               .source = "arXiv:1809.07599",
               .options = topk_options,
               .param_size = sizeof(topk_param) },
    .family = 2,
    .sparsifier = &topk_sparsifier,
    .work = sizeof(p2pi_top),
};
