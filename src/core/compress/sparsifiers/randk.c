/*
 * randk: keeps k entries drawn uniformly without replacement. scale=1 multiplies them by d/k, which is unbiased with
 * a mean squared error of exactly (d/k - 1) ||x||^2, whereas scale=0 is contractive with delta = k/d exactly.
 * Receivers that know the seed draw the same support, so only the values are sent. shared=1 uses one support for all
 * nodes, which makes the compressor linear.
 *
 * Wangni et al., arXiv:1710.09854; Konecny et al., arXiv:1610.05492.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/pipeline/pipeline_parts.h"

typedef struct {
    p2p_count k;
    int64_t scale, shared, draw, send, index, vt;
} randk_param;

static void
randk_constants(p2pi_sparsifier *self, const randk_param *o, double share)
{
    self->constants.traits = P2P_COMPRESSOR_RANDOM;
    if (o->shared)
        self->constants.traits |= P2P_COMPRESSOR_LINEAR;
    if (o->scale)
        p2pi_unbiased(&self->constants, 1 / share - 1);
    else
        p2pi_sampling(&self->constants, share);
}

enum { SHORT, WHOLE };

typedef struct {
    p2pi_subset subset;
    size_t *order; /* of a whole permutation; NULL: a part of it is enough */
} randk_work;

static p2p_status
randk_open(p2pi_sparsifier *self)
{
    const randk_param *o = self->param;
    randk_work *work = self->work;
    size_t k = p2p_count_of(o->k, self->shape.dim);

    self->least = self->most = k;
    self->sent = o->send != 0;
    if (!o->send && self->index != P2PI_INDEX_AUTO)
        return p2p_fail(P2P_EINVAL, "compressor \"randk\": index applies only if the indices are sent: add send=1");
    randk_constants(self, o, (double)k / (double)self->shape.dim);
    if (o->draw == WHOLE)
        p2pi_arena_scratch(self->arena, &work->order, self->shape.dim, sizeof *work->order);
    return p2pi_subset_open(&work->subset, self->shape.dim, k, self->arena);
}

static size_t
randk_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const randk_param *o = self->param;
    p2p_random r = o->shared ? p2pi_draw_shared(self->env, self->comp) : p2pi_draw(self->env, self->comp);

    randk_work *work = self->work;

    if (work->order != NULL)
        p2pi_permutation_part(&r, x.dim, work->order, 0, self->most, index);
    else
        p2pi_subset_draw(&work->subset, &r, self->most, index);
    self->factor = o->scale ? (double)x.dim / (double)self->most : 1;
    return self->most;
}

static const p2pi_sparsifier_vt randk_sparsifier = { .open = randk_open, .pick = randk_pick };

static const p2p_option randk_options[] = {
    { "k", P2P_OPT_COUNT, "25%", "1", "100%", "number or percentage of the entries that are kept",
      offsetof(randk_param, k) },
    { "scale", P2P_OPT_BOOL, "1", NULL, NULL, "multiply by d/k: unbiased", offsetof(randk_param, scale) },
    { "shared", P2P_OPT_BOOL, "0", NULL, NULL, "select the same entries at all nodes",
      offsetof(randk_param, shared) },
    { "draw", P2P_OPT_CHOICE, "short", "short|whole", NULL,
      "sampling: only k entries of a permutation, or the whole permutation", offsetof(randk_param, draw) },
    { "send", P2P_OPT_BOOL, "0", NULL, NULL, "send the indices, for receivers without the seed",
      offsetof(randk_param, send) },
    P2PI_OPTION_INDEX(randk_param, index),
    P2PI_OPTION_VT(randk_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_randk = {
    .entry = { .name = "randk",
               .help = "keep k random entries",
               .source = "arXiv:1710.09854",
               .options = randk_options,
               .param_size = sizeof(randk_param) },
    .family = 3,
    .sparsifier = &randk_sparsifier,
    .work = sizeof(randk_work),
    .traits = P2PI_UNCORRELATED,
};
