/*
 * Hessian-free conjugate gradients: solves H s = b for the Hessian H at a point x, with one forward difference of
 * gradients per step. The caller evaluates the gradients, and decides when to stop.
 *
 * Source: Nocedal and Wright, Numerical Optimization, 2nd edition, section 7.1.
 */
#ifndef P2PI_HESSIAN_FREE_H
#define P2PI_HESSIAN_FREE_H

#include <p2popt/vector.h>

enum { P2PI_HESSIAN_FREE_VECTORS = 5 };

typedef struct {
    p2p_view x;
    double probe_length;
    p2p_vec g; /* at x */
    p2p_vec solution, residual, direction, work;
    double b_norm;
    double curvature; /* the Rayleigh quotient of the latest step's direction */
    size_t steps;
} p2pi_hessian_free;

/** Borrows x, and `memory` for P2PI_HESSIAN_FREE_VECTORS vectors of doubles. g is the gradient at x. */
p2pi_hessian_free p2pi_hessian_free_begin(p2p_view x, p2p_view g, p2p_view b, double probe_length, double *memory);
/** Get the point whose gradient the next step needs. The residual must not be 0. */
void p2pi_hessian_free_point(const p2pi_hessian_free *self, p2p_vec point);
/** Take a step with that gradient. Returns false, and keeps the solution, unless the curvature is positive. */
bool p2pi_hessian_free_step(p2pi_hessian_free *self, p2p_view g);
/** Returns |b - H s| / |b|, or NaN if b is 0 or not finite. */
double p2pi_hessian_free_residual(const p2pi_hessian_free *self);

#endif
