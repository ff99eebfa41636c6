/*
 * The objective of a whole swarm, formed from the problems of all its nodes in one process
 * (p2popt/internal/objective.h).
 */
#include "tables/solve/objective_state.h"

#include "core/aggregate/aggregator_family.h"
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/numeric/double_vectors.h"
#include "core/problem/evaluation.h"
#include "tables/model/model_point.h"
#include "tables/problems/coefficient_bounds.h"
#include "tables/problems/column_moments.h"

#include <float.h>
#include <math.h>
#include <p2popt/internal/data_details.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/internal/objective_details.h>
#include <p2popt/internal/problem_details.h>
#include <p2popt/internal/swarm_details.h>
#include <stdlib.h>
#include <string.h>

/* ---- the problems of the nodes */

static p2p_status
allocate(p2p_objective **out, size_t nodes)
{
    p2p_objective *self;

    if (nodes == 0)
        return p2p_fail(P2P_EINVAL, "objective: 0 nodes: expected at least 1");
    if ((*out = self = calloc(1, sizeof *self)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for the objective");
    self->optimum = NAN;
    self->shards = calloc(nodes, sizeof *self->shards);
    self->problems = calloc(nodes, sizeof *self->problems);
    self->excluded = calloc(nodes, sizeof *self->excluded);
    self->mean.parts = calloc(nodes, sizeof *self->mean.parts);
    if (self->shards == NULL || self->problems == NULL || self->excluded == NULL || self->mean.parts == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for the problems of %zu nodes", nodes);
    self->nodes = nodes;
    return P2P_OK;
}

static p2p_status
form_mean(p2p_objective *self)
{
    const size_t dim = p2p_problem_dim(self->problems[0]);

    memcpy(self->mean.parts, self->problems, self->nodes * sizeof *self->problems);
    self->mean.count = self->nodes;
    self->mean.weight = (double)self->nodes;
    self->mean.dim = dim;
    if ((self->g = calloc(dim, 2 * sizeof *self->g)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for vectors of %zu entries", dim);
    self->work = self->g + dim;
    return P2P_OK;
}

static p2p_status
open_problems(p2p_objective *self, const char *spec, const p2p_data *data, const char *rule, uint64_t seed)
{
    if (data != NULL) {
        P2P_TRY(p2p_data_split(data, rule, self->nodes, self->shards));
        P2P_TRY(p2p_data_validation(data, rule, self->nodes, &self->held_out));
    }
    for (size_t rank = 0; rank < self->nodes; rank++)
        P2P_TRY(p2p_problem_new_builtin(&self->problems[rank], spec, self->shards[rank], P2P_F64, rank, self->nodes,
                                        seed));
    if (self->held_out != NULL)
        P2P_TRY(p2p_problem_new_builtin(&self->validation, spec, self->held_out, P2P_F64, 0, 1, seed));
    return P2P_OK;
}

p2p_status
p2p_objective_new(p2p_objective **out, const char *problem, const p2p_data *data, const char *shard, size_t nodes,
                  uint64_t seed)
{
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || problem == NULL)
        return p2pi_fail_null(__func__);
    st = allocate(out, nodes);
    if (st == P2P_OK)
        st = open_problems(*out, problem, data, shard, seed);
    if (st == P2P_OK)
        st = form_mean(*out);
    if (st != P2P_OK)
        p2p_objective_destroy(out);
    return st;
}

void
p2p_objective_destroy(p2p_objective **self)
{
    p2p_objective *o = self != NULL ? *self : NULL;

    if (o == NULL)
        return;
    for (size_t rank = 0; rank < o->nodes; rank++) {
        p2p_problem_destroy(&o->problems[rank]);
        p2p_data_destroy(&o->shards[rank]);
    }
    p2p_problem_destroy(&o->validation);
    p2p_data_destroy(&o->held_out);
    free(o->shards);
    free(o->problems);
    free(o->excluded);
    free(o->mean.parts);
    free(o->solution);
    free(o->g);
    free(o);
    *self = NULL;
}

static void
forget_solution(p2p_objective *self)
{
    free(self->solution);
    self->solution = NULL;
    self->optimum = NAN;
}

static void
set_weights(p2p_objective *self, const double *weights)
{
    self->mean.weight = 0;
    for (size_t rank = 0; rank < self->nodes; rank++) {
        p2pi_problem_reweigh(self->problems[rank], (double)self->nodes * weights[rank]);
        self->mean.weight += self->excluded[rank] ? 0 : self->problems[rank]->weight;
    }
    forget_solution(self);
}

/* Attach the column preconditioner to the shards, for nodes whose problems are built from them. */
static p2p_status
find_precond(p2p_objective *self, const p2p_swarm *swarm, const double *weights)
{
    const size_t f = p2p_swarm_tolerated(swarm);
    p2pi_column_precond shape, *precond;
    size_t count;
    double *moments;
    p2p_status st;

    if (self->shards[0] == NULL || f == 0 || !p2pi_aggregator_is_for_gradients(p2p_swarm_get(swarm, "aggregator")) ||
        !p2pi_is_granted(p2pi_column_moments_shape(&shape, self->problems[0], f)))
        return P2P_OK;
    count = p2pi_column_precond_moments(&shape);
    precond = p2pi_arena_take(self->shards[0]->arena, sizeof *precond);
    shape.whitener = p2pi_arena_array(self->shards[0]->arena, 2 * count, sizeof *shape.whitener);
    if (precond == NULL || shape.whitener == NULL)
        return P2P_ENOMEM;
    if ((moments = calloc(self->nodes * count, sizeof *moments)) == NULL)
        return p2pi_fail_memory("moments", self->nodes * count * sizeof *moments);
    *precond = shape;
    for (size_t rank = 0; rank < self->nodes; rank++)
        p2pi_column_moments(precond, self->shards[rank], moments + rank * count);
    st = p2pi_column_precond_find(precond, moments, weights, self->nodes, f);
    for (size_t rank = 0; rank < self->nodes && st == P2P_OK; rank++)
        self->shards[rank]->precond = precond;
    free(moments);
    return st;
}

/* Whether the final loss is checked against the initial one. Robust runs have their own verdict, and tolerance 0
 * disables the check. */
static bool
must_descend(const p2p_problem *problem, const p2p_swarm *swarm)
{
    if ((p2p_swarm_spec(swarm, "aggregator")->traits & P2P_SPEC_ROBUST) ||
        strcmp(p2p_swarm_get(swarm, "tolerance"), "0") == 0)
        return false;
    return !(problem->flags & (P2P_PROBLEM_VI | P2P_PROBLEM_CONSENSUS));
}

p2p_status
p2p_objective_weigh(p2p_objective *self, const p2p_swarm *swarm)
{
    double *weights;
    p2p_status st;

    if (self == NULL || swarm == NULL)
        return p2pi_fail_null(__func__);
    for (size_t rank = 0; rank < self->nodes; rank++)
        P2P_TRY(p2pi_coefficient_bounds_set(self->problems[rank], p2p_swarm_spec(swarm, "method")));
    P2P_TRY(self->problems[0]->domain.lower != NULL
                ? p2pi_prox_parse(&self->prox, p2pi_span_of("none"))
                : p2pi_prox_of_method(p2p_swarm_spec(swarm, "method"), &self->prox));
    self->must_descend = must_descend(self->problems[0], swarm);
    self->is_robust = p2p_swarm_tolerated(swarm) > 0;
    if (strcmp(p2p_swarm_get(swarm, "max-byzantine"), "0") == 0)
        return find_precond(self, swarm, NULL);
    if ((weights = calloc(self->nodes, sizeof *weights)) == NULL)
        return p2pi_fail_memory("weights", self->nodes * sizeof *weights);
    st = p2p_swarm_weights(swarm, self->problems[0], self->nodes, weights);
    if (st == P2P_OK) {
        set_weights(self, weights);
        st = find_precond(self, swarm, weights);
    }
    free(weights);
    return st;
}

int
p2p_objective_omits_prox(const p2p_objective *self)
{
    return !p2pi_prox_is_free(&self->prox);
}

void
p2p_objective_exclude(p2p_objective *self, size_t rank)
{
    p2pi_mean_problem *mean = &self->mean;
    size_t i = 0;

    if (rank >= self->nodes || self->excluded[rank])
        return;
    for (size_t lower = 0; lower < rank; lower++)
        i += !self->excluded[lower];
    self->excluded[rank] = 1;
    mean->count--;
    mean->weight -= self->problems[rank]->weight;
    memmove(&mean->parts[i], &mean->parts[i + 1], (mean->count - i) * sizeof *mean->parts);
    mean->parts[mean->count] = self->problems[rank];
    forget_solution(self);
}

size_t
p2p_objective_dim(const p2p_objective *self)
{
    return self->mean.dim;
}

p2p_problem *const *
p2p_objective_problems(const p2p_objective *self, size_t *count)
{
    if (count != NULL)
        *count = self->mean.count;
    return self->mean.parts;
}

const p2p_data *
p2p_objective_shard(const p2p_objective *self, size_t rank)
{
    return rank < self->nodes ? self->shards[rank] : NULL;
}

/* ---- measures at a point */

p2p_status
p2p_objective_value(p2p_objective *self, const double *x, double *value)
{
    if (self == NULL || x == NULL || value == NULL)
        return p2pi_fail_null(__func__);
    if (self->mean.count == 0)
        return p2p_fail(P2P_ENOTSUP, "no node is left");
    return p2pi_mean_value(&self->mean, x, value);
}

double
p2p_objective_accuracy(p2p_objective *self, const double *x)
{
    double right = 0, samples = 0;

    for (size_t i = 0; i < self->mean.count; i++) {
        const double count = (double)p2p_problem_samples(self->mean.parts[i]);
        double accuracy;

        if (p2p_problem_accuracy(self->mean.parts[i], view(self->mean.dim, x), &accuracy) != P2P_OK)
            return NAN;
        right += accuracy * count;
        samples += count;
    }
    return samples > 0 ? right / samples : NAN;
}

void
p2p_objective_validate(p2p_objective *self, const double *x, double *value, double *accuracy)
{
    const p2p_view at = view(self->mean.dim, x);

    if (self->validation == NULL || p2p_problem_value(self->validation, at, NULL, 0, value) != P2P_OK)
        *value = NAN;
    if (self->validation == NULL || p2p_problem_accuracy(self->validation, at, accuracy) != P2P_OK)
        *accuracy = NAN;
}

/* ---- the distance from the solution */

static bool
is_vi(const p2p_objective *self)
{
    return (p2p_problem_flags(self->problems[0]) & P2P_PROBLEM_VI) != 0;
}

p2p_status
p2p_objective_set_solution(p2p_objective *self, const double *x)
{
    if (self == NULL || x == NULL)
        return p2pi_fail_null(__func__);
    if (!is_vi(self)) {
        double value = NAN;

        self->optimum = NAN;
        P2P_TRY(p2p_objective_value(self, x, &value));
        self->optimum = value;
        return P2P_OK;
    }
    if (self->solution == NULL && (self->solution = malloc(self->mean.dim * sizeof *x)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for the solution");
    memcpy(self->solution, x, self->mean.dim * sizeof *x);
    return P2P_OK;
}

double
p2p_objective_optimum(const p2p_objective *self)
{
    return self->optimum;
}

/* The duality gap exists only on a bounded feasible set, so evaluating it at an arbitrary point shows whether it
 * does. */
p2p_gap_kind
p2p_objective_gap_kind(const p2p_objective *self)
{
    const p2p_view any = view(self->mean.dim, self->g);
    double gap;

    if (!is_vi(self))
        return P2P_GAP_SUBOPTIMALITY;
    if (p2p_problem_duality_gap(self->problems[0], any, any, &gap) == P2P_OK)
        return P2P_GAP_DUALITY;
    return self->solution != NULL ? P2P_GAP_DISTANCE : P2P_GAP_RESIDUAL;
}

double
p2pi_objective_gap(p2p_objective *self, const double *x, double value)
{
    const p2pi_mean_problem *f = &self->mean;
    const p2p_view at = view(f->dim, x);
    double gap;

    if (f->count == 0)
        return NAN;
    switch (p2p_objective_gap_kind(self)) {
    case P2P_GAP_SUBOPTIMALITY:
        return value - self->optimum;
    case P2P_GAP_DUALITY:
        if (p2pi_mean_evaluate(f, x, NULL, self->g, self->work) != P2P_OK ||
            p2p_problem_duality_gap(f->parts[0], at, view(f->dim, self->g), &gap) != P2P_OK)
            return NAN;
        return gap;
    case P2P_GAP_DISTANCE:
        return p2p_vec_distance(at, view(f->dim, self->solution));
    default:
        return p2pi_mean_residual(f, x, &gap, self->g, self->work) == P2P_OK ? gap : NAN;
    }
}

/* Descend along the intercepts of a linear model, whose other entries stay as in x. Returns the least value. */
static double
best_constant(p2p_objective *self, double *x, double value)
{
    const p2p_problem *first = self->mean.parts[0];
    const p2p_layer *last = &first->layers[first->layer_count - 1];
    const p2p_vec intercepts = vec(last->rows, x + last->offset);
    const p2p_view slopes = view(last->rows, self->g + last->offset);
    double step = 1;

    for (int trial = 0; trial < 30 && strcmp(last->name, "intercept") == 0; trial++) {
        double next;

        if (p2pi_mean_evaluate(&self->mean, x, NULL, self->g, self->work) != P2P_OK)
            break;
        p2p_vec_axpy(intercepts, -step, slopes);
        if (p2pi_mean_value(&self->mean, x, &next) == P2P_OK && next < value) {
            value = next;
            step *= 2;
        } else {
            p2p_vec_axpy(intercepts, step, slopes);
            step /= 4;
        }
    }
    return value;
}

/* If each node has its own initial point, the methods that minimise f start at 0. */
static double
start_value(p2p_objective *self, const p2p_model *start)
{
    const p2p_vec x = vec(self->mean.dim, self->g);
    p2p_status st = P2P_OK;
    double value = NAN;
    size_t matched;

    p2p_vec_zero(x);
    if (start != NULL)
        st = p2pi_model_point(start, self->problems[0], x, &matched);
    else if (!p2pi_problem_starts_apart(self->problems[0]))
        st = p2pi_problem_start_in(self->problems[0], NULL, x);
    p2pi_prox_apply(&self->prox, 0, x);
    if (st != P2P_OK || p2p_objective_value(self, x.data, &value) != P2P_OK)
        return NAN;
    return value + p2pi_prox_value(&self->prox, p2p_view_of(x));
}

bool
p2pi_objective_has_risen(p2p_objective *self, const p2p_model *start, const double *x, double value)
{
    const size_t dim = self->mean.dim;
    double constant = NAN;

    if (!p2pi_problem_constant_model(self->problems[0], vec(dim, self->g)) ||
        p2p_objective_value(self, self->g, &constant) != P2P_OK)
        constant = NAN;
    return p2pi_loss_has_risen(start_value(self, start), value + p2pi_prox_value(&self->prox, view(dim, x)),
                               constant);
}

/* Returns the trivial model, if any, that a result with this value (or gap, for a game) fails to beat: the initial
 * point or, in a robust run, the best constant prediction. */
p2p_baseline
p2pi_objective_no_better(p2p_objective *self, double value, double gap)
{
    p2p_problem *first = self->mean.count > 0 ? self->mean.parts[0] : NULL;
    const bool has_baseline =
        first != NULL && !p2pi_problem_starts_apart(first) && !(p2p_problem_flags(first) & P2P_PROBLEM_CONSENSUS);
    double *x = has_baseline ? calloc(self->mean.dim, sizeof *x) : NULL;
    double before = NAN;
    p2p_baseline no_better = P2P_BASELINE_NONE;

    if (x != NULL && p2p_problem_start(first, (p2p_vec){ x, self->mean.dim, P2P_F64 }) == P2P_OK) {
        if (p2p_problem_flags(first) & P2P_PROBLEM_VI)
            no_better = gap >= p2pi_objective_gap(self, x, NAN) ? P2P_BASELINE_INITIAL_POINT : P2P_BASELINE_NONE;
        else if (p2p_objective_value(self, x, &before) == P2P_OK && value >= before)
            no_better = P2P_BASELINE_INITIAL_POINT;
        else if (self->is_robust && value >= best_constant(self, x, before))
            no_better = P2P_BASELINE_CONSTANT;
    }
    free(x);
    return no_better;
}

/* ---- the check against the pooled optimum */

/* An inexact method must find three digits. A robust run has the default limit of its certificate instead. */
static const double POOLED_TOLERANCE = 1e-3, ROBUST_POOLED_TOLERANCE = 0.25;
/* A gap of this many rounding errors of f* counts as 0. */
enum { GAP_ROUNDINGS = 64 };

/*
 * Returns the gap that counts as a relative error of 1. The possible gain over a trivial model would flatter a poor
 * fit to data with little noise, so f* limits it, down to a floor for an exact fit. A robust run cannot be that
 * accurate.
 */
static double
reference_gap(p2p_objective *self)
{
    double *x = calloc(self->mean.dim, sizeof *x), value, gap = NAN;

    if (x != NULL && p2p_problem_start(self->mean.parts[0], vec(self->mean.dim, x)) == P2P_OK) {
        if (p2p_problem_flags(self->mean.parts[0]) & P2P_PROBLEM_VI)
            gap = p2pi_objective_gap(self, x, NAN);
        else if (p2p_objective_value(self, x, &value) == P2P_OK)
            gap = best_constant(self, x, value) - self->optimum;
    }
    free(x);
    return self->is_robust ? gap : fmin(gap, fabs(self->optimum) + POOLED_TOLERANCE * gap);
}

void
p2p_objective_check(p2p_objective *self, double gap, p2p_verdict_record *verdict)
{
    const double tolerance = self->is_robust ? ROBUST_POOLED_TOLERANCE : POOLED_TOLERANCE;

    if (!p2p_verdict_lacks_check(verdict) || isnan(gap) || p2p_objective_omits_prox(self))
        return;
    const bool is_rounding = fabs(gap) <= GAP_ROUNDINGS * DBL_EPSILON * fabs(self->optimum);
    const double error = is_rounding ? 0 : fabs(gap) / fmax(reference_gap(self), 0);

    if (error <= tolerance)
        verdict->outcome = verdict->missing > 0 ? P2P_PARTIAL : P2P_APPROXIMATE;
    if (verdict->measure == P2P_MEASURE_LOSS_RATIO_BOUND) /* `certificate` and `covered` refer to it */
        return;
    verdict->is_pooled = 1;
    verdict->optimality = error;
    verdict->tolerance = tolerance;
}
