/*
 * Invertible linear sketches with a peeling decoder. Each entry is added, with a random sign, to one cell in each of
 * three hash tables, so sketches of different vectors can be summed. Given the support, the decoder repeatedly finds
 * an entry that is alone in a cell, reads its value and subtracts it from its other cells. About 1.23 cells per entry
 * are enough to recover all entries with high probability.
 *
 * The peeling order depends only on the indices, so it is found first and then applied to any values.
 *
 * Li, Xu, Chen, Dwivedula, Wu, He, Akella, Kim, arXiv:2402.07529.
 */
#ifndef P2PI_PEELING_H
#define P2PI_PEELING_H

#include "core/base/arena.h"

#include <stdint.h>

enum { P2PI_PEEL_TABLES = 3 };

/** Entry x is lane x mod lanes of block x / lanes; a table has rows x lanes cells. */
typedef struct {
    uint32_t seed;
    size_t rows, lanes;
} p2pi_peel_tables;

static inline size_t
p2pi_peel_cells(p2pi_peel_tables t)
{
    return P2PI_PEEL_TABLES * t.rows * t.lanes;
}

/** Entries, their places, and the peeling order. */
typedef struct {
    uint32_t *place; /* three for each entry: 2 cell + [the sign is -] */
    uint32_t *order; /* entries as they are read: numbers in the list; what is never alone stands last, ascending */
    uint8_t *table;  /* where each of these is read */
    uint32_t *load;  /* scratch: entries of each cell, */
    uint32_t *left;  /* and those that are not read yet */
    size_t count, peeled;
} p2pi_peeling;

/** Space for so many entries and cells; P2P_ENOMEM. */
p2p_status p2pi_peeling_open(p2pi_peeling *self, size_t entries, size_t cells, p2pi_arena *arena);

/** Place `count` entries, ascending, and find their order. Returns the number that cannot be peeled. */
size_t p2pi_peeling_order(p2pi_peeling *self, p2pi_peel_tables tables, const uint32_t *index, size_t count);

/*
 * Reals: add the entries to the cells; read them back, which empties the cells. Entries that are left are estimated
 * by the median of their three cells. Integers are those modulo 2^64: exact in any order.
 */
void p2pi_peeling_add_reals(const p2pi_peeling *self, const double *value, double *cell);
void p2pi_peeling_take_reals(const p2pi_peeling *self, double *cell, double *value);
void p2pi_peeling_add_integers(const p2pi_peeling *self, const int64_t *value, uint64_t *cell);
void p2pi_peeling_take_integers(const p2pi_peeling *self, uint64_t *cell, int64_t *value);

#endif
