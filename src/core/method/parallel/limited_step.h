/*
 * The step size of a network at a root, which has no L. The length r follows the distance from the start, as in
 * noisy_step.h. With the aggregate R of round k:
 *
 *     r = 4 rms(x - x_0) / sqrt(k + 11), between rms(x_0) / 100 and rms(x_0) / 4
 *     step = 0.2 r / rms(R), times the schedule
 *
 * An attacker can push the model away from its start, and would so raise r without an end. The upper limit follows from
 * the first weights of the problem, which no node can change. It suits only classifiers, whose outputs have no units.
 * Test: tolerate-network.
 *
 * The rule has no state, so a root that returns or was corrected takes the same steps as the others. For this reason it
 * lacks the brake and the mean sizes of the default SGD.
 */
#ifndef P2PI_LIMITED_STEP_H
#define P2PI_LIMITED_STEP_H

#include <p2popt/method.h>

#include <stdbool.h>

typedef struct {
    p2p_vec origin; /* x_0. No data: the rule is not used */
    double factor;  /* as in step=auto*2 */
} p2pi_limited_step;

/** Returns true if the run trains a problem that gives a sound limit. */
bool p2pi_limited_step_fits(const p2p_context *m);
/** step: the automatic value of the option. */
p2p_status p2pi_limited_step_start(p2pi_limited_step *self, p2p_context *m, double step);
double p2pi_limited_step_size(const p2pi_limited_step *self, const p2p_context *m, p2p_view aggregate);

#endif
