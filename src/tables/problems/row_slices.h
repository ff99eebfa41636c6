/*
 * Sums a gradient over many rows on several threads. The rows are divided into slices of consecutive rows. Each slice
 * is summed from zero, and these partial sums are added in ascending order. Because the slices depend only on the
 * data, the result has the same bits with any number of threads.
 */
#ifndef P2PI_ROW_SLICES_H
#define P2PI_ROW_SLICES_H

#include "core/problem/problems.h"
#include "tables/data/rows.h"

/** The work of one call of a p2pi_slice_fn. */
typedef struct {
    p2pi_pick start; /* an empty pick at the first row, for p2pi_pick_next */
    size_t end;      /* the position after the last row */
    double *sum;     /* as long as the gradient, and zeroed */
    double *scratch;
} p2pi_row_slice;

/** Add the terms of a slice to its sum. Calls may be concurrent, so they must write only to the slice's arrays. */
typedef void p2pi_slice_fn(const void *pass, const p2pi_row_slice *slice);

typedef struct p2pi_row_slices p2pi_row_slices;

/**
 * Choose problem->slices once its dimension is known, and take the buffers from its arena. P2P_ENOMEM.
 *
 * @param scores  the number of products with each row, such as one per class.
 * @param scratch the number of doubles that each slice needs as scratch.
 */
p2p_status p2pi_row_slices_new(p2pi_row_slices **out, p2p_problem *problem, const p2pi_rows *a, size_t scores,
                               size_t scratch);

/** Overwrite `sum` with the sum over the m rows idx, which form one slice, or over all m rows if idx is NULL. */
void p2pi_row_slices_sum(const p2pi_row_slices *self, p2pi_slice_fn *add, const void *pass, const size_t *idx,
                         size_t m, double *sum);

#endif
