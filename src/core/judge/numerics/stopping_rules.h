/*
 * The rules that compare an optimality measure with the tolerance. The criteria of the judge and gossip-lbfgs obtain
 * their measures in different ways, but both accept them here. A tolerance of NaN means auto.
 */
#ifndef P2PI_STOPPING_RULES_H
#define P2PI_STOPPING_RULES_H

#include "core/problem/bound.h"

#include <math.h>

static inline double
p2pi_tolerance_or(double tolerance, double automatic)
{
    return isnan(tolerance) ? automatic : tolerance;
}

/** Returns the largest error of this bound on f - f* that ends a run. */
double p2pi_goal_of_bound(const p2pi_bound *bound, double tolerance);

typedef struct {
    const p2p_problem *problem;
    const double *x, *start;
    double *work; /* as long as x */
    bool may_be_warm;
} p2pi_offset_test;

/** Returns the fraction of the size of x that is not an offset (core/problem/spans.h), as far as this goal resolves it. */
double p2pi_share_without_offset(p2pi_offset_test test, double goal);
/**
 * Returns true if a measure that is relative to x also meets its goal relative to that share of x. At the noise floor,
 * no method could do better, so an offset is no reason to demand more.
 */
bool p2pi_meets_without_offset(double measure, double goal, double share, bool is_at_floor);

#endif
