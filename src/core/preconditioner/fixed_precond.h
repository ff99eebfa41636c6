/*
 * A robust run has no checks, because any node could falsify their sums. It still needs a preconditioner, so its
 * nodes agree on one metric (precond.h) before the rounds. This metric has a matrix, and neither a gradient correction
 * nor a limit of the steps.
 */
#ifndef P2PI_FIXED_PRECOND_H
#define P2PI_FIXED_PRECOND_H

#include "core/preconditioner/coordinates.h"

/** Make a metric with R = 0. Its origin is the point of the set that is nearest to 0. P2P_ENOMEM. */
p2p_status p2pi_fixed_precond_new(p2pi_precond *out, const p2p_problem *problem, p2pi_arena *arena);
/** Call this when R is complete and regular. It sets the scales and the name. */
void p2pi_fixed_precond_seal(const p2pi_precond *self);
/** After p2pi_coordinates_build: find the z for x. A pull then refers to z, which may have the memory of x. */
void p2pi_fixed_precond_enter(const p2pi_precond *self, p2pi_coordinates *coordinates, p2p_view x, p2p_vec z);

#endif
