/*
 * Preconditioning by a change of variables. Gradient methods are slow when the variables are badly scaled or
 * correlated, so during a restart cycle (precond.h) the method works, without knowing it, in variables z:
 *
 *     x = c + T z,   gradient = T'(grad f_i(x) - grad f_i(c) + w_i g),   z begins at 0, unless `continues` is set
 *
 * T is built from the preconditioner's matrix or sketch, or is diag(t) if it has neither. Without a matrix, the first
 * factor of T also undoes the feature centring of a built-in problem. The prox confines x to a trust region around c,
 * so that a diverging cycle stays finite until the next convergence check.
 *
 * c is the checked point (the origin), g the mean gradient there, and w_i the node's weight. The gradient corrections
 * w_i g - grad f_i(c) sum to 0 and are the correct dual vector at c, so a cycle needs no state from the previous one.
 * If a node is absent, the others solve a problem with the correct gradient at c but only their own curvature, and
 * the next cycle corrects the remaining error.
 */
#ifndef P2PI_COORDINATES_H
#define P2PI_COORDINATES_H

#include "core/base/arena.h"
#include "core/preconditioner/variables/active_face.h"

typedef struct p2pi_coordinates p2pi_coordinates;

typedef struct {
    uint32_t number;    /* identifies the preconditioner; 0: there is none, and z = x */
    uint32_t round;     /* round in which the cycle began */
    double step_limit;  /* largest safe step size */
    uint64_t continues; /* copied from p2pi_precond_head */
    double slope;       /* the latest corrected gradient times its z, which is a slope along x - c; 0 at first */
} p2pi_cycle;

/**
 * Borrows both arguments. The problem must be a VI or satisfy p2pi_is_preconditionable_minimisation. Returns NULL if
 * out of memory.
 */
p2pi_coordinates *p2pi_coordinates_new(p2p_problem *problem, p2pi_arena *arena);
/** Returns the state to save in a checkpoint. It omits c and T, which p2pi_coordinates_build recomputes. */
void *p2pi_coordinates_memory(p2pi_coordinates *self, size_t *bytes);
p2pi_cycle p2pi_coordinates_cycle(const p2pi_coordinates *self);

/**
 * Compute c and T, unless that has already been done for this preconditioner. The first matrix and the first sketch
 * allocate memory and can fail with P2P_ENOMEM.
 */
p2p_status p2pi_coordinates_build(p2pi_coordinates *self, const p2pi_precond *precond);
/** After building, start the cycle at z = 0. It counts from `round` or the root's round, whichever is earlier. */
void p2pi_coordinates_adopt(p2pi_coordinates *self, const p2pi_precond *precond, uint32_t round, p2p_vec z);
/**
 * Like p2pi_coordinates_adopt, but start at x instead of the origin. A node that has received x from a neighbour
 * needs this, because the others may already be far into the cycle.
 */
void p2pi_coordinates_join(p2pi_coordinates *self, const p2pi_precond *precond, uint32_t round, p2p_view x,
                           p2p_vec z);

/* ---- within a restart cycle */

/** Returns z = 0 while the gradient at the origin is still needed, and afterwards a view whose data is NULL. */
p2p_view p2pi_coordinates_origin(const p2pi_coordinates *self);
/** Complete the gradient correction with g = grad f_i(c). */
void p2pi_coordinates_set_correction(p2pi_coordinates *self, p2p_view g);

/** Returns the x at which the gradient for z is needed. z must not change until p2pi_coordinates_pull. */
p2p_view p2pi_coordinates_point(p2pi_coordinates *self, p2p_view z);
/** Convert the gradient at that x, in place, into the corrected gradient with respect to z. */
void p2pi_coordinates_pull(p2pi_coordinates *self, p2p_vec g);
/** Apply the problem's prox and the trust region to z. Fails only if a user-defined prox fails. */
p2p_status p2pi_coordinates_prox(p2pi_coordinates *self, double step, p2p_vec z);
/** Returns true if the only constraint is the trust region, and z lies within it. */
bool p2pi_coordinates_prox_keeps(p2pi_coordinates *self, p2p_vec z);

/** Record the iterate at the end of a round. */
void p2pi_coordinates_note(p2pi_coordinates *self, p2p_view z);
/** Returns the recorded iterate in the original variables x. */
p2p_view p2pi_coordinates_iterate(const p2pi_coordinates *self);

#endif
