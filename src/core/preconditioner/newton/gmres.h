/*
 * GMRES without restarts, for A d = b. The caller supplies each product with A, so that it can take a round trip.
 *
 * Source: Saad, Iterative Methods for Sparse Linear Systems, 2003, 6.5.
 */
#ifndef P2PI_GMRES_H
#define P2PI_GMRES_H

#include <stddef.h>

typedef struct {
    size_t dim, capacity;
    size_t count;     /* of the products so far */
    double *basis;    /* capacity + 1 orthonormal vectors */
    double *triangle; /* the rotated Hessenberg matrix, with `capacity` numbers for each column */
    double *cosines, *sines;
    double *rhs; /* the rotated b */
} p2pi_gmres;

/** Returns the number of doubles that so many products need. */
size_t p2pi_gmres_doubles(size_t dim, size_t capacity);
/** Borrows the memory. */
p2pi_gmres p2pi_gmres_in(double *memory, size_t dim, size_t capacity);
/** b must not be 0. */
void p2pi_gmres_begin(p2pi_gmres *self, const double *b);
/** Returns the unit vector whose product is needed next. */
const double *p2pi_gmres_direction(const p2pi_gmres *self);
/** Take that product. Returns false if |b - A d| is now within the tolerance, or if no further product can help. */
bool p2pi_gmres_take(p2pi_gmres *self, const double *product, double tolerance);
/** Get the best d so far. Only p2pi_gmres_begin may follow. */
void p2pi_gmres_solve(p2pi_gmres *self, double *d);

#endif
