/*
 * Computes the next point of a stationarity test (stationary_points.h). The probes are followed by one last point:
 * the tested one again if it has passed, and otherwise the better one, which is checked in the ordinary way and begins
 * a restart cycle.
 */
#include "core/judge/kinds/stationary_points.h"

#include "core/judge/kinds/walk_search.h"

#include <math.h>
#include <stdlib.h>

/* ---- constants, chosen empirically */

/* A test may take this share of the hops so far, but at least PROBES_MIN probes. */
static const double HOPS_SHARE = 0.5;
enum { PROBES_MIN = 8 };
/* Further probes must leave time for this many checks before the round limit. */
enum { SPARE_CHECKS = 2 };

struct p2pi_stationary_points {
    p2pi_assessment waiting; /* of the tested point */
    double due_at;           /* hop at which the probes end */
    unsigned probes;
    bool has_passed; /* the evaluation point is the tested one again */
};

p2pi_stationary_points *
p2pi_stationary_points_new(p2pi_arena *arena)
{
    return p2pi_arena_take(arena, sizeof(p2pi_stationary_points));
}

void
p2pi_stationarity_release(p2pi_judge *self)
{
    free(self->stationarity.test);
    self->stationarity.test = NULL;
}

/* Make self->sum the next point. Unless it is checked in the ordinary way, the nodes only sum their gradients. */
static void
request(const p2pi_judge *self, bool is_ordinary, p2pi_judgement *j)
{
    self->s->request.measures = is_ordinary;
    self->s->request.is_auxiliary = !is_ordinary;
    self->s->request.budget = 0;
    self->s->request.order = (p2pi_sketch_order){ 0 };
    j->has_next_point = true;
}

static void
request_probe(const p2pi_judge *self, p2pi_judgement *j)
{
    p2pi_stationarity_test_probe(self->stationarity.test, self->sum);
    self->stationary->probes++;
    request(self, false, j);
}

/* Since the test was prepared, another rule may have withdrawn the verdict or replaced its measure. */
static bool
needs_test(const p2pi_judge *self, const p2pi_assessment *a)
{
    if (self->stationarity.test == NULL || a->found.measure != P2P_MEASURE_GRADIENT_NORM)
        return false;
    return p2pi_meets_goal(a) ? a->estimate.kind == P2PI_IS_STATIONARY : self->s->descent.evidence != P2PI_NO_RAY;
}

bool
p2pi_stationarity_begin(p2pi_judge *self, const p2pi_assessment *a, p2pi_judgement *j)
{
    const double now = (double)self->facts.hops;

    if (!needs_test(self, a)) {
        p2pi_stationarity_release(self);
        return false;
    }
    *self->stationary = (p2pi_stationary_points){ *a, .due_at = now + HOPS_SHARE * (now - self->history_start) };
    request_probe(self, j);
    return true;
}

/*
 * The first PROBES_MIN probes are always allowed. Further ones must precede due_at and leave time for SPARE_CHECKS
 * checks before the round limit.
 */
static bool
may_probe(const p2pi_judge *self)
{
    const uint64_t done_by = self->facts.round + SPARE_CHECKS * self->facts.hops_max;
    const bool has_time = done_by < (uint64_t)self->values->rounds;

    return self->stationary->probes < PROBES_MIN || (has_time && (double)self->facts.hops < self->stationary->due_at);
}

/* The nodes can only return the point that they have evaluated last. */
static void
return_to_tested_point(const p2pi_judge *self, p2pi_judgement *j)
{
    self->stationary->has_passed = true;
    p2p_vec_convert(self->sum, p2pi_stationarity_test_origin(self->stationarity.test));
    request(self, false, j);
}

static void
move_to_better_point(p2pi_judge *self, p2pi_step_state state, p2pi_judgement *j)
{
    if (state == P2PI_STEP_IS_ENDLESS && self->s->descent.probed_slope == 0)
        self->s->descent.probed_slope = p2pi_stationarity_test_residual(self->stationarity.test);
    p2p_vec_convert(self->sum, p2pi_stationarity_test_end(self->stationarity.test));
    p2pi_stationarity_release(self);
    self->stationarity.has_failed = true;
    self->s->request.is_trial = false;
    self->s->backtracks = 0;
    request(self, true, j);
}

/*
 * Issue the verdict that has waited for the stationarity test, if the gradient still confirms it. A node may have
 * rejoined with other data since the point was assessed, or in continuous mode its data may have changed. The verdict
 * is then dropped, and a new check begins. Test: test_new_data_during_the_probes_give_no_verdict.
 */
static p2p_status
deliver_verdict(p2pi_judge *self, p2pi_judgement *j)
{
    const bool is_confirmed = p2pi_stationarity_test_confirms(self->stationarity.test, p2p_view_of(self->sum));

    p2pi_stationarity_release(self);
    if (!is_confirmed)
        return P2P_OK;
    self->s->descent.probed_slope = 0;
    return p2pi_walk_decide(self, &self->stationary->waiting, j);
}

/*
 * At the root, pass the mean gradient to the test and choose the next point. Sums that lack a node of the tree are
 * ignored.
 */
p2p_status
p2pi_stationarity_conclude(p2pi_judge *self, p2pi_judgement *j)
{
    if (self->facts.contributors != self->facts.tree_size)
        return P2P_OK;
    p2p_vec_scale(self->sum, p2pi_check_sums_are_finite(&self->sums) ? 1 / self->s->evidence.weight : NAN);
    if (self->stationary->has_passed)
        return deliver_verdict(self, j);
    const bool is_last = !may_probe(self);
    const p2pi_step_state state =
        p2pi_stationarity_test_take(self->stationarity.test, p2p_view_of(self->sum), is_last);

    if (state == P2PI_STEP_NEEDS_PROBE && !is_last)
        request_probe(self, j);
    else if (state == P2PI_STEP_IS_SHORT && p2pi_meets_goal(&self->stationary->waiting))
        return_to_tested_point(self, j);
    else
        move_to_better_point(self, state, j);
    return P2P_OK;
}
