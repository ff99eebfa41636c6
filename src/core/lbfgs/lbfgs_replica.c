/* Takes the parts of gossip-lbfgs through their trips and restarts (lbfgs_replica.h). */
#include "core/lbfgs/lbfgs_replica.h"

#include <math.h>
#include <sys/param.h>

/* A mismatch may be an accident, such as a verdict that rounds differently. So many are not. */
enum { MISMATCHES_MAX = 3 };
/* With fewer pairs, L-BFGS is hardly better than the gradient method, so even a budget of 0 gets these. */
enum { PAIRS_MIN = 5 };
/* A sum has room for the sketches of so many nodes before it is truncated, which takes cubic time. */
enum { SUMMED_SKETCHES = 4 };
/* Vectors for each column of a node's sketch: itself, and those of the sum, the model and the messages. */
enum { VECTORS_PER_COLUMN = 7 };
/* A slope that exceeds that of an exhausted run by this factor comes from new data rather than from noise. */
enum { NEW_DATA_FACTOR = 16 };

/* The pairs get at most half of the budget, and the sketches the largest rank that fits into the rest. */
p2p_status
p2pi_replica_init(p2pi_lbfgs_replica *self, const p2pi_replica_config *config, p2pi_lbfgs_memory *memory)
{
    const size_t dim = memory->dim, vectors = config->budget / sizeof(double) / dim;
    const size_t pairs = MAX(MIN(vectors / 4, P2PI_PAIRS_MAX), PAIRS_MIN);
    size_t rank = MAX(MIN(MIN(dim, P2PI_RANK_MAX), p2pi_sketch_affordable_rank(dim)), 1);

    while (rank > 1 && 2 * pairs + VECTORS_PER_COLUMN * p2pi_local_sketch_columns(rank, dim) > vectors)
        rank--;
    if (!p2pi_problem_is_built_in(config->problem) && rank < dim) /* it gets a whole Hessian or none */
        rank = 1;
    const size_t columns = MAX(SUMMED_SKETCHES * rank, p2pi_local_sketch_columns(rank, dim));

    *self = (p2pi_lbfgs_replica){ .config = *config, .s = p2pi_lbfgs_bytes(memory, "replica", sizeof *self->s) };
    self->step = p2pi_lbfgs_vectors(memory, NULL, 1);
    p2pi_model_init(&self->model, config->problem, columns, pairs, memory);
    p2pi_final_test_init(&self->test, &self->model, memory);
    p2pi_trip_terms_init(&self->sums, rank, columns, p2pi_final_test_triangle(&self->test), memory);
    p2pi_local_terms_init(&self->local, config->problem, &self->test, &self->sums, memory);
    p2pi_trip_code_init(&self->code, &self->model, &self->sums, memory);
    p2pi_lbfgs_verdict_init(&self->verdict, config->problem, &self->model, &self->test, config->tolerance, memory);
    if (memory->has_failed)
        return P2P_ENOMEM;
    p2pi_model_place(&self->model, config->start);
    p2pi_model_restart(&self->model);
    return P2P_OK;
}

p2p_status
p2pi_replica_connect(p2pi_lbfgs_replica *self, size_t sources, p2pi_lbfgs_memory *memory)
{
    self->references = p2pi_lbfgs_vectors(memory, "references", sources);
    self->reference_count = sources;
    return memory->has_failed ? P2P_ENOMEM : P2P_OK;
}

size_t
p2pi_replica_bound(const p2pi_lbfgs_replica *self)
{
    return MAX(p2pi_trip_code_bound(&self->code), p2pi_restart_point_bytes(&self->model));
}

static bool
is_endless(const p2pi_lbfgs_replica *self)
{
    return self->config.tolerance == 0;
}

static bool
waits_for_members(const p2pi_lbfgs_replica *self)
{
    return self->s->members < self->config.nodes && !is_endless(self);
}

static bool
chooses_point(const p2pi_lbfgs_replica *self)
{
    return self->s->chooses_point && !waits_for_members(self);
}

static p2pi_trip_plan
plan_of(const p2pi_lbfgs_replica *self)
{
    return waits_for_members(self) ? (p2pi_trip_plan){ .kind = P2PI_TRIP_EMPTY } : self->s->plan;
}

static void
begin_trip(p2pi_lbfgs_replica *self)
{
    self->s->has_terms = false;
    p2pi_trip_terms_clear(&self->sums, plan_of(self));
}

/* ---- restarts */

/* The members may have lost messages, so the references begin at 0 even if the model is kept. */
static void
resume(p2pi_lbfgs_replica *self)
{
    for (size_t j = 0; j < self->reference_count; j++)
        p2p_vec_zero(p2pi_nth(self->references, j));
    self->s->chooses_point = false;
    begin_trip(self);
}

static void
restart(p2pi_lbfgs_replica *self)
{
    p2pi_replica_state *s = self->s;

    p2pi_model_restart(&self->model);
    p2pi_lbfgs_verdict_restart(&self->verdict);
    s->schedule = (p2pi_sketch_schedule){ 0 };
    s->plan = p2pi_schedule_first_trip(&self->model, s->history.rank, self->sums.sketch.rank);
    s->modelled = s->members;
    s->held_slope = 0;
    self->is_acknowledged = false;
    resume(self);
}

void
p2pi_replica_start(p2pi_lbfgs_replica *self, p2p_view x)
{
    p2pi_model_place(&self->model, x);
    restart(self);
}

/* `keeps_model`: this node knows no reason to give up its model. */
static void
begin_choice(p2pi_lbfgs_replica *self, bool keeps_model)
{
    p2pi_replica_state *s = self->s;

    if (!s->chooses_point)
        s->history.digest = MAX(p2pi_trip_code_digest(&self->code, s->plan), 1);
    if (!keeps_model)
        s->history.digest = 0;
    s->chooses_point = s->has_candidate = true;
    begin_trip(self);
}

void
p2pi_replica_regroup(p2pi_lbfgs_replica *self, size_t members)
{
    self->s->members = members;
    begin_choice(self, self->s->modelled == (is_endless(self) ? members : self->config.nodes));
}

static void
finish_choice(p2pi_lbfgs_replica *self)
{
    if (self->s->history.digest != 0) {
        resume(self);
        return;
    }
    if (self->model.head->trips > 0)
        p2pi_rate_monitor_restart(&self->s->rate);
    restart(self);
}

/* ---- trips */

void
p2pi_replica_round(p2pi_lbfgs_replica *self, p2p_random random)
{
    const p2pi_model_head *h = self->model.head;
    const bool reuses_gradient = h->stays && h->trips > 0 && self->knows_best && !is_endless(self);
    p2pi_replica_state *s = self->s;

    p2pi_rate_monitor_round(&s->rate);
    if (s->has_terms || chooses_point(self))
        return;
    self->has_evaluated = true;
    begin_trip(self); /* a checkpoint may have a part of the terms */
    if (plan_of(self).kind != P2PI_TRIP_EMPTY)
        p2pi_local_terms_begin(&self->local, s->plan, (size_t)s->members, reuses_gradient, random);
    else /* a checkpoint has the plan to acknowledge a verdict, but not the verdict */
        self->sums.numbers->status |=
            waits_for_members(self) || self->verdict.result.passes ? P2PI_IS_EMPTY : P2PI_DIFFERS;
}

void
p2pi_replica_end_terms(p2pi_lbfgs_replica *self)
{
    self->s->has_terms |= !chooses_point(self);
}

bool
p2pi_replica_cannot_begin(const p2pi_lbfgs_replica *self)
{
    return self->model.head->trips == 0 && !self->s->chooses_point && !p2pi_is_moderate(self->local.at_x);
}

size_t
p2pi_replica_write(p2pi_lbfgs_replica *self, size_t source, p2pi_trip_receiver receiver, uint8_t *out)
{
    if (chooses_point(self)) {
        self->s->has_candidate = false;
        return p2pi_restart_point_write(&self->model, self->s->history, out);
    }
    const size_t len =
        p2pi_trip_code_write(&self->code, plan_of(self), p2pi_nth(self->references, source), receiver, out);

    p2pi_trip_terms_clear(&self->sums, plan_of(self));
    return len;
}

p2p_status
p2pi_replica_read(p2pi_lbfgs_replica *self, size_t source, const uint8_t *bytes, size_t len)
{
    const p2pi_field_reader in = { bytes, len, false };
    const bool is_first = !self->s->has_candidate;

    if (!chooses_point(self))
        return p2pi_trip_code_read(&self->code, plan_of(self), p2pi_nth(self->references, source), in);
    self->s->has_candidate = true;
    return p2pi_restart_point_read(&self->model, &self->s->history, is_first, in);
}

/* Returns true if the model has accepted x. */
static bool
advance_model(p2pi_lbfgs_replica *self)
{
    const p2pi_trip_plan plan = self->s->plan;
    const p2pi_trip_numbers *n = self->sums.numbers;
    const double nodes = (double)self->s->members;
    const bool has_scales = plan.kind == P2PI_TRIP_DIAGONAL && !plan.is_test;
    const p2pi_model_trial trial = { .rise = n->status == P2PI_HAS_TERMS ? n->rise / nodes : INFINITY,
                                     .value = n->value / nodes,
                                     .curvature = n->curvature / nodes,
                                     .noise = n->squares / (nodes * nodes * (double)self->step.dim),
                                     .gradient = self->sums.gradient,
                                     .sketch = plan.kind == P2PI_TRIP_SKETCH ? &self->sums.sketch : NULL,
                                     .curvatures = has_scales ? self->sums.curvatures : (p2p_vec){ 0 },
                                     .nodes = (size_t)self->s->members };

    p2p_vec_sub(self->step, p2p_view_of(self->model.x), p2p_view_of(self->model.b));
    p2p_vec_scale(self->sums.gradient, 1 / nodes);
    if (!p2pi_model_advance(&self->model, &trial))
        return false;
    p2pi_local_terms_accept(&self->local, self->step);
    self->knows_best = self->has_evaluated;
    return true;
}

/* Steps on noise would only spoil the model, so an exhausted run stays at b until its data change. */
static void
hold_point(p2pi_lbfgs_replica *self)
{
    const p2pi_model_head *h = self->model.head;
    p2pi_replica_state *s = self->s;

    p2pi_model_stay(&self->model);
    if (s->held_slope == 0)
        s->held_slope = h->slope + sqrt(h->noise * (double)self->step.dim);
    else if (is_endless(self) && h->slope > NEW_DATA_FACTOR * s->held_slope)
        restart(self);
}

static void
take_step(p2pi_lbfgs_replica *self)
{
    p2pi_replica_state *s = self->s;

    p2pi_lbfgs_verdict_before(&self->verdict, s->plan, &self->sums, (size_t)s->members);
    const bool accepts = advance_model(self);

    p2pi_lbfgs_verdict_after(&self->verdict, s->plan, self->sums.numbers, (size_t)s->members, accepts);
    p2pi_schedule_note_trip(&s->schedule, &self->model, s->plan, self->sums.numbers);
    p2pi_rate_monitor_trip(&s->rate, self->model.head, p2pi_lbfgs_verdict_aim(&self->verdict));
    s->history.trips += s->history.trips < UINT32_MAX;
    if (s->plan.kind == P2PI_TRIP_SKETCH)
        s->history.rank = s->plan.rank;
    if (!p2pi_lbfgs_verdict_plans(&self->verdict, &s->plan))
        s->plan = p2pi_schedule_next_trip(&s->schedule, &self->model, self->sums.sketch.rank);
    if (self->verdict.progress->is_exhausted)
        hold_point(self);
}

/* Returns true if the nodes have different models. All of them see the same status, or some digest that differs. */
static bool
has_mismatch(uint32_t status)
{
    return (status & P2PI_DIFFERS) || ((status & P2PI_IS_EMPTY) && status != P2PI_IS_EMPTY);
}

void
p2pi_replica_finish(p2pi_lbfgs_replica *self)
{
    const uint32_t status = self->sums.numbers->status;

    if (chooses_point(self))
        finish_choice(self);
    else if (waits_for_members(self))
        begin_trip(self);
    else if (has_mismatch(status)) {
        self->s->mismatches += self->model.head->trips > 0; /* in the first trip, the initial points may differ */
        begin_choice(self, false);
    } else {
        if (status == P2PI_IS_EMPTY) {
            self->is_acknowledged = true;
            self->s->mismatches = 0; /* each resume of the finished run adds one, because it lacks the verdict */
        } else
            take_step(self);
        begin_trip(self);
    }
}

bool
p2pi_replica_gives_up(const p2pi_lbfgs_replica *self)
{
    if (self->verdict.result.passes)
        return false;
    return self->s->rate.is_slow || self->s->mismatches >= MISMATCHES_MAX ||
           p2pi_lbfgs_verdict_needs_checks(&self->verdict);
}
