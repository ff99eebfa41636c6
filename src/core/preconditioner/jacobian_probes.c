#include "core/preconditioner/jacobian_probes.h"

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

p2pi_jacobian_probes *
p2pi_jacobian_probes_new(const p2p_problem *problem, const p2pi_precond *precond)
{
    const size_t dim = problem->dim;
    p2pi_jacobian_probes *self = calloc(1, sizeof *self + dim * sizeof *self->pivot);

    if (self == NULL || (self->t = calloc(3 * dim, sizeof *self->t)) == NULL) {
        free(self);
        return NULL;
    }
    self->problem = problem;
    self->sums.dim = dim;
    self->pattern = (p2pi_jacobian_pattern){ .dim = dim, .t = self->t };
    self->length = self->t + dim;
    self->whole = self->length + dim;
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

/* The probes are longer than the usual sqrt(epsilon), because rounding errors would hide the flat directions. */
static void
choose_lengths(p2pi_jacobian_probes *self)
{
    const p2p_view x = self->x;
    const double share = cbrt(fmax(self->resolution, p2pi_gradient_precision(self->problem)));
    double *demand = self->whole; /* on each pivot, because all entries of its simplex may move at once */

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
    }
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
    if (self->stage != P2PI_TESTS_PATTERN) {
        self->stage = P2PI_TESTS_PRECISION;
        self->resolution = 0;
        if (!p2pi_pattern_reset(&self->pattern))
            return false;
    }
    choose_lengths(self);
    p2pi_pattern_begin_level(&self->pattern);
    return true;
}

/* With equal moves, the columns of a stencil would cancel. */
static double
irregular_move(const p2pi_jacobian_probes *self, size_t k)
{
    return self->length[k] * fabs(p2pi_direction_entry(k, 0)) / P2PI_DIRECTION_MAX;
}

static double
move_of(const p2pi_jacobian_probes *self, size_t k)
{
    if (self->stage == P2PI_TESTS_PRECISION)
        return TEST_LENGTHS[self->done] * irregular_move(self, k);
    if (self->stage == P2PI_TESTS_PATTERN)
        return irregular_move(self, k);
    if (!p2pi_pattern_moves(&self->pattern, k))
        return 0;
    return self->pattern.width > 1 ? irregular_move(self, k) : self->length[k];
}

void
p2pi_jacobian_probes_point(const p2pi_jacobian_probes *self, p2p_vec out)
{
    p2p_vec_copy(out, self->x);
    for (size_t k = 0; k < out.dim; k++) {
        const double move = move_of(self, k);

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
static bool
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
    choose_lengths(self);
    self->stage = P2PI_FINDS_PATTERN;
    return p2pi_pattern_begin_level(&self->pattern);
}

/*
 * With an outdated pattern, a new non-zero is lost, or credited to another column of its colour. The noise of all
 * blocks may remain unexplained, because a new search would drop it again. A full pattern cannot be outdated.
 */
static bool
pattern_holds(const p2pi_jacobian_probes *self, const p2pi_nonzero *slopes, size_t count)
{
    const p2pi_jacobian_pattern *pattern = &self->pattern;
    double mean = 0, worst = 0;

    if (pattern->start[pattern->blocks] / pattern->blocks == self->x.dim)
        return true;
    for (const p2pi_nonzero *e = slopes; e < slopes + count; e++) {
        const double change = e->value * irregular_move(self, e->column);

        self->whole[e->row] -= change;
        mean += fabs(change) * self->t[e->row] / (double)count;
    }
    for (size_t i = 0; i < self->x.dim; i++)
        worst = fmax(worst, fabs(self->whole[i]) * self->t[i]);
    return worst <= UNEXPLAINED_MAX * mean + fmin(pattern->threshold * (double)pattern->blocks, SLOPES_DIFFER * mean);
}

static bool
end_last_level(p2pi_jacobian_probes *self, p2pi_nonzero *found, size_t count)
{
    for (p2pi_nonzero *e = found; e < found + count; e++) {
        const double slope = e->value / self->length[e->column];

        e->value = isfinite(slope) ? slope : 0; /* the probe may have left the operator's domain */
    }
    if (self->stage == P2PI_REUSES_PATTERN && !pattern_holds(self, found, count)) {
        self->stage = P2PI_FINDS_PATTERN;
        return p2pi_pattern_reset(&self->pattern) ? p2pi_pattern_begin_level(&self->pattern) : refuse(self, 0);
    }
    self->stage = P2PI_TESTS_PATTERN;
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
    if (self->stage == P2PI_TESTS_PATTERN) {
        for (size_t i = 0; i < at_x.dim; i++)
            self->whole[i] = p2p_vec_get(at_probe, i) - p2p_vec_get(at_x, i);
        self->stage = P2PI_REUSES_PATTERN;
        return true;
    }
    if (!p2pi_pattern_take(&self->pattern, at_x, at_probe))
        return end_level(self);
    return self->stage != P2PI_TESTS_PRECISION || self->done < TEST_PROBES || end_precision_test(self);
}
