/*
 * A matrix couples the entries. A step could then move an entry off its active bound, and the prox is no longer
 * separable. So the method and the Newton step work on a face of the set.
 *
 * The points x = c + T z that move no held entry, and keep the total of each simplex. c is the origin of a metric,
 * and T makes that metric the identity. The first `rank` entries of z count.
 */
#ifndef P2PI_FACE_H
#define P2PI_FACE_H

#include "core/preconditioner/precond.h"
#include "core/problem/limits.h"

typedef struct {
    const p2p_problem *problem;
    size_t rank;
    double *origin;
    double *basis; /* T: dim x dim, row by row. Its columns from `rank` on are 0 */
    double *reach; /* the length of each row */
    double *work;  /* scratch of the build and of the prox */
} p2pi_face;

size_t p2pi_face_doubles(size_t dim);
p2pi_face p2pi_face_in(double *memory, const p2p_problem *problem);

/** Find T for R'R + damping diag(t)^-2. held NULL: all directions count, also those that leave a simplex. */
void p2pi_face_build(p2pi_face *self, const p2pi_precond *precond, const uint8_t *held, double damping);
/** move = T z */
void p2pi_face_push(const p2pi_face *self, const double *z, double *move);
/** Find the z whose point agrees with x in the entries that the face leaves free. metric: that of the face. */
void p2pi_face_locate(const p2pi_face *self, const p2pi_precond *precond, const double *x, double *z);
/** h = T'g, with dim entries. */
void p2pi_face_pull(const p2pi_face *self, const double *g, double *h);
/** z = argmin step r(c + T y) + |y - z|^2 / 2, with r the set and the 1-norm of the problem. */
void p2pi_face_prox(const p2pi_face *self, double step, double *z);

/** Add row row' to F'F. F is an upper triangle (p2pi_triangle_at) with a diagonal that is not negative. row becomes 0. */
void p2pi_triangle_add_row(size_t dim, double *triangle, double *row);

#endif
