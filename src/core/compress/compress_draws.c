/*
 * Random numbers for compressors, drawn from stream base + 16 comp + 256 slot of p2popt/random.h (compress_draws.h).
 */
#include "core/compress/compress_draws.h"

#include "core/compress/kernels/compress_kernels.h"

#include <string.h>

enum { COMP = 16, SLOT = 256 };

p2p_random
p2pi_draw(const p2p_message_context *env, unsigned comp)
{
    return p2p_random_open(env->seed, env->node, env->round, P2P_STREAM_COMPRESS + COMP * comp + SLOT * env->slot);
}

p2p_random
p2pi_draw_shared(const p2p_message_context *env, unsigned comp)
{
    return p2p_random_open(env->seed, P2P_NODE_SHARED, env->round,
                           P2P_STREAM_SHARED + COMP * comp + SLOT * env->slot);
}

void
p2pi_draw_dithers_at(const p2p_message_context *env, unsigned comp, unsigned bits, size_t at, p2p_vec u)
{
    uint32_t word[P2PI_CHUNK];

    p2pi_draw_dither_words(env, comp, bits, at, u.dim, word);
    p2pi_dithers(word, u);
}

/*
 * Seeks to the random word of entry `at`, so that the dithers do not depend on how the vector is divided into chunks.
 */
void
p2pi_draw_dither_words(const p2p_message_context *env, unsigned comp, unsigned bits, size_t at, size_t n,
                       uint32_t *word)
{
    const size_t per_word = 32 / bits;
    p2p_random r = p2pi_draw(env, comp);

    r.next = at / per_word;
    p2p_random_words(&r, (n + per_word - 1) / per_word, word);
    p2pi_spread_dithers(word, n, bits);
}

/* An entry that a swap has moved. `place` counts from 1, and is 0 in a free slot. */
struct p2pi_swap {
    uint32_t place, entry;
};

/*
 * The table of swaps has about three slots per drawn index, and at most `dim`. `ratio` is slots / dim with 32
 * fractional bits.
 */
p2p_status
p2pi_subset_open(p2pi_subset *self, size_t dim, size_t most, p2pi_arena *arena)
{
    self->dim = dim;
    self->slots = most < dim / 3 ? 3 * most + 1 : dim;
    self->ratio = ((uint64_t)self->slots << 32) / dim;
    p2pi_arena_scratch(arena, &self->swaps, self->slots, sizeof *self->swaps);
    self->mark = p2pi_arena_array(arena, dim / 64 + 1, sizeof *self->mark);
    return self->swaps != NULL && self->mark != NULL ? P2P_OK : P2P_ENOMEM;
}

/* Returns the slot of a place, or the free slot that it would get. The places are random, so they need no hash. */
static struct p2pi_swap *
slot_of(const p2pi_subset *self, size_t place)
{
    size_t slot = (size_t)(place * self->ratio >> 32);

    while ((self->swaps[slot].place != 0) & (self->swaps[slot].place != place + 1))
        slot = slot + 1 < self->slots ? slot + 1 : 0;
    return &self->swaps[slot];
}

static uint32_t
entry_at(const struct p2pi_swap *slot, size_t place)
{
    return slot->place != 0 ? slot->entry : (uint32_t)place;
}

/* Runs the first k steps of a Fisher-Yates shuffle from the end of the array, and marks the chosen entries. The array
 * is implicit: a hash table stores only the entries that have moved. */
static void
mark_tail(p2pi_subset *self, p2p_random *r, size_t k)
{
    double u[256];

    memset(self->swaps, 0, self->slots * sizeof *self->swaps);
    for (size_t step = 0; step < k; step++) {
        const size_t i = self->dim - 1 - step;
        struct p2pi_swap *slot;
        uint32_t chosen;
        size_t j;

        if (step % 256 == 0)
            p2p_random_uniform(r, k - step < 256 ? k - step : 256, u);
        j = (size_t)(u[step % 256] * (double)(i + 1));
        chosen = entry_at(slot = slot_of(self, j), j);
        *slot = (struct p2pi_swap){ (uint32_t)j + 1, entry_at(slot_of(self, i), i) };
        self->mark[chosen / 64] |= UINT64_C(1) << chosen % 64;
    }
}

void
p2pi_subset_draw(p2pi_subset *self, p2p_random *r, size_t k, uint32_t *index)
{
    size_t found = 0;

    mark_tail(self, r, k);
    /* The marks give the chosen in ascending order. */
    for (size_t w = 0; found < k; w++)
        for (; self->mark[w] != 0; self->mark[w] &= self->mark[w] - 1)
            index[found++] = (uint32_t)(64 * w + (unsigned)__builtin_ctzll(self->mark[w]));
}

/* Put v into a heap of n words, at the empty place i or below it. */
static void
sift_down(uint32_t *heap, size_t n, size_t i, uint32_t v)
{
    for (size_t child; (child = 2 * i + 1) < n; i = child) {
        if (child + 1 < n)
            child += heap[child + 1] > heap[child];
        if (heap[child] <= v)
            break;
        heap[i] = heap[child];
    }
    heap[i] = v;
}

/* This is heapsort, because qsort allocates memory. */
void
p2pi_sort_words(uint32_t *word, size_t n)
{
    for (size_t i = n / 2; i-- > 0;)
        sift_down(word, n, i, word[i]);
    while (n-- > 1) {
        const uint32_t last = word[n];

        word[n] = word[0];
        sift_down(word, n, 0, last);
    }
}

size_t
p2pi_permutation_part(p2p_random *r, size_t dim, size_t *order, size_t begin, size_t end, uint32_t *index)
{
    p2p_random_permutation(r, dim, order);
    for (size_t i = begin; i < end; i++)
        index[i - begin] = (uint32_t)order[i];
    p2pi_sort_words(index, end - begin);
    return end - begin;
}
