/*
 * A relative figure compares the error of x_k with |x_k|. But with Unix seconds or map coordinates, |x_k| is mostly an offset,
 * and the figure would accept an error that is larger than the whole problem. The span of an entry is its size without
 * such an offset. The start and the other entries show the offset, because they share it:
 *
 *     span_k = min(|x_k|, |x_k - start_k|, d min_j |x_k - x_j|)        over j != k, with d entries
 *
 * d times the gap to the nearest entry is about the width of their group. In a very narrow group, the gap itself counts.
 * This term is left out on a simplex, whose entries are often equal. A span is at least a share of |x_k|,
 * so that a run that begins at its solution can end.
 *
 * Nothing shows the offset of a single entry that begins far from its solution. Test: tests/own/shifted_problems.py.
 */
#ifndef P2PI_SPANS_H
#define P2PI_SPANS_H

#include "core/problem/problems.h"

/** Each array has one double for each entry. */
typedef struct {
    const p2p_problem *problem;
    const double *x, *start;
    double *sorted; /* scratch */
    double least;   /* share of |x_k| */
} p2pi_spans;

/** Returns false if the problem has a natural origin, or if its type has no digits to spare for an offset. */
bool p2pi_may_have_offset(const p2p_problem *problem);
/** Returns the least share with which rounding lets a figure meet this goal. */
double p2pi_least_span(double goal);

/** Get the span of each entry. */
void p2pi_spans_of_entries(const p2pi_spans *self, double *out);
/** Returns the least ratio of the spans of a layer to its sizes, as Euclidean norms. Returns 1 unless it is small. */
double p2pi_spans_share(const p2pi_spans *self);

#endif
