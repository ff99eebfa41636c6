/*
 * Tests the optimality (KKT) conditions of the budgets of a coupled problem on sums over all nodes. Each node's x is
 * optimal for its own estimate of the prices, so the plan is optimal if, for each budget,
 *
 *     the total use does not exceed the shares, or equals them    (primal feasibility)
 *     all estimates agree, and are not negative for an inequality (dual feasibility)
 *     the price of an inequality is 0 unless it is used up        (complementary slackness)
 *
 * Each budget is compared with its own current use and price, so that neither another budget nor an earlier round can
 * loosen its test. A use that is mostly a base load would loosen it too, so it counts only up to a multiple of the
 * change that the prices have caused. Source: Boyd, Vandenberghe, Convex Optimization, 2004, 5.5.3.
 */
#ifndef P2PI_BUDGET_SUMS_H
#define P2PI_BUDGET_SUMS_H

#include <p2popt/coupled.h>

/** One budget at some nodes. */
typedef struct {
    double excess;    /* sum of x - share, which is minus infinity if the budget is infinite */
    double use;       /* sum of |x| */
    double change;    /* sum of the changes of x that the prices have caused, as magnitudes */
    double low, high; /* range of the estimated and the reported prices */
} p2pi_budget_sums;

/** The negligible magnitudes. */
typedef struct {
    double use, price;
    double error;        /* of a use, as a share of it. A smaller excess may be noise */
    const double *units; /* of each budget, to which `use` and `price` refer */
} p2pi_budget_floors;

/** Returns the floors of budget k in the units of the problem. */
p2pi_budget_floors p2pi_budget_floors_of(p2pi_budget_floors all, size_t k);

/** Set the f->budgets terms of one node, except for `change`, from its x, the prices for which that is optimal, and those that it reports. */
void p2pi_budget_sums_set(p2pi_budget_sums *self, const p2p_coupled_definition *f, const double *x,
                          const double *estimates, const double *prices);
/** Add `count` received sums, which may be unaligned. A NaN among them fails the test. */
void p2pi_budget_sums_add(p2pi_budget_sums *self, size_t count, const void *other);
/** Returns the largest relative violation. */
double p2pi_budget_sums_residual(const p2pi_budget_sums *self, const p2p_coupled_definition *f,
                                 p2pi_budget_floors floors);

#endif
