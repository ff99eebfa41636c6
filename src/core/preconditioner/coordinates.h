/*
 * A gradient method is slow if its variables have different units or are correlated. This module preconditions any
 * method by a change of variables.
 *
 * The variables z in which a method works during an epoch (precond.h). The method knows nothing of them.
 *
 *     x = c + T z,   gradient = T'(grad f_i(x) - grad f_i(c) + w_i g),   z begins at 0, unless the metric continues
 *
 * Without a matrix or a sketch, T is diag(t). Without a matrix, T also has the centres of a table as its first factor.
 * The prox keeps x within a radius around c, so a bad epoch stays finite until its check.
 *
 * c is the checked point, g the mean gradient there, and w_i the weight of the node. The added terms are the gradient
 * correction. They have the sum 0, and are the right dual vector at c. So an epoch needs no state of the last one. If
 * a node is absent, the others solve a problem with the right gradient at c and their own curvature, and the next
 * epoch corrects the rest.
 */
#ifndef P2PI_COORDINATES_H
#define P2PI_COORDINATES_H

#include "core/base/arena.h"
#include "core/preconditioner/face.h"

typedef struct p2pi_coordinates p2pi_coordinates;

typedef struct {
    uint32_t number;    /* of the metric; 0: there is none, and z is x */
    uint32_t round;     /* in which it has begun */
    double step_limit;  /* the longest step size that is safe */
    uint64_t continues; /* as in the metric */
} p2pi_cycle;

/** Both arguments are borrowed. The problem is a game, or p2pi_has_limits is true. Returns NULL without memory. */
p2pi_coordinates *p2pi_coordinates_new(p2p_problem *problem, p2pi_arena *arena);
/** The state for a checkpoint. It lacks c and T, which p2pi_coordinates_build finds again. */
void *p2pi_coordinates_memory(p2pi_coordinates *self, size_t *bytes);
p2pi_cycle p2pi_coordinates_cycle(const p2pi_coordinates *self);

/** Find c and T, unless they belong to this metric already. The first matrix and the first sketch take memory. P2P_ENOMEM. */
p2p_status p2pi_coordinates_build(p2pi_coordinates *self, const p2pi_precond *precond);
/** Then begin the epoch of the metric, at the latest in this round. z is set to the start. */
void p2pi_coordinates_adopt(p2pi_coordinates *self, const p2pi_precond *precond, uint32_t round, p2p_vec z);
/** Instead, for a node that has got x from a neighbour: the others may have come far in this epoch, so it begins at x. */
void p2pi_coordinates_join(p2pi_coordinates *self, const p2pi_precond *precond, uint32_t round, p2p_view x,
                           p2p_vec z);

/* ---- within an epoch */

/** Returns the z whose gradient an epoch needs first, or a view without data. */
p2p_view p2pi_coordinates_origin(const p2pi_coordinates *self);
/** Take that gradient. It completes the gradient correction. */
void p2pi_coordinates_set_correction(p2pi_coordinates *self, p2p_view g);

/** Returns the x at which the gradient for z is needed. z must not change until p2pi_coordinates_pull. */
p2p_view p2pi_coordinates_point(p2pi_coordinates *self, p2p_view z);
/** Turn that gradient into the one for z. */
void p2pi_coordinates_pull(p2pi_coordinates *self, p2p_vec g);
/** Errors of the prox of a program. */
p2p_status p2pi_coordinates_prox(p2pi_coordinates *self, double step, p2p_vec z);

/** Note the iterate at the end of a round. */
void p2pi_coordinates_note(p2pi_coordinates *self, p2p_view z);
/** Returns its x. */
p2p_view p2pi_coordinates_iterate(const p2pi_coordinates *self);

#endif
