/*
 * The memory of a judge, and questions about its state that several parts ask. A resumed run must continue the check
 * that was in progress, so all checkpointed state lives in one pointer-free block: p2pi_check_progress, followed by the
 * arrays laid out by divide_memory.
 */
#include "core/judge/state/judge_state.h"

#include "core/base/decimal.h"
#include "core/preconditioner/variables/sketch_prox.h"
#include "core/problem/local_evidence.h"
#include "core/swarm/round_limit.h"
#include "core/swarm/spec_families.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>
#include <stdarg.h>

enum { LINE_BYTES_MAX = 512 };

size_t
p2pi_judge_vector_bytes(const p2pi_judge *self)
{
    return self->dim * p2p_dtype_size(self->type);
}

/*
 * Returns the size of the residual's per-entry scales. They are allocated even if unused, so that the checkpoint size
 * does not depend on the flags.
 */
static size_t
most_scale_bytes(const p2pi_judge *self)
{
    return p2pi_residual_scales(self->problem) * sizeof(p2pi_entry_scale);
}

/* Returns 0 except for a variational inequality with restart cycles. */
static size_t
vi_bytes(const p2pi_judge *self)
{
    const bool is_vi = (self->problem->flags & P2P_PROBLEM_VI) != 0;

    return is_vi && (self->flags & P2PI_CHECKS_CYCLES) ? p2pi_vi_restarts_bytes(self->dim) : 0;
}

bool
p2pi_terms_allow_jacobian(const p2pi_judge *self)
{
    return (self->flags & P2PI_CHECKS_CYCLES) && self->precond.dim > 0 &&
           p2pi_check_may_use(self, P2PI_NEWTON_RESTARTS);
}

/* A small problem gets a dense matrix instead, and the steps of an attempt cannot follow a simplex. */
bool
p2pi_terms_allow_trips(const p2pi_judge *self)
{
    const bool has_cycles = (self->flags & P2PI_CHECKS_CYCLES) && self->sums.probes != NULL;

    return has_cycles && p2pi_check_may_use(self, P2PI_SECOND_ORDER) && p2pi_check_sends_differences(self) &&
           p2pi_sketch_suits_set(self->problem);
}

/* The cost of using dense matrices, in hops per entry: a run needs a few, and each takes dim gradients. */
enum { MATRIX_PRICE = 4 };
/* Factorising them costs dim^3 / CUBES_PER_HOP hops of a few milliseconds. */
enum { CUBES_PER_HOP = 1 << 20 };
/* In a curved valley, a run spends this many times the price before it tries a matrix. Chosen empirically. */
enum { VALLEY_PRICES = 4 };

static double
hops_spent(const p2pi_judge *self)
{
    return (double)self->facts.hops - self->history_start;
}

/* Returns the cost of dim^3 arithmetic operations, expressed in hops. */
static double
arithmetic_price(const p2pi_judge *self)
{
    return pow((double)self->dim, 3) / CUBES_PER_HOP;
}

double
p2pi_check_matrix_price(const p2pi_judge *self)
{
    return MATRIX_PRICE * (double)self->dim + arithmetic_price(self);
}

/* Returns true if f is not convex between the origin and the point, so that a Hessian would soon be stale. */
static bool
is_in_curved_valley(const p2pi_judge *self)
{
    if (self->sums.probes == NULL)
        return false;
    const double *slopes = p2pi_curvature_probes_sums(self->sums.probes)->head.slopes;

    for (size_t i = 1; i < P2PI_LINE_PROBES; i++)
        if (slopes[i] < slopes[i - 1])
            return true;
    return false;
}

bool
p2pi_check_has_earned_matrix(const p2pi_judge *self)
{
    return hops_spent(self) >= fmax((double)self->dim, arithmetic_price(self));
}

/*
 * As in the ski-rental problem, a Hessian pays off if the run has already cost as much as one, and would
 * need more hops than the price. The residual begins near 1. At a linear rate that reaches the goal within the price,
 * it would now be goal^(spent / price). The calls of the latest Newton attempt count as spent, because it has not
 * solved the problem either. A run that may soon give up cannot wait for a high price.
 * Tests: test_a_slow_run_gets_a_matrix_and_resumes_with_it, a_stalled_run_tries_a_matrix_before_it_gives_up.
 */
bool
p2pi_check_matrix_pays_off(const p2pi_judge *self, double residual, double goal)
{
    const double prices = (hops_spent(self) + self->s->attempts.calls) / p2pi_check_matrix_price(self);

    if (!p2pi_check_has_earned_matrix(self) || self->meets_tolerance)
        return false;
    if (hops_spent(self) >= P2PI_HOPELESS_ROUNDS && p2pi_check_has_stalled(&self->s->history))
        return true;
    return residual > pow(goal, prices) && (prices >= VALLEY_PRICES || !is_in_curved_valley(self));
}

bool
p2pi_check_always_uses_matrix(const p2pi_judge *self)
{
    return p2pi_check_may_use(self, P2PI_IMMEDIATE_MATRIX);
}

/*
 * Decide whether the checks can measure the curvature, and allocate the preconditioner and the probes. Returns false
 * if out of memory. A method without restart cycles would use the curvature only for its verdict, which does not
 * justify a large matrix.
 */
static bool
allocate_precond(p2pi_judge *self)
{
    const bool has_cycles = (self->flags & P2PI_CHECKS_CYCLES) != 0;
    const bool is_in_step = (self->flags & P2PI_CHECKS_APP_LOOP) && !has_cycles; /* cycles use their own probes */
    const bool measures = p2pi_is_preconditionable_minimisation(self->problem) && !p2pi_check_is_final(self) &&
                          (has_cycles || p2pi_check_always_uses_matrix(self));
    const size_t dim = measures || vi_bytes(self) > 0 ? self->dim : 0;
    void *memory = p2pi_arena_take(self->arena, p2pi_check_precond_capacity(dim));

    if (memory == NULL)
        return false;
    self->precond = p2pi_precond_in(memory, dim, false);
    if (measures)
        self->sums.probes = p2pi_curvature_probes_new(self->problem, is_in_step, self->arena);
    if (vi_bytes(self) > 0)
        self->vi = p2pi_vi_restarts_new(self->problem, &self->precond, self->s + 1, self->arena);
    return p2pi_arena_status(self->arena) == P2P_OK;
}

/* This must match the layout of divide_memory. */
size_t
p2pi_check_progress_bytes(const p2pi_judge *self)
{
    return sizeof *self->s + vi_bytes(self) +
           p2pi_residual_blocks(self->problem) * (sizeof *self->largest + sizeof *self->sums.blocks) +
           2 * p2pi_judge_vector_bytes(self) + (self->local.x.dim + self->start.dim) * sizeof(double) +
           most_scale_bytes(self);
}

bool
p2pi_check_allocate_vector(const p2pi_judge *self, p2p_vec *v)
{
    *v = (p2p_vec){ p2pi_arena_take(self->arena, p2pi_judge_vector_bytes(self)), self->dim, self->type };
    return v->data != NULL;
}

/* Only a user-defined gradient can be random, which the first check tests by evaluating it twice. */
static bool
prepare_noise_trial(p2pi_judge *self)
{
    self->sums.must_repeat = true;
    return p2pi_check_allocate_vector(self, &self->sums.trial.at_probe);
}

/*
 * Allocate the checkpointed block and the work vectors. Returns false if out of memory. The final check sums no
 * gradients, and only a large problem keeps its former point for delta coding.
 */
static bool
allocate_memory(p2pi_judge *self)
{
    const bool has_own_gradient =
        !p2pi_problem_is_built_in(self->problem) && !(self->problem->flags & P2P_PROBLEM_CONSENSUS);

    if (p2pi_check_is_local(self)) {
        const size_t budgets = p2p_local_table(self->problem)->budgets;

        self->local.work = p2pi_arena_array(self->arena, P2PI_LOCAL_WORK * self->local.x.dim, sizeof(double));
        self->local.last =
            (p2p_vec){ p2pi_arena_array(self->arena, self->local.x.dim, sizeof(double)), self->local.x.dim, P2P_F64 };
        self->local.prices =
            (p2p_vec){ p2pi_arena_array(self->arena, budgets + 1, sizeof(double)), budgets, P2P_F64 };
        self->local.units = p2pi_arena_array(self->arena, budgets + 1, sizeof *self->local.units);
        self->local.budgets = p2pi_arena_array(self->arena, budgets + 1, sizeof *self->local.budgets);
        if (p2pi_arena_status(self->arena) != P2P_OK)
            return false;
    }
    self->s = p2pi_arena_take(self->arena, p2pi_check_progress_bytes(self));
    if (self->s == NULL || !p2pi_check_allocate_vector(self, &self->work))
        return false;
    if (p2pi_check_is_final(self))
        return true;
    if (!p2pi_check_allocate_vector(self, &self->sums.own))
        return false;
    if (has_own_gradient && !prepare_noise_trial(self))
        return false;
    if (self->dim > P2PI_SMALL_DIM_MAX && !p2pi_check_allocate_vector(self, &self->former_point))
        return false;
    return (self->flags & P2PI_CHECKS_APP_LOOP) || p2pi_check_allocate_vector(self, &self->gradient);
}

/* Point the arrays into the block after self->s. p2pi_check_progress_bytes must count the same arrays. */
static void
divide_memory(p2pi_judge *self)
{
    const size_t blocks = p2pi_residual_blocks(self->problem);
    p2pi_check_sums *sums = &self->sums;

    self->start.data = (uint8_t *)(self->s + 1) + vi_bytes(self);
    self->largest = (double *)self->start.data + self->start.dim;
    sums->blocks = (void *)(self->largest + blocks);
    self->point.data = sums->blocks + blocks;
    self->sum.data = (uint8_t *)self->point.data + p2pi_judge_vector_bytes(self);
    self->local.x.data = (uint8_t *)self->sum.data + p2pi_judge_vector_bytes(self);
    sums->scales = (void *)((uint8_t *)self->local.x.data + self->local.x.dim * sizeof(double));
    sums->point = self->point;
    sums->sum = self->sum;
    sums->work = self->work;
    sums->evidence = &self->s->evidence;
}

/* x_0 reveals an offset, and serves the tests for stationarity and for a ray of any user-defined minimisation. */
static bool
needs_start(const p2p_problem *problem)
{
    return (!(problem->flags & P2P_PROBLEM_CONSENSUS) && !p2pi_problem_is_built_in(problem)) ||
           p2pi_may_have_offset(problem);
}

p2pi_judge *
p2pi_check_state_new(const p2pi_judge_setting *setting)
{
    p2p_problem *problem = setting->problem;
    const p2p_coupled_definition *local = p2p_local_table(problem);
    const p2p_vec shape = { NULL, setting->dim, setting->type };
    p2pi_judge *self = p2pi_arena_take(setting->arena, sizeof *self);

    if (self == NULL)
        return NULL;
    *self = (p2pi_judge){ .problem = problem,
                          .values = setting->values,
                          .grants = setting->grants,
                          .flags = setting->flags,
                          .dim = setting->dim,
                          .nodes = setting->nodes,
                          .type = setting->type,
                          .rank = setting->rank,
                          .round_overhead = setting->round_overhead,
                          .check_overhead = setting->check_overhead,
                          .arena = setting->arena,
                          .log = setting->log,
                          .user = setting->user,
                          .point = shape,
                          .sum = shape,
                          .sums.problem = problem,
                          .met_for = NAN };
    self->local.x = (p2p_vec){ NULL, local != NULL ? local->dim : 0, P2P_F64 };
    self->local.residual = INFINITY;
    self->local.is_moving = true;
    if (local == NULL && !p2pi_check_is_final(self) && needs_start(problem))
        self->start = shape;
    if (!allocate_memory(self) || !allocate_precond(self))
        return NULL;
    divide_memory(self);
    self->s->bound = NAN;
    return self;
}

const p2pi_precond *
p2pi_judge_precond(const p2pi_judge *self)
{
    return self != NULL && (self->flags & P2PI_CHECKS_CYCLES) && p2pi_precond_exists(&self->precond) ? &self->precond
                                                                                                     : NULL;
}

void
p2pi_check_note_progress(p2pi_judge *self, double measure_value, double goal)
{
    if (!self->s->request.is_trial)
        p2pi_check_record(&self->s->history, fmax(1, (double)self->facts.copied - self->history_start), measure_value,
                          goal);
}

double
p2pi_check_tolerance_or(const p2pi_judge *self, double automatic)
{
    return p2pi_tolerance_or(self->values->tolerance, automatic);
}

bool
p2pi_check_limits_excess(const p2pi_judge *self)
{
    return self->values->tolerance > 0 &&
           (p2pi_problem_is_built_in(self->problem) || p2pi_evidence_has_bound(self->problem, &self->s->evidence));
}

/*
 * Returns the fraction of the point's size that is not an offset (core/problem/spans.h). The automatic tolerance of a
 * minimisation can spare two digits for a warm start. A given one may have no more, and would then accept the initial
 * point. Test: test_a_loose_tolerance_refers_to_the_distance_from_a_near_start.
 */
double
p2pi_check_span_share(p2pi_judge *self, double goal)
{
    const bool is_vi = (self->problem->flags & P2P_PROBLEM_VI) != 0;
    const p2pi_offset_test test = { .problem = self->problem,
                                    .x = self->point.data,
                                    .start = self->start.data,
                                    .work = self->work.data,
                                    .may_be_warm = !is_vi && p2pi_check_has_auto_tolerance(self) };

    return self->start.dim > 0 && self->start.type == P2P_F64 ? p2pi_share_without_offset(test, goal) : 1;
}

void
p2pi_check_log(const p2pi_judge *self, p2p_log_level level, const char *format, ...)
{
    char line[LINE_BYTES_MAX];
    va_list args;

    va_start(args, format);
    p2pi_vprint(line, sizeof line, format, args);
    va_end(args);
    self->log(self->user, level, line);
}

/*
 * Only a consensus method preserves the sum of the inputs. Any other can agree on a wrong point, as after a lost
 * message. Test: tests/cli/cases/run-wrong-average.
 */
bool
p2pi_check_verifies_average(const p2pi_judge *self)
{
    const bool knows_input = p2pi_problem_is_built_in(self->problem) && !(self->flags & P2PI_CHECKS_APP_LOOP);

    return (self->problem->flags & P2P_PROBLEM_CONSENSUS) && knows_input &&
           !(p2pi_method_row(&self->values->method)->traits & P2P_METHOD_CONSENSUS);
}
