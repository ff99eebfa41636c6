/*
 * lhc(C): lossless homomorphic compression of the output of C. A message contains the support and a linear sketch of
 * the non-zero entries (peeling.h). Intermediate nodes can add sketches without decoding them, and the summed entries
 * are recovered from the final sketch.
 *
 *     stage   MAX   arith=int: the exponent of the largest entry, which determines the fixed-point scale
 *     stage   MAX   the support, one bit per entry
 *     stage   SUM   the cells
 *     out     the mean, recovered by peeling
 *
 * arith=int adds integers modulo 2^64, so sums are exact and independent of their order. Its resolution is 2^-62
 * times the largest entry times the number of nodes. arith=float adds floating-point numbers.
 *
 * For a point-to-point message, the sender retries with other salts and then with more cells until the sketch is
 * decodable. If the sketch would be as long as the vector, it sends the plain vector instead. A message starts with
 * u8 form, followed either by the plain reals or by varint entries, u8 salt, varint rows, i16 exponent (arith=int
 * only), the index section and the cells.
 *
 * Li, Xu, Chen, Dwivedula, Wu, He, Akella, Kim, arXiv:2402.07529.
 */
#include "catalogue/compressors/wrappers/lhc_collective.h"

#include "core/base/varint.h"
#include "core/compress/coding/bits.h"
#include "core/compress/coding/index_section.h"
#include "core/compress/frames/reals_frame.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline.h"

#include <math.h>
#include <p2popt/unstable/spec_traits.h>
#include <string.h>

enum { ZERO = 0, PLAIN = 1, SKETCH = 2, SALTS = 256, SALTS_A_SIZE = 2 };

/* ---- opening */

/* Entries that the operand may keep. */
static size_t
most_entries(const p2pi_codec *operand)
{
    const p2pi_pipeline_work *p = operand->work;

    return operand->scheme == &p2pi_pipeline && p->s != NULL ? p->s->most : operand->shape.dim;
}

/* The number of rows per hash table that provides `cells` cells per entry over all tables. */
static size_t
rows_for(const p2pi_lhc *w, double entries)
{
    const double rows = ceil(ceil(w->o->cells * entries) / (double)(P2PI_PEEL_TABLES * w->lanes));

    return (size_t)fmax(1, fmin(rows, UINT32_MAX));
}

static size_t
cell_bytes(const p2pi_lhc *w)
{
    return w->integers ? sizeof(uint64_t) : p2p_dtype_size(w->x.type);
}

static size_t
plain_bytes(const p2pi_lhc *w)
{
    return w->x.dim * p2p_dtype_size(w->x.type);
}

/* Whether a sketch is worth it. */
static bool
is_shorter(const p2pi_lhc *w, size_t rows)
{
    return rows < plain_bytes(w) / (P2PI_PEEL_TABLES * w->lanes * cell_bytes(w));
}

static p2p_status
allocate_buffers(p2pi_lhc *w, const p2pi_codec *c, p2pi_arena *arena)
{
    const size_t d = c->shape.dim;
    size_t cells = plain_bytes(w) / cell_bytes(w);

    if (w->rows > 0 && p2pi_peel_cells(w->tables) > cells)
        cells = p2pi_peel_cells(w->tables);
    p2pi_arena_scratch(arena, &w->index, d, sizeof *w->index);
    p2pi_arena_scratch(arena, &w->all, d, sizeof *w->all);
    p2pi_arena_scratch(arena, &w->real, d, sizeof *w->real);
    p2pi_arena_scratch(arena, &w->integer, d, sizeof *w->integer);
    p2pi_arena_scratch(arena, &w->real_cell, cells, sizeof *w->real_cell);
    p2pi_arena_scratch(arena, &w->integer_cell, cells, sizeof *w->integer_cell);
    p2pi_arena_scratch(arena, &w->message, c->operand[0]->info.bound, 1);
    p2pi_scratch_vector(c, arena, &w->kept);
    return p2pi_peeling_open(&w->peeling, d, cells, arena);
}

static p2p_status
lhc_open(p2pi_codec *c, p2pi_arena *arena)
{
    p2pi_lhc *w = c->work;
    const p2pi_codec_info *inner = &c->operand[0]->info;
    const size_t d = c->shape.dim;

    w->o = c->part[0].param;
    if (p2p_has_error_feedback(inner->constants.traits))
        return p2p_fail(
            P2P_EINVAL,
            "compressor \"lhc\": cannot wrap a compressor with memory; put the memory outside, as in ef14(lhc(C))");
    w->lanes = (size_t)w->o->lanes;
    w->integers = w->o->arith == 0 ? c->shape.type == P2P_F32 : w->o->arith == 1;
    p2pi_scratch_vector(c, arena, &w->x);
    w->rows =
        rows_for(w, fmin((double)d, (double)most_entries(c->operand[0]) * (double)c->shape.nodes) + P2PI_LHC_SLACK);
    w->rows = is_shorter(w, w->rows) ? w->rows : 0;
    w->tables = p2pi_lhc_tables(w, w->rows, 0);
    P2P_TRY(allocate_buffers(w, c, arena));
    p2pi_inherit_info(c);
    c->info.bound =
        1 + 2 * P2PI_VARINT_MAX + 1 + 2 + p2pi_index_bound(d, d, P2PI_INDEX_AUTO) + plain_bytes(w) + P2PI_BITS_SPARE;
    c->info.constants.traits &= ~(unsigned)(P2P_COMPRESSOR_LINEAR | P2P_COMPRESSOR_ADDITIVE | P2P_COMPRESSOR_SHARED);
    c->info.constants.traits |= p2pi_correlation(&inner->constants);
    c->info.constants.bits_nominal = NAN;
    p2pi_lhc_set_stages(c, w);
    return P2P_OK;
}

/* ---- messages */

/* Find hash tables that are smaller than the vector and from which all entries can be recovered. */
static bool
find_tables(p2pi_lhc *w, uint64_t seed, unsigned *salt, p2pi_peel_tables *t)
{
    for (*salt = 0; *salt < SALTS; ++*salt) {
        const unsigned tried = *salt / SALTS_A_SIZE;

        *t = p2pi_lhc_tables(w, rows_for(w, (double)w->count * (1 + 0.1 * tried) + tried), seed + *salt);
        if (!is_shorter(w, t->rows))
            return false;
        if (p2pi_peeling_order(&w->peeling, *t, w->index, w->count) == 0)
            return true;
    }
    return false;
}

static uint8_t *
write_cells(const p2pi_lhc *w, size_t cells, uint8_t *at)
{
    if (!w->integers) {
        p2pi_reals_store(p2pi_real_of(w->x.type), (p2p_view){ w->real_cell, cells, P2P_F64 }, at);
        return at + cells * cell_bytes(w);
    }
    for (size_t i = 0; i < cells; i++, at += sizeof(uint64_t)) {
        const uint64_t v = p2pi_little64(w->integer_cell[i]);

        memcpy(at, &v, sizeof v);
    }
    return at;
}

/*
 * Layout: the tag SKETCH, the number of entries (varint), the salt (u8), the number of rows (varint), the exponent
 * (i16, little-endian, only with integer cells), the support and the cells.
 */
static uint8_t *
write_sketch(p2pi_lhc *w, p2pi_peel_tables t, unsigned salt, uint8_t *at)
{
    const int exponent = p2pi_lhc_exponent(p2p_vec_norminf(p2p_view_of(w->kept)), 1);
    const p2pi_index_code code = p2pi_index_choose(w->index, w->count, w->x.dim, P2PI_INDEX_AUTO);

    *at++ = SKETCH;
    at = p2pi_varint_write(at, w->count);
    *at++ = (uint8_t)salt;
    at = p2pi_varint_write(at, t.rows);
    if (w->integers) {
        *at++ = (uint8_t)(uint16_t)exponent;
        *at++ = (uint8_t)((uint16_t)exponent >> 8);
    }
    at = p2pi_index_write(at, w->index, w->count, w->x.dim, &code);
    p2pi_lhc_clear(w, t);
    p2pi_lhc_fill(w, exponent);
    return write_cells(w, p2pi_peel_cells(t), at);
}

static p2p_status
lhc_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    p2pi_lhc *w = c->work;
    p2pi_peel_tables t;
    unsigned salt;

    P2P_TRY(p2pi_lhc_take(c, x, env));
    *len = 1;
    buf[0] = ZERO;
    if (w->count == 0)
        return P2P_OK;
    if (find_tables(w, env->seed, &salt, &t)) {
        *len = (size_t)(write_sketch(w, t, salt, buf) - buf);
        return P2P_OK;
    }
    buf[0] = PLAIN;
    *len += plain_bytes(w);
    p2pi_reals_store(p2pi_real_of(x.type), p2p_view_of(w->kept), buf + 1);
    return P2P_OK;
}

/* The cells, with all that a message says of them checked. */
static p2p_status
read_cells(p2pi_lhc *w, size_t cells, const uint8_t *at, const uint8_t *end)
{
    const p2pi_real real = p2pi_real_of(w->x.type);

    if ((size_t)(end - at) != cells * cell_bytes(w))
        return p2p_fail(P2P_EPROTO, "message: %zu bytes of cells: expected %zu", (size_t)(end - at),
                        cells * cell_bytes(w));
    if (w->integers)
        for (size_t i = 0; i < cells; i++, at += sizeof(uint64_t)) {
            memcpy(&w->integer_cell[i], at, sizeof(uint64_t));
            w->integer_cell[i] = p2pi_little64(w->integer_cell[i]);
        }
    else if (p2pi_reals_first_bad(real, at, cells, w->x.type) < cells)
        return p2pi_refuse_message("a cell is not finite");
    else
        p2pi_reals_load(real, at, (p2p_vec){ w->real_cell, cells, P2P_F64 });
    return P2P_OK;
}

/* Entries to w->all, values to w->real. */
static p2p_status
read_sketch(p2pi_lhc *w, uint64_t seed, const uint8_t *at, const uint8_t *end, size_t *count)
{
    uint64_t entries, rows;
    unsigned salt;
    int exponent = 0;
    p2pi_peel_tables t;

    if (!p2pi_varint_read(&at, end, w->x.dim, &entries) || entries == 0 || at == end)
        return p2pi_refuse_message("number of entries missing or out of range");
    salt = *at++;
    if (!p2pi_varint_read(&at, end, UINT32_MAX, &rows) || rows == 0 || !is_shorter(w, (size_t)rows))
        return p2pi_refuse_message("number of rows missing or out of range");
    if (w->integers && end - at < 2)
        return p2pi_refuse_message("the exponent is missing");
    if (w->integers) {
        exponent = (int16_t)(uint16_t)(at[0] | at[1] << 8);
        at += 2;
    }
    *count = (size_t)entries;
    t = p2pi_lhc_tables(w, (size_t)rows, seed + salt);
    P2P_TRY(p2pi_index_read(&at, end, *count, w->x.dim, w->all));
    P2P_TRY(read_cells(w, p2pi_peel_cells(t), at, end));
    if (p2pi_peeling_order(&w->peeling, t, w->all, *count) > 0)
        return p2pi_refuse_message("the entries cannot be recovered from the sketch");
    return p2pi_lhc_read_back(w, exponent, 1) == *count ? P2P_OK
                                                        : p2pi_refuse_message("an entry would not be finite");
}

static void
give_entries(p2pi_lhc *w, size_t count, const p2pi_target *t)
{
    p2pi_chunk chunk;

    if (!t->add)
        p2p_vec_zero(t->y);
    for (size_t at = 0; at < count; at += P2PI_CHUNK) {
        p2p_vec v = p2pi_chunk_vec(&chunk, p2pi_chunk_length(count, at), t->y.type);

        p2p_vec_convert(v, (p2p_view){ w->real + at, v.dim, P2P_F64 });
        p2pi_target_scatter(t, w->all + at, v);
    }
}

static p2p_status
lhc_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    p2pi_lhc *w = c->work;
    const p2pi_real real = p2pi_real_of(w->x.type);
    size_t count = 0;

    if (len == 0 || buf[0] > SKETCH || (buf[0] == ZERO && len != 1))
        return p2pi_refuse_message("empty, of an unknown form, or with bytes after a zero vector");
    if (buf[0] == SKETCH)
        P2P_TRY(read_sketch(w, env->seed, buf + 1, buf + len, &count));
    else if (buf[0] == PLAIN &&
             (len != 1 + plain_bytes(w) || p2pi_reals_first_bad(real, buf + 1, w->x.dim, w->x.type) < w->x.dim))
        P2P_TRY(p2pi_refuse_message("a plain vector is truncated, too long, or not finite"));
    if (t->y.data == NULL)
        return P2P_OK;
    if (buf[0] == PLAIN) {
        p2pi_reals_load(real, buf + 1, w->kept);
        p2pi_target_give(t, w->kept);
    } else {
        give_entries(w, count, t);
    }
    return P2P_OK;
}

static double
lhc_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len)
{
    (void)c;
    (void)buf;
    return 8 * (double)len;
}

static const p2pi_scheme lhc_scheme = {
    .encode = lhc_encode,
    .decode = lhc_decode,
    .frame = p2pi_wrapped_frame,
    .unframe = p2pi_wrapped_unframe,
    .nominal = lhc_nominal,
    .emit = p2pi_lhc_emit,
    .absorb = p2pi_lhc_absorb,
    .finish = p2pi_lhc_finish,
};

static const p2p_option lhc_options[] = {
    { "cells", P2P_OPT_REAL, "1.3", "1", "8", "cells per entry; recovering the entries requires at least 1.23",
      offsetof(p2pi_lhc_param, cells) },
    { "lanes", P2P_OPT_INT, "1", "1", "1024", "neighbouring entries that share a hash",
      offsetof(p2pi_lhc_param, lanes) },
    { "arith", P2P_OPT_CHOICE, "auto", "auto|int|float", NULL, "type of the cells; auto is int for f32",
      offsetof(p2pi_lhc_param, arith) },
    { "strict", P2P_OPT_BOOL, "0", NULL, NULL, "fail instead of estimating when a sum cannot be recovered",
      offsetof(p2pi_lhc_param, strict) },
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_lhc = {
    .entry = { .name = "lhc",
               .help = "lossless, all-reducible sketches of sparse vectors",
               .source = "arXiv:2402.07529",
               .options = lhc_options,
               .param_size = sizeof(p2pi_lhc_param) },
    .family = 74,
    .scheme = &lhc_scheme,
    .open = lhc_open,
    .operands = 1,
    .follows = true,
    .work = sizeof(p2pi_lhc),
};
