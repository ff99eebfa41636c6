/*
 * A sketch couples the entries, so the prox of bounds and of a 1-norm is no longer separable (sketch_map.h). In the
 * variables u = (x - c) / d, the prox of a point y minimises
 *
 *     step r(u) + |u - y|^2 / 2 + |W'(u - y)|^2 / 2
 *
 * Its solution is u(a) = P(y - W a), where P is the separable prox, and a solves F(a) = a - W'(u(a) - y) = 0. F has only
 * `rank` unknowns. It is piecewise linear, and the gradient of a strongly convex function. Newton's method with a line
 * search thus ends after a few steps, when a whole step stays within one piece.
 *
 * Source: Becker, Fadili, Ochs, "On quasi-Newton forward-backward splitting", SIAM J. Optim. 29(4), 2019.
 */
#ifndef P2PI_SKETCH_PROX_H
#define P2PI_SKETCH_PROX_H

#include "core/preconditioner/sketch_map.h"

typedef struct p2pi_sketch_prox p2pi_sketch_prox;

/** Returns true if the set of the problem has no simplex. p2pi_has_limits must be true for it. */
bool p2pi_sketch_suits_set(const p2p_problem *problem);

/** The map is borrowed. Returns NULL without memory. */
p2pi_sketch_prox *p2pi_sketch_prox_new(const p2pi_sketch_map *map, p2pi_arena *arena);
/** Call this after the map was built. origin: c. */
void p2pi_sketch_prox_build(p2pi_sketch_prox *self, const double *origin);
void p2pi_sketch_prox_apply(p2pi_sketch_prox *self, double step, double *z);

#endif
