#include "compress/shared_scratch.h"

#include "compress/around/layers.h"
#include "compress/pipeline/pipeline.h"

enum { LONG = 1 << 15 }; /* entries */

/* The arrays double, so all earlier ones together are shorter than the last one. */
static p2p_status
grow(p2pi_shared_scratch *self, size_t wanted)
{
    const size_t entries = wanted > 2 * self->entries ? wanted : 2 * self->entries;

    if (self->arena == NULL && p2pi_arena_new(&self->arena) != P2P_OK)
        return P2P_ENOMEM;
    self->clean = p2pi_arena_array(self->arena, entries, sizeof(double));
    self->value = p2pi_arena_array(self->arena, entries, sizeof(double));
    self->index = p2pi_arena_array(self->arena, entries, sizeof *self->index);
    self->symbol = p2pi_arena_array(self->arena, entries, sizeof *self->symbol);
    self->swaps = p2pi_arena_array(self->arena, entries, sizeof *self->swaps);
    self->entries = p2pi_arena_status(self->arena) == P2P_OK ? entries : 0;
    return p2pi_arena_status(self->arena);
}

/* A pipeline with state may use its arrays from one call to the next. */
static p2p_status
lend_to_pipeline(p2pi_shared_scratch *self, const p2pi_codec *c)
{
    p2pi_pipeline_work *p = c->work;
    const size_t symbols = p->q != NULL ? p2pi_quantiser_symbols(p->q, p->most) : 0;
    const size_t wanted = symbols > c->shape.dim ? symbols : c->shape.dim;

    if (wanted < LONG || (c->plan.constants.traits & (P2P_STATEFUL | P2P_ADAPTIVE)))
        return P2P_OK;
    if (wanted > self->entries && grow(self, wanted) != P2P_OK)
        return P2P_ENOMEM;
    p->clean = self->clean;
    p->value = self->value;
    p->index = self->index;
    p->symbol = self->symbol;
    if (p->s != NULL && p->s->subset != NULL)
        p->s->subset->swaps = self->swaps;
    return P2P_OK;
}

/* An all-reduce needs its arrays in several stages. A scheme with two operands may need those of both at once. */
p2p_status
p2pi_shared_scratch_lend(p2pi_shared_scratch *self, const p2pi_codec *c)
{
    const p2pi_codec *layer;
    p2p_status st = P2P_OK;

    if (c->plan.constants.traits & P2P_REDUCIBLE)
        return P2P_OK;
    if (c->scheme == &p2pi_pipeline)
        return lend_to_pipeline(self, c);
    if (p2pi_codec_of_layer(c, 0) == NULL)
        return c->operand[0] != NULL && c->operand[1] == NULL ? p2pi_shared_scratch_lend(self, c->operand[0])
                                                              : P2P_OK;
    for (size_t i = 0; st == P2P_OK && (layer = p2pi_codec_of_layer(c, i)) != NULL; i++)
        st = p2pi_shared_scratch_lend(self, layer);
    return st;
}
