/*
 * The diagonal sketch of gossip-lbfgs, which finds the units of a user's variables. A node equilibrates its own
 * Hessian with a few sweeps of random probes, and reports one curvature per entry. Sketches are added entry by entry.
 *
 * Source: Bradley, Murray, "Matrix-free approximate equilibration", arXiv:1110.2805.
 */
#ifndef P2PI_DIAGONAL_SKETCH_H
#define P2PI_DIAGONAL_SKETCH_H

#include "core/lbfgs/shared_model.h"

#include <p2popt/random.h>

/** A measurement in progress. */
typedef struct {
    const p2pi_shared_model *model;
    p2p_vec scales;  /* relative to the shared scales t */
    p2p_vec squares; /* of the row norms in this sweep. At the end, the curvatures of x / t */
    p2p_random random;
    double h; /* length of a probe in each entry */
    size_t probes;
    bool confirms;
} p2pi_diagonal_sketch;

void p2pi_diagonal_sketch_init(p2pi_diagonal_sketch *self, const p2pi_shared_model *model, p2pi_lbfgs_memory *memory);
/** With `confirms`, the caller expects t to fit, so a first sweep that agrees ends the measurement. */
void p2pi_diagonal_sketch_begin(p2pi_diagonal_sketch *self, p2p_random random, bool confirms);
/** Get the next probe near the model's x, within the bounds. */
void p2pi_diagonal_sketch_point(p2pi_diagonal_sketch *self, p2p_vec out);
/** Take the change of the gradient. Returns true if another probe is needed. */
bool p2pi_diagonal_sketch_take(p2pi_diagonal_sketch *self, p2p_vec change);

/** Encode curvatures as powers of sqrt(2), and overwrite them. Returns the end of the field. */
uint8_t *p2pi_curvatures_put(uint8_t *out, p2p_vec curvatures);
/** Decode them exactly, and add them to the sum. */
void p2pi_curvatures_add(p2pi_field_reader *in, p2p_vec sum, p2p_vec work);

#endif
