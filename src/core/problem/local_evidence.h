/*
 * The convergence check for coupled problems with per-node variables (see bound.h for other problems). The mean
 * iterate begins with the mean prices p, the multipliers of the budget constraints. The optimality measure is the
 * Euclidean norm of the nodes' residuals and that of the budgets (budget_sums.h).
 *
 * Each node also finds the point y of its feasible set that minimises p'y. If p' sum (y - share) > 0, the budgets
 * cannot be met, and p is a certificate of infeasibility. Source: Boyd, Vandenberghe, Convex Optimization, 2004, 5.8.
 */
#ifndef P2PI_LOCAL_EVIDENCE_H
#define P2PI_LOCAL_EVIDENCE_H

#include "core/problem/bound.h"
#include "core/problem/budget_sums.h"

/** Doubles of `work` for each entry of this node's x. */
enum { P2PI_LOCAL_WORK = 3 };

/**
 * Compute the evidence of one node from its x and its residual. `excess` has the length of `mean`, and gets y -
 * share.
 */
p2pi_evidence p2pi_local_evidence(p2p_problem *problem, const double *mean, const double *x, double residual,
                                  double *work, p2p_vec excess);
/** Set the `change` of this node's budgets, with one call of its solver. */
void p2pi_local_find_changes(p2p_problem *problem, const double *mean, const double *x, p2pi_budget_floors least,
                             double *work, p2pi_budget_sums *budgets);
p2pi_bound p2pi_local_bound(const p2pi_evidence *evidence, double of_budgets);
/** P2P_EDIVERGED: the sums certify that the budgets cannot be met. The message names the budget. */
p2p_status p2pi_local_feasibility(const p2p_problem *problem, const double *mean, const p2pi_evidence *evidence,
                                  const double *excess);

#endif
