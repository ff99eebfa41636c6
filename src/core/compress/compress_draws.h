/*
 * Random numbers for compressors, drawn from stream base + 16 comp + 256 slot of p2popt/random.h. The base is
 * COMPRESS with the sender's rank, or SHARED with P2P_NODE_SHARED for randomness common to all nodes. comp is 0 for
 * the first part of a pipeline and 1 for the second.
 */
#ifndef P2PI_COMPRESS_DRAWS_H
#define P2PI_COMPRESS_DRAWS_H

#include "core/base/arena.h"

#include <p2popt/compressor.h>
#include <p2popt/random.h>

/** The stream of one part of a compressor in one message. */
p2p_random p2pi_draw(const p2p_message_context *env, unsigned comp);
p2p_random p2pi_draw_shared(const p2p_message_context *env, unsigned comp);

/** The dithers at .. at + u.dim - 1 of a part's stream, in [0, 1). bits is 24, 16 or 8. `at` is a multiple of 4. */
void p2pi_draw_dithers_at(const p2p_message_context *env, unsigned comp, unsigned bits, size_t at, p2p_vec u);

/** The same n dithers as words: p2pi_spread_dithers. */
void p2pi_draw_dither_words(const p2p_message_context *env, unsigned comp, unsigned bits, size_t at, size_t n,
                            uint32_t *word);

/** Scratch for drawing k of d without replacement. The marks are zero between draws. */
typedef struct {
    size_t dim, slots;
    uint64_t ratio;          /* 2^32 slots / dim */
    struct p2pi_swap *swaps; /* a table with linear probing, of at most 24 bytes for each drawn entry */
    uint64_t *mark;          /* a bit for each entry */
} p2pi_subset;

/** P2P_ENOMEM. */
p2p_status p2pi_subset_open(p2pi_subset *self, size_t dim, size_t most, p2pi_arena *arena);

/**
 * The last k entries of the Fisher-Yates permutation of 0 .. dim-1, ascending: k of its steps are enough.
 *
 * Cost: O(most + dim / 64).
 */
void p2pi_subset_draw(p2pi_subset *self, p2p_random *r, size_t k, uint32_t *index);

/** Sort n numbers in ascending order. */
void p2pi_sort_words(uint32_t *word, size_t n);

/** Draw a permutation into `order`. index = its entries begin .. end - 1, ascending. Returns their number. */
size_t p2pi_permutation_part(p2p_random *r, size_t dim, size_t *order, size_t begin, size_t end, uint32_t *index);

#endif
