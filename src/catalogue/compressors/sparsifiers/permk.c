/*
 * permk: partitions the coordinates among the nodes. Each node sends its part multiplied by the number of nodes, so
 * the mean is exact if all nodes hold the same vector. The nodes share a permutation pi of the d coordinates and a
 * permutation sigma of the n nodes. Node j owns part p = sigma(j), which consists of positions floor(p d / n) ..
 * floor((p + 1) d / n) - 1 of pi.
 *
 * With part=rank, pi is drawn from node 0's random stream and node j owns part j in every round, as in
 * arXiv:2302.07615.
 *
 * Unbiased with omega = n - 1. If a node is absent, its coordinates are missing from the mean.
 *
 * Szlendak, Tyurin, Richtarik, arXiv:2110.03300.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/pipeline/pipeline_parts.h"

enum { SIGMA = 8 /* added to comp for the stream of sigma */ };

typedef struct {
    int64_t vt, part;
} permk_param;

enum { DRAWN, RANK };

typedef struct {
    size_t *order; /* of the coordinates, then of the nodes */
    size_t *owner;
} parts;

static p2p_status
permk_open(p2pi_sparsifier *self)
{
    size_t d = self->shape.dim, n = self->shape.nodes;
    const permk_param *o = self->param;
    parts *w = self->work;

    if (o->part == RANK && d < n)
        return p2p_fail(
            P2P_EINVAL,
            "compressor \"permk\": part=rank: with %zu entries, some of the %zu nodes never send; use part=drawn", d,
            n);
    p2pi_arena_scratch(self->arena, &w->order, d, sizeof *w->order);
    w->owner = p2pi_arena_array(self->arena, n, sizeof *w->owner);
    self->least = d / n;
    self->most = (d - 1) / n + 1;
    p2pi_unbiased(&self->constants, (double)n - 1);
    return P2P_OK;
}

static size_t
permk_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const permk_param *o = self->param;
    const parts *w = self->work;
    const size_t n = self->shape.nodes;
    p2p_random pi = p2pi_draw_shared(self->env, self->comp), sigma = p2pi_draw_shared(self->env, self->comp + SIGMA);
    size_t part = self->env->node % n;

    if (o->part == RANK)
        pi.node = 0;
    else {
        p2p_random_permutation(&sigma, n, w->owner);
        part = w->owner[part];
    }
    self->factor = (double)n;
    return p2pi_permutation_part(&pi, x.dim, w->order, part * x.dim / n, (part + 1) * x.dim / n, index);
}

static const p2pi_sparsifier_vt permk_sparsifier = { .open = permk_open, .pick = permk_pick };

static const p2p_option permk_options[] = {
    { "part", P2P_OPT_CHOICE, "drawn", "drawn|rank", NULL,
      "section of the permutation that a node sends: random in each round, or fixed by its rank",
      offsetof(permk_param, part) },
    P2PI_OPTION_VT(permk_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_permk = {
    .entry = { .name = "permk",
               .help = "the nodes send disjoint random entries",
               .source = "arXiv:2110.03300",
               .options = permk_options,
               .param_size = sizeof(permk_param) },
    .family = 4,
    .sparsifier = &permk_sparsifier,
    .work = sizeof(parts),
};
