/*
 * perm: assigns every entry to s of the n nodes, and each node sends only the entries assigned to it. Column c of a
 * fixed pattern contains the entries floor(p/s) for p = c, c + n, c + 2n, .. below s d. In each round, a shared
 * random permutation gives each node a different column, so no indices need to be sent. compressed_scaffnew.c
 * repeats this assignment to count the senders of an entry.
 *
 * Contractive with delta = s/n in expectation: all sets of s nodes are equally likely.
 *
 * Condat, Agarsky, Richtarik, arXiv:2210.13277.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/pipeline/pipeline_parts.h"

typedef struct {
    int64_t s, vt;
} perm_param;

static size_t
owners(const p2pi_sparsifier *self)
{
    const size_t s = (size_t)((const perm_param *)self->param)->s;

    return s < self->shape.nodes ? s : self->shape.nodes;
}

static p2p_status
perm_open(p2pi_sparsifier *self)
{
    const size_t n = self->shape.nodes, sent = owners(self) * self->shape.dim;

    self->work = p2pi_arena_array(self->arena, n, sizeof(size_t));
    self->least = sent / n;
    self->most = (sent - 1) / n + 1;
    self->constants.traits = P2P_COMPRESSOR_RANDOM;
    p2pi_contractive(&self->constants, (double)owners(self) / (double)n);
    return P2P_OK;
}

static size_t
perm_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const size_t n = self->shape.nodes, s = owners(self);
    p2p_random r = p2pi_draw_shared(self->env, self->comp);
    size_t *column = self->work, count = 0;

    r.stream += P2P_STREAM_TOPOLOGY - P2P_STREAM_SHARED; /* who has what, not what becomes of it */
    p2p_random_permutation(&r, n, column);
    for (size_t p = column[self->env->node % n]; p < s * x.dim; p += n)
        index[count++] = (uint32_t)(p / s);
    return count;
}

static const p2pi_sparsifier_vt perm_sparsifier = { .open = perm_open, .pick = perm_pick };

static const p2p_option perm_options[] = { { "s", P2P_OPT_INT, "2", "1", "1e9",
                                             "number of nodes that send each entry", offsetof(perm_param, s) },
                                           P2PI_OPTION_VT(perm_param, vt),
                                           P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_perm = {
    .entry = { .name = "perm",
               .help = "each entry is sent by s of the nodes",
               .source = "arXiv:2210.13277",
               .options = perm_options,
               .param_size = sizeof(perm_param) },
    .family = 18,
    .sparsifier = &perm_sparsifier,
};
