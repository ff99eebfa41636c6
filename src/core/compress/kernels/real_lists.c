/*
 * Serialises lists of reals in chunks. Depending on the wire format, they are copied directly, converted through the
 * format's native type, or converted to 16-bit patterns.
 */
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/fixed_width.h"
#include "core/compress/kernels/float_kernels.h"
#include "core/compress/kernels/halves.h"
#include "core/compress/kernels/reals.h"

#include <math.h>
#include <string.h>

/* For each format: the element type through which entries are converted, and the magnitude at which they overflow. */
static const struct {
    int converted; /* from another type than the format's own */
    p2p_dtype own;
    double limit;
    p2pi_small_float patterns; /* of 16 bits */
} formats[] = {
    [P2PI_REAL_F32] = { 1, P2P_F32, INFINITY, { 0, 0, 0, 0 } },
    [P2PI_REAL_F64] = { 1, P2P_F64, INFINITY, { 0, 0, 0, 0 } },
    [P2PI_REAL_F16] = { 0, P2P_F64, 65520, P2PI_BINARY16 },
    [P2PI_REAL_BF16] = { 1, P2P_F32, 0x1.FFp127, P2PI_BFLOAT16 },
};

static p2p_dtype
type_before(p2pi_real format, p2p_dtype type)
{
    return formats[format].converted ? formats[format].own : type;
}

/* Converts between host byte order and the little-endian wire order. */
static void
order_bytes(uint8_t *bytes, size_t count, size_t width)
{
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
    for (size_t i = 0; i < count; i++)
        for (size_t a = i * width, b = a + width - 1; a < b; a++, b--) {
            uint8_t kept = bytes[a];

            bytes[a] = bytes[b];
            bytes[b] = kept;
        }
#else
    (void)bytes;
    (void)count;
    (void)width;
#endif
}

static bool
is_memory(p2pi_real format, p2p_dtype type)
{
    return format == p2pi_real_of(type);
}

/* Writes x in the wire format. For a 16-bit format, x must have at most P2PI_CHUNK entries. */
static void
store_part(p2pi_real format, p2p_view x, uint8_t *bytes)
{
    uint32_t pattern[P2PI_CHUNK];

    if (p2pi_real_bytes(format) > 2) {
        memcpy(bytes, x.data, x.dim * p2pi_real_bytes(format));
        order_bytes(bytes, x.dim, p2pi_real_bytes(format));
        return;
    }
    p2pi_small_floats(&formats[format].patterns, x, 1, NULL, pattern);
    p2pi_fixed_pack(bytes, pattern, x.dim, 16);
}

/* Returns the index of the first entry that the format cannot represent, or x.dim if there is none. */
size_t
p2pi_reals_store(p2pi_real format, p2p_view x, uint8_t *bytes)
{
    const p2p_dtype type = type_before(format, x.type);
    p2pi_chunk chunk;

    if (is_memory(format, x.type)) {
        store_part(format, x, bytes);
        return x.dim;
    }
    for (size_t at = 0; at < x.dim; at += P2PI_CHUNK) {
        const size_t n = p2pi_chunk_length(x.dim, at);
        p2p_view part = p2pi_subview(x, at, n);

        if (type != x.type) {
            p2p_vec converted = p2pi_chunk_vec(&chunk, n, type);

            p2p_vec_convert(converted, part);
            part = p2p_view_of(converted);
        }
        if (p2pi_halves_store(format, part, bytes + 2 * at))
            continue;
        if (!(p2p_vec_norminf(part) < formats[format].limit)) {
            while (fabs(p2p_vec_get(part, at % P2PI_CHUNK)) < formats[format].limit)
                at++;
            return at;
        }
        store_part(format, part, bytes + at * p2pi_real_bytes(format));
    }
    return x.dim;
}

/* Reads y from the wire format. Unless that is y's own type, y must have at most P2PI_CHUNK entries. */
static void
load_part(p2pi_real format, const uint8_t *bytes, p2p_vec y)
{
    const size_t width = p2pi_real_bytes(format);
    uint32_t pattern[P2PI_CHUNK];
    p2pi_chunk chunk;
    p2p_vec v = is_memory(format, y.type) ? y : p2pi_chunk_vec(&chunk, y.dim, formats[format].own);

    if (p2pi_halves_load(format, bytes, y))
        return;
    if (width == 2) {
        p2pi_fixed_unpack(bytes, 2 * y.dim, y.dim, 16, pattern);
        p2pi_from_small_floats(&formats[format].patterns, pattern, 1, y);
        return;
    }
    memcpy(v.data, bytes, y.dim * width);
    order_bytes(v.data, y.dim, width);
    if (v.type != y.type)
        p2p_vec_convert(y, p2p_view_of(v));
}

void
p2pi_reals_load(p2pi_real format, const uint8_t *bytes, p2p_vec y)
{
    if (is_memory(format, y.type)) {
        load_part(format, bytes, y);
        return;
    }
    for (size_t at = 0; at < y.dim; at += P2PI_CHUNK)
        load_part(format, bytes + at * p2pi_real_bytes(format), p2pi_subvector(y, at, p2pi_chunk_length(y.dim, at)));
}

static size_t
first_bad_of_part(p2pi_real format, const uint8_t *bytes, size_t n, p2p_dtype type)
{
    uint32_t pattern[P2PI_CHUNK];
    p2pi_chunk chunk;
    p2p_vec v = p2pi_chunk_vec(&chunk, n, type);

    if (p2pi_real_bytes(format) == 2) {
        p2pi_fixed_unpack(bytes, 2 * n, n, 16, pattern);
        return p2pi_small_floats_first_bad(&formats[format].patterns, pattern, n);
    }
    load_part(format, bytes, v);
    return p2p_vec_first_nonfinite(p2p_view_of(v));
}

size_t
p2pi_reals_first_bad(p2pi_real format, const uint8_t *bytes, size_t count, p2p_dtype type)
{
    for (size_t at = 0, n; at < count; at += n) {
        size_t bad;

        n = p2pi_chunk_length(count, at);
        bad = first_bad_of_part(format, bytes + at * p2pi_real_bytes(format), n, type);
        if (bad < n)
            return at + bad;
    }
    return count;
}
