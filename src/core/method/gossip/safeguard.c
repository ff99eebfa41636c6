/*
 * Keeps acold's momentum stable by doubling the damping whenever a node's iterates grow or oscillate (safeguard.h).
 *
 * `move` is the change of x in this round, and `push` is the part of it that is due to momentum. The "force" is the
 * remainder per unit of step size, |move - push| / step.
 */
#include "core/method/gossip/safeguard.h"

#include <math.h>

/* These constants were chosen empirically, unless noted otherwise. */

/*
 * The force limit as a multiple of the early forces. A failure removes a dual vector, which makes the force jump to a
 * few times those values. Without a margin, even floats_keep_small_steps raises a false alarm.
 */
enum { MARGIN = 8 };
/* The limit is learnt during 2 (diameter + EXTRA_HOPS) rounds. */
enum { EXTRA_HOPS = 4 };
/* Successive reversals of the move that make an oscillation. */
enum { REVERSALS = 4 };
/* A move is a reversal if its cosine with the push is below minus this number. */
static const double REVERSAL_COSINE = 0.8;
/* A reversal counts only if its force exceeds this fraction of the limit. */
static const double FORCE_MIN = 1e-4;
/* An oscillation is undamped if the force retains this fraction of its size over the reversals. */
static const double UNDAMPED = 0.9;
/* Rounding errors of x that the distance between the move and the push must exceed. */
enum { ROUNDING = 64 };

p2p_status
p2pi_safeguard_start(p2pi_safeguard *self, p2p_method_context *m)
{
    P2P_TRY(p2p_state_scalar(m, "friction", P2P_STATE_LOCAL, &self->damping));
    P2P_TRY(p2p_state_scalar(m, "watched", P2P_STATE_LOCAL, &self->rounds));
    P2P_TRY(p2p_state_scalar(m, "force-limit", P2P_STATE_LOCAL, &self->limit));
    P2P_TRY(p2p_state_scalar(m, "reversals", P2P_STATE_LOCAL, &self->reversals));
    return p2p_state_scalar(m, "force-before", P2P_STATE_LOCAL, &self->before);
}

/*
 * Returns true if the force exceeds the limit, which is then raised to twice that force. The limit is learnt in the
 * first rounds, long enough for the most distant node's gradient to take effect. A node that joins near the optimum
 * sees no force, because its dual vector balances its gradient, so it also learns from that vector. Tests:
 * an_unstable_run_converges_with_the_safeguard, small_forces_keep_the_momentum.
 */
static bool
grows(p2pi_safeguard *self, const p2p_method_context *m, double force, p2p_view dual)
{
    const bool has_joined = self->rounds < m->round;

    if (self->rounds++ < 2 * ((double)m->setting->diameter + EXTRA_HOPS))
        self->limit = fmax(self->limit, MARGIN * fmax(force, has_joined ? p2p_vec_norm2(dual) : 0));
    if (!(force > self->limit))
        return false;
    self->limit = 2 * force;
    return true;
}

/* distance is |move - push|, so the law of cosines gives the angle without a further pass over the vectors. */
static bool
is_reversal(p2p_view move, p2p_view push, double distance)
{
    const double a = p2p_vec_norm2(move), b = p2p_vec_norm2(push);

    return a * b > 0 && distance * distance > a * a + b * b + 2 * REVERSAL_COSINE * a * b;
}

/*
 * A step size that is too large reverses the move in each round. If the gradient is bounded, as that of a classifier,
 * such an oscillation neither grows nor decays. Rounding errors also reverse the move, so tiny forces do not count.
 * Tests: an_unstable_run_converges_with_the_safeguard, small_forces_keep_the_momentum.
 */
static bool
oscillates(p2pi_safeguard *self, bool reversed, double force)
{
    const double before = self->before;
    const bool counts = reversed && force > FORCE_MIN * self->limit;

    if (counts && ++self->reversals < REVERSALS)
        return false;
    self->reversals = 0;
    self->before = force;
    return counts && force > UNDAMPED * before;
}

/*
 * If the run starts at the optimum, the limit is itself a rounding error, so an alarm also requires a distance above
 * the resolution of x. Test: a_start_at_the_optimum_is_no_instability.
 */
static bool
is_rounding_error(p2p_view x, double distance)
{
    return distance <= ROUNDING * p2p_dtype_epsilon(x.type) * p2p_vec_norm2(x);
}

/* Doubles the damping, up to 1, if the iterates grow or oscillate by more than rounding error. */
void
p2pi_safeguard_watch(p2pi_safeguard *self, p2p_method_context *m, p2p_view move, p2p_view push, p2p_view dual,
                     double damping)
{
    const double distance = p2p_vec_distance(move, push), force = distance / m->step;
    const bool grown = grows(self, m, force, dual);

    if ((!oscillates(self, is_reversal(move, push, distance), force) && !grown) || damping >= 1 ||
        is_rounding_error(p2p_view_of(m->x), distance))
        return;
    if (self->damping == 0)
        p2p_method_warn(
            m,
            "method \"%s\": the iterates %s in round %u, so this node is reducing its momentum; a smaller value "
            "of %s may converge faster",
            m->setting->method, grown ? "grow" : "oscillate", (unsigned)m->round, grown ? "gossip" : "step");
    self->damping = fmin(1, 2 * damping);
}
