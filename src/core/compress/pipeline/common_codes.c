/* Functions that several quantisers share, such as the coding of signs, the norm of the input and the dithers. */
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/packed_values.h"
#include "core/compress/pipeline/pipeline_parts.h"

void
p2pi_quantise_signs(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    (void)self;
    (void)at;
    p2pi_signs(y, symbol);
}

void
p2pi_quantise_sign_bytes(p2pi_quantiser *self, size_t at, p2p_view y, uint8_t *symbol)
{
    (void)self;
    (void)at;
    p2pi_sign_bytes(y, symbol);
}

void
p2pi_dequantise_signs(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    double magnitude = self->needs_scale ? self->env->scale : self->scale[0];

    (void)at;
    p2pi_select(symbol, magnitude, -magnitude, y);
}

bool
p2pi_give_signs(const p2pi_quantiser *self, const p2pi_fields *fields, const p2pi_target *t)
{
    if (fields->width == 1)
        p2pi_give_bits(fields->stream, self->needs_scale ? self->env->scale : self->scale[0], t);
    return fields->width == 1;
}

void
p2pi_dequantise_codes(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    (void)at;
    p2pi_dequantise(symbol, self->scale[0], 1, y);
}

void
p2pi_measure_norm(p2pi_quantiser *self, p2p_view y)
{
    (void)y;
    self->scale[0] = p2pi_real_up(self->real, self->norm_found);
}

void
p2pi_quantiser_dithers(const p2pi_quantiser *q, size_t at, size_t n, double fixed, double *u)
{
    if (q->constants.traits & P2P_COMPRESSOR_RANDOM)
        p2pi_draw_dithers_at(q->env, q->comp, q->dither, at, (p2p_vec){ u, n, P2P_F64 });
    else
        p2p_vec_fill((p2p_vec){ u, n, P2P_F64 }, fixed);
}

bool
p2pi_scale_fits(const p2pi_quantiser *q, double scale)
{
    double storage;
    const p2p_vec largest = { &storage, 1, q->shape.type };

    if (q->levels == 0)
        return q->shape.type == P2P_F32 ? isfinite((float)(scale * q->reach)) : isfinite(scale * q->reach);
    p2pi_dequantise(&q->largest, scale, q->levels, largest);
    return isfinite(p2p_vec_get(p2p_view_of(largest), 0));
}
