/*
 * The first step in encoding a message: a single pass over the vector that detects entries to reject or flush to
 * zero, and also computes the norm that the quantiser needs.
 */
#ifndef P2PI_INSPECTION_H
#define P2PI_INSPECTION_H

#include <p2popt/vector.h>

typedef enum { P2PI_NORM_NONE, P2PI_NORM_1, P2PI_NORM_2, P2PI_NORM_INF } p2pi_norm;

/** An inspection of the parts of a vector, one after the other. */
typedef struct {
    p2pi_norm norm;
    int found;      /* p2pi_scan of all parts */
    double sum[16]; /* canonical accumulators; the largest magnitude is in the first */
} p2pi_inspection;

/** Add the next part: a multiple of 16 entries, unless it is the last. Returns what is found so far. */
int p2pi_inspection_add(p2pi_inspection *self, p2p_view part);

/** Inspect a whole vector. */
p2pi_inspection p2pi_inspection_of(p2p_view x, p2pi_norm norm);

/** The norm of x, of which this is the inspection; as p2p_vec_norm1 and its like. */
double p2pi_inspection_result(p2pi_inspection *self, p2p_view x);

#endif
