/*
 * Single-stage collective execution of all-reducible pipelines. Linear compressors (identity, shared supports) sum
 * reals. Additive ones (binary, levels, unscaled signs) sum symbols, in fields wide enough for the total over all
 * nodes.
 */
#include "core/compress/pipeline/pipeline.h"

#include "core/compress/frames/stage_fields.h"
#include "core/compress/kernels/compress_kernels.h"

void
p2pi_pipeline_set_stages(p2pi_codec *c)
{
    const p2pi_pipeline_work *p = c->work;
    p2pi_stage *s = &c->info.stage[0];
    uint64_t largest = p->q != NULL ? (uint64_t)p->q->largest * c->shape.nodes : 0;

    c->info.stages = 1;
    /* Messages cannot be summed if their support is sent or varies in size, if symbols do not correspond one to one
     * to values, if the wire format differs from the element type, or if a sum needs more than 32 bits. */
    const bool restores = p->q != NULL && p->q->vt->restore != NULL;
    const bool varies_in_size = p->s != NULL && p->s->least < p->s->most;
    const bool is_narrow = p->q == NULL && p->real != p2pi_real_of(c->shape.type);
    if (!p->fixed_layout || restores || varies_in_size)
        return;
    if (p->flags & P2PI_FLAG_SPARSE || largest > UINT32_MAX || is_narrow)
        return;
    *s = p->q != NULL ? p2pi_fields_stage(P2PI_REDUCE_SUM, p->most, (uint32_t)largest)
                      : (p2pi_stage){ .reduction = P2PI_REDUCE_SUM,
                                      .count = p->most,
                                      .largest = 0,
                                      .bytes = p->most * p2p_dtype_size(c->shape.type) };
}

static bool
is_identity(const p2pi_pipeline_work *p)
{
    return p->s != NULL && p->s->everything;
}

/* Returns the values to sum: the symbols themselves, or signed codes as offsets from the smallest code. */
static const uint32_t *
summands(const p2pi_quantiser *q, const uint32_t *symbol, size_t n, uint32_t *shifted)
{
    if (!q->signed_codes)
        return symbol;
    for (size_t i = 0; i < n; i++)
        shifted[i] = q->largest / 2 + (symbol[i] >> 1 ^ (0 - (symbol[i] & 1)));
    return shifted;
}

static void
pack_symbols(const p2pi_pipeline_work *p, const p2pi_stage *s, uint8_t *buf)
{
    uint32_t shifted[P2PI_CHUNK];

    for (size_t at = 0; at < s->count; at += P2PI_CHUNK) {
        size_t n = p2pi_chunk_length(s->count, at);

        p2pi_fields_put(s, at, n, summands(p->q, p->symbol + at, n, shifted), buf);
    }
}

p2p_status
p2pi_pipeline_emit(p2pi_codec *c, size_t stage, p2p_view x, const p2p_message_context *env, uint8_t *buf)
{
    p2pi_pipeline_work *p = c->work;
    p2pi_pipeline_content m;

    P2P_TRY(p2pi_pipeline_prepare(p, x, env, &m));
    if (p->q != NULL) {
        p2pi_pipeline_quantise(p, &m);
        pack_symbols(p, &c->info.stage[stage], buf);
    } else {
        p2pi_reals_store(p->real, m.values, buf);
    }
    p->given = x;
    return P2P_OK;
}

p2p_status
p2pi_pipeline_absorb(p2pi_codec *c, size_t stage, const p2p_message_context *env, const uint8_t *buf)
{
    p2pi_pipeline_work *p = c->work;
    const p2pi_stage *s = &c->info.stage[stage];
    p2p_status st = P2P_OK;
    size_t bad;

    (void)env;
    if (p->q != NULL)
        st = p2pi_fields_check(s, buf, "a sum of symbols");
    else if ((bad = p2pi_reals_first_bad(p->real, buf, s->count, c->shape.type)) < s->count)
        st = p2p_fail(P2P_EPROTO, "reduced stage: sum %zu is not finite", bad);
    p->reduced = buf;
    return st;
}

/* Values at .. at + v.dim of the mean. */
static void
mean_values(const p2pi_codec *c, size_t at, p2p_vec v)
{
    const p2pi_pipeline_work *p = c->work;
    const p2pi_stage *s = &c->info.stage[0];
    const double nodes = (double)c->shape.nodes;
    uint32_t sum[P2PI_CHUNK];
    double offset, step;

    if (p->q == NULL) {
        p2pi_reals_load(p->real, p->reduced + at * p2pi_real_bytes(p->real), v);
        p2pi_divide(v, nodes);
        return;
    }
    p2pi_fields_get(s, at, v.dim, p->reduced, sum);
    p->q->vt->affine(p->q, &offset, &step);
    for (size_t i = 0; i < v.dim; i++)
        p2p_vec_set(v, i, offset + step * (sum[i] / nodes));
}

/* This node's own contribution. */
static void
own_values(const p2pi_codec *c, size_t at, p2p_vec v)
{
    const p2pi_pipeline_work *p = c->work;

    if (p->q != NULL)
        p->q->vt->dequantise(p->q, p->symbol + at, at, v);
    else
        p2p_vec_copy(v, p2pi_subview((p2p_view){ p->value, p->most, v.type }, at, v.dim));
}

/* If the sparsifier p->s has selected only some entries, p->index gives their positions in y. */
void
p2pi_pipeline_add(const p2pi_pipeline_work *p, p2p_vec y, size_t at, double a, p2p_vec v)
{
    if (p->s != NULL && !p->s->everything)
        p2pi_scatter_add(y, p->index + at, a, p2p_view_of(v));
    else
        p2p_vec_axpy(p2pi_subvector(y, at, v.dim), a, p2p_view_of(v));
}

static p2p_status
finish_identity(const p2pi_codec *c, p2p_vec y, p2p_vec residual)
{
    for (size_t at = 0; at < y.dim; at += P2PI_CHUNK)
        mean_values(c, at, p2pi_subvector(y, at, p2pi_chunk_length(y.dim, at)));
    if (residual.data != NULL)
        p2p_vec_zero(residual);
    return P2P_OK;
}

p2p_status
p2pi_pipeline_finish(p2pi_codec *c, const p2p_message_context *env, p2p_vec y, p2p_vec residual)
{
    p2pi_pipeline_work *p = c->work;
    p2pi_chunk chunk;

    if (is_identity(p))
        return finish_identity(c, y, residual);
    p->env = *env;
    if (residual.data != NULL)
        p2pi_clean(p->given, residual);
    p2p_vec_zero(y);
    for (size_t at = 0; at < p->most; at += P2PI_CHUNK) {
        p2p_vec v = p2pi_chunk_vec(&chunk, p2pi_chunk_length(p->most, at), y.type);

        mean_values(c, at, v);
        p2pi_pipeline_add(p, y, at, 1, v);
        if (residual.data != NULL) {
            own_values(c, at, v);
            p2pi_pipeline_add(p, residual, at, -1, v);
        }
    }
    return P2P_OK;
}
