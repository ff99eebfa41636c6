/*
 * bernoulli: keeps each entry with probability p or, with whole=1, keeps or drops the entire vector. scale=1 divides
 * by p, which is unbiased with omega = 1/p - 1, while scale=0 is contractive with delta = p. The receiver derives the
 * support from the seed, so no indices are sent.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

typedef struct {
    double p;
    int64_t scale, whole, shared, vt;
} bernoulli_param;

static p2p_status
bernoulli_open(p2pi_sparsifier *self)
{
    const bernoulli_param *o = self->param;

    self->most = self->shape.dim;
    self->constants.traits = P2P_COMPRESSOR_RANDOM;
    if (o->shared)
        self->constants.traits |= P2P_COMPRESSOR_LINEAR;
    if (o->scale)
        p2pi_unbiased(&self->constants, 1 / o->p - 1);
    else
        p2pi_sampling(&self->constants, o->p);
    return P2P_OK;
}

static size_t
every_index(size_t d, uint32_t *index)
{
    for (size_t i = 0; i < d; i++)
        index[i] = (uint32_t)i;
    return d;
}

/* Branch-free: every index is written, and kept by moving on. */
static size_t
drawn_indices(p2p_random *r, double p, size_t d, uint32_t *index)
{
    double u[P2PI_CHUNK];
    size_t k = 0;

    for (size_t at = 0; at < d; at += P2PI_CHUNK) {
        size_t n = p2pi_chunk_length(d, at);

        p2p_random_uniform(r, n, u);
        for (size_t i = 0; i < n; i++) {
            index[k] = (uint32_t)(at + i);
            k += u[i] < p;
        }
    }
    return k;
}

static size_t
bernoulli_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const bernoulli_param *o = self->param;
    p2p_random r = o->shared ? p2pi_draw_shared(self->env, self->comp) : p2pi_draw(self->env, self->comp);
    double coin;

    self->factor = o->scale ? 1 / o->p : 1;
    if (!o->whole)
        return drawn_indices(&r, o->p, x.dim, index);
    p2p_random_uniform(&r, 1, &coin);
    return coin < o->p ? every_index(x.dim, index) : 0;
}

static const p2pi_sparsifier_vt bernoulli_sparsifier = { .open = bernoulli_open, .pick = bernoulli_pick };

static const p2p_option bernoulli_options[] = {
    { "p", P2P_OPT_REAL, "0.1", "(0", "1", "probability that an entry is kept", offsetof(bernoulli_param, p) },
    { "scale", P2P_OPT_BOOL, "1", NULL, NULL, "divide by p: unbiased", offsetof(bernoulli_param, scale) },
    { "whole", P2P_OPT_BOOL, "0", NULL, NULL, "keep or drop the whole vector with a single random draw",
      offsetof(bernoulli_param, whole) },
    { "shared", P2P_OPT_BOOL, "0", NULL, NULL, "make the same draws at all nodes",
      offsetof(bernoulli_param, shared) },
    P2PI_OPTION_VT(bernoulli_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_bernoulli = {
    .entry = { .name = "bernoulli",
               .help = "keep each entry with probability p",
               .source = "arXiv:1710.09854",
               .options = bernoulli_options,
               .param_size = sizeof(bernoulli_param) },
    .family = 8,
    .sparsifier = &bernoulli_sparsifier,
    .traits = P2PI_UNCORRELATED,
};
