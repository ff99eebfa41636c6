/*
 * Loops on floating-point bit patterns, which quantise to powers of two and to narrower formats. They are
 * instantiated from float_kernels.inc and exponent_kernels.inc for floats and doubles.
 */
#include "core/compress/kernels/float_kernels.h"

#include "core/base/numeric/clones.h"

#include <float.h>
#include <math.h>
#include <string.h>

#define REAL float
#define BITS uint32_t
#define MANTISSA 23
#define TOP 254
#define FN(name) float_##name##_f32
#include "core/compress/kernels/float_kernels.inc"
#define SYMBOL uint32_t
#include "core/compress/kernels/exponent_kernels.inc"
#undef SYMBOL
#undef FN
#define SYMBOL uint8_t
#define FN(name) float_##name##_f32_bytes
#include "core/compress/kernels/exponent_kernels.inc"
#undef SYMBOL
#undef FN
#undef REAL
#undef BITS
#undef MANTISSA
#undef TOP
#define REAL double
#define BITS uint64_t
#define MANTISSA 52
#define TOP 2046
#define FN(name) float_##name##_f64
#include "core/compress/kernels/float_kernels.inc"
#define SYMBOL uint32_t
#include "core/compress/kernels/exponent_kernels.inc"
#undef SYMBOL
#undef FN
#define SYMBOL uint8_t
#define FN(name) float_##name##_f64_bytes
#include "core/compress/kernels/exponent_kernels.inc"
#undef SYMBOL
#undef FN

#define BOTH(type, f32_call, f64_call) ((type) == P2P_F32 ? (f32_call) : (f64_call))

void
p2pi_exponents(p2p_view y, const uint32_t *dither, uint32_t lowest, uint32_t *symbol)
{
    BOTH(y.type, float_exponents_f32(y.dim, y.data, dither, lowest, symbol),
         float_exponents_f64(y.dim, y.data, dither, lowest, symbol));
}

void
p2pi_exponent_bytes(p2p_view y, const uint32_t *dither, uint32_t lowest, uint8_t *symbol)
{
    BOTH(y.type, float_exponents_f32_bytes(y.dim, y.data, dither, lowest, symbol),
         float_exponents_f64_bytes(y.dim, y.data, dither, lowest, symbol));
}

void
p2pi_exponent_range(p2p_view y, uint32_t *least, uint32_t *most)
{
    BOTH(y.type, float_exponent_range_f32(y.dim, y.data, least, most),
         float_exponent_range_f64(y.dim, y.data, least, most));
}

P2PI_CLONES static uint32_t
least_symbol(const uint32_t *symbol, size_t n)
{
    uint32_t least = UINT32_MAX;

    /* Subtracting 1 wraps the symbol 0 to UINT32_MAX, which excludes it from the minimum. */
    for (size_t i = 0; i < n; i++)
        least = symbol[i] - 1 < least ? symbol[i] - 1 : least;
    return least;
}

uint32_t
p2pi_least_exponent(const uint32_t *symbol, size_t n)
{
    uint32_t least = least_symbol(symbol, n);

    return least == UINT32_MAX ? least : least / 2;
}

void
p2pi_powers_of_two(const uint32_t *symbol, uint32_t lowest, p2p_vec y)
{
    BOTH(y.type, float_powers_of_two_f32(y.dim, symbol, lowest, y.data),
         float_powers_of_two_f64(y.dim, symbol, lowest, y.data));
}

static uint32_t
sign_of(const p2pi_small_float *f)
{
    return UINT32_C(1) << (f->exponent_bits + f->mantissa_bits);
}

double
p2pi_small_float_value(const p2pi_small_float *format, uint32_t pattern)
{
    double storage;
    p2p_vec y = { &storage, 1, P2P_F64 };

    p2pi_from_small_floats(format, &pattern, 1, y);
    return storage;
}

/* Returns the reciprocal of the format's smallest subnormal number, or 0 if that overflows the element type, whose
 * normal numbers are then never subnormal in the format. */
static double
small_unit(const p2pi_small_float *f, p2p_dtype type)
{
    double unit = ldexp(1, f->mantissa_bits + f->bias - 1);

    return type == P2P_F32 && unit > FLT_MAX ? 0 : unit;
}

void
p2pi_small_floats(const p2pi_small_float *f, p2p_view y, double scale, const double *u, uint32_t *symbol)
{
    const double unit = small_unit(f, y.type);

    if (scale == 1 && u == NULL)
        BOTH(y.type,
             float_nearest_floats_f32(y.dim, f->mantissa_bits, f->bias, f->top, sign_of(f), y.data, (float)unit,
                                      symbol),
             float_nearest_floats_f64(y.dim, f->mantissa_bits, f->bias, f->top, sign_of(f), y.data, unit, symbol));
    else
        BOTH(y.type,
             float_small_floats_f32(y.dim, f->mantissa_bits, f->bias, f->top, sign_of(f), y.data, scale, u, symbol),
             float_small_floats_f64(y.dim, f->mantissa_bits, f->bias, f->top, sign_of(f), y.data, scale, u, symbol));
}

void
p2pi_from_small_floats(const p2pi_small_float *f, const uint32_t *symbol, double scale, p2p_vec y)
{
    const double unit = ldexp(1, 1 - f->bias - f->mantissa_bits);

    if (scale == 1)
        BOTH(y.type,
             float_exact_floats_f32(y.dim, f->mantissa_bits, f->bias, sign_of(f), symbol, (float)unit, y.data),
             float_exact_floats_f64(y.dim, f->mantissa_bits, f->bias, sign_of(f), symbol, unit, y.data));
    else
        BOTH(y.type, float_from_small_floats_f32(y.dim, f->mantissa_bits, f->bias, sign_of(f), symbol, scale, y.data),
             float_from_small_floats_f64(y.dim, f->mantissa_bits, f->bias, sign_of(f), symbol, scale, y.data));
}

P2PI_CLONES static uint32_t
largest_magnitude(const uint32_t *symbol, size_t n, uint32_t magnitude)
{
    uint32_t largest = 0;

    for (size_t i = 0; i < n; i++)
        largest = (symbol[i] & magnitude) > largest ? symbol[i] & magnitude : largest;
    return largest;
}

size_t
p2pi_small_floats_first_bad(const p2pi_small_float *f, const uint32_t *symbol, size_t n)
{
    const uint32_t magnitude = sign_of(f) - 1;
    size_t i = 0;

    if (largest_magnitude(symbol, n, magnitude) <= f->top)
        return n;
    while ((symbol[i] & magnitude) <= f->top)
        i++;
    return i;
}
