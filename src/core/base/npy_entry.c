/* Decodes the elements of a .npy array. */
#include "core/base/npy.h"
#include "core/base/utf8.h"

#include <math.h>
#include <string.h>

static uint64_t
load_uint(const uint8_t *at, size_t size, bool big_endian)
{
    uint64_t bits = 0;

    /* configure accepts only little-endian processors. A copy of a constant size needs no call. */
    if (size == 8)
        memcpy(&bits, at, 8);
    else if (size == 4)
        memcpy(&bits, at, 4);
    else
        memcpy(&bits, at, size);
    return big_endian ? __builtin_bswap64(bits) >> (64 - 8 * size) : bits;
}

/* binary16 of IEEE 754 */
static double
from_half(uint64_t bits)
{
    const int exponent = bits >> 10 & 31, fraction = bits & 1023;
    const double sign = bits >> 15 ? -1 : 1;

    if (exponent == 31)
        return fraction != 0 ? NAN : sign * INFINITY;
    return sign * (exponent == 0 ? ldexp(fraction, -24) : ldexp(1024 + fraction, exponent - 25));
}

/* (bits ^ sign) - sign extends the sign of a narrow integer to 64 bits. */
double
p2pi_npy_number(const p2pi_npy_field *field, const uint8_t *at)
{
    const uint64_t sign = UINT64_C(1) << (8 * field->size - 1);
    const union {
        uint64_t bits;
        double f8;
        float f4;
    } value = { load_uint(at, field->size, field->big_endian) };

    if (field->kind == 'f' && field->size == 8)
        return value.f8;
    if (field->kind == 'f')
        return field->size == 4 ? value.f4 : from_half(value.bits);
    return field->kind == 'i' ? (double)(int64_t)((value.bits ^ sign) - sign) : (double)value.bits;
}

/* Fields of kind 'S' hold bytes, and the others UTF-32. */
void
p2pi_npy_text(const p2pi_npy_field *field, const uint8_t *at, char *text)
{
    if (field->kind == 'S')
        text = (char *)memcpy(text, at, field->size) + field->size;
    else
        for (size_t i = 0; i < field->size; i += 4)
            text += p2pi_utf8_write(text, (uint32_t)load_uint(at + i, 4, field->big_endian));
    *text = '\0';
}
