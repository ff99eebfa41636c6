/* Chooses the form of a message and writes it: zero, reals, fixed-width fields, or coded symbols. */
#include "core/compress/pipeline/pipeline.h"

#include "core/compress/frames/reals_frame.h"
#include "core/compress/kernels/compress_kernels.h"

static bool
reals_are_zero(const p2pi_pipeline_work *p, p2p_view values)
{
    for (size_t i = 0; i < values.dim; i++)
        if (p2pi_real_near(p->real, p2p_vec_get(values, i)) != 0)
            return false;
    return true;
}

/* Decodes until a value is not zero: usually one chunk. */
static bool
codes_are_zero(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m)
{
    uint32_t symbol[P2PI_CHUNK];
    p2pi_chunk chunk;

    if (p->q->vt->restore != NULL) {
        p2pi_pipeline_quantise(p, m);
        return m->n == 0 || p2p_vec_norminf(p->q->vt->restore(p->q, p->symbol, m->n)) == 0;
    }
    for (size_t at = 0, n; at < m->n; at += n) {
        p2p_vec v;

        n = p2pi_pipeline_symbols(p, m, at, symbol);
        v = p2pi_chunk_vec(&chunk, n, m->values.type);
        p->q->vt->dequantise(p->q, symbol, at, v);
        if (p2p_vec_norminf(p2p_view_of(v)) != 0)
            return false;
    }
    return true;
}

/* ---- writing */

static p2p_status
write_reals(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m, size_t dim, uint8_t *buf, size_t *len)
{
    uint8_t *at = p2pi_pipeline_write_head(p, m, buf);

    if ((m->flags & P2PI_FLAG_SPARSE) && m->n > 0) {
        p2pi_index_code code = p2pi_index_choose(p->index, m->n, dim, p->s->index);

        at = p2pi_index_write(at, p->index, m->n, dim, &code);
    }
    P2P_TRY(p2pi_reals_stage_write(p->real, m->values, at));
    *len = (size_t)(at - buf) + m->n * p2pi_real_bytes(p->real);
    return P2P_OK;
}

/* Encodes in a single pass over x, for a quantiser whose symbols do not depend on the norm. The scales in the header
 * are filled in afterwards. Returns false if the general path is needed: x has non-finite or subnormal entries, the
 * result is zero, or another code is shorter than fixed-width fields. */
static bool
encode_at_once(p2pi_pipeline_work *p, p2p_view x, uint8_t *buf, size_t *len)
{
    p2pi_pipeline_content m = {
        .flags = p->flags, .n = x.dim, .symbols = x.dim, .scales = p2pi_quantiser_scales(p->q, x.dim), .values = x
    };
    p2pi_inspection inspection = { p->q->norm, 0, { 0 } };

    if (p2pi_scan(p2pi_subview(x, 0, p2pi_chunk_length(x.dim, 0))) != 0 ||
        !p2pi_pipeline_write_fields(p, &m, x.dim, &inspection, buf, len))
        return false;
    p->q->norm_found = p2pi_inspection_result(&inspection, x);
    if (p2pi_pipeline_measure(p, &m) != P2P_OK || (!p->fixed_layout && codes_are_zero(p, &m)))
        return false;
    p2pi_pipeline_write_head(p, &m, buf);
    return true;
}

p2p_status
p2pi_pipeline_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    p2pi_pipeline_work *p = c->work;
    p2pi_pipeline_content m;
    p2p_status st = p2pi_pipeline_begin(p, env);

    if (st == P2P_OK && p->s == NULL && p->q->plain_symbols && encode_at_once(p, x, buf, len))
        return P2P_OK;
    P2P_TRY(p2pi_pipeline_prepare(p, x, env, &m));
    if (!p->fixed_layout && (p->q != NULL ? codes_are_zero(p, &m) : reals_are_zero(p, m.values))) {
        buf[0] = P2PI_FLAG_ZERO;
        *len = 1;
        return P2P_OK;
    }
    if (p->q == NULL)
        return write_reals(p, &m, x.dim, buf, len);
    if (!p2pi_pipeline_write_fields(p, &m, x.dim, NULL, buf, len))
        p2pi_pipeline_write_symbols(p, &m, x.dim, buf, len, c->echo);
    return P2P_OK;
}
