/*
 * Measures the sparse Jacobian of a node's operator F at x by finite differences (jacobian_probes.h). There are three
 * stages: a test of the precision of F, a search for the probe length, and the "levels" of jacobian_pattern.h, the
 * last of which yields the columns. The search shortens a move h of all entries until
 *
 *     bend = |F(x + h) - 2 F(x + h / 2) + F(x)| / |F(x + h) - F(x)| <= cbrt(precision)
 *
 * where row i is weighted by its scale t_i. On a simplex, one "pivot" entry moves against the others, to preserve the
 * total. Prices and budgets are counted in calls of F.
 */
#include "core/preconditioner/jacobian/jacobian_probes.h"

#include "core/base/numeric/probe_direction.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* ---- constants, chosen empirically */

/* The budget applies to the probes that remain. Their total may be this many times as large. */
enum { OVERRUN = 3 };
/* An earlier pattern is dropped if it misses this share of the mean change in any row. */
static const double UNEXPLAINED_MAX = 1e-3;
/* Relative lengths of the probes for the precision. The first one is below the resolution of a float. */
enum { SHORT, MEDIUM, LONG, TEST_PROBES };
static const double TEST_LENGTHS[TEST_PROBES] = { 0x1p-19, 0.625, 1 };
/* Two slopes differ if their relative difference is above this. */
static const double SLOPES_DIFFER = 0.3;
/* The probes shrink by this factor at a time, down to this many rounding errors. */
enum { SHORTENING = 8, SHORTEST = 64 };
/* An affine operator has a bend of up to this many times precision^(2/3). */
enum { AFFINE_BEND = 32 };
/* The truncation error of a forward difference is twice the second difference. This adds a margin. */
enum { TRUNCATION_MAX = 4 };

p2pi_jacobian_probes *
p2pi_jacobian_probes_new(const p2p_problem *problem, const p2pi_precond *precond)
{
    const size_t dim = problem->dim;
    p2pi_jacobian_probes *self = calloc(1, sizeof *self + dim * sizeof *self->pivot);

    if (self == NULL || (self->t = calloc(5 * dim, sizeof *self->t)) == NULL) {
        free(self);
        return NULL;
    }
    self->problem = problem;
    self->sums.dim = dim;
    self->pattern = (p2pi_jacobian_pattern){ .dim = dim, .t = self->t };
    self->length = self->t + dim;
    self->back = self->length + dim;
    self->whole = self->back + dim;
    self->partner = self->whole + dim;
    for (size_t k = 0; k < dim; k++)
        self->t[k] = p2pi_scale_value(precond->scales[k]);
    return self;
}

void
p2pi_jacobian_probes_destroy(p2pi_jacobian_probes **self)
{
    if (*self == NULL)
        return;
    p2pi_jacobian_sums_clear(&(*self)->sums);
    p2pi_pattern_release(&(*self)->pattern);
    free((*self)->t);
    free(*self);
    *self = NULL;
}

/* ---- the probe points */

/* Returns how far entry k can move in this direction. The index dim, which means no pivot, imposes no limit. */
static double
slack(const p2pi_jacobian_probes *self, p2p_view x, size_t k, int direction)
{
    if (k == x.dim)
        return INFINITY;
    const p2pi_limits limits = p2pi_limits_of(self->problem, k);

    return direction > 0 ? limits.upper - p2p_vec_get(x, k) : p2p_vec_get(x, k) - limits.lower;
}

/* The pivot is the entry that is farthest from its bounds. All nodes choose the same one. */
static void
choose_pivots(p2pi_jacobian_probes *self, p2p_view x)
{
    p2pi_simplex simplex;

    for (size_t k = 0; k < x.dim; k++)
        self->pivot[k] = x.dim;
    for (size_t part = 0; p2pi_next_simplex(self->problem, &part, &simplex);) {
        size_t best = simplex.from;

        for (size_t k = simplex.from; k < simplex.end; k++)
            if (fmin(slack(self, x, k, 1), slack(self, x, k, -1)) >
                fmin(slack(self, x, best, 1), slack(self, x, best, -1)))
                best = k;
        for (size_t k = simplex.from; k < simplex.end; k++)
            self->pivot[k] = best;
    }
}

static double
precision_of(const p2pi_jacobian_probes *self)
{
    return fmax(self->resolution, p2pi_gradient_precision(self->problem));
}

/*
 * Give entry k a probe of about share (|x_k| + size t_k) towards its farther bound, or a shorter one if it or its
 * pivot would use more than half of its slack.
 */
static void
choose_lengths(p2pi_jacobian_probes *self, double share)
{
    const p2p_view x = self->x;
    double *demand = self->partner; /* on each pivot, because all entries of its simplex may move at once */

    self->share = share;
    memset(demand, 0, x.dim * sizeof *demand);
    for (size_t k = 0; k < x.dim; k++) {
        self->length[k] = share * (fabs(p2p_vec_get(x, k)) + self->size * self->t[k]);
        if (self->pivot[k] < x.dim)
            demand[self->pivot[k]] += self->length[k];
    }
    for (size_t k = 0; k < x.dim; k++) {
        const double wanted = self->length[k],
                     of_pivot = self->pivot[k] < x.dim ? wanted / demand[self->pivot[k]] : 1;
        const double up = fmin(slack(self, x, k, 1), of_pivot * slack(self, x, self->pivot[k], -1));
        const double down = fmin(slack(self, x, k, -1), of_pivot * slack(self, x, self->pivot[k], 1));
        const double length = exp2(logb(fmin(wanted, fmax(up, down) / 2))); /* a power of 2 is added exactly */

        if (self->pivot[k] == k)
            self->length[k] = 0;
        else
            self->length[k] = up >= down ? length : -length;
        self->back[k] = length <= fmin(up, down) / 2 ? -self->length[k] : 0;
    }
}

/* The pattern records the probes for the precision, and otherwise the length is tested first. */
static void
begin_tests(p2pi_jacobian_probes *self, bool tests_precision)
{
    self->stage = tests_precision ? P2PI_TESTS_PRECISION : P2PI_TESTS_LENGTH;
    self->is_second = false;
    choose_lengths(self, cbrt(precision_of(self)));
    self->best.share = self->share;
    self->best.bend = INFINITY;
    p2pi_pattern_begin_level(&self->pattern);
}

bool
p2pi_jacobian_probes_begin(p2pi_jacobian_probes *self, p2p_view x, double size, size_t budget)
{
    p2pi_jacobian_sums_clear(&self->sums);
    self->done = 0;
    self->budget = budget;
    self->x = x;
    self->size = size;
    choose_pivots(self, x);
    if (!self->has_pattern) {
        self->resolution = 0;
        if (!p2pi_pattern_reset(&self->pattern))
            return false;
    }
    begin_tests(self, !self->has_pattern);
    return true;
}

/*
 * Returns a pseudo-random fraction of the probe length of entry k. With equal moves, the columns of a stencil would
 * cancel. Half of the move can be added to x without rounding.
 */
static double
irregular_move(const p2pi_jacobian_probes *self, size_t k, bool is_two_sided)
{
    const double x_k = p2p_vec_get(self->x, k), entry = p2pi_direction_entry(k, 0);
    const double length = is_two_sided && entry < 0 && self->back[k] != 0 ? self->back[k] : self->length[k];
    const double middle = x_k + length * fabs(entry) / P2PI_DIRECTION_MAX / 2;

    return 2 * ((self->x.type == P2P_F32 ? (double)(float)middle : middle) - x_k);
}

/* Returns true if the probes of this level come in opposite pairs. */
static bool
is_central(const p2pi_jacobian_probes *self)
{
    return self->pattern.width == 1 && self->best.bend > AFFINE_BEND * pow(cbrt(precision_of(self)), 2);
}

/* Returns how far the next probe moves entry k. */
static double
probe_move(const p2pi_jacobian_probes *self, size_t k, bool goes_back)
{
    if (self->stage == P2PI_TESTS_PRECISION)
        return TEST_LENGTHS[self->done] * irregular_move(self, k, false);
    if (self->stage == P2PI_TESTS_LENGTH)
        return irregular_move(self, k, true) / (self->is_second ? 1 : 2);
    if (!p2pi_pattern_moves(&self->pattern, k))
        return 0;
    if (self->pattern.width > 1)
        return irregular_move(self, k, false);
    return goes_back ? self->back[k] : self->length[k];
}

void
p2pi_jacobian_probes_point(const p2pi_jacobian_probes *self, p2p_vec out)
{
    const bool goes_back = is_central(self) && !self->is_second;

    p2p_vec_copy(out, self->x);
    for (size_t k = 0; k < out.dim; k++) {
        const double move = probe_move(self, k, goes_back);

        if (move == 0)
            continue;
        p2p_vec_set(out, k, p2p_vec_get(self->x, k) + move);
        if (self->pivot[k] < out.dim)
            p2p_vec_set(out, self->pivot[k], p2p_vec_get(p2p_view_of(out), self->pivot[k]) - move);
    }
}

/* ---- the results. Each function that ends a stage or a level returns true if another probe follows */

static bool
refuse(p2pi_jacobian_probes *self, size_t price)
{
    p2pi_jacobian_sums_refuse(&self->sums, price);
    return false;
}

/*
 * An operator may compute in floats although its interface has doubles. In most rows, only the two long probes then
 * agree, and their difference shows its precision. The pattern has recorded the probes as the parts of its one block.
 */
static void
end_precision_test(p2pi_jacobian_probes *self)
{
    const double assumed = p2pi_gradient_precision(self->problem);
    double moved = 0, coarse = 0, errors = 0;

    for (size_t i = 0; i < self->x.dim; i++) {
        const double *change = self->pattern.changes + P2PI_PARTS * i;
        const double error = fabs(change[MEDIUM] / TEST_LENGTHS[MEDIUM] / change[LONG] - 1);

        if (!(error < SLOPES_DIFFER))
            continue;
        moved++;
        coarse += fabs(change[SHORT] / TEST_LENGTHS[SHORT] / change[LONG] - 1) > SLOPES_DIFFER;
        errors += error;
    }
    if (2 * coarse > moved)
        self->resolution = fmin(cbrt(assumed) * errors / moved, FLT_EPSILON);
    begin_tests(self, false);
}

/*
 * Compute the bend of the current length, remember the best length, and either shorten the probes or end the search.
 * A bend that grows does not end the test, because kinks look like noise until the probes are too short to reach
 * them. One move can also miss a kink, so the probes of a piecewise affine operator become as short as its noise
 * allows. If no length is nearly affine, as where one term is a pure power, the shortest one is best for the other
 * terms. What looked like noise was none if longer probes are far from affine.
 * Tests: test_a_large_quartic_is_solved, seeds 700505 and 700683 of tests/campaigns/transformed_problems.py.
 */
static void
judge_length(p2pi_jacobian_probes *self, p2p_view at_x, p2p_view at_probe)
{
    double first = 0, second = 0, worst = 0;

    for (size_t i = 0; i < at_x.dim; i++) {
        const double start = p2p_vec_get(at_x, i), change = p2p_vec_get(at_probe, i) - start;
        const double error = fabs(change - 2 * (self->partner[i] - start)) * self->t[i];

        first += pow(change * self->t[i], 2);
        second += error * error;
        worst = fmax(worst, error);
    }
    const bool is_constant = first + second == 0;
    const double bend = is_constant ? 0 : sqrt(second / first), shorter = self->share / SHORTENING;
    const double goal = cbrt(precision_of(self));
    const bool has_spare_digits = self->share < goal && !is_constant && SHORTENING * bend < goal * goal;

    if (self->resolution > 0 && !self->has_pattern && self->share == goal && !(bend < SLOPES_DIFFER)) {
        self->resolution = 0;
        begin_tests(self, false);
        return;
    }
    const bool is_better = bend < self->best.bend || (isfinite(bend) && self->best.bend > SLOPES_DIFFER);

    if (is_constant ? isinf(self->best.bend) : is_better || has_spare_digits) {
        self->best.share = self->share;
        self->best.bend = bend;
        self->best.worst = worst;
        for (size_t i = 0; i < at_x.dim; i++)
            self->whole[i] = p2p_vec_get(at_probe, i) - p2p_vec_get(at_x, i);
    }
    if ((bend <= goal && !has_spare_digits) || shorter < SHORTEST * precision_of(self))
        self->stage = P2PI_MEASURES_COLUMNS;
    choose_lengths(self, self->stage == P2PI_TESTS_LENGTH ? shorter : self->best.share);
}

/*
 * Returns true if the measured Jacobian J explains the change along the move h: F(x + h) - F(x) is about J h. With an
 * outdated pattern, a new non-zero is lost, or credited to another column of its colour. The noise of all blocks may
 * remain unexplained, because a new search would drop it again, and so may the truncation error. A full pattern
 * cannot be outdated. Test: test_a_nonlinear_operator_keeps_its_pattern.
 */
static bool
pattern_holds(const p2pi_jacobian_probes *self, const p2pi_nonzero *slopes, size_t count)
{
    const p2pi_jacobian_pattern *pattern = &self->pattern;
    double mean = 0, worst = 0;

    if (pattern->start[pattern->blocks] / pattern->blocks == self->x.dim)
        return true;
    for (const p2pi_nonzero *e = slopes; e < slopes + count; e++) {
        const double change = e->value * irregular_move(self, e->column, true);

        self->whole[e->row] -= change;
        mean += fabs(change) * self->t[e->row] / (double)count;
    }
    for (size_t i = 0; i < self->x.dim; i++)
        worst = fmax(worst, fabs(self->whole[i]) * self->t[i]);
    worst -= TRUNCATION_MAX * self->best.worst;
    return worst <= UNEXPLAINED_MAX * mean + fmin(pattern->threshold * (double)pattern->blocks, SLOPES_DIFFER * mean);
}

/* Turn the changes into difference quotients and add them to the sums, or search again if the pattern is outdated. */
static bool
end_last_level(p2pi_jacobian_probes *self, p2pi_nonzero *found, size_t count)
{
    const double sides = is_central(self);

    for (p2pi_nonzero *e = found; e < found + count; e++) {
        const double slope = e->value / (self->length[e->column] - sides * self->back[e->column]);

        e->value = isfinite(slope) ? slope : 0; /* the probe may have left the operator's domain */
    }
    if (self->has_pattern && !pattern_holds(self, found, count)) {
        self->has_pattern = false;
        return p2pi_pattern_reset(&self->pattern) ? p2pi_pattern_begin_level(&self->pattern) : refuse(self, 0);
    }
    self->has_pattern = true;
    self->sums.price = MAX(self->sums.price, MIN(self->done, P2PI_BUDGET_MAX));
    self->sums.resolution = fmax(self->sums.resolution, self->resolution);
    self->sums.is_truncated |= self->pattern.threshold > 0;
    p2pi_jacobian_sums_merge(&self->sums, found, count);
    return false;
}

static bool
end_level(p2pi_jacobian_probes *self)
{
    const size_t count = p2pi_pattern_changes(&self->pattern, NULL);
    p2pi_nonzero *found = calloc(count + 1, sizeof *found);
    size_t price = 0;
    bool continues;

    if (found == NULL)
        return refuse(self, 0);
    p2pi_pattern_changes(&self->pattern, found);
    if (self->pattern.width == 1)
        continues = end_last_level(self, found, count);
    else if (p2pi_pattern_refine(&self->pattern, found, count, self->budget, &price) && price <= self->budget)
        continues = p2pi_pattern_begin_level(&self->pattern);
    else
        continues = refuse(self, price);
    free(found);
    return continues;
}

bool
p2pi_jacobian_probes_take(p2pi_jacobian_probes *self, p2p_view at_x, p2p_view at_probe)
{
    if (++self->done > OVERRUN * self->budget)
        return refuse(self, 2 * self->budget);
    const p2p_vec partner = { self->partner, at_x.dim, P2P_F64 };
    const bool is_pair =
        self->stage == P2PI_TESTS_LENGTH || (self->stage != P2PI_TESTS_PRECISION && is_central(self));

    self->is_second = is_pair && !self->is_second;
    if (self->is_second)
        p2p_vec_convert(partner, at_probe);
    else if (self->stage == P2PI_TESTS_LENGTH)
        judge_length(self, at_x, at_probe);
    else if (!p2pi_pattern_take(&self->pattern, is_pair ? p2p_view_of(partner) : at_x, at_probe))
        return end_level(self);
    else if (self->stage == P2PI_TESTS_PRECISION && self->done == TEST_PROBES)
        end_precision_test(self);
    return true;
}
