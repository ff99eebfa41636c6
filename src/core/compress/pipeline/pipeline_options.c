/*
 * Opens the parts of a pipeline and reads their shared options, whose allowed values are listed in pipeline_parts.h.
 */
#include "core/compress/pipeline/pipeline.h"

p2p_status
p2pi_sparsifier_open(p2pi_pipeline_work *p, const p2pi_codec *c, const p2pi_choice *options, p2pi_arena *arena)
{
    const int64_t index = p2pi_choice_word(options, "index");
    p2pi_sparsifier *s = p->s = &p->sparsifier;

    s->vt = c->part[0].member->sparsifier;
    s->param = c->part[0].param;
    s->shape = c->shape;
    s->comp = c->comp;
    s->arena = arena;
    s->env = &p->env;
    s->factor = 1;
    s->index = index == 0 ? P2PI_INDEX_AUTO : (p2pi_index_mode)index;
    s->real = p2pi_choice_real(options, c->shape.type);
    s->constants = P2PI_NO_CONSTANTS;
    if ((s->work = p2pi_arena_take(arena, c->part[0].member->work)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(s->vt->open(s));
    if (!s->everything)
        s->constants.traits |= P2P_COMPRESSOR_SPARSE | (s->sent ? 0 : P2P_COMPRESSOR_SHARED);
    return P2P_OK;
}

static p2p_status
check_options(const p2pi_quantiser *q)
{
    const p2pi_code code = q->code;

    if (q->dither != P2PI_DITHER_BITS && !(q->constants.traits & P2P_COMPRESSOR_RANDOM))
        return p2p_fail(P2P_EINVAL, "compressor \"%s\": dither requires round=random", q->name);
    if ((code == P2PI_CODE_TRIT || code == P2PI_CODE_TRITZ) && q->largest > 2)
        return p2p_fail(P2P_EINVAL, "compressor \"%s\": code=%s supports symbols up to 2, not %u", q->name,
                        code == P2PI_CODE_TRIT ? "trit" : "tritz", q->largest);
    if ((code == P2PI_CODE_HUFFMAN || code == P2PI_CODE_RANGE) && q->largest >= P2PI_ALPHABET)
        return p2p_fail(P2P_EINVAL, "compressor \"%s\": code=%s supports symbols up to %d, not %u", q->name,
                        code == P2PI_CODE_HUFFMAN ? "huffman" : "range", P2PI_ALPHABET - 1, q->largest);
    if (code >= P2PI_CODE_GENNORM && q->largest >= P2PI_ALPHABET - 1)
        return p2p_fail(P2P_EINVAL,
                        "compressor \"%s\": a code derived from a distribution supports symbols up to %d, not %u",
                        q->name, P2PI_ALPHABET - 2, q->largest);
    return P2P_OK;
}

p2p_status
p2pi_quantiser_open(p2pi_pipeline_work *p, const p2pi_codec *c, const p2pi_choice *options, p2pi_arena *arena)
{
    p2pi_quantiser *q = p->q = &p->quantiser;

    q->vt = c->part[1].member->quantiser;
    q->name = c->part[1].member->entry.name;
    q->param = c->part[1].param;
    q->shape = c->shape;
    q->shape.dim = p->s != NULL ? p->s->most : c->shape.dim;
    q->comp = c->comp + (p->s != NULL);
    q->arena = arena;
    q->env = &p->env;
    q->reach = 1;
    q->dither = P2PI_DITHER_BITS - 8 * (unsigned)p2pi_choice_word(options, "dither");
    q->code = (p2pi_code)p2pi_choice_word(options, "code");
    q->real = p2pi_choice_real(options, c->shape.type);
    q->constants = P2PI_NO_CONSTANTS;
    if ((q->work = p2pi_arena_take(arena, c->part[1].member->work)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(q->vt->open(q));
    q->highest = q->largest;
    return check_options(q);
}
