/*
 * Accumulates the gradient and the Hessian factor of a linear or logistic model row by row, and verifies the dual
 * feasibility on which the logistic bound depends.
 *
 * A quadratic model can be arbitrarily wrong about the logistic loss: a single value of 9999 gives its column a huge
 * curvature that vanishes after a tiny step. The bound is therefore a duality gap. For a row a with probability p and
 * curvature c <= p (1 - p), the Newton step s predicts the probability q = p + c a's. If every q lies in [0, 1], they
 * form a dual feasible point, whose gap is the sum of the divergences KL(q, p) and is at most s'Hs.
 *
 * Each site checks its rows against all Newton steps used by the bound, and objects if any q is infeasible. It amends
 * its statistics as follows:
 *
 *   - If q comes near or crosses the boundary, the row's curvature is reduced, so that it tolerates a longer step.
 *   - If an amended row reaches the boundary again, it dominates that direction, and less curvature would only
 *     lengthen the step. If q is moving towards the row's label, it is fixed at the label: the row is "released" from
 *     the gradient and the Hessian, and its loss is added to the bound as slack.
 *   - If such a row is moving away from its label, its curvature is set to 0, which fixes q = p.
 */
#ifndef P2PI_ROW_TERMS_H
#define P2PI_ROW_TERMS_H

#include "core/certificate/site_stats.h"
#include "core/problem/problems.h"

/** All pointers are borrowed. */
typedef struct {
    p2p_problem *problem;
    const p2pi_site_stats_shape *shape;
    const double *x;
    double *kept; /* logistic only: fraction of each row's curvature retained, initially 1; negative if released */
    double *row;  /* scratch of dim entries */
} p2pi_row_terms;

/** Fill in the slack, the gradient and the Hessian factor of `stats`, whose weight must already be set. */
void p2pi_row_terms_sum(const p2pi_row_terms *self, double *stats);

/**
 * Check all rows against `count` steps. Returns false if any is infeasible. *is_amended is set if `kept` changed,
 * which can happen even if all rows pass.
 */
bool p2pi_row_terms_confirm(const p2pi_row_terms *self, const double *steps, size_t count, bool *is_amended);

#endif
