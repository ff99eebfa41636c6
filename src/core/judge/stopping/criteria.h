/*
 * Stopping criteria, with which the root turns complete sums into an optimality measure and its goal. Each
 * criterion_NAME.c defines p2pi_assess_NAME, which fills in an assessment and records the run's progress
 * (p2pi_check_note_progress). The kind of check selects the criterion (check_kind.h), and check_decision.c sees only
 * the assessment. A new stopping rule belongs in such a file. It reads the point and the sums, and changes neither. Besides
 * the history, it may only ask later checks to measure more.
 */
#ifndef P2PI_CRITERIA_H
#define P2PI_CRITERIA_H

#include "core/judge/terms/evaluation_point.h"

#include <float.h>
#include <math.h>

/** A Newton step below this share of x, in the preconditioned norm, is rounding noise. Chosen empirically. */
#define P2PI_ROUNDING_STEP (16 * DBL_EPSILON)

typedef struct {
    double measure_value;        /* the value compared with `goal`; NaN: none */
    double goal;                 /* the largest value that ends the run; NaN: none does */
    p2pi_findings found;         /* for reports, which may show a measure that cannot end the run */
    p2pi_newton_result estimate; /* if the check has measured the curvature */
} p2pi_assessment;

#define P2PI_NO_ASSESSMENT ((p2pi_assessment){ .measure_value = NAN, .goal = NAN, .estimate.error = NAN })

static inline bool
p2pi_meets_goal(const p2pi_assessment *a)
{
    return a->measure_value <= a->goal;
}

/* ---- criterion_NAME.c. Gradient sums must already be averaged. They return problem errors or P2P_ENOMEM */

p2p_status p2pi_assess_local(p2pi_judge *self, p2pi_assessment *a);
p2p_status p2pi_assess_backward(p2pi_judge *self, p2pi_assessment *a);
p2p_status p2pi_assess_bound(p2pi_judge *self, p2pi_assessment *a);
p2p_status p2pi_assess_residual(p2pi_judge *self, p2pi_assessment *a);
/**
 * On entry, `a` holds the findings of p2pi_assess_bound or p2pi_assess_residual. The factorisation that estimates the
 * error is also the next preconditioner, so this may publish one. The measure reported then depends on the new one.
 */
p2p_status p2pi_assess_newton(p2pi_judge *self, p2pi_assessment *a);
/** Applies whichever of the previous three criteria suit the problem. */
p2p_status p2pi_assess_gradient(p2pi_judge *self, p2pi_assessment *a);

/* ---- convexity_test.c */

/** Create self->convexity if the problem needs it. The arena reports a lack of memory. */
void p2pi_convexity_test_init(p2pi_judge *self);
void p2pi_convexity_test_start_over(p2pi_judge *self);
/**
 * Root only. Test a declared strong convexity against the mean gradient. Returns true if the evidence relies on one
 * that has proved false, in this check or earlier. The sums are then unusable.
 */
bool p2pi_check_refute_mu(p2pi_judge *self);

/* ---- check_decision.c */

/** Returns the hops of the method that send as much as a check with so many bytes besides its vectors. */
double p2pi_check_hops_of_traffic(const p2pi_judge *self, double more_bytes);
/** Returns the hops until the next check. */
double p2pi_check_next_delay(const p2pi_judge *self);
/** Clear the history when it no longer predicts progress, because the members, the data or the root have changed. */
void p2pi_check_start_over(p2pi_judge *self);
/** Default implementations of `delay` and `is_hopeless` in p2pi_check_kind. */
double p2pi_check_delay_after(const p2pi_judge *self);
bool p2pi_check_makes_no_progress(const p2pi_judge *self);
/** Returns true if the run is so long that the check in progress could end it without success. */
bool p2pi_check_may_give_up(const p2pi_judge *self);
/** Root only. Schedule the next check after one whose sums are unusable. */
void p2pi_check_discard(const p2pi_judge *self, p2pi_judgement *j);
/** Root only. Write the check's result and the delay before the next check to `j`. */
void p2pi_check_decide(p2pi_judge *self, const p2pi_assessment *assessed, p2pi_judgement *j);

/** Returns true if the run has stalled at a residual that this much noise, in the same units, explains. */
static inline bool
p2pi_check_has_stalled_in_noise(const p2pi_judge *self, double residual, double noise)
{
    enum { AMPLIFICATION_MAX = 16 }; /* of the noise by a method; chosen empirically */

    return residual <= AMPLIFICATION_MAX * noise && p2pi_check_has_stalled(&self->s->history);
}

#endif
