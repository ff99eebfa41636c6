/* The acceptance of an optimality measure (stopping_rules.h). */
#include "core/judge/numerics/stopping_rules.h"

#include "core/problem/spans.h"

/*
 * A bound is valid only up to its limit. At a huge point the goal can overflow, and any point would meet it.
 * Test: test_a_goal_that_has_overflowed_is_not_met.
 */
double
p2pi_goal_of_bound(const p2pi_bound *bound, double tolerance)
{
    const double goal = fmin(bound->limit, p2pi_tolerance_or(tolerance, bound->goal));

    return isinf(goal) ? 0 : goal;
}

double
p2pi_share_without_offset(p2pi_offset_test test, double goal)
{
    const p2pi_spans spans = { .problem = test.problem,
                               .x = test.x,
                               .start = test.start,
                               .sorted = test.work,
                               .least = p2pi_least_span(goal),
                               .may_be_warm = test.may_be_warm };

    return p2pi_spans_share(&spans);
}

bool
p2pi_meets_without_offset(double measure, double goal, double share, bool is_at_floor)
{
    return is_at_floor || measure <= share * goal;
}
