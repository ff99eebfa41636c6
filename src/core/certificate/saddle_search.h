/*
 * Measures the loss that a site can shed by leaving a saddle point of a large model. A descent method stays at a saddle point only if a
 * symmetry holds it there, as in a product of factors that start at 0. The gradient of those *idle* entries is then
 * exactly 0, so no gradient leads a subspace (subspace_search.h) along them.
 *
 * The search minimises the Rayleigh quotient of the Hessian on the idle entries by nonlinear conjugate gradients, with
 * one forward difference of gradients per step. If it is negative, the search then integrates the slope along that
 * direction for as long as the loss falls. The caller evaluates the gradients.
 *
 * Test: test_a_saddle_point_of_a_large_model_is_not_certified.
 */
#ifndef P2PI_SADDLE_SEARCH_H
#define P2PI_SADDLE_SEARCH_H

#include <p2popt/vector.h>

enum { P2PI_SADDLE_SEARCH_VECTORS = 5 };

typedef struct {
    p2p_view x;
    double probe_length;
    p2p_vec g;       /* at x */
    p2p_vec v, hv;   /* the unit vector with the least curvature so far, and its product with the Hessian */
    p2p_vec p, work; /* the direction of the next probe, which is orthogonal to v, and scratch */
    double squares;  /* of the latest residual */
    double steepest; /* the largest magnitude of a curvature so far */
    unsigned steps;
    double distance;    /* of the pending probe along v; 0: the descent has not begun */
    double from, slope; /* the previous point of the descent, and the slope there */
    double gain;        /* the result */
} p2pi_saddle_search;

/**
 * Borrows x, and `memory` for P2PI_SADDLE_SEARCH_VECTORS vectors of doubles. g is the gradient at x.
 * Returns false if no entry is idle.
 */
bool p2pi_saddle_search_begin(p2pi_saddle_search *self, p2p_view x, p2p_view g, double probe_length, double *memory);
/** Get the point whose gradient the next step needs. */
void p2pi_saddle_search_point(const p2pi_saddle_search *self, p2p_vec point);
/** Take a step with that gradient. Returns false if it was the last one. */
bool p2pi_saddle_search_step(p2pi_saddle_search *self, p2p_view g);

#endif
