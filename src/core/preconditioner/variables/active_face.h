/*
 * Dense preconditioning under constraints. A matrix couples the entries, so a step could move an entry off its active
 * bound, and the prox is no longer separable. The method and the Newton step therefore work on the active face of the
 * feasible set (a null-space method).
 *
 * The face consists of the points x = c + T z that leave every held entry unchanged and preserve the sum of each
 * simplex. c is the preconditioner's origin, and T transforms its matrix into the identity. Only the first `rank`
 * entries of z are used.
 */
#ifndef P2PI_ACTIVE_FACE_H
#define P2PI_ACTIVE_FACE_H

#include "core/preconditioner/precond.h"
#include "core/problem/limits.h"

typedef struct {
    const p2p_problem *problem;
    /* dimension of the face */
    size_t rank;
    double *origin;
    double *basis; /* T: dim x dim, row by row. Its columns from `rank` on are 0 */
    double *reach; /* norm of each row of T: how far x_k can move with |z| = 1 */
    double *work;  /* scratch for p2pi_active_face_build and p2pi_active_face_prox */
} p2pi_active_face;

/* Returns the number of doubles that p2pi_active_face_in needs as `memory`. */
size_t p2pi_active_face_doubles(size_t dim);
p2pi_active_face p2pi_active_face_in(double *memory, const p2p_problem *problem);

/**
 * Compute T for R'R + damping D'D (scaled_residual.h). If `held` is NULL, T spans the whole space and ignores
 * simplices.
 */
void p2pi_active_face_build(p2pi_active_face *self, const p2pi_precond *precond, const uint8_t *held, double damping);
/** move = T z */
void p2pi_active_face_push(const p2pi_active_face *self, const double *z, double *move);
/** Find the z whose point matches x in the free entries. The face must be built from `precond` and its `held`. */
void p2pi_active_face_locate(const p2pi_active_face *self, const p2pi_precond *precond, const double *x, double *z);
/** h = T'g, with dim entries. */
void p2pi_active_face_pull(const p2pi_active_face *self, const double *g, double *h);
/** z = argmin_y step r(c + T y) + |y - z|^2 / 2, where r is the indicator of the feasible set plus the 1-norm. */
void p2pi_active_face_prox(const p2pi_active_face *self, double step, double *z);

/**
 * Rank-one Cholesky update F'F += row row', which zeroes `row`. F is a packed upper triangle (p2pi_triangle_at) with
 * a non-negative diagonal.
 */
void p2pi_triangle_add_row(size_t dim, double *triangle, double *row);

#endif
