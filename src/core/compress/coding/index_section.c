/* Encoders and decoders for the six index codes, and a single pass that computes the size of each. */
#include "core/compress/coding/index_section.h"

#include "core/compress/coding/integer_codes.h"
#include "core/compress/coding/rice_lists.h"
#include "core/compress/coding/rice_parameter.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/fixed_width.h"
#include "core/compress/kernels/support.h"
#include "core/compress/kernels/wide_sums.h"

#include <sys/param.h>

enum { SHORT_GAP = 1 << 16 /* gaps from here on are rare, and added one by one */ };

/*
 * Accumulates what determines the code sizes: the largest gap (fixed width), floor(log2(gap + 1)) (Elias gamma), and
 * the quotients for three consecutive Rice parameters.
 */
static void
add_gap(p2pi_wide_sums *s, uint64_t gap)
{
    s->largest = gap > s->largest ? (uint32_t)gap : s->largest;
    s->logarithms += p2pi_bit_length(gap + 1) - 1;
    for (unsigned i = 0; i < 3; i++)
        s->shifted[i] += gap >> (s->parameter + i);
}

static p2pi_wide_sums
sum_gaps(const uint32_t *index, size_t k, unsigned parameter)
{
    p2pi_wide_sums sums = { .parameter = parameter };
    uint32_t gap[P2PI_CHUNK];

    for (size_t at = 0, n; at < k; at += n) {
        n = p2pi_chunk_length(k, at);
        p2pi_gaps(index + at, n, at > 0 ? index[at - 1] + 1 : 0, gap);
        if (p2pi_largest_symbol(gap, n) < SHORT_GAP)
            p2pi_wide_sums_add(&sums, gap, n);
        else
            for (size_t i = 0; i < n; i++)
                add_gap(&sums, gap[i]);
    }
    return sums;
}

void
p2pi_index_sizes(const uint32_t *index, size_t k, size_t d, p2pi_index_code sizes[P2PI_INDEX_MODES])
{
    p2pi_rice_sums rice;
    p2pi_wide_sums gaps;
    unsigned width;

    /* The gaps add up to the last index less the k - 1 before it. */
    p2pi_rice_start(&rice, index[k - 1] - (uint64_t)(k - 1), k);
    gaps = sum_gaps(index, k, rice.first);
    width = p2pi_bit_length(gaps.largest);
    memcpy(rice.bits, gaps.shifted, sizeof rice.bits);
    sizes[P2PI_INDEX_ALL] = (p2pi_index_code){ P2PI_INDEX_ALL, 0, k == d ? 0 : UINT64_MAX };
    sizes[P2PI_INDEX_FIXED] = (p2pi_index_code){ P2PI_INDEX_FIXED, 0, (uint64_t)k * p2pi_bit_length(d - 1) };
    sizes[P2PI_INDEX_BITMAP] = (p2pi_index_code){ P2PI_INDEX_BITMAP, 0, d };
    sizes[P2PI_INDEX_GAPS] = (p2pi_index_code){ P2PI_INDEX_GAPS, width, 8 + (uint64_t)k * width };
    sizes[P2PI_INDEX_GAMMA] = (p2pi_index_code){ P2PI_INDEX_GAMMA, 0, k + 2 * gaps.logarithms };
    sizes[P2PI_INDEX_RICE].mode = P2PI_INDEX_RICE;
    sizes[P2PI_INDEX_RICE].bits = 8 + p2pi_rice_best(&rice, &sizes[P2PI_INDEX_RICE].parameter);
}

p2pi_index_code
p2pi_index_choose(const uint32_t *index, size_t k, size_t d, p2pi_index_mode mode)
{
    p2pi_index_code sizes[P2PI_INDEX_MODES], *best = sizes;

    p2pi_index_sizes(index, k, d, sizes);
    if (mode != P2PI_INDEX_AUTO)
        return sizes[mode];
    for (size_t i = 1; i < P2PI_INDEX_MODES; i++)
        if (sizes[i].bits < best->bits)
            best = sizes + i;
    return *best;
}

/* The mode byte and the code, padded to whole bytes. */
size_t
p2pi_index_bytes(const p2pi_index_code *code)
{
    return 1 + (size_t)((code->bits + 7) / 8);
}

/* Returns a lower bound on the size of the index section for the k non-zero symbols. A bitmap, and a Rice code with
 * parameter 0, need one bit for each entry up to the last index. A gamma code needs 1 bit for an empty gap, and at
 * least 3 for another. If some gap is above 1, all other codes need 2 bits for each index. */
size_t
p2pi_index_least_bytes(const uint8_t *symbol, size_t d, size_t k)
{
    const size_t gaps = p2pi_bytes_gaps(symbol, d);

    while (symbol[d - 1] == 0)
        d--;
    return d - k > gaps ? 1 + MIN(d, k + MIN(2 * gaps, k)) / 8 : 1;
}

size_t
p2pi_index_bound(size_t k, size_t d, p2pi_index_mode mode)
{
    uint64_t width = p2pi_bit_length(d), bits;

    switch (mode) {
    case P2PI_INDEX_BITMAP:
        bits = d;
        break;
    /* floor(log2 v) is concave in v: k gaps that add up to d cost most when they are equal. */
    case P2PI_INDEX_GAMMA:
        bits = k * (2 * (uint64_t)p2pi_bit_length(d / k + 1) + 1);
        break;
    /* The chosen parameter is at least as good as floor(log2 mean), whose quotients add up to less than 2 k. */
    case P2PI_INDEX_RICE:
        bits = 8 + k * (3 + (uint64_t)p2pi_bit_length(d / k));
        break;
    /* fixed and gaps; auto is never longer than fixed */
    default:
        bits = 8 + k * width;
        break;
    }
    return 1 + (size_t)((bits + 7) / 8);
}

static void
write_bitmap(p2pi_bit_writer *w, const uint32_t *index, size_t k, size_t d)
{
    size_t at = 0;

    for (size_t start = 0; start < d; start += 32) {
        uint64_t word = 0;

        for (; at < k && index[at] < start + 32; at++)
            word |= UINT64_C(1) << (index[at] - start);
        p2pi_put_bits(w, word, d - start < 32 ? (unsigned)(d - start) : 32);
    }
}

static void
write_rice(p2pi_bit_writer *w, const uint32_t *index, size_t k, unsigned parameter)
{
    uint32_t gap[P2PI_CHUNK];

    for (size_t at = 0, n; at < k; at += n) {
        n = p2pi_chunk_length(k, at);
        p2pi_gaps(index + at, n, at > 0 ? index[at - 1] + 1 : 0, gap);
        p2pi_rice_write(w, gap, n, parameter);
    }
}

uint8_t *
p2pi_index_write(uint8_t *at, const uint32_t *index, size_t k, size_t d, const p2pi_index_code *code)
{
    p2pi_bit_writer w;
    unsigned width = code->mode == P2PI_INDEX_FIXED ? p2pi_bit_length(d - 1) : code->parameter;
    uint32_t next = 0;

    *at++ = (uint8_t)code->mode;
    if (code->mode == P2PI_INDEX_GAPS || code->mode == P2PI_INDEX_RICE)
        *at++ = (uint8_t)code->parameter;
    w = p2pi_bit_writer_of(at);
    if (code->mode == P2PI_INDEX_BITMAP)
        write_bitmap(&w, index, k, d);
    else if (code->mode == P2PI_INDEX_FIXED)
        for (size_t j = 0; j < k; j++)
            p2pi_put_bits(&w, index[j], width);
    else if (code->mode == P2PI_INDEX_RICE)
        write_rice(&w, index, k, width);
    else if (code->mode != P2PI_INDEX_ALL)
        for (size_t j = 0; j < k; next = index[j++] + 1) {
            uint64_t gap = index[j] - next;

            if (code->mode == P2PI_INDEX_GAPS)
                p2pi_put_bits(&w, gap, width);
            else
                p2pi_put_gamma(&w, gap + 1);
        }
    return p2pi_bits_end(&w);
}

static p2p_status
refuse(const char *what)
{
    return p2p_fail(P2P_EPROTO, "index section: %s", what);
}

static p2p_status
read_bitmap(p2pi_bit_reader *r, size_t k, size_t d, uint32_t *index)
{
    size_t found = 0;

    for (size_t start = 0; start < d; start += 32) {
        uint64_t word = p2pi_get_bits(r, d - start < 32 ? (unsigned)(d - start) : 32);

        for (; word != 0; word &= word - 1) {
            if (found == k)
                return refuse("the bitmap has more ones than the message has values");
            index[found++] = (uint32_t)(start + (unsigned)__builtin_ctzll(word));
        }
    }
    return found == k ? P2P_OK : refuse("the bitmap has fewer ones than the message has values");
}

static p2p_status
read_fixed(p2pi_bit_reader *r, size_t k, size_t d, uint32_t *index)
{
    unsigned width = p2pi_bit_length(d - 1);
    uint64_t least = 0;

    for (size_t j = 0; j < k; j++) {
        uint64_t i = p2pi_get_bits(r, width);

        if (i < least || i >= d)
            return refuse("the indices do not increase, or exceed the dimension");
        index[j] = (uint32_t)i;
        least = i + 1;
    }
    return P2P_OK;
}

/*
 * Read the gaps that lie within the next word, and at least one. A load for each code would take twice as long.
 * Returns their number, or 0 if a long code is invalid or not below d.
 */
static size_t
read_gamma_word(p2pi_bit_reader *r, size_t most, size_t d, uint32_t *gaps)
{
    uint64_t word = p2pi_peek_bits(r);
    unsigned left = P2PI_BITS_ONCE;
    size_t count = 0;

    while (count < most && word != 0) {
        const unsigned zeros = (unsigned)__builtin_ctzll(word), length = 2 * zeros + 1;

        if (length > left)
            break;
        gaps[count++] = (uint32_t)((UINT64_C(1) << zeros) - 1 + (word >> (zeros + 1) & ((UINT64_C(1) << zeros) - 1)));
        word >>= length;
        left -= length;
    }
    r->at += P2PI_BITS_ONCE - left;
    if (count > 0)
        return count;
    const uint64_t gap = p2pi_get_gamma(r, 32) - 1;

    gaps[0] = (uint32_t)gap;
    return gap < d;
}

static bool
read_gamma(p2pi_bit_reader *r, size_t k, size_t d, uint32_t *gaps)
{
    for (size_t j = 0, count; j < k; j += count)
        if ((count = read_gamma_word(r, k - j, d, gaps + j)) == 0)
            return false;
    return true;
}

static p2p_status
read_gaps(p2pi_bit_reader *r, p2pi_index_mode mode, unsigned parameter, size_t k, size_t d, uint32_t *index)
{
    uint64_t next = 0;

    if (mode == P2PI_INDEX_RICE && !p2pi_rice_read(r, k, parameter, (uint32_t)d, index))
        return refuse("an index exceeds the dimension");
    if (mode == P2PI_INDEX_GAMMA && !read_gamma(r, k, d, index))
        return refuse("an index exceeds the dimension");
    for (size_t j = 0; j < k; j++) {
        const uint64_t gap = mode == P2PI_INDEX_GAPS ? p2pi_get_bits(r, parameter) : index[j];

        if (gap >= d - next)
            return refuse("an index exceeds the dimension");
        index[j] = (uint32_t)(next + gap);
        next += gap + 1;
    }
    return P2P_OK;
}

p2p_status
p2pi_index_read(const uint8_t **at, const uint8_t *end, size_t k, size_t d, uint32_t *index)
{
    unsigned mode, parameter = 0;
    p2pi_bit_reader r;

    if (*at == end)
        return refuse("missing");
    mode = *(*at)++;
    if (mode >= P2PI_INDEX_MODES)
        return p2p_fail(P2P_EPROTO, "index section: mode %u: expected 0 to 5", mode);
    if (mode == P2PI_INDEX_ALL) {
        if (k != d)
            return refuse("mode all, but the message has fewer values than entries");
        for (size_t j = 0; j < d; j++)
            index[j] = (uint32_t)j;
        return P2P_OK;
    }
    if (mode == P2PI_INDEX_GAPS || mode == P2PI_INDEX_RICE) {
        if (*at == end || (parameter = *(*at)++) > 32)
            return refuse("the parameter is missing or above 32");
    }
    r = p2pi_bit_reader_of(*at, (size_t)(end - *at));
    if (mode == P2PI_INDEX_BITMAP)
        P2P_TRY(read_bitmap(&r, k, d, index));
    else if (mode == P2PI_INDEX_FIXED)
        P2P_TRY(read_fixed(&r, k, d, index));
    else
        P2P_TRY(read_gaps(&r, (p2pi_index_mode)mode, parameter, k, d, index));
    if (!p2pi_bits_close(&r, at))
        return refuse("truncated, or its padding is not zero");
    return P2P_OK;
}
