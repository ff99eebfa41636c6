/*
 * The messages of low-rank compressors (low_rank.h). The vector x is viewed as a rows x cols matrix, and sent as two
 * thin factors P and Q with the error feedback e:
 *
 *     V = x + e,   P Q' approximates V,   e = V - P Q'
 *
 * The member v holds V during a call, and e between calls. A "whole" message carries V itself. powersgd+ and
 * greedylore send one every tau rounds for a "refresh", which recomputes their basis from the singular vectors of V.
 */
#include "catalogue/compressors/linear/low_rank.h"

#include "core/compress/coding/bits.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/inspection.h"
#include "core/compress/matrix_shape.h"

#include <p2popt/random.h>
#include <string.h>

/* ---- opening */

static void
choose_shape(p2pi_low_rank *self, const p2pi_low_rank_param *o)
{
    const p2pi_matrix_shape shape = p2pi_matrix_shape_of(self->shape.dim, (size_t)o->rows);
    const size_t least = shape.rows < shape.cols ? shape.rows : shape.cols;

    self->rows = shape.rows;
    self->cols = shape.cols;
    self->rank = (size_t)o->rank < least ? (size_t)o->rank : least;
}

static void
allocate_buffers(p2pi_low_rank *self, const p2pi_codec *c, p2pi_arena *arena)
{
    const size_t entries = self->rows * self->cols, size = p2p_dtype_size(c->shape.type);

    self->v = (p2p_vec){ p2pi_arena_array(arena, entries, size), c->shape.dim, c->shape.type };
    self->p = p2pi_arena_array(arena, self->rows * self->rank, sizeof *self->p);
    self->q = p2pi_arena_array(arena, self->cols * self->rank, sizeof *self->q);
    self->got_p = p2pi_arena_array(arena, self->rows * self->rank, sizeof *self->got_p);
    self->got_q = p2pi_arena_array(arena, self->cols * self->rank, sizeof *self->got_q);
    self->reals = p2pi_arena_array(arena, self->factors.count, sizeof *self->reals);
    self->mine = p2pi_arena_array(arena, self->factors.count, sizeof *self->mine);
    self->typed[0] = p2pi_arena_array(arena, entries, size);
    self->typed[1] = p2pi_arena_array(arena, entries, size);
    self->value = p2pi_take_vector(c, arena);
}

p2pi_low_rank *
p2pi_low_rank_open(p2pi_codec *c, p2pi_arena *arena, const p2pi_low_rank_vt *vt)
{
    const p2pi_low_rank_param *o = c->part[0].param;
    p2pi_low_rank *self = c->work;
    size_t d = c->shape.dim, factors, dense;

    self->vt = vt;
    self->param = o;
    self->shape = c->shape;
    self->memory = (p2pi_low_rank_memory)o->memory;
    choose_shape(self, o);
    self->factors = (p2pi_reals_frame){ .head = p2pi_codec_head(c, 0),
                                        .params = 3,
                                        .param = { (uint32_t)self->rows, (uint32_t)self->cols, (uint32_t)self->rank },
                                        .count = self->rank * (self->rows + self->cols) };
    self->dense = self->factors;
    self->dense.param[2] = 0;
    self->dense.count = d;
    factors = p2pi_reals_frame_bytes(&self->factors);
    dense = p2pi_reals_frame_bytes(&self->dense);
    self->whole = self->factors.count >= d;
    c->info.bound = (factors > dense ? factors : dense) + P2PI_BITS_SPARE;
    c->info.constants.traits =
        P2P_COMPRESSOR_STATEFUL | (self->memory == P2PI_MEMORY_NONE ? P2P_COMPRESSOR_ADAPTIVE : 0);
    allocate_buffers(self, c, arena);
    if (self->memory != P2PI_MEMORY_NONE)
        p2pi_keep_state(c, "e", self->v);
    return self;
}

/* ---- factors */

/* Gram-Schmidt with reorthogonalisation. A dependent column becomes 0. */
void
p2pi_orthonormalise(double *m, size_t n, size_t columns)
{
    double largest = 0;

    for (size_t j = 0; j < columns; j++) {
        p2p_vec column = { m + j * n, n, P2P_F64 };
        double length;

        for (int again = 0; again < 2; again++)
            for (size_t k = 0; k < j; k++) {
                p2p_view before = { m + k * n, n, P2P_F64 };

                p2p_vec_axpy(column, -p2p_vec_dot(before, p2p_view_of(column)), before);
            }
        length = p2p_vec_norm2(p2p_view_of(column));
        largest = length > largest ? length : largest;
        if (length > 0x1p-40 * largest)
            for (size_t i = 0; i < n; i++)
                m[j * n + i] /= length;
        else
            p2p_vec_zero(column);
    }
}

/* Fill m with standard normal numbers, which are drawn row by row but stored column by column. */
void
p2pi_low_rank_normals(const p2p_message_context *env, uint32_t node, uint32_t round, size_t rows, size_t columns,
                      double *m)
{
    p2p_random r = p2p_random_open(env->seed, node, round, P2P_STREAM_INIT);
    double pair[2];

    for (size_t i = 0; i < rows * columns; i++) {
        if (i % 2 == 0)
            p2p_random_normal(&r, 2, pair);
        m[i % columns * rows + i / columns] = pair[i % 2];
    }
}

/* ---- messages */

/*
 * self->whole means that every message is whole, because the factors would be no smaller than V. Otherwise V is sent
 * in the warm-up before round self->start, and for each refresh from that round on.
 */
bool
p2pi_low_rank_is_whole(const p2pi_low_rank *self, const p2p_message_context *env)
{
    return self->whole || env->round < self->start || (self->tau > 0 && (env->round - self->start) % self->tau == 0);
}

/* Called after a whole message. The warm-up uses no basis, and neither does a codec that never sends factors. */
void
p2pi_low_rank_refresh(p2pi_low_rank *self, const p2p_message_context *env)
{
    if (self->vt->refresh != NULL && !self->whole && env->round >= self->start)
        self->vt->refresh(self);
}

/* Factors are stored column by column, and travel row by row. */
static void
transpose(const double *from, size_t rows, size_t cols, double *to)
{
    for (size_t i = 0; i < rows; i++)
        for (size_t j = 0; j < cols; j++)
            to[j * rows + i] = from[i * cols + j];
}

p2p_status
p2pi_low_rank_take(p2pi_low_rank *self, p2p_view x, const p2p_message_context *env)
{
    if (p2pi_inspection_of(x, P2PI_NORM_NONE).found & P2PI_SCAN_NONFINITE)
        return p2pi_clean_input(x, self->value); /* fails and names the entry */
    if (self->drops && p2pi_low_rank_is_whole(self, env))
        p2p_vec_zero(self->v);
    p2p_vec_axpy(self->v, 1, x);
    if (self->begun == 0 && self->vt->start != NULL)
        self->vt->start(self, env);
    self->begun = 1;
    return P2P_OK;
}

/* Run the stages without an all-reduce, using the local contribution as the mean. */
static void
factor(p2pi_low_rank *self, const p2p_message_context *env)
{
    if (self->vt->factor != NULL) {
        self->vt->factor(self, env);
        return;
    }
    for (size_t stage = 0; self->vt->count(self, env, stage) > 0; stage++) {
        self->vt->emit(self, env, stage, self->reals);
        self->vt->absorb(self, env, stage, self->reals);
    }
}

static p2p_status
read_factors(p2pi_low_rank *self, const uint8_t *buf, size_t len)
{
    const p2p_vec reals = { self->reals, self->factors.count, P2P_F64 };
    size_t bad;

    P2P_TRY(p2pi_reals_frame_read(&self->factors, buf, len, reals));
    transpose(self->reals, self->rows, self->rank, self->got_p);
    transpose(self->reals + self->rows * self->rank, self->cols, self->rank, self->got_q);
    if ((bad = p2pi_low_rank_first_bad(self, self->got_p, self->got_q)) < self->shape.dim)
        return p2p_fail(P2P_EPROTO, "message: entry %zu of the product would not be finite", bad);
    return P2P_OK;
}

/* The sender continues with the factors that receivers get, which are rounded to the wire format. */
static p2p_status
encode_factors(p2pi_low_rank *self, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    const p2p_view reals = { self->reals, self->factors.count, P2P_F64 };

    factor(self, env);
    transpose(self->p, self->rank, self->rows, self->reals);
    transpose(self->q, self->rank, self->cols, self->reals + self->rows * self->rank);
    P2P_TRY(p2pi_reals_frame_write(&self->factors, reals, buf, len));
    P2P_TRY(read_factors(self, buf, *len));
    memcpy(self->p, self->got_p, self->rows * self->rank * sizeof *self->p);
    memcpy(self->q, self->got_q, self->cols * self->rank * sizeof *self->q);
    if (self->memory != P2PI_MEMORY_NONE)
        p2pi_low_rank_subtract(self, self->p, self->q, self->v);
    return P2P_OK;
}

/* Send V itself. The message is decoded again, so that e becomes the rounding error of the wire format. */
static p2p_status
encode_whole(p2pi_low_rank *self, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    P2P_TRY(p2pi_reals_frame_write(&self->dense, p2p_view_of(self->v), buf, len));
    P2P_TRY(p2pi_reals_frame_read(&self->dense, buf, *len, self->value));
    p2pi_low_rank_refresh(self, env);
    p2p_vec_axpy(self->v, -1, p2p_view_of(self->value));
    return P2P_OK;
}

/* If V is too large for a message, e cannot be recovered from it, and becomes 0. */
p2p_status
p2pi_low_rank_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    p2pi_low_rank *self = c->work;
    p2p_status st;

    P2P_TRY(p2pi_low_rank_take(self, x, env));
    st = (p2pi_low_rank_is_whole(self, env) ? encode_whole : encode_factors)(self, env, buf, len);
    if (st != P2P_OK || self->memory == P2PI_MEMORY_NONE)
        p2p_vec_zero(self->v);
    return st == P2P_EPROTO ? P2P_EINVAL : st;
}

p2p_status
p2pi_low_rank_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len,
                     const p2pi_target *t)
{
    p2pi_low_rank *self = c->work;
    const bool whole = p2pi_low_rank_is_whole(self, env);

    if (whole)
        P2P_TRY(p2pi_reals_frame_read(&self->dense, buf, len, self->value));
    else
        P2P_TRY(read_factors(self, buf, len));
    if (t->y.data == NULL)
        return P2P_OK;
    if (whole)
        p2pi_target_give(t, self->value);
    else
        p2pi_low_rank_give(self, self->got_p, self->got_q, t);
    return P2P_OK;
}

double
p2pi_low_rank_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len)
{
    const p2pi_low_rank *self = c->work;
    double factors = (double)self->factors.count, dense = (double)self->shape.dim;

    (void)buf;
    return 8 * (double)p2pi_real_bytes(self->factors.head.real) *
           (len == p2pi_reals_frame_bytes(&self->dense) ? dense : factors);
}
