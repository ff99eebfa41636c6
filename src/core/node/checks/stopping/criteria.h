/*
 * The root of a check turns complete sums into a figure and its goal. Each kind of evidence is a file criterion_KIND.c with
 * one function p2pi_assess_KIND. It fills the assessment, and records the progress of the run (p2pi_check_note_progress).
 * The kind of the check chooses the evidence (check_kind.h). check_decision.c sees only the assessment.
 */
#ifndef P2PI_CRITERIA_H
#define P2PI_CRITERIA_H

#include "core/node/checks/check_state.h"

#include <math.h>

typedef struct {
    double measure_value;        /* to which the tolerance applies; NaN: none */
    double goal;                 /* the largest figure that ends the run; NaN: none does */
    p2pi_findings found;         /* for reports. They may show a figure that does not count */
    p2pi_newton_result estimate; /* if the check has measured the curvature */
} p2pi_assessment;

#define P2PI_NO_ASSESSMENT ((p2pi_assessment){ .measure_value = NAN, .goal = NAN, .estimate.error = NAN })

static inline bool
p2pi_meets_goal(const p2pi_assessment *a)
{
    return a->measure_value <= a->goal;
}

/* ---- criterion_KIND.c. A sum of gradients must be their mean. Errors of the problem, and P2P_ENOMEM */

p2p_status p2pi_assess_local(p2pi_optimality *self, p2pi_assessment *a);
p2p_status p2pi_assess_backward(p2pi_optimality *self, p2pi_assessment *a);
p2p_status p2pi_assess_bound(p2pi_optimality *self, p2pi_assessment *a);
p2p_status p2pi_assess_residual(p2pi_optimality *self, p2pi_assessment *a);
/** `a` comes with the findings of a bound or a residual. */
p2p_status p2pi_assess_newton(p2pi_optimality *self, p2pi_assessment *a);
/** Calls those of the last three that apply. */
p2p_status p2pi_assess_gradient(p2pi_optimality *self, p2pi_assessment *a);

/* ---- check_decision.c */

/** At the root: give the check its result, and choose the time of the next one. */
void p2pi_check_decide(p2pi_optimality *self, const p2pi_assessment *a, uint64_t bits, p2pi_judgement *j);

#endif
