/* Requests the gradients of a trip, and turns them into its terms (local_terms.h). */
#include "core/lbfgs/local_terms.h"

#include "core/base/numeric/fused.h"
#include "core/problem/limits.h"

#include <math.h>
#include <p2popt/unstable/kernels.h>
#include <sys/param.h>

/*
 * A rise of this multiple of the gain makes a step wild. Its gradient would cost many bits, and describes a region
 * that the run will not visit. Chosen empirically.
 */
enum { WILD_RISE = 10000 };
/*
 * A gradient waits for the memory, but a Hessian runs at the speed of BLAS. Up to so many entries for each direction
 * of a sketch, the Hessian of a built-in problem replaces the probes, which take two gradients per direction. For a
 * dense logistic regression with 2,000 or 10,000 rows and one thread of OpenBLAS, both took the same time at 14 entries
 * per direction with 50 columns, at 15 to 17 with 200, and at 17 to 21 with 800. The limit is lower, because these
 * times omit the products with the Hessian.
 */
enum { ENTRIES_PER_DIRECTION = 12 };

/* A quarter more directions than columns, and a few for a small rank, make the leading ones accurate. */
static size_t
width_of(size_t rank, size_t dim)
{
    return MIN(rank * 5 / 4 + 4, dim);
}

size_t
p2pi_local_sketch_columns(size_t rank, size_t dim)
{
    return 2 * width_of(rank, dim);
}

static bool
prefers_hessian(const p2p_problem *problem, size_t rank)
{
    return p2pi_problem_is_built_in(problem) && problem->vt->hessian != NULL && problem->samples >= problem->dim &&
           problem->dim <= ENTRIES_PER_DIRECTION * width_of(rank, problem->dim);
}

static p2p_vec
new_point(const p2p_problem *problem, p2pi_lbfgs_memory *memory)
{
    return (p2p_vec){ p2pi_lbfgs_bytes(memory, NULL, memory->dim * p2p_dtype_size(problem->type)), memory->dim,
                      problem->type };
}

void
p2pi_local_terms_init(p2pi_local_terms *self, p2p_problem *problem, p2pi_final_test *test, p2pi_trip_terms *sums,
                      p2pi_lbfgs_memory *memory)
{
    const size_t rank = sums->sketch.rank;

    *self = (p2pi_local_terms){ .problem = problem, .model = test->model, .test = test, .sums = sums };
    self->values = p2pi_lbfgs_bytes(memory, "own.values", sizeof *self->values);
    self->at_x = p2pi_lbfgs_vectors(memory, "own.trial", 1);
    self->at_b = p2pi_lbfgs_vectors(memory, "own.best", 1);
    self->point = new_point(problem, memory);
    self->other = new_point(problem, memory);
    self->move = p2pi_lbfgs_vectors(memory, NULL, 1);
    self->change = p2pi_lbfgs_vectors(memory, NULL, 1);
    self->sketch = p2pi_lbfgs_sketch(memory, NULL, rank, p2pi_local_sketch_columns(rank, memory->dim));
    if (prefers_hessian(problem, rank))
        self->hessian = p2pi_lbfgs_vectors(memory, NULL, memory->dim);
    if (p2pi_problem_is_built_in(problem))
        return;
    p2pi_step_probe_init(&self->step_probe, memory);
    p2pi_diagonal_sketch_init(&self->diagonal, self->model, memory);
}

/* ---- the Nystrom sketch, in the variables x / t */

/* Returns true if a probe may not move entry k. Only a user's function can be undefined beyond its bounds. */
static inline bool
is_pinned(const p2pi_local_terms *self, size_t k)
{
    if (!self->problem->domain.active || p2pi_problem_is_built_in(self->problem))
        return false;
    const p2pi_limits l = p2pi_limits_of(self->problem, k);
    const double x = p2pi_doubles_of(self->model->x)[k];
    const double reach = self->nystrom.h * p2pi_doubles_of(self->model->inverse.t)[k];

    return x - reach < l.lower || x + reach > l.upper;
}

static void
begin_sketch(p2pi_local_terms *self)
{
    const double *t = self->model->inverse.t.data;

    for (size_t k = 0; k < self->move.dim; k++) {
        p2p_vec_set(self->other, k, p2pi_doubles_of(self->model->x)[k] / t[k]);
        p2pi_doubles_of(self->change)[k] = p2pi_doubles_of(self->at_x)[k] * t[k];
    }
    p2pi_nystrom_search(&self->nystrom, &self->sketch, self->random, width_of(self->plan.rank, self->move.dim),
                        p2p_view_of(self->other), self->change);
}

/* Sets self->move to the direction of the current probe. */
static void
find_direction(p2pi_local_terms *self)
{
    p2p_vec_zero(self->move);
    p2pi_nystrom_move(&self->nystrom, self->move);
}

/* A pinned entry gets the curvature of H_0. */
static bool
take_product(p2pi_local_terms *self)
{
    const p2pi_inverse_head *h = self->model->inverse.head;
    const double *t = self->model->inverse.t.data, *direction = self->move.data;
    double *product = self->change.data;

    find_direction(self);
    for (size_t k = 0; k < self->move.dim; k++)
        product[k] = is_pinned(self, k) ? direction[k] * h->level / h->gamma : t[k] * product[k];
    return p2pi_nystrom_take(&self->nystrom, self->change);
}

static bool
probe_sketch(p2pi_local_terms *self, bool is_first)
{
    const double *t = self->model->inverse.t.data, *x = self->model->x.data;
    double *point = self->move.data;

    if (is_first)
        begin_sketch(self);
    else if (!take_product(self)) {
        p2pi_sketch_add(&self->sums->sketch, &self->sketch);
        return false;
    }
    find_direction(self);
    for (size_t k = 0; k < self->move.dim; k++)
        point[k] = x[k] + (is_pinned(self, k) ? 0 : t[k] * point[k]);
    return true;
}

/* Returns false if the sketch needs probes. self->point is x. */
static bool
sketch_hessian(p2pi_local_terms *self)
{
    const p2p_vec t = self->model->inverse.t;

    if (!prefers_hessian(self->problem, self->plan.rank) ||
        p2p_problem_hessian(self->problem, p2p_view_of(self->point), self->hessian.data) != P2P_OK)
        return false;
    p2pi_nystrom_begin(&self->nystrom, &self->sketch, self->random, width_of(self->plan.rank, t.dim));
    do {
        find_direction(self);
        p2p_map(P2P_MAP_PRODUCT, self->move, (p2p_operands){ .x = p2p_view_of(t) });
        p2pi_column_products(self->hessian, t.dim, self->move, self->change.data);
        p2p_map(P2P_MAP_PRODUCT, self->change, (p2p_operands){ .x = p2p_view_of(t) });
    } while (p2pi_nystrom_take(&self->nystrom, self->change));
    p2pi_sketch_add(&self->sums->sketch, &self->sketch);
    return true;
}

/* ---- the screen of the walk test */

static double
scale_of(const void *user, size_t k)
{
    const p2pi_local_terms *self = user;

    return p2pi_doubles_of(self->model->inverse.t)[k];
}

/* v = L v, where L L' is the inverse Hessian of the model. */
static void
shape(const void *user, double *v)
{
    const p2pi_final_test *test = ((const p2pi_local_terms *)user)->test;

    for (size_t k = test->dim; k-- > 0;) {
        v[k] *= test->factor[k * test->dim + k];
        for (size_t j = 0; j < k; j++)
            v[k] += test->factor[j * test->dim + k] * v[j];
    }
}

static void
continue_walk(p2pi_local_terms *self)
{
    p2pi_walker_call(&self->walker);
    self->need = p2pi_walker_next(&self->walker) ? P2PI_NEEDS_WALK_POINT : P2PI_NEEDS_NOTHING;
}

static void
begin_walk(p2pi_local_terms *self)
{
    const p2p_view x = p2p_view_of(self->other);
    double psi;

    p2pi_assign(self->other, self->model->x);
    self->walker = (p2pi_walker){ .ground = { .problem = self->problem,
                                              .x = x,
                                              .start = p2p_view_of(self->model->start),
                                              .gradient = p2p_view_of(self->at_x),
                                              .scale = scale_of,
                                              .shape = self->test->dim > 0 ? shape : NULL,
                                              .user = self },
                                  .order.stage = P2PI_WALK_SCREEN,
                                  .sums = self->sums->walks,
                                  .direction = self->move.data,
                                  .point = self->point };
    if (p2p_problem_regulariser(self->problem, x, &psi) != P2P_OK)
        psi = NAN;
    p2pi_walker_begin(&self->walker, self->values->at_x + self->problem->weight * psi);
    continue_walk(self);
}

/* ---- measurements */

/* Set self->move to the probe minus x, and subtract the gradient at x from that at the probe in self->change. */
static void
find_move(p2pi_local_terms *self, p2p_vec x, p2p_vec g)
{
    p2pi_assign(self->move, self->point);
    p2pi_add(self->move, -1, x);
    p2pi_add(self->change, -1, g);
}

static bool
probe_first_step(p2pi_local_terms *self, bool is_first)
{
    if (is_first)
        p2pi_first_probe_point(self->model, self->at_x, self->move);
    else
        self->sums->numbers->curvature +=
            p2pi_first_probe_curvature(self->model, self->at_x, self->move, self->change);
    return is_first;
}

static bool
probe_diagonal(p2pi_local_terms *self, bool is_first)
{
    if (is_first)
        p2pi_diagonal_sketch_begin(&self->diagonal, self->random, self->plan.is_test);
    else if (!p2pi_diagonal_sketch_take(&self->diagonal, self->change)) {
        p2pi_add(self->sums->curvatures, 1, self->diagonal.squares);
        return false;
    }
    p2pi_diagonal_sketch_point(&self->diagonal, self->move);
    return true;
}

static void
add_evidence(p2pi_local_terms *self)
{
    const p2p_view x = p2p_view_of(self->point);
    p2pi_evidence own;

    p2pi_assign(self->point, self->model->x);
    p2pi_assign(self->other, self->at_x);
    if (p2pi_evidence_of(self->problem, x, x, p2p_view_of(self->other), &own) != P2P_OK)
        own = (p2pi_evidence){ .rounding = INFINITY };
    p2pi_evidence_add(self->problem, &self->sums->numbers->evidence, &own, p2p_view_of(self->sums->gradient));
}

/* Continue the measurement with the change of the gradient in self->change. Each probe is put into self->move. */
static void
measure(p2pi_local_terms *self, bool is_first)
{
    bool has_probe = false;

    if (self->plan.kind == P2PI_TRIP_SKETCH)
        has_probe = !(is_first && sketch_hessian(self)) && probe_sketch(self, is_first);
    else if (self->plan.kind == P2PI_TRIP_CURVATURE)
        has_probe = probe_first_step(self, is_first);
    else if (self->plan.kind == P2PI_TRIP_DIAGONAL)
        has_probe = probe_diagonal(self, is_first);
    else if (self->plan.kind == P2PI_TRIP_MATRIX)
        has_probe =
            p2pi_final_test_probe(self->test, is_first ? (p2p_vec){ 0 } : self->change, self->move, self->sums);
    else if (self->plan.kind == P2PI_TRIP_EVIDENCE)
        add_evidence(self);
    if (has_probe)
        p2pi_assign(self->point, self->move);
    self->need = has_probe ? P2PI_NEEDS_MEASUREMENT : P2PI_NEEDS_NOTHING;
    if (!has_probe && self->plan.is_test)
        begin_walk(self);
}

/* ---- the trial point */

static void
reject_step(p2pi_local_terms *self)
{
    self->sums->numbers->status |= P2PI_IS_WILD;
    self->need = P2PI_NEEDS_NOTHING;
}

static bool
has_slope_errors(const p2p_problem *problem)
{
    for (size_t k = 0; problem->slope_errors != NULL && k < problem->dim; k++)
        if (problem->slope_errors[k] != 0)
            return true;
    return false;
}

/* Only the checks can tell whether a hidden slope matters, and a final test that lacks terms hands over to them. */
static void
add_terms(p2pi_local_terms *self)
{
    p2pi_trip_numbers *n = self->sums->numbers;

    if (self->plan.is_test && has_slope_errors(self->problem)) {
        reject_step(self);
        return;
    }
    n->status |= P2PI_HAS_TERMS;
    n->rise += self->rise;
    n->value += self->values->at_x;
    n->convexity += self->problem->user.strong_convexity;
    n->size += p2pi_inverse_gradient_norm(&self->model->inverse, self->at_x);
    p2pi_add(self->sums->gradient, 1, self->at_x);
    measure(self, true);
}

/* The probe is feasible because it lies between two feasible points. */
static void
request_step_probe(p2pi_local_terms *self)
{
    p2p_vec_combine(self->move, 1, p2p_view_of(self->model->b), self->share, p2p_view_of(self->move));
    p2pi_assign(self->point, self->move);
    self->need = P2PI_NEEDS_STEP_PROBE;
}

static void
take_step_probe(p2pi_local_terms *self)
{
    p2pi_add(self->change, -1, self->at_b);
    p2p_vec_scale(self->change, 1 / self->share);
    p2p_vec_sub(self->move, p2p_view_of(self->at_x), p2p_view_of(self->at_b));
    if (p2pi_step_probe_objects(self->model, self->change, self->move))
        reject_step(self);
    else
        add_terms(self);
}

static void
judge_step(p2pi_local_terms *self)
{
    const double gain = self->model->head->gain;

    p2p_vec_sub(self->move, p2p_view_of(self->model->x), p2p_view_of(self->model->b));
    p2p_vec_sub(self->change, p2p_view_of(self->at_x), p2p_view_of(self->at_b));
    self->rise = p2pi_inner(self->move, self->change) / 2;
    self->share = 0;
    if (!p2pi_problem_is_built_in(self->problem))
        self->share = p2pi_step_probe_share(&self->step_probe, self->model, self->move);
    if (!(self->rise <= WILD_RISE * gain * (double)self->nodes))
        reject_step(self);
    else if (self->share > 0)
        request_step_probe(self);
    else
        add_terms(self);
}

static void
take_trial(p2pi_local_terms *self, double value)
{
    const bool has_objective = p2pi_problem_is_built_in(self->problem) || self->problem->user.objective != NULL;

    p2pi_assign(self->at_x, self->change);
    if (!p2pi_is_moderate(self->at_x)) {
        reject_step(self);
        return;
    }
    if (has_objective && p2p_problem_value(self->problem, p2p_view_of(self->point), NULL, 0, &value) != P2P_OK)
        value = NAN;
    self->values->at_x = value;
    if (self->model->head->stays)
        add_terms(self);
    else
        judge_step(self);
}

void
p2pi_local_terms_begin(p2pi_local_terms *self, p2pi_trip_plan plan, size_t nodes, bool reuses_gradient,
                       p2p_random random)
{
    self->plan = plan;
    self->nodes = nodes;
    self->random = random;
    self->rise = 0;
    self->need = P2PI_NEEDS_TRIAL;
    p2pi_assign(self->point, self->model->x);
    if (!reuses_gradient)
        return;
    p2pi_assign(self->at_x, self->at_b);
    self->values->at_x = self->values->at_b;
    add_terms(self);
}

p2p_view
p2pi_local_terms_point(const p2pi_local_terms *self)
{
    return self->need != P2PI_NEEDS_NOTHING ? p2p_view_of(self->point) : (p2p_view){ 0 };
}

void
p2pi_local_terms_take(p2pi_local_terms *self, p2p_view g, double value)
{
    p2p_vec_convert(self->change, g);
    if (self->need == P2PI_NEEDS_TRIAL)
        take_trial(self, value);
    else if (self->need == P2PI_NEEDS_STEP_PROBE)
        take_step_probe(self);
    else if (self->need == P2PI_NEEDS_WALK_POINT) {
        p2pi_walker_take(&self->walker, value, g);
        continue_walk(self);
    } else {
        find_move(self, self->model->x, self->at_x);
        measure(self, false);
    }
}

void
p2pi_local_terms_accept(p2pi_local_terms *self, p2p_vec step)
{
    if (!p2pi_problem_is_built_in(self->problem)) {
        p2p_vec_sub(self->change, p2p_view_of(self->at_x), p2p_view_of(self->at_b));
        p2pi_step_probe_learn(&self->step_probe, step, self->change);
    }
    p2pi_assign(self->at_b, self->at_x);
    self->values->at_b = self->values->at_x;
}
