/*
 * The steps of a check that are the same for every class of problem (interface/judge.h). The kind of check supplies the
 * rest (check_kind.h).
 */
#include "core/judge/stopping/criteria.h"

/* ---- the schedule */

void
p2pi_judge_round(p2pi_judge *self, const p2pi_check_facts *facts, const p2pi_round_outcome *round)
{
    self->facts = *facts;
    self->kind->note_round(self, round);
}

bool
p2pi_judge_starts_at_once(const p2pi_judge *self)
{
    return p2pi_check_begins_with_cycle(self) || p2pi_check_is_final(self);
}

double
p2pi_judge_first_delay(p2pi_judge *self, const p2pi_check_facts *facts)
{
    self->facts = *facts;
    return fmin(p2pi_check_next_delay(self), p2pi_check_first_delay_max(self));
}

void
p2pi_judge_start_over(p2pi_judge *self, const p2pi_check_facts *facts)
{
    self->facts = *facts;
    p2pi_check_start_over(self);
}

bool
p2pi_judge_inherit_point(p2pi_judge *self)
{
    return self->kind->inherit_point != NULL && self->kind->inherit_point(self);
}

void
p2pi_judge_resign(p2pi_judge *self)
{
    self->meets_tolerance = false;
}

bool
p2pi_judge_meets_tolerance(const p2pi_judge *self)
{
    return self->meets_tolerance;
}

bool
p2pi_judge_lacks_only_sites(const p2pi_judge *self, double graph_changed_at)
{
    return self->met_for == graph_changed_at;
}

/* ---- decisions */

void
p2pi_judge_begin_check(p2pi_judge *self)
{
    self->s->has_last_iterate = false;
    self->s->request.rests = self->s->request.is_trip = false;
    p2pi_fallback_begin_check(self);
    p2pi_terms_cancel(self);
}

bool
p2pi_judge_needs_all_copies(const p2pi_judge *self)
{
    return self->kind->needs_all_copies;
}

const p2pi_point_request *
p2pi_judge_request(const p2pi_judge *self)
{
    return &self->s->request;
}

p2p_status
p2pi_judge_iterates(p2pi_judge *self, const p2pi_check_facts *facts, p2pi_decision *out)
{
    p2pi_point_request *request = &self->s->request;

    self->facts = *facts;
    request->is_trial = request->is_interim = request->is_auxiliary = false;
    request->budget = 0;
    request->walk = (p2pi_walk_order){ 0 };
    request->sampling = (p2pi_sampling_order){ 0 };
    self->s->backtracks = 0;
    *out = (p2pi_decision){ .action = P2PI_EVALUATE, .point = p2p_view_of(self->sum) };
    return self->kind->choose_point(self);
}

/* Returns the flags that every result repeats, so that a later root knows them too. */
static uint32_t
lasting_flags(const p2pi_check_progress *s)
{
    return (s->attempts.has_restart ? P2PI_HAS_NEWTON_RESTART : 0) |
           (s->attempts.has_lbfgs_restart ? P2PI_HAS_LBFGS_RESTART : 0) | (s->is_mu_refuted ? P2PI_REFUTES_MU : 0);
}

static bool
ends_run(const p2pi_judge *self, const p2pi_check_result *result)
{
    return !self->values->is_continuous &&
           (p2pi_result_meets(result, self->values->tolerance) || (result->flags & P2PI_ENDS_RUN));
}

p2p_status
p2pi_judge_gradients(p2pi_judge *self, const p2pi_check_facts *facts, p2pi_decision *out)
{
    p2pi_judgement j = { .result = {
                             .timestamp = facts->timestamp, .point_digest = facts->point_digest, .bound = NAN } };

    self->facts = *facts;
    self->has_new_precond = false;
    const p2p_status st = self->kind->conclude(self, &j);

    j.result.flags |= lasting_flags(self->s);
    *out = (p2pi_decision){ .action = ends_run(self, &j.result) ? P2PI_FINISH : P2PI_WAIT,
                            .point = p2p_view_of(self->sum),
                            .result = j.result,
                            .delay = j.delay,
                            .has_new_precond = self->has_new_precond };
    if (st == P2P_OK && j.has_next_point)
        out->action = P2PI_EVALUATE;
    return st;
}

/* ---- results */

/* Some of these numbers later serve as indices. */
bool
p2pi_judge_accepts_result(const p2pi_judge *self, const p2pi_check_result *result)
{
    const p2pi_findings *f = &result->findings;
    const bool has_measure =
        f->measure <= P2P_MEASURE_GRADIENT_NORM || f->measure == P2P_MEASURE_SUBOPTIMALITY_ESTIMATE;

    if (result->bound < 0 || result->nodes > self->nodes || f->measure_value < 0)
        return false;
    return has_measure && f->block < p2pi_residual_blocks(self->problem) && f->unsolved <= self->dim;
}

/* A result without a measure leaves the previous one in place. */
static void
show_result(p2pi_check_progress *s, const p2pi_check_result *result)
{
    if (!isnan(result->bound)) {
        s->bound = result->bound;
        s->nodes = result->nodes;
    }
    if (result->findings.measure == P2P_MEASURE_NONE)
        return;
    s->found = result->findings;
    s->found_at = result->timestamp;
    s->has_ray = (result->flags & P2PI_HAS_RAY) != 0;
}

void
p2pi_judge_hear(p2pi_judge *self, const p2pi_check_result *result, bool holds_point)
{
    p2pi_check_progress *s = self->s;

    s->attempts.has_restart |= (result->flags & P2PI_HAS_NEWTON_RESTART) != 0;
    s->attempts.has_lbfgs_restart |= (result->flags & P2PI_HAS_LBFGS_RESTART) != 0;
    s->is_mu_refuted |= (result->flags & P2PI_REFUTES_MU) != 0;
    if (s->is_mu_refuted && s->found.measure == P2P_MEASURE_SUBOPTIMALITY_BOUND) { /* withdraw an earlier bound */
        s->found = (p2pi_findings){ 0 };
        s->bound = NAN;
    }
    s->heard = result->findings;
    if (holds_point)
        show_result(s, result);
}

p2pi_checked_point
p2pi_judge_report(const p2pi_judge *self, bool is_ending)
{
    p2pi_checked_point report = { .bound = self->s->bound,
                                  .nodes = (size_t)self->s->nodes,
                                  .point = p2p_view_of(p2pi_check_is_local(self) ? self->local.x : self->point),
                                  .prices = p2p_view_of(self->local.prices),
                                  .found = self->s->found,
                                  .has_ray = self->s->has_ray != 0,
                                  .is_mu_refuted = self->s->is_mu_refuted != 0 };

    p2pi_best_describe(self, is_ending, &report);
    return report;
}

/*
 * Set the members of `out` that describe a ray and the restarts. A node that has just restarted may lack the
 * preconditioner, and then cannot list the growing entries.
 */
void
p2pi_judge_describe(const p2pi_judge *self, p2p_verdict_record *out)
{
    const uint32_t most = sizeof out->suspect_entries / sizeof *out->suspect_entries;

    if (self == NULL)
        return;
    out->newton_restart = self->s->attempts.has_restart;
    out->lbfgs_restart = self->s->attempts.has_lbfgs_restart;
    if (!self->s->has_ray || out->outcome != P2P_NOT_CONVERGED)
        return;
    out->is_unbounded = 1;
    if (self->vi != NULL && p2pi_precond_exists(&self->precond))
        out->suspect_count =
            p2pi_infeasibility_ray_entries(self->problem, &self->precond, out->suspect_entries, most);
    else if (self->vi == NULL && self->start.dim > 0)
        out->suspect_count = p2pi_descent_ray_entries(self->problem, p2p_view_of(self->point),
                                                      p2p_view_of(self->start), out->suspect_entries, most);
}
