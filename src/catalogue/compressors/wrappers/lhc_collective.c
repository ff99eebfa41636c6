/* All-reduce for lhc. Each 64-bit cell is sent as three 22-bit limbs, so that the sums have space for the carries. */
#include "catalogue/compressors/wrappers/lhc_collective.h"
#include "core/compress/frames/reals_frame.h"
#include "core/compress/frames/stage_fields.h"
#include "core/compress/kernels/compress_kernels.h"

#include <math.h>

enum { LIMBS = 3, LIMB_BITS = 22, LIMB_MAX = (1 << LIMB_BITS) - 1 };
enum { EXPONENT_ORIGIN = 1200, EXPONENT_MAX = 2 * EXPONENT_ORIGIN };

/* Contents of stages. arith=float has no exponent. A vector that is shorter than its sketch has only values. */
enum { EXPONENT, SUPPORT, CELLS, VALUES };
enum { SALTS = 16 };

static size_t
kind_of(const p2pi_lhc *w, size_t stage)
{
    if (w->rows == 0)
        return VALUES;
    return w->integers ? stage : stage + 1;
}

void
p2pi_lhc_set_stages(p2pi_codec *c, const p2pi_lhc *w)
{
    const size_t cells = p2pi_peel_cells(w->tables);
    const uint64_t largest = (uint64_t)LIMB_MAX * c->shape.nodes;
    p2pi_stage *stage = c->info.stage;

    c->info.modular = 1;
    if (w->rows == 0) {
        *stage = (p2pi_stage){ .reduction = P2PI_REDUCE_SUM,
                               .count = c->shape.dim,
                               .largest = 0,
                               .bytes = c->shape.dim * p2p_dtype_size(c->shape.type) };
        c->info.stages = 1;
        return;
    }
    if (w->integers && largest > UINT32_MAX)
        return;
    c->info.stages = 0;
    if (w->integers)
        stage[c->info.stages++] = p2pi_fields_stage(P2PI_REDUCE_MAX, 1, EXPONENT_MAX);
    stage[c->info.stages++] = p2pi_fields_stage(P2PI_REDUCE_MAX, c->shape.dim, 1);
    stage[c->info.stages++] = w->integers ? p2pi_fields_stage(P2PI_REDUCE_SUM, LIMBS * cells, (uint32_t)largest)
                                          : (p2pi_stage){ .reduction = P2PI_REDUCE_SUM,
                                                          .count = cells,
                                                          .largest = 0,
                                                          .bytes = cells * p2p_dtype_size(c->shape.type) };
}

/* ---- this node's part */

static void
emit_exponent(const p2pi_lhc *w, const p2pi_stage *stage, uint8_t *buf)
{
    const double largest = p2p_vec_norminf(p2p_view_of(w->kept));
    uint32_t field = 0;
    int e;

    frexp(largest, &e);
    if (largest > 0)
        field = (uint32_t)(e + EXPONENT_ORIGIN);
    p2pi_fields_put(stage, 0, 1, &field, buf);
}

/* Fields of one bit fill each byte from its lowest bit. */
static void
emit_support(const p2pi_lhc *w, const p2pi_stage *stage, uint8_t *buf)
{
    memset(buf, 0, stage->bytes);
    for (size_t j = 0; j < w->count; j++)
        buf[w->index[j] / 8] |= (uint8_t)(1 << w->index[j] % 8);
}

/* Splits each integer cell into LIMBS fields, least significant first. */
static void
put_limbs(const p2pi_lhc *w, const p2pi_stage *stage, uint8_t *buf)
{
    uint32_t field[P2PI_CHUNK];

    for (size_t at = 0, n; at < stage->count; at += n) {
        n = p2pi_chunk_length(stage->count, at);
        for (size_t i = 0; i < n; i++)
            field[i] = (uint32_t)(w->integer_cell[(at + i) / LIMBS] >> (at + i) % LIMBS * LIMB_BITS) & LIMB_MAX;
        p2pi_fields_put(stage, at, n, field, buf);
    }
}

/*
 * Small tables often cannot be read back. All nodes know the support of the sum, so they find the same better hash.
 */
static void
choose_tables(p2pi_lhc *w, uint64_t seed)
{
    for (unsigned salt = 0; salt < SALTS; salt++) {
        w->tables = p2pi_lhc_tables(w, w->rows, seed + salt);
        if (p2pi_peeling_order(&w->peeling, w->tables, w->all, w->all_count) == 0)
            return;
    }
}

static p2p_status
emit_cells(p2pi_lhc *w, const p2pi_stage *stage, uint64_t seed, uint8_t *buf)
{
    choose_tables(w, seed);
    p2pi_peeling_order(&w->peeling, w->tables, w->index, w->count);
    p2pi_lhc_clear(w, w->tables);
    p2pi_lhc_fill(w, w->exponent);
    if (!w->integers)
        return p2pi_reals_stage_write(p2pi_real_of(w->x.type), (p2p_view){ w->real_cell, stage->count, P2P_F64 },
                                      buf);
    put_limbs(w, stage, buf);
    return P2P_OK;
}

p2p_status
p2pi_lhc_emit(p2pi_codec *c, size_t stage, p2p_view x, const p2p_message_context *env, uint8_t *buf)
{
    p2pi_lhc *w = c->work;
    const p2pi_stage *s = &c->info.stage[stage];

    if (stage == 0)
        P2P_TRY(p2pi_lhc_take(c, x, env));
    if (kind_of(w, stage) == EXPONENT)
        emit_exponent(w, s, buf);
    else if (kind_of(w, stage) == SUPPORT)
        emit_support(w, s, buf);
    else if (kind_of(w, stage) == VALUES)
        P2P_TRY(p2pi_reals_stage_write(p2pi_real_of(w->x.type), p2p_view_of(w->kept), buf));
    else
        P2P_TRY(emit_cells(w, s, env->seed, buf));
    return P2P_OK;
}

/* ---- of all nodes */

static p2p_status
absorb_exponent(p2pi_lhc *w, const p2pi_stage *stage, size_t nodes, const uint8_t *buf)
{
    uint32_t field;

    p2pi_fields_get(stage, 0, 1, buf, &field);
    if (field > EXPONENT_MAX)
        return p2p_fail(P2P_EPROTO, "reduced stage: an exponent is %u: expected at most %d", field, EXPONENT_MAX);
    w->exponent = p2pi_lhc_exponent(ldexp(0.5, (int)field - EXPONENT_ORIGIN), nodes);
    return P2P_OK;
}

/* Lists the set bits of the reduced bitmap, which is the union of the nodes' supports. */
static void
absorb_support(p2pi_lhc *w, const p2pi_stage *stage, const uint8_t *buf)
{
    w->all_count = 0;
    for (size_t i = 0; i < stage->count; i++)
        if (buf[i / 8] >> i % 8 & 1)
            w->all[w->all_count++] = (uint32_t)i;
}

/* Reassembles the cells modulo 2^64 from the summed limbs, rejecting a sum that `nodes` nodes cannot produce. */
static p2p_status
get_limbs(p2pi_lhc *w, const p2pi_stage *stage, size_t nodes, const uint8_t *buf)
{
    uint32_t field[P2PI_CHUNK];

    p2pi_lhc_clear(w, w->tables);
    for (size_t at = 0, n; at < stage->count; at += n) {
        n = p2pi_chunk_length(stage->count, at);
        p2pi_fields_get(stage, at, n, buf, field);
        for (size_t i = 0; i < n; i++) {
            if (field[i] > (uint64_t)LIMB_MAX * nodes)
                return p2p_fail(P2P_EPROTO, "reduced stage: part %zu of the cells is %u: expected at most %llu",
                                at + i, field[i], (unsigned long long)LIMB_MAX * nodes);
            w->integer_cell[(at + i) / LIMBS] += (uint64_t)field[i] << (at + i) % LIMBS * LIMB_BITS;
        }
    }
    return P2P_OK;
}

static p2p_status
absorb_reals(const p2pi_lhc *w, const p2pi_stage *stage, const uint8_t *buf, double *out)
{
    const p2pi_real real = p2pi_real_of(w->x.type);
    size_t bad;

    if ((bad = p2pi_reals_first_bad(real, buf, stage->count, w->x.type)) < stage->count)
        return p2p_fail(P2P_EPROTO, "reduced stage: cell %zu is not finite", bad);
    p2pi_reals_load(real, buf, (p2p_vec){ out, stage->count, P2P_F64 });
    return P2P_OK;
}

p2p_status
p2pi_lhc_absorb(p2pi_codec *c, size_t stage, const p2p_message_context *env, const uint8_t *buf)
{
    p2pi_lhc *w = c->work;
    const p2pi_stage *s = &c->info.stage[stage];

    (void)env;
    if (kind_of(w, stage) == EXPONENT)
        P2P_TRY(absorb_exponent(w, s, c->shape.nodes, buf));
    else if (kind_of(w, stage) == SUPPORT)
        absorb_support(w, s, buf);
    else if (kind_of(w, stage) == VALUES)
        P2P_TRY(absorb_reals(w, s, buf, w->real));
    else
        P2P_TRY(w->integers ? get_limbs(w, s, c->shape.nodes, buf) : absorb_reals(w, s, buf, w->real_cell));
    return P2P_OK;
}

static p2p_status
read_mean(p2pi_lhc *w, size_t nodes, p2p_vec y)
{
    const size_t left = p2pi_peeling_order(&w->peeling, w->tables, w->all, w->all_count);
    size_t bad;

    if (left > 0 && w->o->strict)
        return p2p_fail(P2P_EPROTO,
                        "collective execution: %zu of %zu entries cannot be recovered: more cells are needed", left,
                        w->all_count);
    if ((bad = p2pi_lhc_read_back(w, w->exponent, 1 / (double)nodes)) < w->all_count)
        return p2p_fail(P2P_EPROTO, "reduced stage: entry %u would not be finite", w->all[bad]);
    p2p_vec_zero(y);
    for (size_t j = 0; j < w->all_count; j++)
        p2p_vec_set(y, w->all[j], w->real[j]);
    return P2P_OK;
}

/* The residual is the compression error of C. */
p2p_status
p2pi_lhc_finish(p2pi_codec *c, const p2p_message_context *env, p2p_vec y, p2p_vec residual)
{
    p2pi_lhc *w = c->work;

    (void)env;
    if (w->rows > 0)
        P2P_TRY(read_mean(w, c->shape.nodes, y));
    else
        for (size_t i = 0; i < y.dim; i++)
            p2p_vec_set(y, i, w->real[i] / (double)c->shape.nodes);
    if (residual.data != NULL)
        p2p_vec_combine(residual, 1, p2p_view_of(w->x), -1, p2p_view_of(w->kept));
    return P2P_OK;
}
