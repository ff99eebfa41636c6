/* The relative residual of a stochastic variational inequality, and its standard error (sampled_residual.h). */
#include "core/judge/numerics/sampled_residual.h"

#include "core/problem/limits.h"
#include "core/problem/problems.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

/* The first rounds, in which an automatic step size has hardly moved x, but at most this fraction of the run. */
enum { FIRST_ROUNDS = 8, FIRST_DIVISOR = 64 };
/* A residual has not fallen if it exceeds this share of the first one by so many standard errors. */
static const double FALLEN = 0.5, SIGNIFICANT = 3;

typedef struct {
    double first, last; /* the mean operator at x_0, and at the result */
    double variance;    /* of `last` */
    double squares;     /* the mean square over the run */
} operator_sums;

typedef struct {
    double sites, weight;
    operator_sums of[];
} residual_sums;

struct p2pi_sampled_residual {
    p2p_problem *problem;
    residual_sums *sums;
    operator_sums *own; /* running means, with Welford's sum of squares as the variance */
    double first_count, last_count, count;
    unsigned draws;
    bool has_start;
    double *start, *steps, *lengths, *moved;
    p2p_vec work; /* scratch like x */
};

size_t
p2pi_sampled_residual_bytes(size_t dim)
{
    return sizeof(residual_sums) + dim * sizeof(operator_sums);
}

p2pi_sampled_residual *
p2pi_sampled_residual_new(p2pi_arena *arena, p2p_problem *problem)
{
    const size_t dim = problem->dim;
    p2pi_sampled_residual *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return NULL;
    self->problem = problem;
    self->sums = p2pi_arena_take(arena, p2pi_sampled_residual_bytes(dim));
    self->own = p2pi_arena_array(arena, dim, sizeof *self->own);
    self->start = p2pi_arena_array(arena, dim, sizeof *self->start);
    self->steps = p2pi_arena_array(arena, dim, sizeof *self->steps);
    self->lengths = p2pi_arena_array(arena, dim, sizeof *self->lengths);
    self->moved = p2pi_arena_array(arena, dim, sizeof *self->moved);
    self->work = (p2p_vec){ p2pi_arena_array(arena, dim, p2p_dtype_size(problem->type)), dim, problem->type };
    return p2pi_arena_status(arena) == P2P_OK ? self : NULL;
}

/* ---- the terms of one site */

void
p2pi_sampled_residual_note_start(p2pi_sampled_residual *self, p2p_view x)
{
    for (size_t k = 0; k < x.dim; k++)
        self->start[k] = p2p_vec_get(x, k);
    self->has_start = true;
}

static void
note_last(p2pi_sampled_residual *self, p2p_view g)
{
    const double n = ++self->last_count;

    for (size_t k = 0; k < g.dim; k++) {
        operator_sums *e = &self->own[k];
        const double deviation = p2p_vec_get(g, k) - (n > 1 ? e->last : 0);

        e->last = n > 1 ? e->last + deviation / n : deviation;
        e->variance = n > 1 ? e->variance + (n - 1) / n * deviation * deviation : 0;
    }
}

void
p2pi_sampled_residual_note(p2pi_sampled_residual *self, p2p_view g, int64_t round, int64_t rounds)
{
    const bool is_first = round == 0 || round < MIN(rounds / FIRST_DIVISOR, FIRST_ROUNDS);

    self->count++;
    self->first_count += is_first;
    for (size_t k = 0; k < g.dim; k++) {
        const double f = p2p_vec_get(g, k);

        self->own[k].squares += (f * f - self->own[k].squares) / self->count;
        if (is_first)
            self->own[k].first += (f - self->own[k].first) / self->first_count;
    }
    if (round >= rounds / 2)
        note_last(self, g);
}

bool
p2pi_sampled_residual_has_notes(const p2pi_sampled_residual *self)
{
    return self->count > 0;
}

/*
 * The sums may already contain those of other sites. A site that has resumed lacks the first rounds, and its NaN leaves
 * the first residual unknown.
 */
static void
add_terms(p2pi_sampled_residual *self)
{
    const double n = self->last_count;

    self->sums->sites++;
    self->sums->weight += self->problem->weight;
    for (size_t k = 0; k < self->problem->dim; k++) {
        const operator_sums own = self->own[k];
        operator_sums *sum = &self->sums->of[k];

        sum->first += self->first_count > 0 ? own.first : NAN;
        sum->last += own.last;
        sum->variance += own.variance / (n - 1) / n;
        sum->squares += own.squares;
    }
}

void
p2pi_sampled_residual_begin(p2pi_sampled_residual *self, bool counts, unsigned draws)
{
    memset(self->sums, 0, p2pi_sampled_residual_bytes(self->problem->dim));
    self->draws = draws;
    if (counts && draws > 0)
        self->last_count = 0;
    else if (counts && self->last_count > 1)
        add_terms(self);
}

bool
p2pi_sampled_residual_take(p2pi_sampled_residual *self, p2p_view g)
{
    note_last(self, g);
    if (self->last_count < self->draws)
        return true;
    add_terms(self);
    return false;
}

p2p_vec
p2pi_sampled_residual_sums(const p2pi_sampled_residual *self)
{
    return (p2p_vec){ self->sums, p2pi_sampled_residual_bytes(self->problem->dim) / sizeof(double), P2P_F64 };
}

/* ---- the estimate */

/* An entry's length is the root mean square of its layer at x_0 and x, and its typical operator moves it that far. */
static void
choose_steps(p2pi_sampled_residual *self, p2p_view x)
{
    const p2p_problem *problem = self->problem;
    const residual_sums *sums = self->sums;

    for (const p2p_layer *layer = problem->layers; layer < problem->layers + problem->layer_count; layer++) {
        const size_t count = layer->rows * layer->cols, end = layer->offset + count;
        double squares = 0;

        for (size_t k = layer->offset; k < end; k++)
            squares += (pow(p2p_vec_get(x, k), 2) + pow(self->start[k], 2)) / (double)count;
        for (size_t k = layer->offset; k < end; k++) {
            self->lengths[k] = squares > 0 ? squares : 1;
            self->steps[k] = sums->of[k].squares * sums->sites / (sums->weight * sums->weight);
        }
    }
    p2pi_pool_coupled_entries(problem, self->lengths);
    p2pi_pool_coupled_entries(problem, self->steps);
    for (size_t k = 0; k < x.dim; k++) {
        self->steps[k] = sqrt(self->lengths[k] / (self->steps[k] > 0 ? self->steps[k] : 1));
        self->lengths[k] = sqrt(self->lengths[k]);
    }
}

/* Get the residual at x, with the operator at x_0 or at the result. */
static p2p_status
residual_at(p2pi_sampled_residual *self, p2p_view x, bool is_first, double *residual)
{
    double *y = self->moved, squares = 0;

    *residual = INFINITY;
    for (size_t k = 0; k < x.dim; k++) {
        const operator_sums e = self->sums->of[k];

        y[k] = p2p_vec_get(x, k) - self->steps[k] * (is_first ? e.first : e.last) / self->sums->weight;
        if (!isfinite(y[k]))
            return P2P_OK;
    }
    P2P_TRY(p2pi_prox_with_steps(self->problem, self->steps, y, self->work));
    for (size_t k = 0; k < x.dim; k++)
        squares += pow((p2p_vec_get(x, k) - y[k]) / self->lengths[k], 2);
    *residual = sqrt(squares);
    return P2P_OK;
}

/* A projection shortens distances, so the standard error of the operator bounds that of the residual. */
p2p_status
p2pi_sampled_residual_estimate(p2pi_sampled_residual *self, size_t sites, p2p_view x, p2pi_residual_estimate *out)
{
    double first = INFINITY, last, variance = 0;

    *out = (p2pi_residual_estimate){ NAN, NAN };
    if (sites == 0 || self->sums->sites != (double)sites)
        return P2P_OK;
    choose_steps(self, x);
    P2P_TRY(residual_at(self, x, false, &last));
    if (self->has_start)
        P2P_TRY(residual_at(self, (p2p_view){ self->start, x.dim, P2P_F64 }, true, &first));
    for (size_t k = 0; k < x.dim; k++)
        variance += pow(self->steps[k] / self->lengths[k] / self->sums->weight, 2) * self->sums->of[k].variance;
    const double error = sqrt(variance), unit = fmax(first, error);

    if (!isfinite(last + error))
        *out = (p2pi_residual_estimate){ INFINITY, 0 };
    else if (isfinite(first))
        *out = (p2pi_residual_estimate){ last > 0 ? last / unit : 0, error > 0 ? error / unit : 0 };
    return P2P_OK;
}

bool
p2pi_residual_has_not_fallen(p2pi_residual_estimate estimate)
{
    return estimate.value > FALLEN + SIGNIFICANT * estimate.error;
}
