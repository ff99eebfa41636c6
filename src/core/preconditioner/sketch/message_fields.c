/*
 * Encodes and validates the fields of Hessian sketches and gossip-lbfgs messages (message_fields.h).
 *
 * Integers are little-endian, and a real is encoded as the leading bits of its double without the sign bit.
 */
#include "core/preconditioner/sketch/message_fields.h"

#include <math.h>
#include <p2popt/unstable/kernels.h>
#include <string.h>

static unsigned
omitted_bits(p2pi_precision bytes)
{
    return 63 - 8 * (unsigned)bytes;
}

uint8_t *
p2pi_field_put(uint8_t *out, uint64_t value, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        *out++ = (uint8_t)(value >> 8 * i);
    return out;
}

uint8_t *
p2pi_field_put_double(uint8_t *out, double value)
{
    uint64_t bits;

    memcpy(&bits, &value, sizeof bits);
    return p2pi_field_put(out, bits, sizeof bits);
}

uint8_t *
p2pi_field_put_real(uint8_t *out, double value, p2pi_precision bytes)
{
    const uint64_t unit = UINT64_C(1) << omitted_bits(bytes);
    uint64_t bits;

    value = value <= 0 ? 0 : fmin(value, P2PI_REAL_MAX);
    memcpy(&bits, &value, sizeof bits);
    return p2pi_field_put(out, (bits + unit - 1) / unit, bytes);
}

uint8_t *
p2pi_field_put_vector(uint8_t *out, p2p_vec v, double spacing)
{
    return out + p2p_grid_encode(v.dim, v.data, spacing, out);
}

uint8_t *
p2pi_field_put_innovation(uint8_t *out, p2p_vec v, p2p_vec reference, double spacing, p2p_vec work)
{
    p2p_vec_sub(work, p2p_view_of(v), p2p_view_of(reference));
    out = p2pi_field_put_vector(out, work, spacing);
    p2pi_add(reference, 1, work);
    return out;
}

uint64_t
p2pi_field_take(p2pi_field_reader *in, size_t bytes)
{
    uint64_t value = 0;

    if ((in->has_failed |= in->left < bytes))
        return 0;
    for (size_t i = 0; i < bytes; i++)
        value |= (uint64_t)*in->at++ << 8 * i;
    in->left -= bytes;
    return value;
}

double
p2pi_field_take_double(p2pi_field_reader *in)
{
    const uint64_t bits = p2pi_field_take(in, sizeof bits);
    double value;

    memcpy(&value, &bits, sizeof value);
    return value;
}

double
p2pi_field_take_real(p2pi_field_reader *in, p2pi_precision bytes)
{
    const uint64_t bits = p2pi_field_take(in, bytes) << omitted_bits(bytes);
    double value;

    memcpy(&value, &bits, sizeof value);
    return (in->has_failed |= !(value <= P2PI_REAL_MAX)) ? 0 : value;
}

/* A length of 0 means that decoding failed. A vector is also refused if sums of its squares could overflow. */
void
p2pi_field_take_vector(p2pi_field_reader *in, p2p_vec v)
{
    const size_t len = in->has_failed ? 0 : p2p_grid_decode(in->at, in->left, v.dim, v.data);

    in->at += len;
    in->left -= len;
    if ((in->has_failed |= len == 0 || !p2pi_is_moderate(v)))
        p2p_vec_zero(v);
}

void
p2pi_field_take_innovation(p2pi_field_reader *in, p2p_vec reference, p2p_vec work)
{
    p2pi_field_take_vector(in, work);
    p2pi_add(reference, 1, work);
}
