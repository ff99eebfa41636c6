/*
 * A sketch removes only steep directions. A method crawls along a flat one, such as the floor of a valley, so the flat
 * directions are those in which its epochs keep moving.
 *
 * A check therefore measures the curvature in a small basis: the flat directions of the present metric, and the moves
 * since its origin and since the last check. All nodes know this basis, so only its small matrix travels. The root finds the flattest directions
 * in the span (Rayleigh-Ritz), and the next metric stretches them (sketch_map.h).
 *
 * Each node takes the absolute value of its matrix. So a direction is not stretched if it is flat only because convex
 * and concave functions cancel. The nodes could not follow it.
 */
#ifndef P2PI_FLAT_DIRECTIONS_H
#define P2PI_FLAT_DIRECTIONS_H

#include "core/preconditioner/curvature_sums.h"
#include "core/preconditioner/sketch_map.h"

typedef struct {
    p2pi_sketch_map *map;            /* of the present metric, and at the root then of the next one */
    p2pi_hessian_sketch basis;       /* in x. It is orthonormal in the variables without U */
    double length;                   /* of a probe, in these variables */
    double stretch[P2PI_FLAT_BASIS]; /* of the squared length of each column by the present metric */
    double matrix[P2PI_FLAT_BASIS * P2PI_FLAT_BASIS]; /* the curvature of this node, in the variables z */
} p2pi_flat_directions;

/** The problem is borrowed, and p2pi_sketch_stretches is true for it. Returns NULL without memory. */
p2pi_flat_directions *p2pi_flat_directions_new(const p2p_problem *problem, p2pi_arena *arena);
/** Find the basis for the point x. former: the point of the last check. Returns false if it is empty. */
bool p2pi_flat_directions_begin(p2pi_flat_directions *self, const p2pi_precond *precond, p2p_view x, p2p_view former);
/** Take the change of the gradient along column j. After the last one, add the matrix of this node to the sums. */
void p2pi_flat_directions_take(p2pi_flat_directions *self, size_t j, p2p_vec change, p2pi_curvature_sums *sums);

/* ---- at the root, with complete sums. weight: of all nodes */

/** Returns the least curvature of the span in the variables z. It is infinite if the basis is empty. */
double p2pi_flat_directions_least(p2pi_flat_directions *self, const p2pi_curvature_sums *sums, double weight);
/** Append the flat directions to the sketch of the next metric, which may be empty. This uses up the basis. */
void p2pi_flat_directions_append(p2pi_flat_directions *self, const p2pi_curvature_sums *sums, double weight,
                                 const p2pi_precond *next);

#endif
