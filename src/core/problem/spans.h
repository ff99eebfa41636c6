/*
 * Removes offsets from relative optimality measures, which compare the error in x_k with |x_k|. For Unix timestamps
 * or map coordinates, |x_k| is mostly an offset, and such a measure would accept an error larger than the extent of
 * the whole problem. The span of an entry is its magnitude without the offset, which is inferred from the initial
 * point and the other entries because they share it:
 *
 *     span_k = min(|x_k|, |x_k - start_k|, d min_j |x_k - x_j|)        over j != k, with d entries
 *
 * d times the distance to the nearest entry approximates the width of their cluster; in a very narrow cluster, the
 * distance itself is used. This term is omitted on a simplex, whose entries are often equal. A span is at least a
 * certain fraction of |x_k|, so that a run that starts at its solution can terminate.
 *
 * The offset of a lone entry that starts far from its solution cannot be detected. Test:
 * tests/campaigns/shifted_problems.py.
 */
#ifndef P2PI_SPANS_H
#define P2PI_SPANS_H

#include "core/problem/problems.h"

/** An offset that leaves a span above this share of |x_k| costs at most two digits. Chosen empirically. */
#define P2PI_NARROW_SPAN 0.01

/** Each array has one double for each entry. */
typedef struct {
    const p2p_problem *problem;
    const double *x, *start;
    double *sorted;   /* scratch */
    double least;     /* share of |x_k| */
    bool may_be_warm; /* a near start may be a warm start rather than a sign of an offset */
} p2pi_spans;

/** Returns false if the problem has a natural origin, or if its type has no digits to spare for an offset. */
bool p2pi_may_have_offset(const p2p_problem *problem);
/** Returns the smallest fraction of |x_k| at which rounding still lets an optimality measure reach this goal. */
double p2pi_least_span(double goal);

/** Get the span of each entry. */
void p2pi_spans_of_entries(const p2pi_spans *self, double *out);
/**
 * Returns the least ratio of the spans of a layer to its sizes, as Euclidean norms. Returns 1 unless it is narrow. With
 * `may_be_warm`, a ratio that is narrow only because of the start is divided by P2PI_NARROW_SPAN.
 */
double p2pi_spans_share(const p2pi_spans *self);

#endif
