/*
 * The optimality check of a problem with local variables (bound.h has that of other problems). The mean iterate begins
 * with the mean prices p of the budgets. The result is the Euclidean norm of the residuals of the nodes.
 *
 * Each node also finds the point y of its set with the least p'y. If p' sum (y - share) > 0, no points of the sets meet
 * the budgets. Source: Boyd, Vandenberghe, Convex Optimization, 2004, 5.8.
 */
#ifndef P2PI_LOCAL_EVIDENCE_H
#define P2PI_LOCAL_EVIDENCE_H

#include "core/problem/bound.h"

/** Doubles of `work` for each entry of the own x. */
enum { P2PI_LOCAL_WORK = 3 };

/** Compute the evidence of one node from its x and its residual. `excess` has the length of `mean`, and gets y - share. */
p2pi_evidence p2pi_local_evidence(p2p_problem *problem, const double *mean, const double *x, double residual,
                                  double *work, p2p_vec excess);
p2pi_bound p2pi_local_bound(const p2pi_evidence *evidence);
/** P2P_EDIVERGED: the sums prove that the budgets cannot be met. The message names the budget. */
p2p_status p2pi_local_feasibility(const p2p_problem *problem, const double *mean, const p2pi_evidence *evidence,
                                  const double *excess);

#endif
