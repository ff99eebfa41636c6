/*
 * All-reduce for low-rank compressors. Each stage sums real numbers, so that the resulting factors approximate the
 * mean of the nodes' matrices.
 *
 * A node's matrix V is its input plus the error feedback, and is approximated by the product P Q' of two thin
 * factors.
 */
#include "catalogue/compressors/linear/low_rank.h"

#include <string.h>

static size_t
count_of(const p2pi_low_rank *self, const p2p_message_context *env, size_t stage)
{
    if (p2pi_low_rank_is_whole(self, env))
        return stage == 0 ? self->shape.dim : 0;
    return self->vt->count(self, env, stage);
}

/* A narrow wire format has no sums. */
static void
low_rank_stages(p2pi_codec *c, const p2p_message_context *env)
{
    const p2pi_low_rank *self = c->work;
    const p2pi_real real = c->real;
    size_t count;

    if (real != p2pi_real_of(c->shape.type))
        return;
    for (size_t i = 0; (count = count_of(self, env, i)) > 0; i++) {
        c->info.stage[i] = (p2pi_stage){
            .reduction = P2PI_REDUCE_SUM, .count = count, .largest = 0, .bytes = count * p2pi_real_bytes(real)
        };
        c->info.stages = i + 1;
    }
}

/* A factor has its columns one behind the other; the whole of V has none. */
static size_t
low_rank_blocks(const p2pi_codec *c, size_t stage)
{
    const p2pi_low_rank *self = c->work;

    return c->info.stage[stage].count < self->shape.dim ? self->rank : 1;
}

static p2p_status
low_rank_emit(p2pi_codec *c, size_t stage, p2p_view x, const p2p_message_context *env, uint8_t *buf)
{
    p2pi_low_rank *self = c->work;
    const size_t count = c->info.stage[stage].count;

    if (stage == 0)
        P2P_TRY(p2pi_low_rank_take(self, x, env));
    if (p2pi_low_rank_is_whole(self, env))
        return p2pi_reals_stage_write(c->real, p2p_view_of(self->v), buf);
    self->vt->emit(self, env, stage, self->reals);
    if (stage + 1 == c->info.stages)
        memcpy(self->mine, self->reals, count * sizeof *self->mine);
    return p2pi_reals_stage_write(c->real, (p2p_view){ self->reals, count, P2P_F64 }, buf);
}

static p2p_status
low_rank_absorb(p2pi_codec *c, size_t stage, const p2p_message_context *env, const uint8_t *buf)
{
    p2pi_low_rank *self = c->work;
    const size_t count = c->info.stage[stage].count;
    const bool whole = p2pi_low_rank_is_whole(self, env);
    const p2p_vec mean = whole ? self->v : (p2p_vec){ self->reals, count, P2P_F64 };

    P2P_TRY(p2pi_reals_stage_mean(c->real, c->shape, buf, mean));
    if (!whole)
        self->vt->absorb(self, env, stage, self->reals);
    return P2P_OK;
}

/* y -= P Q', with the summand of this node as the factor of the last stage. */
static void
subtract_own(p2pi_low_rank *self, const p2p_message_context *env, p2p_vec y)
{
    const bool of_p = self->vt->ends_in_p != NULL && self->vt->ends_in_p(self, env);

    p2pi_low_rank_subtract(self, of_p ? self->mine : self->p, of_p ? self->q : self->mine, y);
}

/* V is the mean, so a compressor that recomputes its basis from it (a refresh) gets the same one at all nodes. */
static void
finish_whole(p2pi_low_rank *self, const p2p_message_context *env, p2p_vec y, p2p_vec residual)
{
    p2p_vec_copy(y, p2p_view_of(self->v));
    p2pi_low_rank_refresh(self, env);
    p2p_vec_zero(self->v);
    if (residual.data != NULL)
        p2p_vec_zero(residual);
}

static p2p_status
low_rank_finish(p2pi_codec *c, const p2p_message_context *env, p2p_vec y, p2p_vec residual)
{
    p2pi_low_rank *self = c->work;

    if (p2pi_low_rank_is_whole(self, env)) {
        finish_whole(self, env, y, residual);
        return P2P_OK;
    }
    p2pi_low_rank_give(self, self->p, self->q, &(p2pi_target){ .y = y, .factor = 1 });
    if (residual.data != NULL) {
        p2p_vec_copy(residual, p2p_view_of(self->v));
        subtract_own(self, env, residual);
    }
    if (self->memory == P2PI_MEMORY_COMMON)
        p2pi_low_rank_subtract(self, self->p, self->q, self->v);
    else if (self->memory == P2PI_MEMORY_OWN)
        subtract_own(self, env, self->v);
    else
        p2p_vec_zero(self->v);
    return P2P_OK;
}

const p2pi_scheme p2pi_low_rank_scheme = {
    .encode = p2pi_low_rank_encode,
    .decode = p2pi_low_rank_decode,
    .nominal = p2pi_low_rank_nominal,
    .stages = low_rank_stages,
    .blocks = low_rank_blocks,
    .emit = low_rank_emit,
    .absorb = low_rank_absorb,
    .finish = low_rank_finish,
};
