/* Error feedback inside a compressor (error_memory.h). */
#include "core/compress/error_memory.h"

#include "core/compress/operand.h"

void
p2pi_error_memory_open(p2pi_error_memory *self, p2pi_codec *c, const char *name, p2pi_arena *arena)
{
    self->e = p2pi_keep_state(c, name, p2pi_take_vector(c, arena));
    p2pi_scratch_vector(c, arena, &self->sum);
}

/* Encodes q = C(e + x), and updates e <- e + rate (x - q). */
p2p_status
p2pi_error_memory_encode(const p2pi_error_memory *self, double rate, p2pi_codec *c, p2p_view x,
                         const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    const p2pi_target subtract = { .y = self->e, .add = true, .a = -rate, .factor = 1, .trusted = true };

    p2p_vec_combine(self->sum, 1, p2p_view_of(self->e), 1, x);
    P2P_TRY(p2pi_codec_encode(c->operand[0], p2p_view_of(self->sum), env, buf, len));
    p2p_vec_copy(self->e, p2p_view_of(self->sum));
    if (rate < 1)
        p2p_vec_axpy(self->e, rate - 1, x);
    return p2pi_codec_decode(c->operand[0], env, buf, *len, &subtract);
}
