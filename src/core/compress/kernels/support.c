/* Finds the indices of the non-zero symbols, and the gaps between them (support.h). Eight symbols are reduced to a
 * one-byte mask, and a table gives the positions of its set bits. */
#include "core/compress/kernels/support.h"

#include "core/base/numeric/clones.h"
#include "core/compress/coding/bits.h"
#include "core/compress/kernels/byte_symbols.h"
#include "core/compress/kernels/compress_kernels.h"

/* places[mask] lists the positions of the set bits of the mask in ascending order, one per byte. */
static void
fill_places(uint64_t places[256])
{
    places[0] = 0;
    for (unsigned bits = 1; bits < 256; bits++)
        places[bits] = places[bits & (bits - 1)] << 8 | (unsigned)__builtin_ctz(bits);
}

P2PI_CLONES static void
flag_bytes(const uint8_t *symbol, size_t n, uint8_t *flag)
{
    for (size_t i = 0; i < n; i++)
        flag[i] = symbol[i] != 0;
}

/* To avoid branches, each mask writes eight indices, but the output advances only by its number of set bits. */
P2PI_CLONES static size_t
list_places(const uint64_t places[256], const uint8_t *bits, size_t eights, uint32_t first, uint32_t *index)
{
    size_t k = 0;

    for (size_t i = 0; i < eights; i++) {
        const uint64_t set = p2pi_little64(places[bits[i]]);
        uint8_t place[8];

        memcpy(place, &set, sizeof place);
        for (size_t j = 0; j < 8; j++)
            index[k + j] = first + (uint32_t)(8 * i) + place[j];
        k += (size_t)__builtin_popcount(bits[i]);
    }
    return k;
}

size_t
p2pi_bytes_support(const uint8_t *symbol, size_t n, uint32_t *index)
{
    uint8_t flag[P2PI_CHUNK], bits[P2PI_CHUNK / 8 + P2PI_BITS_SPARE];
    uint64_t places[256];
    size_t k = 0, at;

    fill_places(places);
    for (at = 0; at + 8 <= n; at += P2PI_CHUNK) {
        const size_t part = n - at < P2PI_CHUNK ? (n - at) / 8 * 8 : P2PI_CHUNK;

        flag_bytes(symbol + at, part, flag);
        p2pi_bytes_pack(bits, flag, part, 1);
        k += list_places(places, bits, part / 8, (uint32_t)at, index + k);
    }
    for (at = n / 8 * 8; at < n; at++)
        if (symbol[at] != 0)
            index[k++] = (uint32_t)at;
    return k;
}

P2PI_CLONES static size_t
count_gaps(const uint8_t *symbol, size_t n)
{
    size_t count = 0;

    for (size_t at = 1; at < n; at += P2PI_CHUNK) {
        uint16_t part = 0;

        for (size_t i = at, end = at + p2pi_chunk_length(n, at); i < end; i++)
            part += (symbol[i - 1] == 0) & (symbol[i] != 0);
        count += part;
    }
    return count;
}

size_t
p2pi_bytes_gaps(const uint8_t *symbol, size_t n)
{
    return count_gaps(symbol, n);
}

P2PI_CLONES static void
index_gaps(const uint32_t *index, size_t n, uint32_t *gap)
{
    for (size_t i = 1; i < n; i++)
        gap[i] = index[i] - index[i - 1] - 1;
}

void
p2pi_gaps(const uint32_t *index, size_t n, uint32_t next, uint32_t *gap)
{
    index_gaps(index, n, gap);
    gap[0] = index[0] - next;
}
