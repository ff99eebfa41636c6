/*
 * The variables z of a robust run, in which the units of x do not matter. Such a run has no checks, which could give it
 * a metric. So it finds one before its rounds:
 *
 *  1. Each node measures its Hessian near x_0 (core/search/start_hessian.h).
 *  2. The nodes agree on the list of these Hessians, and compute their metric (moment_agreement.h).
 *  3. Each node estimates its L in the variables of that metric (core/search/estimator.h).
 *
 * The caller computes the gradients of the steps 1 and 3.
 */
#ifndef P2PI_ROBUST_PRECOND_H
#define P2PI_ROBUST_PRECOND_H

#include "core/attack/byzantine.h"
#include "core/node/provider/moment_agreement.h"
#include "core/node/provider/weights.h"
#include "core/preconditioner/precond.h"

typedef struct p2pi_robust_precond p2pi_robust_precond;

/** All members are borrowed. */
typedef struct {
    p2p_problem *problem;
    p2pi_moment_agreement *agreement;
    const p2pi_site_weights *weights;
    p2pi_role *role; /* its optimum and its push change to the new variables. May be NULL */
    bool is_private; /* the node sends zeros instead of its Hessian */
    p2pi_arena *arena;
} p2pi_robust_precond_setup;

/** x_0 is copied. P2P_ENOMEM. */
p2p_status p2pi_robust_precond_new(p2pi_robust_precond **out, p2pi_robust_precond_setup setup, p2p_view x_0);
/** self may be NULL. */
void p2pi_robust_precond_free(p2pi_robust_precond *self);

/** Begin the next step, if the present one is complete. P2P_ENOMEM. */
p2p_status p2pi_robust_precond_advance(p2pi_robust_precond *self);
/** Returns the point of the next gradient, and sets its minibatch. No data: the present step needs none. */
p2p_view p2pi_robust_precond_point(p2pi_robust_precond *self, uint32_t *draw);
/** Returns true if that gradient need not be finite. */
bool p2pi_robust_precond_explores(const p2pi_robust_precond *self);
/** Use the gradient at that point. Errors of p2pi_estimator_use. */
p2p_status p2pi_robust_precond_use(p2pi_robust_precond *self, p2p_view g);
/** Compute the gradients of the present step by the problem, and use them. Errors of the problem. */
p2p_status p2pi_robust_precond_run(p2pi_robust_precond *self);

/** Returns true if the variables are decided, changed or not. The estimates of the constants wait for this. */
bool p2pi_robust_precond_are_final(const p2pi_robust_precond *self);
/** NULL: self is NULL or not final, or too few nodes have measured a curvature. */
const p2pi_precond *p2pi_robust_precond_get(const p2pi_robust_precond *self);
/** With a metric: the L of this node in its variables. */
double p2pi_robust_precond_smoothness(const p2pi_robust_precond *self);

#endif
