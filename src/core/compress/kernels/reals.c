/* Wire formats of reals: IEEE binary32, binary64, binary16, and bfloat16, little-endian (reals.h). */
#include "core/compress/kernels/reals.h"

#include <math.h>
#include <string.h>

static const struct {
    const char *name;
    size_t bytes;
    double unit;
} formats[] = {
    [P2PI_REAL_F32] = { "f32", 4, 0x1p-24 },
    [P2PI_REAL_F64] = { "f64", 8, 0x1p-53 },
    [P2PI_REAL_F16] = { "f16", 2, 0x1p-11 },
    [P2PI_REAL_BF16] = { "bf16", 2, 0x1p-8 },
};

size_t
p2pi_real_bytes(p2pi_real format)
{
    return formats[format].bytes;
}

const char *
p2pi_real_name(p2pi_real format)
{
    return formats[format].name;
}

double
p2pi_real_unit(p2pi_real format)
{
    return formats[format].unit;
}

p2pi_real
p2pi_real_of(p2p_dtype type)
{
    return type == P2P_F32 ? P2PI_REAL_F32 : P2PI_REAL_F64;
}

static uint32_t
bits_of(float v)
{
    uint32_t bits;

    memcpy(&bits, &v, sizeof bits);
    return bits;
}

static float
float_of(uint32_t bits)
{
    float v;

    memcpy(&v, &bits, sizeof v);
    return v;
}

/* Pattern of the nearest bfloat16, ties to even. The input is finite; what is too large becomes infinite. */
static uint16_t
bf16_near(float v)
{
    uint32_t bits = bits_of(v);

    return (uint16_t)((bits + 0x7FFF + (bits >> 16 & 1)) >> 16);
}

/* A bfloat16 is the upper half of a binary32. */
static double
bf16_value(uint16_t pattern)
{
    return (double)float_of((uint32_t)pattern << 16);
}

/* Returns the bit pattern of the nearest binary16, with ties to even. The magnitude is scaled to units in the last
 * place, and rounded to an integer by adding and subtracting 2^52. A mantissa overflow carries into the exponent. */
static uint16_t
f16_near(double v)
{
    uint16_t sign = signbit(v) ? 0x8000 : 0;
    double a = fabs(v);
    int exponent;

    if (a >= 65520)
        return sign | 0x7C00;
    frexp(a, &exponent);
    exponent = a < 0x1p-14 ? -14 : exponent - 1;
    a = ldexp(a, 10 - exponent) + 0x1p52 - 0x1p52;
    return (uint16_t)(sign | (uint16_t)((exponent + 14) * 1024 + (int)a));
}

/*
 * binary16 has a sign bit, 5 exponent bits with the bias 15, and 10 mantissa bits. The exponent field 0 marks
 * subnormal numbers, and 31 infinities and NaNs.
 */
static double
f16_value(uint16_t pattern)
{
    int exponent = pattern >> 10 & 31, mantissa = pattern & 1023;
    double a = exponent == 0 ? ldexp(mantissa, -24) : ldexp(mantissa + 1024, exponent - 25);

    if (exponent == 31)
        a = mantissa ? NAN : INFINITY;
    return pattern & 0x8000 ? -a : a;
}

/* Rounds v to the format, and returns the bit pattern that is sent. */
static uint64_t
pattern_near(p2pi_real format, double v)
{
    uint64_t bits;

    switch (format) {
    case P2PI_REAL_F32:
        return bits_of((float)v);
    case P2PI_REAL_F16:
        return f16_near(v);
    case P2PI_REAL_BF16:
        return isinf((float)v) ? bits_of((float)v) >> 16 : bf16_near((float)v);
    default:
        memcpy(&bits, &v, sizeof bits);
        return bits;
    }
}

static double
pattern_value(p2pi_real format, uint64_t pattern)
{
    double v;

    switch (format) {
    case P2PI_REAL_F32:
        return (double)float_of((uint32_t)pattern);
    case P2PI_REAL_F16:
        return f16_value((uint16_t)pattern);
    case P2PI_REAL_BF16:
        return bf16_value((uint16_t)pattern);
    default:
        memcpy(&v, &pattern, sizeof v);
        return v;
    }
}

double
p2pi_real_near(p2pi_real format, double v)
{
    return pattern_value(format, pattern_near(format, v));
}

double
p2pi_real_up(p2pi_real format, double v)
{
    uint64_t pattern = pattern_near(format, v);
    double near = pattern_value(format, pattern);

    return near < v ? pattern_value(format, pattern + 1) : near;
}

p2p_status
p2pi_real_overflow(p2pi_real format, const char *what, double v)
{
    return p2p_fail(P2P_EINVAL, "%s %g does not fit the floating-point wire format %s", what, v,
                    formats[format].name);
}

void
p2pi_real_store(p2pi_real format, double v, uint8_t *bytes)
{
    const uint64_t pattern = pattern_near(format, v);

    for (size_t i = 0; i < formats[format].bytes; i++)
        bytes[i] = (uint8_t)(pattern >> 8 * i);
}

double
p2pi_real_load(p2pi_real format, const uint8_t *bytes)
{
    uint64_t pattern = 0;

    for (size_t i = 0; i < formats[format].bytes; i++)
        pattern |= (uint64_t)bytes[i] << 8 * i;
    return pattern_value(format, pattern);
}
