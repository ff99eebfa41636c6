/*
 * Common code for compressors that apply a linear map to a few reals, and a second map to decode them (projection.h).
 */
#include "catalogue/compressors/linear/projection.h"

#include "core/compress/coding/bits.h"
#include "core/compress/kernels/compress_kernels.h"

#include <math.h>

/* Reals of a stage of collective execution. */
static p2p_vec
part_of(const p2pi_projection *self, size_t stage)
{
    const size_t early = self->frame.count - self->late;

    return stage == 0 ? (p2p_vec){ self->reals, early, P2P_F64 }
                      : (p2p_vec){ self->reals + early, self->late, P2P_F64 };
}

static p2pi_stage
sum_of(const p2pi_projection *self, size_t stage)
{
    const size_t count = part_of(self, stage).dim;

    return (p2pi_stage){ .reduction = P2PI_REDUCE_SUM,
                         .count = count,
                         .largest = 0,
                         .bytes = count * p2pi_real_bytes(self->frame.head.real) };
}

/*
 * Returns omega after rounding with unit roundoff `unit`. The reals have 1 + omega times the energy of x, and the two
 * errors add by the triangle inequality.
 */
static double
rounded_omega(double omega, double unit)
{
    const double error = sqrt(omega) + unit * sqrt(1 + omega);

    return error * error;
}

void
p2pi_projection_open(p2pi_codec *c, p2pi_arena *arena)
{
    p2pi_projection *self = c->work;
    p2pi_reals_frame *f = &self->frame;
    p2p_compressor_constants *k = &c->info.constants;

    self->shape = c->shape;
    self->comp = c->comp;
    p2pi_arena_scratch(arena, &self->x, c->shape.dim, sizeof *self->x);
    p2pi_arena_scratch(arena, &self->reals, f->count, sizeof *self->reals);
    p2pi_scratch_vector(c, arena, &self->value);
    c->info.bound = p2pi_reals_frame_bytes(f) + P2PI_BITS_SPARE;
    if (c->real != p2pi_real_of(c->shape.type))
        k->omega = rounded_omega(k->omega, p2pi_real_unit(c->real));
    k->bits_nominal = (double)f->count * 8 * (double)p2pi_real_bytes(c->real);
    c->info.moment = k->traits & P2P_COMPRESSOR_UNBIASED ? 1 + k->omega : NAN;
    c->info.gain = k->traits & P2P_COMPRESSOR_UNBIASED ? 1 : NAN;
    if (c->real != p2pi_real_of(c->shape.type) || !(k->traits & P2P_COMPRESSOR_SHARED))
        return;
    c->info.stage[0] = sum_of(self, 0);
    if (self->late > 0)
        c->info.stage[c->info.stages++] = sum_of(self, 1);
}

static p2p_vec
entries_of(const p2pi_projection *self)
{
    return (p2p_vec){ self->x, self->shape.dim, P2P_F64 };
}

/* Entries as doubles, clean; the reals of their projection. */
static p2p_status
project(p2pi_projection *self, p2p_view x, const p2p_message_context *env)
{
    const bool clean = p2pi_scan(x) == 0;

    if (!clean)
        P2P_TRY(p2pi_clean_input(x, self->value));
    p2p_vec_convert(entries_of(self), clean ? x : p2p_view_of(self->value));
    self->vt->project(self, env, self->x, self->reals);
    return P2P_OK;
}

static p2p_vec
reals_of(const p2pi_projection *self)
{
    return (p2p_vec){ self->reals, self->frame.count, P2P_F64 };
}

/* Reconstructs self->value from the reals. An entry that overflows its type makes the message invalid. */
static p2p_status
restore(p2pi_projection *self, const p2p_message_context *env)
{
    size_t bad;

    self->vt->restore(self, env, self->reals, self->x);
    p2p_vec_convert(self->value, p2p_view_of(entries_of(self)));
    if ((bad = p2p_vec_first_nonfinite(p2p_view_of(self->value))) < self->shape.dim)
        return p2p_fail(P2P_EPROTO, "message: entry %zu would not be finite", bad);
    return P2P_OK;
}

static p2p_status
projection_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    p2pi_projection *self = c->work;
    p2p_vec reals = reals_of(self);

    if (self->vt->project_entries != NULL && p2pi_scan(x) == 0)
        self->vt->project_entries(self, env, x, self->reals);
    else
        P2P_TRY(project(self, x, env));
    if (self->vt->gather != NULL)
        self->vt->gather(self, self->reals);
    if (self->vt->project_late != NULL)
        self->vt->project_late(self, env, self->x, self->reals);
    P2P_TRY(p2pi_reals_frame_write(&self->frame, p2p_view_of(reals), buf, len));
    if (self->vt->settle == NULL && c->real != P2PI_REAL_F64) /* rounding has checked the reals */
        return P2P_OK;
    P2P_TRY(p2pi_reals_frame_read(&self->frame, buf, *len, reals));
    /* Subtract from the memory the vector that receivers restore. */
    if (self->vt->settle != NULL) {
        P2P_TRY(restore(self, env));
        self->vt->settle(self, env, self->x);
    }
    return P2P_OK;
}

static p2p_status
projection_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    p2pi_projection *self = c->work;

    P2P_TRY(p2pi_reals_frame_read(&self->frame, buf, len, reals_of(self)));
    P2P_TRY(restore(self, env));
    p2pi_target_give(t, self->value);
    return P2P_OK;
}

/* ---- collective execution */

static p2p_status
projection_emit(p2pi_codec *c, size_t stage, p2p_view x, const p2p_message_context *env, uint8_t *buf)
{
    p2pi_projection *self = c->work;

    if (stage > 0)
        self->vt->project_late(self, env, self->x, self->reals);
    else
        P2P_TRY(project(self, x, env));
    return p2pi_reals_stage_write(self->frame.head.real, p2p_view_of(part_of(self, stage)), buf);
}

/* self->x keeps x until finish. */
static p2p_status
projection_absorb(p2pi_codec *c, size_t stage, const p2p_message_context *env, const uint8_t *buf)
{
    p2pi_projection *self = c->work;

    (void)env;
    P2P_TRY(p2pi_reals_stage_mean(self->frame.head.real, c->shape, buf, part_of(self, stage)));
    if (stage == 0 && self->vt->gather != NULL)
        self->vt->gather(self, self->reals);
    return P2P_OK;
}

static p2p_status
projection_finish(p2pi_codec *c, const p2p_message_context *env, p2p_vec y, p2p_vec residual)
{
    p2pi_projection *self = c->work;

    if (residual.data != NULL)
        p2p_vec_convert(residual, p2p_view_of(entries_of(self)));
    P2P_TRY(restore(self, env));
    p2p_vec_copy(y, p2p_view_of(self->value));
    if (self->vt->settle != NULL)
        self->vt->settle(self, env, self->x);
    if (residual.data == NULL)
        return P2P_OK;
    /* x less its own projection, restored. */
    p2p_vec_convert(entries_of(self), p2p_view_of(residual));
    self->vt->project(self, env, self->x, self->reals);
    if (self->vt->project_late != NULL)
        self->vt->project_late(self, env, self->x, self->reals);
    P2P_TRY(restore(self, env));
    p2p_vec_axpy(residual, -1, p2p_view_of(self->value));
    return P2P_OK;
}

const p2pi_scheme p2pi_projection_scheme = {
    .encode = projection_encode,
    .decode = projection_decode,
    .emit = projection_emit,
    .absorb = projection_absorb,
    .finish = projection_finish,
};
