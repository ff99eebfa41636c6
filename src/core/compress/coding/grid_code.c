/*
 * The format of p2p_grid_encode: the grid spacing in 2 bytes, followed by the output of an adaptive range coder.
 *
 * The stream begins with the largest bit length of the integers. Each integer is then coded as its bit length, its
 * sign, and the bits after its leading one. The probabilities of the lengths are adaptive, which spares short vectors
 * the cost of a frequency table.
 *
 * Sources: Martin, "Range encoding", 1979. Krichevsky, Trofimov, IEEE Trans. Inf. Theory 27(2), 1981.
 */
#include <p2popt/unstable/kernels.h>

#include "core/base/numeric/inline_math.h"

#include <float.h>
#include <math.h>
#include <string.h>

enum {
    LENGTHS = 54,        /* an integer has 0 to 53 bits */
    TOTAL_MAX = 1 << 13, /* the frequencies are halved above this sum */
    RANGE_MIN = 1 << 24,
    PIECE = 16,        /* plain bits in one step of the coder */
    SPACING_SHIFT = 47 /* the exponent of the spacing and 5 bits of its fraction are sent */
};

/* ---- the frequencies of the lengths */

typedef struct {
    uint32_t of[LENGTHS], total, count;
} length_model;

static void
begin_model(length_model *model, uint32_t count)
{
    model->total = model->count = count;
    for (size_t i = 0; i < LENGTHS; i++)
        model->of[i] = 1;
}

/*
 * The Krichevsky-Trofimov estimator, in units of half a count. Halving keeps the total bounded and no frequency at 0.
 */
static inline void
count_length(length_model *model, uint32_t length)
{
    model->of[length] += 2;
    if ((model->total += 2) <= TOTAL_MAX)
        return;
    model->total = 0;
    for (size_t i = 0; i < model->count; i++)
        model->total += model->of[i] = (model->of[i] + 1) / 2;
}

/* ---- encoding */

typedef struct {
    uint8_t *at;
    uint64_t low;
    uint32_t range;
} grid_encoder;

/* The interval stays below 1, so a carry ends within the output. */
static void
raise_low(grid_encoder *e, uint64_t amount)
{
    if ((e->low += amount) <= UINT32_MAX)
        return;
    e->low &= UINT32_MAX;
    for (uint8_t *p = e->at - 1; ++*p == 0;)
        p--;
}

/*
 * Narrows the interval to the part [below, below + frequency) of `total`, and renormalises it by emitting top bytes.
 */
static inline void
put_symbol(grid_encoder *e, uint32_t below, uint32_t frequency, uint32_t total)
{
    const uint32_t unit = e->range / total;

    raise_low(e, (uint64_t)below * unit);
    for (e->range = frequency * unit; e->range < RANGE_MIN; e->range <<= 8) {
        *e->at++ = (uint8_t)(e->low >> 24);
        e->low = e->low << 8 & UINT32_MAX;
    }
}

static uint32_t
length_of(uint64_t magnitude)
{
    return 63 - (uint32_t)__builtin_clzll(magnitude << 1 | 1);
}

/* The sign takes the place of the leading one. */
static void
put_integer(grid_encoder *e, length_model *model, double integer)
{
    uint64_t bits = (uint64_t)fabs(integer);
    uint32_t left = length_of(bits), below = 0;

    for (size_t i = 0; i < left; i++)
        below += model->of[i];
    put_symbol(e, below, model->of[left], model->total);
    count_length(model, left);
    bits = bits << 1 | (integer < 0);
    for (uint32_t piece; left > 0; left -= piece, bits >>= piece) {
        piece = left < PIECE ? left : PIECE;
        put_symbol(e, (uint32_t)(bits % (1u << piece)), 1, 1u << piece);
    }
}

static double
spacing_of(const uint8_t *bytes)
{
    const uint64_t bits = (uint64_t)(bytes[0] | bytes[1] << 8) << SPACING_SHIFT;
    double spacing;

    memcpy(&spacing, &bits, sizeof spacing);
    return spacing;
}

/* Stores 16 high-order bits of the spacing, and returns the truncated value that the decoder will read. */
static double
put_spacing(double spacing, uint8_t *out)
{
    uint64_t bits;

    memcpy(&bits, &spacing, sizeof bits);
    out[0] = (uint8_t)(bits >> SPACING_SHIFT);
    out[1] = (uint8_t)(bits >> (SPACING_SHIFT + 8));
    return spacing_of(out);
}

static double
or_zero(double value)
{
    return fabs(value) <= 0x1p1000 ? value : 0;
}

size_t
p2p_grid_bound(size_t n)
{
    return 9 * n + 6;
}

size_t
p2p_grid_encode(size_t n, double *x, double spacing, uint8_t *out)
{
    const double relative_spacing_min = 0x1p-51, spacing_max = 0x1p1001;
    grid_encoder e = { out + 2, 0, UINT32_MAX };
    length_model model;
    double largest = 0;

    for (size_t i = 0; i < n; i++)
        largest = p2pi_fmax(largest, fabs(or_zero(x[i])));
    spacing = put_spacing(fmin(fmax(spacing, fmax(relative_spacing_min * largest, DBL_MIN)), spacing_max), out);
    begin_model(&model, length_of((uint64_t)rint(largest / spacing)) + 1);
    put_symbol(&e, model.count - 1, 1, LENGTHS);
    for (size_t i = 0; i < n; i++) /* in the next loop, each mispredicted branch would wait for this division */
        x[i] = rint(or_zero(x[i]) / spacing);
    for (size_t i = 0; i < n; i++) {
        put_integer(&e, &model, x[i]);
        x[i] = x[i] * spacing + 0; /* turns -0 into the 0 of the decoder */
    }
    raise_low(&e, -e.low % (1u << 16)); /* two bytes select the interval, whatever follows them */
    *e.at++ = (uint8_t)(e.low >> 24);
    *e.at++ = (uint8_t)(e.low >> 16);
    return (size_t)(e.at - out);
}

/* ---- decoding */

typedef struct {
    const uint8_t *bytes;
    size_t at, len; /* the decoder reads two bytes ahead of the encoder */
    uint32_t offset, range;
    bool is_invalid;
} grid_decoder;

/* The decoder reads four bytes ahead, but the encoder flushes only two, so two bytes beyond the end are valid. */
static void
take_byte(grid_decoder *d)
{
    d->offset = d->offset << 8 | (d->at < d->len ? d->bytes[d->at] : 0);
    d->is_invalid |= ++d->at > d->len + 2;
}

/* Consumes a symbol, after the range has been divided by the total frequency. */
static void
drop_symbol(grid_decoder *d, uint32_t below, uint32_t frequency)
{
    d->offset -= below * d->range;
    for (d->range *= frequency; d->range < RANGE_MIN; d->range <<= 8)
        take_byte(d);
}

static uint32_t
take_uniform(grid_decoder *d, uint32_t total)
{
    const uint32_t quotient = d->offset / (d->range /= total), value = quotient < total ? quotient : 0;

    d->is_invalid |= quotient >= total;
    drop_symbol(d, value, 1);
    return value;
}

/*
 * Decodes a bit length and then that many bits: the sign in the lowest, and above it the magnitude without its
 * leading one. The search multiplies by the unit, because dividing the offset would delay every branch.
 */
static double
take_integer(grid_decoder *d, length_model *model)
{
    const uint32_t unit = d->range /= model->total;
    uint32_t length = 0, below = 0;
    uint64_t bits = 0;
    double magnitude;

    if (d->offset >= unit * model->total) {
        d->is_invalid = true;
        return 0;
    }
    while ((below + model->of[length]) * unit <= d->offset)
        below += model->of[length++];
    drop_symbol(d, below, model->of[length]);
    count_length(model, length);
    for (uint32_t done = 0; done < length; done += PIECE)
        bits |= (uint64_t)take_uniform(d, 1u << (length - done < PIECE ? length - done : PIECE)) << done;
    magnitude = (double)((bits | UINT64_C(1) << length) >> 1);
    return (1 - 2 * (double)(bits % 2)) * magnitude; /* a branch on the sign would be mispredicted half the time */
}

size_t
p2p_grid_decode(const uint8_t *bytes, size_t len, size_t n, double *x)
{
    grid_decoder d = { .bytes = bytes, .at = 2, .len = len, .offset = 0, .range = UINT32_MAX, .is_invalid = false };
    length_model model;
    double spacing;

    if (len < 4 || !isnormal(spacing = spacing_of(bytes)))
        return 0;
    for (size_t i = 0; i < sizeof d.offset; i++)
        take_byte(&d);
    begin_model(&model, take_uniform(&d, LENGTHS) + 1);
    for (size_t i = 0; i < n && !d.is_invalid; i++) {
        x[i] = take_integer(&d, &model) * spacing;
        d.is_invalid |= !isfinite(x[i]);
    }
    return d.is_invalid ? 0 : d.at - 2;
}
