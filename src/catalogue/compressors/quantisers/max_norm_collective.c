/*
 * All-reduce for maxnorm and multiscale. Its stages find the largest norm, the smallest scales and the sum of the
 * codes.
 */
#include "catalogue/compressors/quantisers/max_norm.h"

#include "core/compress/frames/stage_fields.h"
#include "core/compress/kernels/compress_kernels.h"

#include <math.h>
#include <string.h>

/* Sums that do not fit 32 bits: messages only. */
void
p2pi_max_norm_stages(p2pi_codec *c, const p2pi_max_norm *w)
{
    const uint64_t largest = 2 * (uint64_t)w->level[0] * c->shape.nodes;
    p2pi_stage *stage = c->info.stage;

    if (largest > UINT32_MAX)
        return;
    stage[0] = (p2pi_stage){
        .reduction = P2PI_REDUCE_MAX, .count = 1, .largest = 0, .bytes = p2p_dtype_size(c->shape.type)
    };
    if (w->count > 1)
        stage[c->info.stages++] = p2pi_fields_stage(P2PI_REDUCE_MIN, w->y.dim, (uint32_t)w->count - 1);
    stage[c->info.stages++] = p2pi_fields_stage(P2PI_REDUCE_SUM, w->y.dim, (uint32_t)largest);
}

static p2p_status
emit_norm(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf)
{
    p2pi_max_norm *w = c->work;
    p2pi_pipeline_work *p = c->operand[0]->work;
    p2pi_pipeline_content m;

    P2P_TRY(p2pi_pipeline_prepare(p, x, env, &m));
    w->x = p->s != NULL ? x : m.values;
    w->y = m.values;
    p2p_vec_set((p2p_vec){ buf, 1, x.type }, 0, p->q->scale[0]);
    w->norm = p2p_vec_get((p2p_view){ buf, 1, x.type }, 0);
    return P2P_OK;
}

static void
store_scales(const p2pi_max_norm *w, size_t at, size_t n, const uint32_t *scale)
{
    for (size_t i = 0; i < n; i++)
        w->scale[at + i] = (uint8_t)scale[i];
}

/* Returns `scale`. With one level count, no function reads it. */
static const uint32_t *
load_scales(const p2pi_max_norm *w, size_t at, size_t n, uint32_t *scale)
{
    for (size_t i = 0; i < n && w->count > 1; i++)
        scale[i] = w->scale[at + i];
    return scale;
}

static void
emit_scales(const p2pi_max_norm *w, const p2pi_stage *stage, uint8_t *buf)
{
    uint32_t scale[P2PI_CHUNK];

    for (size_t at = 0, n; at < w->y.dim; at += n) {
        n = p2pi_chunk_length(w->y.dim, at);
        p2pi_max_norm_scales(w, w->norm, p2pi_subview(w->y, at, n), scale);
        p2pi_fields_put(stage, at, n, scale, buf);
        store_scales(w, at, n, scale);
    }
}

/* The fields are not stored, because only a residual needs them again. */
static void
own_fields(const p2pi_max_norm *w, const p2p_message_context *env, size_t at, size_t n, uint32_t *field)
{
    uint32_t scale[P2PI_CHUNK];

    p2pi_max_norm_quantise(w, env, w->norm, at, p2pi_subview(w->y, at, n), load_scales(w, at, n, scale), field);
}

static void
emit_codes(const p2pi_max_norm *w, const p2pi_stage *stage, const p2p_message_context *env, uint8_t *buf)
{
    uint32_t field[P2PI_CHUNK];

    for (size_t at = 0, n; at < w->y.dim; at += n) {
        n = p2pi_chunk_length(w->y.dim, at);
        own_fields(w, env, at, n, field);
        p2pi_fields_put(stage, at, n, field, buf);
    }
}

p2p_status
p2pi_max_norm_emit(p2pi_codec *c, size_t stage, p2p_view x, const p2p_message_context *env, uint8_t *buf)
{
    p2pi_max_norm *w = c->work;

    if (stage == 0)
        return emit_norm(c, x, env, buf);
    if (stage + 1 < c->info.stages)
        emit_scales(w, &c->info.stage[stage], buf);
    else
        emit_codes(w, &c->info.stage[stage], env, buf);
    return P2P_OK;
}

/* The agreed norm must be at least the local one, because the codes cannot represent entries that exceed it. */
static p2p_status
absorb_norm(p2pi_max_norm *w, p2p_dtype type, const uint8_t *buf)
{
    double memory, norm;

    memcpy(&memory, buf, p2p_dtype_size(type));
    norm = p2p_vec_get((p2p_view){ &memory, 1, type }, 0);
    if (!(norm >= w->norm) || isinf(norm))
        return p2p_fail(P2P_EPROTO, "reduced stage: the largest norm is %g: expected a number, at least %g", norm,
                        w->norm);
    w->norm = norm;
    return P2P_OK;
}

/* The agreed scale of each entry is a minimum over all nodes, so it cannot exceed the local one. */
static p2p_status
absorb_scales(p2pi_max_norm *w, const p2pi_stage *stage, const uint8_t *buf)
{
    uint32_t least[P2PI_CHUNK];

    for (size_t at = 0, n; at < w->y.dim; at += n) {
        n = p2pi_chunk_length(w->y.dim, at);
        p2pi_fields_get(stage, at, n, buf, least);
        for (size_t i = 0; i < n; i++)
            if (least[i] > w->scale[at + i])
                return p2p_fail(P2P_EPROTO, "reduced stage: the smallest scale of an entry is %u: expected 0 to %u",
                                least[i], w->scale[at + i]);
        store_scales(w, at, n, least);
    }
    return P2P_OK;
}

p2p_status
p2pi_max_norm_absorb(p2pi_codec *c, size_t stage, const p2p_message_context *env, const uint8_t *buf)
{
    p2pi_max_norm *w = c->work;
    const p2pi_stage *s = &c->info.stage[stage];

    (void)env;
    if (stage == 0)
        return absorb_norm(w, c->shape.type, buf);
    if (stage + 1 < c->info.stages)
        return absorb_scales(w, s, buf);
    w->sums = buf;
    return p2pi_fields_check(s, buf, "an integer");
}

p2p_status
p2pi_max_norm_finish(p2pi_codec *c, const p2p_message_context *env, p2p_vec y, p2p_vec residual)
{
    p2pi_max_norm *w = c->work;
    const p2pi_pipeline_work *p = c->operand[0]->work;
    uint32_t field[P2PI_CHUNK], scale[P2PI_CHUNK];
    p2pi_chunk chunk;

    if (p->s != NULL)
        p2p_vec_zero(y);
    if (residual.data != NULL)
        p2p_vec_copy(residual, w->x);
    for (size_t at = 0, n; at < w->y.dim; at += n) {
        n = p2pi_chunk_length(w->y.dim, at);
        p2p_vec v = p2pi_chunk_vec(&chunk, n, y.type);

        p2pi_fields_get(&c->info.stage[c->info.stages - 1], at, n, w->sums, field);
        p2pi_max_norm_mean(w, w->norm, c->shape.nodes, load_scales(w, at, n, scale), field,
                           p->s != NULL ? v : p2pi_subvector(y, at, n));
        if (p->s != NULL)
            p2pi_pipeline_add(p, y, at, 1, v);
        if (residual.data != NULL) {
            own_fields(w, env, at, n, field);
            p2pi_max_norm_mean(w, w->norm, 1, scale, field, v);
            p2pi_pipeline_add(p, residual, at, -1, v);
        }
    }
    return P2P_OK;
}
