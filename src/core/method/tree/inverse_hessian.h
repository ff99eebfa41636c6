/*
 * The L-BFGS approximation H of the inverse Hessian. It starts from the inverse of a sketch V V' + c I, and is
 * updated with pairs of a step s and the resulting gradient difference y.
 *
 * Source: Liu, Nocedal, "On the limited memory BFGS method for large scale optimization", Math. Program. 45, 1989.
 */
#ifndef P2PI_INVERSE_HESSIAN_H
#define P2PI_INVERSE_HESSIAN_H

#include "core/method/tree/doubles.h"
#include "core/preconditioner/sketch/hessian_sketch.h"

enum { P2PI_PAIRS_MAX = 100 };

typedef struct {
    uint64_t count, pairs;            /* columns of V; pairs since the sketch */
    double level, trace;              /* c, and the trace of the sketch */
    double scale;                     /* of the inverse of the sketch, from the last pair */
    double curvature[P2PI_PAIRS_MAX]; /* s'y */
} p2pi_inverse_head;

typedef struct {
    p2pi_inverse_head *head;
    p2p_vec columns; /* orthogonal, and scaled so that the inverse of the sketch is (I - V V') / c */
    p2p_vec steps, changes;
    size_t capacity; /* of pairs; a new one replaces the oldest */
} p2pi_inverse_hessian;

/** P2P_ENOMEM. */
p2p_status p2pi_inverse_init(p2pi_inverse_hessian *self, p2p_context *m, size_t columns, size_t pairs);
/** Begin with this sketch, and without pairs. */
void p2pi_inverse_reset(p2pi_inverse_hessian *self, p2pi_hessian_sketch *sketch);
/** Add a pair, if its curvature is positive. s is overwritten. */
void p2pi_inverse_learn(p2pi_inverse_hessian *self, p2p_vec s, p2p_vec y);
/** v = H v. */
void p2pi_inverse_apply(const p2pi_inverse_hessian *self, p2p_vec v);

#endif
