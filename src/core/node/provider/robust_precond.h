/*
 * Computes a fixed preconditioner for a robust run: a change of variables from x to z that makes the units of x
 * irrelevant. Other runs obtain theirs from the convergence checks, but a robust run has none and so does this before
 * its rounds:
 *
 * 1. Each node measures its Hessian near x_0 (core/search/start_hessian.h).
 * 2. The nodes agree on the list of Hessians and derive the preconditioner from it (moment_agreement.h).
 * 3. Each node estimates its L in the new variables (core/search/estimator.h).
 *
 * The caller supplies the gradients for steps 1 and 3 (reverse communication), or calls p2pi_robust_precond_run.
 *
 * L is the smoothness constant (the Lipschitz constant of the gradient), and mu the strong convexity constant.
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
    p2pi_role *role; /* simulated attack, whose vectors are converted to z; may be NULL */
    bool is_private; /* the node sends zeros instead of its Hessian */
    p2pi_arena *arena;
} p2pi_robust_precond_setup;

/** x_0 is copied. P2P_ENOMEM. */
p2p_status p2pi_robust_precond_new(p2pi_robust_precond **out, p2pi_robust_precond_setup setup, p2p_view x_0);
/** self may be NULL. */
void p2pi_robust_precond_free(p2pi_robust_precond *self);

/** Begin the next step, if the present one is complete. P2P_ENOMEM. */
p2p_status p2pi_robust_precond_advance(p2pi_robust_precond *self);
/**
 * Returns the point and sets the minibatch of the next gradient. The view is empty if the current step needs none.
 */
p2p_view p2pi_robust_precond_point(p2pi_robust_precond *self, uint32_t *draw);
/** Returns true if that gradient need not be finite. */
bool p2pi_robust_precond_explores(const p2pi_robust_precond *self);
/** Use the gradient at that point. Errors of p2pi_estimator_use. */
p2p_status p2pi_robust_precond_use(p2pi_robust_precond *self, p2p_view g);
/** Evaluate all gradients of the current step by calling the problem, and pass on its errors. */
p2p_status p2pi_robust_precond_run(p2pi_robust_precond *self);

/** Returns true once it is settled whether there is a preconditioner. Estimating L and mu must wait until then. */
bool p2pi_robust_precond_is_final(const p2pi_robust_precond *self);
/** Returns NULL if `self` is NULL or unfinished, or if too few nodes measured any curvature. */
const p2pi_precond *p2pi_robust_precond_get(const p2pi_robust_precond *self);
/** Returns this node's L in the new variables. Requires a preconditioner. */
double p2pi_robust_precond_smoothness(const p2pi_robust_precond *self);

#endif
