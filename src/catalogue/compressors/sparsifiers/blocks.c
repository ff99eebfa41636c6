/*
 * btopk and brandk: block sparsifiers. The vector is divided into B blocks of `block` consecutive entries, the last
 * of which may be shorter. btopk keeps the k blocks with the largest sum of squares, and is contractive with
 * delta = k/B. brandk keeps k random blocks; it is unbiased with omega = B/k - 1 if scaled by B/k, and otherwise
 * contractive with delta = k/B. Indices within a block cost one bit each, and brandk sends no indices at all.
 *
 * Vogels, Karimireddy, Jaggi, arXiv:1905.13727 (as a baseline).
 */
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/top_selection.h"
#include "core/compress/pipeline/pipeline_parts.h"

typedef struct {
    p2p_count k;
    int64_t block, scale, shared, index, vt;
} block_param;

typedef struct {
    size_t block, blocks, kept;
    uint32_t *chosen; /* kept blocks, ascending */
    double *energy;   /* of each block */
    p2pi_top top;
    p2pi_subset subset;
} blocks;

/*
 * Divides the vector into blocks, and bounds the number of entries sent, which is smallest if the short last block is
 * kept.
 */
static blocks *
open_blocks(p2pi_sparsifier *self)
{
    const block_param *o = self->param;
    size_t d = self->shape.dim, last;
    blocks *w = self->work;

    w->block = (size_t)o->block;
    w->blocks = (d - 1) / w->block + 1;
    w->kept = p2p_count_of(o->k, w->blocks);
    last = d - (w->blocks - 1) * w->block;
    self->least = (w->kept - 1) * w->block + last;
    self->most = w->kept < w->blocks ? w->kept * w->block : d;
    p2pi_arena_scratch(self->arena, &w->chosen, w->kept, sizeof *w->chosen);
    return w;
}

/* Writes the indices of all entries in the chosen blocks, and returns their number. */
static size_t
list_kept_entries(const blocks *w, size_t d, uint32_t *index)
{
    size_t n = 0;

    for (size_t j = 0; j < w->kept; j++) {
        size_t begin = w->chosen[j] * w->block, end = begin + w->block < d ? begin + w->block : d;

        for (size_t i = begin; i < end; i++)
            index[n++] = (uint32_t)i;
    }
    return n;
}

/* ---- btopk */

static p2p_status
btopk_open(p2pi_sparsifier *self)
{
    blocks *w = open_blocks(self);

    self->sent = true;
    p2pi_contractive(&self->constants, (double)w->kept / (double)w->blocks);
    p2pi_arena_scratch(self->arena, &w->energy, w->blocks, sizeof *w->energy);
    return p2pi_top_open(&w->top, w->blocks, self->arena);
}

static size_t
btopk_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    blocks *w = self->work;

    for (size_t b = 0; b < w->blocks; b++) {
        size_t begin = b * w->block;
        p2p_view part = p2pi_subview(x, begin, x.dim - begin < w->block ? x.dim - begin : w->block);

        w->energy[b] = p2p_vec_dot(part, part);
    }
    p2pi_top_select(&w->top, (p2p_view){ w->energy, w->blocks, P2P_F64 }, w->kept, w->chosen);
    return list_kept_entries(w, x.dim, index);
}

/* ---- brandk */

static p2p_status
brandk_open(p2pi_sparsifier *self)
{
    const block_param *o = self->param;
    blocks *w = open_blocks(self);

    self->constants.traits = P2P_COMPRESSOR_RANDOM;
    if (o->shared)
        self->constants.traits |= P2P_COMPRESSOR_LINEAR;
    if (o->scale)
        p2pi_unbiased(&self->constants, (double)w->blocks / (double)w->kept - 1);
    else
        p2pi_sampling(&self->constants, (double)w->kept / (double)w->blocks);
    return p2pi_subset_open(&w->subset, w->blocks, w->kept, self->arena);
}

static size_t
brandk_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const block_param *o = self->param;
    blocks *w = self->work;
    p2p_random r = o->shared ? p2pi_draw_shared(self->env, self->comp) : p2pi_draw(self->env, self->comp);

    p2pi_subset_draw(&w->subset, &r, w->kept, w->chosen);
    self->factor = o->scale ? (double)w->blocks / (double)w->kept : 1;
    return list_kept_entries(w, x.dim, index);
}

#define OPTION_BLOCK                                                                                                 \
    {                                                                                                                \
        "block", P2P_OPT_INT, "16", "1", "16777216", "number of entries per block", offsetof(block_param, block)     \
    }
#define OPTION_KEPT                                                                                                  \
    {                                                                                                                \
        "k", P2P_OPT_COUNT, "10%", "1", "100%", "number or percentage of the blocks that are kept",                  \
            offsetof(block_param, k)                                                                                 \
    }

static const p2pi_sparsifier_vt btopk_sparsifier = { .open = btopk_open, .pick = btopk_pick };
static const p2pi_sparsifier_vt brandk_sparsifier = { .open = brandk_open, .pick = brandk_pick };

static const p2p_option btopk_options[] = { OPTION_BLOCK, OPTION_KEPT, P2PI_OPTION_INDEX(block_param, index),
                                            P2PI_OPTION_VT(block_param, vt), P2PI_OPTIONS_END };

static const p2p_option brandk_options[] = {
    OPTION_BLOCK,
    OPTION_KEPT,
    { "scale", P2P_OPT_BOOL, "1", NULL, NULL, "multiply by blocks/k: unbiased", offsetof(block_param, scale) },
    { "shared", P2P_OPT_BOOL, "0", NULL, NULL, "select the same blocks at all nodes", offsetof(block_param, shared) },
    P2PI_OPTION_VT(block_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_btopk = {
    .entry = { .name = "btopk",
               .help = "keep the k blocks of largest norm",
               .source = "arXiv:1905.13727",
               .options = btopk_options,
               .param_size = sizeof(block_param) },
    .family = 5,
    .sparsifier = &btopk_sparsifier,
    .work = sizeof(blocks),
};

const p2pi_compressor_vt p2pi_compressor_brandk = {
    .entry = { .name = "brandk",
               .help = "keep k random blocks",
               .source = "arXiv:1905.13727",
               .options = brandk_options,
               .param_size = sizeof(block_param) },
    .family = 6,
    .sparsifier = &brandk_sparsifier,
    .work = sizeof(blocks),
};
