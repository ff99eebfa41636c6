/*
 * The gradient and the factor of the Hessian of a linear or logistic model, row by row.
 *
 * A parabola can miss the logistic loss by any amount. One cell of 9999 gives its column a huge curvature, which
 * vanishes after a tiny step. The bound therefore rests on duality. For a row a with the probability p and the curvature
 * c <= p (1 - p), the Newton step s predicts the probability q = p + c a's. If all q are from 0 to 1, they are a dual
 * solution. Its gap is the sum of the divergences KL(q, p), which is at most s'Hs.
 *
 * So each site tests its rows against the steps of the figure. If a row fails, the site objects, and amends its post:
 *
 *   - A row near or beyond its limit loses a part of its curvature. It then also allows a longer step.
 *   - If it reaches its limit again, it dominates its direction, and less curvature would only lengthen the step. If its q passes its
 *     label, it gets q = label. It leaves the gradient and the Hessian, and its loss becomes slack.
 *   - Otherwise it keeps q = p, and loses all its curvature.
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
    double *kept; /* logistic: the share of its curvature that each row keeps, at first 1 */
    double *row;  /* scratch of dim entries */
} p2pi_row_terms;

/** Fill the slack, the gradient and the matrix of a post that has its weight. */
void p2pi_row_terms_sum(const p2pi_row_terms *self, double *stats);

/** Test the rows against `count` steps. Returns false if one fails. *is_amended: `kept` has changed. */
bool p2pi_row_terms_confirm(const p2pi_row_terms *self, const double *steps, size_t count, bool *is_amended);

#endif
