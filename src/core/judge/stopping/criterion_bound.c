/*
 * Stopping criterion based on a certified bound on f(x) - f* (core/problem/bound.h). A small gradient alone does not
 * imply that f is near its minimum, but it does if the sums establish strong convexity.
 */
#include "core/judge/stopping/criteria.h"

#include <math.h>

/*
 * The tolerance auto accepts a bound that rounding keeps from falling.
 * Test: test_a_bound_that_stalls_near_its_floor_is_accepted.
 */
static bool
is_at_floor(const p2pi_judge *self, const p2pi_bound *b)
{
    return p2pi_check_has_auto_tolerance(self) && p2pi_check_has_stalled(&self->s->history) &&
           p2pi_bound_is_near_floor(self->problem, b);
}

/* A bound is the square of a gradient. Test: test_a_bound_includes_the_noise_of_every_node. */
static bool
has_stalled_in_noise(const p2pi_judge *self, const p2pi_bound *b)
{
    return p2pi_evidence_noise(self->problem, &self->s->evidence) > 0 &&
           p2pi_check_has_stalled_in_noise(self, sqrt(b->error), sqrt(b->allowance));
}

/*
 * Some bounds are valid only near the optimum. With a tiny mu, rounding errors keep such a bound above its validity
 * limit or its goal, and a converged run would never end. After a stall at a small residual, later checks therefore
 * estimate the error instead.
 * Test: tests/cli/cases/run-newton-ends.
 */
static void
doubt_bound(p2pi_judge *self, double residual)
{
    p2pi_check_progress *s = self->s;

    if (s->is_close || !p2pi_check_has_stalled(&s->history) || !(residual <= p2pi_residual_goal(self->problem)))
        return;
    s->is_close = true;
    s->history = (p2pi_check_history){ 0 };
}

/*
 * Replace an invalid bound by one from the penalty's strong convexity alone, if that meets the tolerance. A local mu
 * holds within a radius that shrinks with the longest row, so rounding can keep its bound invalid for ever. The
 * penalty holds everywhere. Its bound is much weaker, but may meet a given tolerance.
 * Test: test_a_tolerance_keeps_its_units_in_single_precision.
 */
static p2p_status
try_penalty(p2pi_judge *self, p2pi_bound *b)
{
    p2pi_evidence without_mu = self->s->evidence;
    p2pi_bound other;

    without_mu.convexity = 0;
    if (!(b->error > b->limit) || !p2pi_evidence_has_bound(self->problem, &without_mu))
        return P2P_OK;
    P2P_TRY(p2pi_bound_at(self->problem, p2p_view_of(self->point), &without_mu, p2p_view_of(self->sum), self->work,
                          &other));
    if (other.error <= other.limit && other.error <= self->values->tolerance)
        *b = other;
    return P2P_OK;
}

/*
 * Turn the spread about the point into that about the true mean. Returns the part of the increase that the rounding
 * errors of the rounds explain, which no further round can remove. Test: tests/cli/cases/run-wrong-average.
 */
static double
add_error_of_mean(const p2pi_judge *self, p2pi_bound *b)
{
    enum { ROUNDINGS = 256 }; /* of the inputs. Chosen empirically */
    const p2pi_evidence *e = &self->s->evidence;
    const double error = p2p_vec_norm2(p2p_view_of(self->sum));
    const double of_point = p2p_dtype_epsilon(self->type) * p2p_vec_norm2(p2p_view_of(self->point));

    b->error += e->weight * pow(error, 2);
    return e->weight * pow(fmin(error, ROUNDINGS * (of_point + e->rounding / e->weight)), 2);
}

/* The bound is valid only up to b.limit; above that, the check has no measure and reports show the residual. */
p2p_status
p2pi_assess_bound(p2pi_judge *self, p2pi_assessment *a)
{
    p2pi_check_progress *s = self->s;
    p2pi_residual residual = { .of_blocks.value = NAN };
    p2pi_bound b;

    P2P_TRY(
        p2pi_bound_at(self->problem, p2p_view_of(self->point), &s->evidence, p2p_view_of(self->sum), self->work, &b));
    P2P_TRY(try_penalty(self, &b));
    const double excused = p2pi_check_verifies_average(self) ? add_error_of_mean(self, &b) : 0;

    if (s->is_close && b.error > b.limit)
        return p2pi_assess_residual(self, a);
    /* The residual is needed only if the bound can be invalid or is unknown. */
    if (isfinite(b.limit) || isnan(b.error))
        P2P_TRY(p2pi_check_sums_residual(&self->sums, &residual, &a->found));
    if (b.error <= b.limit) {
        /* If f* is 0, precision relative to f is unattainable, so the first bound also serves as a scale. */
        if (s->first_bound == 0 && isfinite(b.error))
            s->first_bound = fmin(b.error, b.size);
        p2pi_bound_raise_floor(self->problem, s->first_bound, &b);
        p2pi_bound_allow_rounding(self->problem, &b);
        b.goal += excused;
        a->measure_value = b.error;
        a->found = (p2pi_findings){
            .measure_value = b.error, .goal = b.goal, .duality_gap = NAN, .measure = P2P_MEASURE_SUBOPTIMALITY_BOUND
        };
    }
    a->goal = p2pi_goal_of_bound(&b, self->values->tolerance);
    p2pi_check_note_progress(self, b.error, a->goal);
    if (a->goal > 0 && is_at_floor(self, &b))
        a->goal = fmax(a->goal, a->measure_value);
    if (p2pi_meets_goal(a))
        return P2P_OK;
    if (has_stalled_in_noise(self, &b))
        a->found.stall = P2P_STALLED_BY_ROUNDING;
    doubt_bound(self, residual.of_blocks.value);
    return P2P_OK;
}
