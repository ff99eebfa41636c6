/*
 * A preconditioner (precond.h) that stays fixed for a whole run. Robust runs have no convergence checks, since any
 * node could falsify the sums, so the nodes agree on one preconditioner before the first round. It has a matrix, but
 * no gradient correction and no step limit.
 */
#ifndef P2PI_FIXED_PRECOND_H
#define P2PI_FIXED_PRECOND_H

#include "core/preconditioner/variables/coordinates.h"

/** Create a preconditioner with R = 0, whose origin is the feasible point nearest to 0. Fails with P2P_ENOMEM. */
p2p_status p2pi_fixed_precond_new(p2pi_precond *out, const p2p_problem *problem, p2pi_arena *arena);
/** Derive the scales and the identifier, once the caller has filled in a non-singular R. */
void p2pi_fixed_precond_seal(const p2pi_precond *self);
/**
 * After p2pi_coordinates_build, convert x to z, which may alias it, and set the gradient correction to 0. A
 * subsequent p2pi_coordinates_pull refers to z.
 */
void p2pi_fixed_precond_enter(const p2pi_precond *self, p2pi_coordinates *coordinates, p2p_view x, p2p_vec z);

#endif
