/*
 * The steps that every pipeline encoder applies to a vector: clean it, select entries, measure the scales and
 * quantise.
 */
#include "core/compress/pipeline/pipeline.h"

#include "core/base/varint.h"
#include "core/compress/kernels/compress_kernels.h"

#include <math.h>

/* Stores the round's environment. If a part uses its scale s, both s and 1 / s must be normal numbers. */
p2p_status
p2pi_pipeline_begin(p2pi_pipeline_work *p, const p2p_message_context *env)
{
    const p2p_dtype type = p->q != NULL ? p->q->shape.type : p->s->shape.type;
    double s = env->scale;

    p->env = *env;
    if ((p->q == NULL || !p->q->needs_scale) && (p->s == NULL || !p->s->needs_scale))
        return P2P_OK;
    if (type == P2P_F32 ? s >= 0x1p-126 && s <= 0x1p126 : s >= 0x1p-1022 && s <= 0x1p1022)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "scale %g of the round: expected a positive number well inside the range of %s", s,
                    p2p_dtype_name(type));
}

/* Compute the statistics that a quantiser needs before it measures the values. Returns the flags of p2pi_scan. */
static int
inspect_values(p2pi_quantiser *q, p2p_view y)
{
    p2pi_inspection inspection;

    if (q->vt->inspect != NULL)
        return q->vt->inspect(q, y);
    inspection = p2pi_inspection_of(y, q->norm);
    if (!(inspection.found & P2PI_SCAN_NONFINITE))
        q->norm_found = p2pi_inspection_result(&inspection, y);
    return inspection.found;
}

/* Rejects non-finite entries. If x has subnormal numbers or negative zeros, it is replaced by a copy with +0
 * instead. */
static p2p_status
clean(const p2pi_pipeline_work *p, p2p_view *x)
{
    const p2p_vec copy = { p->clean, x->dim, x->type };
    const bool all = p->s == NULL;
    int found = all ? inspect_values(p->q, *x) : p2pi_inspection_of(*x, P2PI_NORM_NONE).found;

    if (found & P2PI_SCAN_NONFINITE)
        return p2pi_clean_input(*x, copy); /* fails and names the entry */
    if (found & P2PI_SCAN_UNCLEAN) {
        p2pi_clean(*x, copy);
        *x = p2p_view_of(copy);
        if (all)
            inspect_values(p->q, *x);
    }
    return P2P_OK;
}

static void
select_entries(p2pi_pipeline_work *p, p2p_view x, p2pi_pipeline_content *m)
{
    p2p_vec kept = { p->value, 0, x.type };

    m->flags = p->flags;
    m->n = x.dim;
    m->values = x;
    if (p->s == NULL || p->s->everything)
        return;
    m->n = kept.dim = p->s->vt->pick(p->s, x, p->index);
    p2pi_gather(x, p->index, p->s->factor, kept);
    m->values = p2p_view_of(kept);
}

/* A picked denormal has become 0. It may have displaced a zero with a lower index. */
static bool
has_zero(p2p_view values)
{
    return p2pi_excess_over(values, 0).count < values.dim;
}

/* If possible, only the picked entries are checked, which saves a pass over x. */
static p2p_status
pick_clean(p2pi_pipeline_work *p, p2p_view x, p2pi_pipeline_content *m)
{
    if (p->s != NULL && p->s->picks_raw) {
        select_entries(p, x, m);
        if (p2pi_scan(m->values) == 0 && !has_zero(m->values))
            return P2P_OK;
    }
    P2P_TRY(clean(p, &x));
    select_entries(p, x, m);
    return P2P_OK;
}

/* Computes the quantiser's scales, and fails if one would overflow in the wire format or when decoded. */
p2p_status
p2pi_pipeline_measure(const p2pi_pipeline_work *p, p2pi_pipeline_content *m)
{
    m->scales = p2pi_quantiser_scales(p->q, m->n);
    m->symbols = p2pi_quantiser_symbols(p->q, m->n);
    if (p->q->vt->measure != NULL)
        p->q->vt->measure(p->q, m->values);
    for (size_t i = 0; i < m->scales; i++)
        if (!isfinite(p->q->scale[i]) || !p2pi_scale_fits(p->q, p->q->scale[i]))
            return p2p_fail(P2P_EINVAL, "the norm of the entries does not fit a scale in %s for entries in %s",
                            p2pi_real_name(p->real), p2p_dtype_name(m->values.type));
    return P2P_OK;
}

p2p_status
p2pi_pipeline_prepare(p2pi_pipeline_work *p, p2p_view x, const p2p_message_context *env, p2pi_pipeline_content *m)
{
    memset(m, 0, sizeof *m);
    P2P_TRY(p2pi_pipeline_begin(p, env));
    P2P_TRY(pick_clean(p, x, m));
    if (p->q != NULL && p->s != NULL)
        inspect_values(p->q, m->values);
    return p->q != NULL && m->n > 0 ? p2pi_pipeline_measure(p, m) : P2P_OK;
}

size_t
p2pi_pipeline_symbols(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m, size_t at, uint32_t *symbol)
{
    size_t n = p2pi_chunk_length(m->symbols, at);
    p2p_view part = { NULL, n, m->values.type };

    if (p->q->vt->restore == NULL)
        part = p2pi_subview(m->values, at, n);
    p->q->vt->quantise(p->q, at, part, symbol);
    return n;
}

void
p2pi_pipeline_quantise(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m)
{
    for (size_t at = 0; at < m->symbols;)
        at += p2pi_pipeline_symbols(p, m, at, p->symbol + at);
}

uint8_t *
p2pi_pipeline_write_head(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m, uint8_t *at)
{
    *at++ = (uint8_t)m->flags;
    if (m->flags & P2PI_FLAG_SPARSE)
        at = p2pi_varint_write(at, m->n);
    for (size_t i = 0; p->q != NULL && m->n > 0 && i < p->q->sent_params; i++)
        at = p2pi_varint_write(at, p->q->param_value[p->q->params - p->q->sent_params + i]);
    for (size_t i = 0; i < m->scales; i++, at += p2pi_real_bytes(p->real))
        p2pi_real_store(p->real, p->q->scale[i], at);
    return at;
}
