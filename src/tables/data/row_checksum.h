/*
 * A checksum of the first rows of a file, which identifies the data of a site. It depends on 7 digits of the values, but
 * not on the separator, the notation of numbers, or the order of the rows and of the columns of a table. It detects
 * mistakes, and does not resist an attacker.
 */
#ifndef P2PI_ROW_CHECKSUM_H
#define P2PI_ROW_CHECKSUM_H

#include "core/base/arena.h"
#include "tables/data/records.h"
#include "tables/data/table/table_rows.h"

#include <string.h>

/** Mix 64 bits into a running digest. */
static inline void
p2pi_stir(uint64_t *digest, uint64_t bits)
{
    *digest = (*digest ^ bits) * 0x9e3779b97f4a7c15;
    *digest ^= *digest >> 32;
}

static inline void
p2pi_stir_number(uint64_t *digest, double x)
{
    uint64_t bits;

    memcpy(&bits, &x, sizeof bits);
    p2pi_stir(digest, bits);
}

/**
 * Honest sites with a few binary columns can have the same rows by chance, so the order counts in a file with fewer
 * distinct rows than this. With as many equally likely ones, the chance is at most 16! / 16^16 = 1e-6.
 */
enum { P2PI_DISTINCT_ROWS_MIN = 16 };

typedef struct {
    const p2pi_table *table; /* NULL: the format has no columns */
    p2pi_arena *arena;
    size_t rows;            /* added so far */
    uint64_t sum, sequence; /* of their digests */
    size_t distinct_count;
    uint64_t distinct[P2PI_DISTINCT_ROWS_MIN];
    struct p2pi_column_checksum {
        uint64_t name;
        uint32_t *words; /* the digests of its levels by number, or 0 if they are not yet known */
    } * columns;         /* the label first */
} p2pi_row_checksum;

/** `table` is open, or zeroed for a format without columns. P2P_ENOMEM. */
p2p_status p2pi_row_checksum_begin(p2pi_row_checksum *out, const p2pi_table *table, p2pi_arena *arena);
void p2pi_row_checksum_add(p2pi_row_checksum *self, const p2pi_record *row);
/** Returns the checksum of the rows so far, which is never 0. */
uint32_t p2pi_row_checksum_end(const p2pi_row_checksum *self, uint32_t salt);

#endif
