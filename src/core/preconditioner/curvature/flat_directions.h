/*
 * Finds directions of low curvature, so that the preconditioner can lengthen the steps along them. A Hessian sketch
 * corrects only the steep directions. Progress along a flat one, such as the floor of a valley, remains slow, so flat
 * directions show up as those in which successive restart cycles keep moving.
 *
 * A convergence check therefore measures the Hessian in a small basis: the flat directions of the current
 * preconditioner, and the displacements since its origin and since the previous check. Every node knows this basis,
 * so only the small projected matrix is sent. The root extracts the flattest directions in the span (Rayleigh-Ritz),
 * and the next preconditioner stretches them (the factor U in sketch_map.h).
 *
 * Each node contributes the absolute value of its matrix. This excludes directions that are flat only because convex
 * and concave local functions cancel, which the individual nodes could not follow if they were stretched.
 */
#ifndef P2PI_FLAT_DIRECTIONS_H
#define P2PI_FLAT_DIRECTIONS_H

#include "core/preconditioner/curvature/curvature_sums.h"
#include "core/preconditioner/variables/sketch_map.h"

typedef struct {
    p2pi_sketch_map *map; /* of the current preconditioner; the root rebuilds it for the next one */
    /* stored in x, and orthonormal in the sketch variables (z without the factor U) */
    p2pi_hessian_sketch basis;
    double length;                   /* probe length, in the sketch variables */
    double stretch[P2PI_FLAT_BASIS]; /* factor that U currently applies to each column's squared length */
    double matrix[P2PI_FLAT_BASIS * P2PI_FLAT_BASIS]; /* the curvature of this node, in the variables z */
} p2pi_flat_directions;

/** Borrows the problem, which must satisfy p2pi_sketch_stretches. Returns NULL if out of memory. */
p2pi_flat_directions *p2pi_flat_directions_new(const p2p_problem *problem, p2pi_arena *arena);
/** Build the basis at x, where `former` is the previously checked point. Returns false if the basis is empty. */
bool p2pi_flat_directions_begin(p2pi_flat_directions *self, const p2pi_precond *precond, p2p_view x, p2p_view former);
/** Record the gradient difference along column j. The last column also adds this node's matrix to the sums. */
void p2pi_flat_directions_take(p2pi_flat_directions *self, size_t j, p2p_vec change, p2pi_curvature_sums *sums);

/* ---- at the root, once the sums are complete; `weight` is the total weight of the nodes */

/** Returns the lowest curvature within the span, in the variables z, or infinity if the basis is empty. */
double p2pi_flat_directions_min_curvature(p2pi_flat_directions *self, const p2pi_curvature_sums *sums, double weight);
/** Append the flat directions to the (possibly empty) sketch of `next`. This destroys the basis. */
void p2pi_flat_directions_append(p2pi_flat_directions *self, const p2pi_curvature_sums *sums, double weight,
                                 const p2pi_precond *next);

#endif
