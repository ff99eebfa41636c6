/*
 * The prox of bounds and a 1-norm r under a low-rank preconditioner (sketch_map.h), which couples the entries and so
 * makes it non-separable. In the variables u = (x - c) / d, the prox of y minimises
 *
 *     step r(u) + |u - y|^2 / 2 + |W'(u - y)|^2 / 2
 *
 * The solution is u(a) = P(y - W a), where P is the separable prox and a solves F(a) = a - W'(u(a) - y) = 0. This
 * system has only `rank` unknowns. F is piecewise linear and is the gradient of a strongly convex function, so a
 * semismooth Newton method with a line search terminates after a few steps, as soon as a full step stays within one
 * piece.
 *
 * Source: Becker, Fadili, Ochs, "On quasi-Newton forward-backward splitting", SIAM J. Optim. 29(4), 2019.
 */
#ifndef P2PI_SKETCH_PROX_H
#define P2PI_SKETCH_PROX_H

#include "core/preconditioner/variables/sketch_map.h"

typedef struct p2pi_sketch_prox p2pi_sketch_prox;

/**
 * Returns true if the feasible set contains no simplex. The problem must satisfy
 * p2pi_is_preconditionable_minimisation.
 */
bool p2pi_sketch_suits_set(const p2p_problem *problem);

/** Borrows the map. Returns NULL if out of memory. */
p2pi_sketch_prox *p2pi_sketch_prox_new(const p2pi_sketch_map *map, p2pi_arena *arena);
/** Convert the bounds and the 1-norm to the variables u, with c = `origin`. Call it whenever the map is rebuilt. */
void p2pi_sketch_prox_build(p2pi_sketch_prox *self, const double *origin);
void p2pi_sketch_prox_apply(p2pi_sketch_prox *self, double step, double *z);

/** Instead of p2pi_sketch_prox_build: confine entry k of u to an interval, without a 1-norm. */
void p2pi_sketch_prox_confine(p2pi_sketch_prox *self, size_t k, double lower, double upper);
/** As p2pi_sketch_prox_apply with the step 0, but in the variables u. */
void p2pi_sketch_prox_project(p2pi_sketch_prox *self, double *u);

#endif
