/*
 * The L-BFGS approximation H of the inverse Hessian. It starts from the inverse of a sketch V V' + c I, and is
 * updated with pairs of a step s and the resulting gradient difference y (lbfgs_pairs.h).
 */
#ifndef P2PI_INVERSE_HESSIAN_H
#define P2PI_INVERSE_HESSIAN_H

#include "core/method/tree/doubles.h"
#include "core/preconditioner/newton/lbfgs_pairs.h"
#include "core/preconditioner/sketch/hessian_sketch.h"

typedef struct {
    uint64_t count;        /* columns of V */
    double level, trace;   /* c, and the trace of the sketch */
    double scale;          /* of the inverse of the sketch, from the last pair */
    p2pi_pairs_head pairs; /* since the sketch */
} p2pi_inverse_head;

typedef struct {
    p2pi_inverse_head *head;
    p2p_vec columns; /* orthogonal, and scaled so that the inverse of the sketch is (I - V V') / c */
    p2pi_lbfgs_pairs pairs;
} p2pi_inverse_hessian;

/** P2P_ENOMEM. */
p2p_status p2pi_inverse_init(p2pi_inverse_hessian *self, p2p_method_context *m, size_t columns, size_t pairs);
/** Begin with this sketch, and without pairs. */
void p2pi_inverse_reset(p2pi_inverse_hessian *self, p2pi_hessian_sketch *sketch);
/** Add a pair, if its curvature is positive. s is overwritten. */
void p2pi_inverse_learn(p2pi_inverse_hessian *self, p2p_vec s, p2p_vec y);
/** v = H v. */
void p2pi_inverse_apply(const p2pi_inverse_hessian *self, p2p_vec v);

#endif
