/*
 * The features that a setting or a size limit can deny a run (SIZE LIMITS in p2popt-features(7)). The run plan has
 * one grant for each. Both the code that uses a feature and the messages about it read that grant, so that they
 * cannot disagree.
 */
#ifndef P2PI_RUN_FEATURES_H
#define P2PI_RUN_FEATURES_H

#include "core/base/grant.h"
#include "core/swarm/configuration.h"

#include <p2popt/problem.h>

typedef enum {
    P2PI_SECOND_ORDER, /* nodes may share curvature beyond the diagonal */
    P2PI_LINK_STANDBY, /* redundant slow links may go on standby; decided by p2pi_plan_standby */

    /* For robust runs. */
    P2PI_COMPLETE_GRAPH,
    P2PI_ROBUST_PRECOND,  /* from Hessians or column moments; decided by the provider */
    P2PI_CERTIFIED_ERROR, /* rather than a loss ratio; decided by certification.c */

    /* For the convergence checks, if the run has any. */
    P2PI_BOUND_WITHOUT_PENALTY,
    P2PI_IMMEDIATE_MATRIX,    /* a Hessian or Jacobian, even if the problem has not proved hard */
    P2PI_HESSIAN_FOR_VERDICT, /* a Hessian on demand that only improves the verdict */
    P2PI_HESSIAN_FOR_SPEED,   /* a Hessian on demand that preconditions a slow run */
    P2PI_NEWTON_RESTARTS,     /* from the summed Jacobian or Hessian, which only the root receives */
    P2PI_FEATURES
} p2pi_feature;

/** Decide whether the nodes may share a matrix of this dimension, whatever the problem and the method. */
p2pi_grant p2pi_plan_matrix(const p2pi_configuration *values, size_t dim, size_t dim_max);
/** Decide P2PI_NEWTON_RESTARTS. */
p2pi_grant p2pi_plan_newton(const p2pi_configuration *values, const p2p_problem *problem, bool restarts);
/** Decide P2PI_SECOND_ORDER and the features of the checks. `restarts`: the method accepts preconditioners. */
void p2pi_plan_checks(p2pi_grant grants[P2PI_FEATURES], const p2pi_configuration *values, const p2p_problem *problem,
                      bool restarts);

#endif
