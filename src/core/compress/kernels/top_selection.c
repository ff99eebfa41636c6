/*
 * Top-k selection that usually reads a long vector only once. A sample provides a threshold that slightly more than k
 * entries should reach. Those entries are collected, and radix selection finds the k-th largest among them. If too
 * few reach the threshold, the pass is repeated with a lower one.
 */
#include "core/compress/kernels/top_selection.h"

#include "core/compress/coding/bits.h"
#include "core/compress/kernels/compress_kernels.h"

#include <math.h>
#include <p2popt/unstable/kernels.h>
#include <string.h>

enum { SAMPLE_MAX = 16384, SAMPLED_DIM = 4096, BLOCK = 4096, DIGIT_BITS = 10 };

p2p_status
p2pi_top_open(p2pi_top *self, size_t dim, p2pi_arena *arena)
{
    self->collect = p2pi_top_collect_fastest();
    p2pi_arena_scratch(arena, &self->candidate, dim, sizeof *self->candidate);
    p2pi_arena_scratch(arena, &self->key, dim, sizeof *self->key);
    return self->candidate != NULL && self->key != NULL ? P2P_OK : P2P_ENOMEM;
}

static inline uint64_t
key_at(p2p_view x, size_t i)
{
    return x.type == P2P_F32 ? p2pi_top_key_f32(((const float *)x.data)[i])
                             : p2pi_top_key_f64(((const double *)x.data)[i]);
}

/* A "key" is an entry's bit pattern without the sign, left-aligned in 64 bits, so keys are ordered like magnitudes.
 * Returns the number of low bits that are always 0. */
static unsigned
unit_of(p2p_dtype type)
{
    return type == P2P_F32 ? 33 : 1;
}

/* The wanted key is number `rank` from the top, among the `count` keys from low to low + span. */
typedef struct {
    uint64_t low, span;
    size_t rank, count;
} interval;

/* One step of radix selection: splits the interval into buckets at least 2^unit wide, and returns the one that
 * contains the wanted key. */
static interval
narrow(interval v, const uint64_t *key, size_t m, unsigned unit)
{
    const unsigned bits = m < 1 << DIGIT_BITS ? p2pi_bit_length(m) : DIGIT_BITS, length = p2pi_bit_length(v.span);
    const unsigned shift = length > unit + bits ? length - bits : unit;
    uint64_t digit = v.span >> shift, rest;
    uint32_t count[1 << DIGIT_BITS];

    memset(count, 0, (digit + 1) * sizeof *count);
    for (size_t j = 0; j < m; j++)
        if (key[j] - v.low <= v.span)
            count[(key[j] - v.low) >> shift]++;
    for (; count[digit] < v.rank; digit--)
        v.rank -= count[digit];
    rest = v.span - (digit << shift);
    return (interval){ .low = v.low + (digit << shift),
                       .span = rest >> shift ? (UINT64_C(1) << shift) - 1 : rest,
                       .rank = v.rank,
                       .count = count[digit] };
}

/* The k largest of m keys are those above `low`, and the first `rank` that are equal to it. */
static interval
kth_largest(const uint64_t *key, size_t m, size_t k, p2p_dtype type)
{
    const unsigned unit = unit_of(type);
    uint64_t low = UINT64_MAX, high = 0;
    interval v;

    for (size_t j = 0; j < m; j++) {
        low = key[j] < low ? key[j] : low;
        high = key[j] > high ? key[j] : high;
    }
    v = (interval){ .low = low, .span = high - low, .rank = k, .count = m };
    while (v.count > v.rank && v.span >> unit > 0)
        v = narrow(v, key, m, unit);
    return v;
}

/* Returns a key that k entries most likely reach. An odd stride visits all columns of most matrices. */
static uint64_t
likely_threshold(p2p_view x, size_t k, uint64_t *key)
{
    const size_t stride = x.dim / (size_t)fmin(4 * sqrt((double)x.dim), SAMPLE_MAX) | 1, m = x.dim / stride;
    const double expected = (double)k / (double)stride, rank = ceil(expected + 3 * sqrt(expected) + 3);

    if (rank >= (double)m)
        return 0;
    for (size_t j = 0; j < m; j++)
        key[j] = key_at(x, j * stride);
    return kth_largest(key, m, (size_t)rank, x.type).low;
}

/* Collects the indices and keys of the entries that reach `least`, block by block so that they are still in the
 * cache. Once there are k candidates, later ties with `least` cannot win and are skipped, so that a vector of zeros
 * does not fill the list. */
static size_t
collect(p2pi_top *self, p2p_view x, size_t k, uint64_t least)
{
    const uint64_t above = least + (UINT64_C(1) << unit_of(x.type));
    size_t m = 0;

    for (size_t at = 0; at < x.dim; at += BLOCK) {
        const p2p_view b = p2pi_subview(x, at, x.dim - at < BLOCK ? x.dim - at : BLOCK);
        size_t found = x.type == P2P_F32
                           ? self->collect->f32(b.dim, b.data, least, (uint32_t)at, self->candidate + m)
                           : self->collect->f64(b.dim, b.data, least, (uint32_t)at, self->candidate + m);

        for (; found > 0; found--, m++)
            self->key[m] = key_at(x, self->candidate[m]);
        if (m >= k && above > least)
            least = above;
    }
    self->lowest = least;
    return self->count = m;
}

/* Among entries equal to the k-th largest, the first v.rank are kept. */
void
p2pi_top_select(p2pi_top *self, p2p_view x, size_t k, uint32_t *index)
{
    size_t m = 0;
    interval v;

    for (size_t wanted = k; m < k; wanted *= 4)
        m = collect(self, x, k, x.dim >= SAMPLED_DIM ? likely_threshold(x, wanted, self->key) : 0);
    v = kth_largest(self->key, m, k, x.type);
    for (size_t j = 0, taken = 0; taken < k; j++) {
        const bool tie = self->key[j] == v.low && v.rank > 0;

        v.rank -= (size_t)tie;
        index[taken] = self->candidate[j];
        taken += (size_t)(tie | (self->key[j] > v.low));
    }
}

size_t
p2pi_top_reaching(const p2pi_top *self, p2p_view x, double least, uint32_t *index)
{
    const uint64_t lowest = p2pi_top_normal_key(least, x.type);
    size_t n = 0;

    if (lowest < self->lowest)
        return p2pi_reaching(x, least, index);
    for (size_t j = 0; j < self->count; j++) {
        index[n] = self->candidate[j];
        n += self->key[j] >= lowest;
    }
    return n;
}

size_t
p2p_largest_work(size_t dim)
{
    return dim * (sizeof(uint64_t) + sizeof(uint32_t));
}

void
p2p_largest(p2p_vec x, size_t k, uint32_t *index, void *work)
{
    uint64_t *key = work;
    p2pi_top top = { .collect = p2pi_top_collect_fastest(), .candidate = (uint32_t *)(key + x.dim), .key = key };

    p2pi_clean(p2p_view_of(x), x);
    p2pi_top_select(&top, p2p_view_of(x), k, index);
}
