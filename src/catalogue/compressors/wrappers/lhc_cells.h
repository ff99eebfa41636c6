/* State and sketch cells of lhc, shared by point-to-point messages (lhc.c) and the all-reduce (lhc_collective.c). */
#ifndef P2PI_LHC_CELLS_H
#define P2PI_LHC_CELLS_H

#include "catalogue/compressors/wrappers/peeling.h"
#include "core/compress/compressor_table.h"

/** Entries beyond the expected ones that a sum's sketch has space for: few entries are unlucky more often. */
enum { P2PI_LHC_SLACK = 16 };

typedef struct {
    double cells;
    int64_t lanes, arith, strict;
} p2pi_lhc_param;

/** A codec's work. */
typedef struct {
    const p2pi_lhc_param *o;
    size_t lanes;
    size_t rows; /* of the sketch of a sum; 0: it would be as long as the vector */
    bool integers;
    p2p_vec x, kept; /* what was given, and C of it */
    size_t count;
    uint32_t *index;  /* entries of kept that are not 0 */
    uint32_t *all;    /* entries of a message, or of all nodes */
    double *real;     /* their values, */
    int64_t *integer; /* in fixed point */
    double *real_cell;
    uint64_t *integer_cell;
    uint8_t *message; /* of C */
    p2pi_peeling peeling;
    /* collective execution: */
    p2pi_peel_tables tables;
    int exponent; /* of the fixed point */
    size_t all_count;
} p2pi_lhc;

static inline p2pi_peel_tables
p2pi_lhc_tables(const p2pi_lhc *w, size_t rows, uint64_t seed)
{
    return (p2pi_peel_tables){ (uint32_t)seed, rows, w->lanes };
}

/** kept = C(x), and its entries that are not 0. */
p2p_status p2pi_lhc_take(p2pi_codec *c, p2p_view x, const p2p_message_context *env);

/** The fixed point of entries up to `largest` of so many nodes: v is the integer v 2^exponent. */
int p2pi_lhc_exponent(double largest, size_t nodes);

/** Empty the cells, and add the placed entries to them. */
void p2pi_lhc_clear(p2pi_lhc *w, p2pi_peel_tables t);
void p2pi_lhc_fill(p2pi_lhc *w, int exponent);

/** Values of the placed entries, times a factor, to w->real; returns the first that is not finite, else how many. */
size_t p2pi_lhc_read_back(p2pi_lhc *w, int exponent, double factor);

#endif
