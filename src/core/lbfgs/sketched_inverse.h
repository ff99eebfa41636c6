/*
 * The initial matrix of L-BFGS. With the diagonal scales T and a sketch V V' + c I of the mean of T Hessian_i T,
 *
 *     H_0 = gamma T (V V' + c I)^-1 T
 *
 * restricted to the entries that no bound or kink holds. The rules of arithmetic in shared_model.h apply.
 */
#ifndef P2PI_SKETCHED_INVERSE_H
#define P2PI_SKETCHED_INVERSE_H

#include "core/lbfgs/lbfgs_memory.h"
#include "core/preconditioner/sketch/hessian_sketch.h"

typedef struct {
    uint64_t columns; /* of V */
    double level;     /* c */
    double gamma;
    bool has_sketch, has_measured_scales;
} p2pi_inverse_head;

typedef struct {
    p2pi_inverse_head *head;
    p2p_vec t, diagonal;      /* the scales in use, and the estimate of their squares */
    p2p_vec is_free;          /* 0 or 1. The owner sets it, and then calls p2pi_inverse_factorise */
    p2p_vec columns, factors; /* V, and W with (V V' + c I)^-1 = I / c - W W', packed to the free entries */
    p2p_vec work;
    size_t *sources; /* scratch: the entry at each position of a packed vector */
} p2pi_sketched_inverse;

/** `scales` are the first t, or NULL for 1. */
void p2pi_inverse_init(p2pi_sketched_inverse *self, const double *scales, size_t columns, p2pi_lbfgs_memory *memory);
/** Forget everything except the diagonal, which becomes the scales. */
void p2pi_inverse_restart(p2pi_sketched_inverse *self);
void p2pi_inverse_factorise(p2pi_sketched_inverse *self);
/** v = H_0 v, as a p2pi_initial_matrix. */
void p2pi_inverse_apply(const void *inverse, p2p_vec v);
/** Returns the trace of T^-1 H_0 T^-1. */
double p2pi_inverse_trace(const p2pi_sketched_inverse *self);

/**
 * Take the magnitudes of a user's initial point as the scales if they differ too much to be chance.
 * Without scales, the first steps would fit only the steepest parameters of a curve, which can destroy its terms.
 */
void p2pi_inverse_take_magnitudes(p2pi_sketched_inverse *self, p2p_vec x);
/** Take the sum of the sketches of so many nodes. Call p2pi_inverse_factorise afterwards. */
void p2pi_inverse_take_sketch(p2pi_sketched_inverse *self, const p2pi_hessian_sketch *sum, size_t nodes);
/** Improve the diagonal by the step s and the change y of the gradient. sy = s'y is positive. */
void p2pi_inverse_take_pair(p2pi_sketched_inverse *self, p2p_vec s, p2p_vec y, double sy);
/**
 * Take the sum of the diagonal sketches of so many nodes, and overwrite it. Returns true if it differs enough from
 * the diagonal to replace it. V is then dropped, because it refers to the old scales.
 */
bool p2pi_inverse_take_curvatures(p2pi_sketched_inverse *self, p2p_vec sum, size_t nodes);
/** Let the scales follow the diagonal. */
void p2pi_inverse_rescale(p2pi_sketched_inverse *self);

/** Returns |t g|. */
double p2pi_inverse_gradient_norm(const p2pi_sketched_inverse *self, p2p_vec g);
/** Returns |s / t|. */
double p2pi_inverse_step_norm(const p2pi_sketched_inverse *self, p2p_vec s);

#endif
