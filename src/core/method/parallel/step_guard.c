/* Halves the step size when the gradient steps oscillate (step_guard.h). */
#include "core/method/parallel/step_guard.h"

#include <math.h>

/* These constants were chosen empirically, unless noted otherwise. */

/* Successive reversals of the step that make an oscillation. */
enum { REVERSALS = 4 };
/* A step is a reversal if its cosine with the previous one is below minus this number. */
static const double REVERSAL_COSINE = 0.7;
/* An oscillation lasts if the step keeps this share of its length over these reversals. */
static const double UNDAMPED = 0.9;
/* A step counts only above this share of |x|, because rounding errors reverse tiny steps. */
static const double STEP_MIN = 1e-5;

p2p_status
p2pi_step_guard_start(p2pi_step_guard *self, p2p_method_context *m)
{
    P2P_TRY(p2p_state_scalar(m, "halvings", P2P_STATE_REPLICATED, &self->halvings));
    P2P_TRY(p2p_state_scalar(m, "reversals", P2P_STATE_REPLICATED, &self->reversals));
    P2P_TRY(p2p_state_scalar(m, "step-before", P2P_STATE_REPLICATED, &self->before));
    P2P_TRY(p2p_state_scalar(m, "watched", P2P_STATE_REPLICATED, &self->rounds));
    return p2p_state_vector(m, "previous-step", P2P_STATE_REPLICATED, 0, &self->previous);
}

double
p2pi_step_guard_size(const p2pi_step_guard *self, const p2p_method_context *m)
{
    return m->step * exp2(-self->halvings);
}

/*
 * Returns true if the steps have reversed several times without a decay. Steps up to `least` do not count.
 * Tests: tests/cli/cases/tolerate-steep-site, a_root_halves_only_with_the_other_roots.
 */
static bool
oscillates(p2pi_step_guard *self, p2p_view step, double least)
{
    const p2p_view previous = p2p_view_of(self->previous);
    const double length = p2p_vec_norm2(step), before = self->before;
    const bool reverses =
        length > least && p2p_vec_dot(step, previous) < -REVERSAL_COSINE * length * p2p_vec_norm2(previous);

    p2p_vec_copy(self->previous, step);
    if (reverses && ++self->reversals < REVERSALS)
        return false;
    self->reversals = 0;
    self->before = length;
    return reverses && length > UNDAMPED * before;
}

/*
 * Returns true if the step size has been halved, which all roots must do in the same round. Steps are ignored if the
 * other roots have corrected this root's model, because a Byzantine node could otherwise equivocate to give it a
 * different step size. They do count at a root that has missed rounds, which must rediscover any halvings that it
 * missed. Test: a_root_halves_only_with_the_other_roots.
 */
bool
p2pi_step_guard_watch(p2pi_step_guard *self, p2p_method_context *m, p2p_view step, bool corrected)
{
    const bool is_late = self->rounds++ < m->round;

    if (self->previous.data == NULL ||
        !oscillates(self, step, corrected && !is_late ? INFINITY : STEP_MIN * p2p_vec_norm2(p2p_view_of(m->x))))
        return false;
    if (self->halvings++ == 0 && m->setting->rank == 0)
        p2p_method_warn(m, "method \"%s\": the model oscillates in round %u, so the nodes reduce the step size",
                        m->setting->method, (unsigned)m->round);
    return true;
}
