/*
 * Randomised finite-difference estimates of the row norms of a Jacobian. The scales and the backward error of a
 * variational inequality depend on them, but a user-defined problem supplies only the operator F.
 *
 * Each node measures how its operator changes when every entry of x moves by about X_k, and the squares are summed
 * over the spanning tree:
 *
 *     G_k^2 = sum_i mean_s (F_ik(P(x + X s)) - F_ik(x))^2
 *
 * P projects onto the feasible set. The 8 random directions s come in opposite pairs, so that an entry on a bound
 * moves in one of the two. On a simplex, the constant component of the change is removed. No change is taken to be
 * smaller than the rounding error of F_ik.
 */
#ifndef P2PI_ROW_NORM_PROBES_H
#define P2PI_ROW_NORM_PROBES_H

#include "core/problem/limits.h"

#include <p2popt/random.h>

/** The sums of a subtree, in wire format. */
typedef struct {
    uint32_t cycle;   /* the preconditioner from which X was derived; 0: none */
    uint32_t is_void; /* the nodes used different preconditioners, or a Jacobian is missing */
    double of[];      /* G */
} p2pi_row_norm_sums;

/** The owner provides the memory. Each array has one double for each entry. */
typedef struct {
    p2p_problem *problem;
    p2pi_row_norm_sums *sums;
    double *reach;     /* X */
    double *steps, *y; /* scratch within one call */
    double least;      /* lower limit of a change, as a fraction of |F_ik| */
    p2p_random draw;   /* random stream for the directions */
    unsigned done;     /* probes so far */
} p2pi_row_norm_probes;

/** Set the sums to 0. The caller sets `reach`. */
void p2pi_row_norm_probes_begin(p2pi_row_norm_probes *self, uint32_t cycle, p2p_random draw);
/**
 * Reset the sums and start the probes for the backward error, which move each entry by a fraction of its magnitude.
 * The caller must first store the magnitudes in `reach`.
 */
void p2pi_row_norm_probes_begin_sizes(p2pi_row_norm_probes *self, p2p_random draw);
/** Returns the S_k of core/problem/backward_error.h, in scratch memory. `weight` is the nodes' total weight. */
const double *p2pi_row_norm_probes_sizes(const p2pi_row_norm_probes *self, double weight);

/** Compute the next probe point. Fails if the prox fails. */
p2p_status p2pi_row_norm_probes_point(const p2pi_row_norm_probes *self, p2p_view x, p2p_vec out);
/** Record the operator value at that point, which need not be finite. Returns true if another probe follows. */
bool p2pi_row_norm_probes_take(p2pi_row_norm_probes *self, p2p_view at_x, p2p_view at_probe);
/** Project self->y onto the feasible set in the variables x / X, and copy it to `out`. Fails if the prox fails. */
p2p_status p2pi_row_norm_probes_project(const p2pi_row_norm_probes *self, p2p_vec out);

size_t p2pi_row_norm_sums_bytes(size_t dim);
/** Validate encoded sums received from a peer. */
bool p2pi_row_norm_sums_are_valid(const uint8_t *bytes, size_t dim);
/** Add validated sums. Returns false if they belong to another preconditioner. */
bool p2pi_row_norm_sums_add(p2pi_row_norm_sums *self, const uint8_t *bytes, size_t dim);

#endif
