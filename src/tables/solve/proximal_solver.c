/*
 * Accelerated proximal gradient (FISTA) with step size 1/L. The momentum is reset whenever it points uphill, which
 * gives linear convergence without knowing the strong convexity constant. The solver stops when the residual reaches
 * the level of rounding error.
 *
 * If the problem has scales, L refers to the scaled problem, and each entry's step size is multiplied by its squared
 * scale.
 *
 * Sources: Beck, Teboulle, SIAM J. Imaging Sciences 2009; O'Donoghue, Candes, "Adaptive restart for accelerated
 * gradient schemes", Foundations of Computational Mathematics 2015, arXiv:1204.3982 (the gradient scheme).
 */
#include "tables/solve/proximal_solver.h"

#include "core/base/numeric/double_vectors.h"
#include "core/problem/entry_prox.h"
#include "core/problem/problems.h"

#include "core/problem/scales.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>
#include <stdlib.h>
#include <string.h>

/* The iteration ends after this many consecutive checks without progress below ROUNDING_LEVEL. */
enum { STALLS_MAX = 5 };
/*
 * Relative to max(initial residual, 1): a residual that may consist of rounding errors, and the largest that is
 * accepted.
 */
static const double ROUNDING_LEVEL = 1e-12, ACCEPTED_RESIDUAL = 1e-8;

enum { STEPS_MAX = 400000, CHECK_EVERY = 50 };

typedef struct {
    const p2pi_mean_problem *mean;
    size_t dim;
    p2pi_solver_progress *progress;
    double *x, *y; /* iterate, extrapolated */
    double *next, *g, *work;
    double step, momentum;
    const double *scales; /* NULL: none */
    double *steps;        /* with scales: of each entry */
} prox_search;

/* Parts with their own data may have different scales. */
static const double *
common_scales(const p2pi_mean_problem *mean)
{
    const p2pi_scales *first = mean->parts[0]->scales;

    if (first == NULL || mean->parts[0]->vt->scaled_constants == NULL)
        return NULL;
    for (size_t i = 1; i < mean->count; i++) {
        const p2pi_scales *other = mean->parts[i]->scales;

        if (other == NULL || memcmp(other->factors, first->factors, mean->dim * sizeof *first->factors) != 0)
            return NULL;
    }
    return first->factors;
}

/* 1/L of the mean. */
static p2p_status
choose_step(prox_search *s)
{
    double sum = 0;

    for (size_t i = 0; i < s->mean->count; i++) {
        double L, unused;

        if (s->scales != NULL)
            P2P_TRY(p2pi_problem_scaled_constants(s->mean->parts[i], s->mean->parts[i]->scales, &L, &unused));
        else
            P2P_TRY(p2p_problem_constants(s->mean->parts[i], &L, &unused));
        if (!(L > 0))
            return p2p_fail(P2P_ENOTSUP, "problem \"%s\": its smoothness constant is unknown",
                            p2p_problem_spec(s->mean->parts[i]));
        sum += L / s->mean->weight;
    }
    s->step = 1 / sum;
    for (size_t i = 0; s->scales != NULL && i < s->dim; i++)
        s->steps[i] = s->step * s->scales[i] * s->scales[i];
    return P2P_OK;
}

/* next = prox(y - step g) */
static p2p_status
descend(prox_search *s)
{
    if (s->scales == NULL) {
        p2p_vec_combine(vec(s->dim, s->next), 1, view(s->dim, s->y), -s->step, view(s->dim, s->g));
        return p2p_problem_prox(s->mean->parts[0], s->step, vec(s->dim, s->next));
    }
    for (size_t i = 0; i < s->dim; i++)
        s->next[i] = s->y[i] - s->steps[i] * s->g[i];
    return p2pi_entry_prox(s->mean->parts[0], s->steps, vec(s->dim, s->next));
}

/* One FISTA iteration: a proximal gradient step from y, the restart test, and the extrapolation of the next y. */
static p2p_status
advance(prox_search *s)
{
    double grown = (1 + sqrt(1 + 4 * s->momentum * s->momentum)) / 2, uphill = 0;

    P2P_TRY(p2pi_mean_evaluate(s->mean, s->y, NULL, s->g, s->work));
    P2P_TRY(descend(s));
    for (size_t i = 0; i < s->dim; i++)
        uphill += (s->y[i] - s->next[i]) * (s->next[i] - s->x[i]) / (s->scales != NULL ? s->steps[i] : 1);
    if (uphill > 0)
        s->momentum = grown = 1;
    p2p_vec_combine(vec(s->dim, s->y), 1 + (s->momentum - 1) / grown, view(s->dim, s->next),
                    -(s->momentum - 1) / grown, view(s->dim, s->x));
    p2p_vec_copy(vec(s->dim, s->x), view(s->dim, s->next));
    s->momentum = grown;
    return P2P_OK;
}

/* Iterates until the residual has stopped improving at the level of rounding error, or a stopping criterion holds. */
static p2p_status
run_fista(prox_search *s)
{
    double start, residual, least = INFINITY;
    int stalls = 0;

    P2P_TRY(choose_step(s));
    P2P_TRY(p2p_problem_prox(s->mean->parts[0], 0, vec(s->dim, s->x)));
    P2P_TRY(p2pi_mean_residual(s->mean, s->x, &start, s->g, s->work));
    residual = start;
    s->momentum = 1;
    p2p_vec_copy(vec(s->dim, s->y), view(s->dim, s->x));
    while (stalls < STALLS_MAX && p2pi_solver_continues(s->progress, residual, STEPS_MAX) && !isnan(residual)) {
        P2P_TRY(advance(s));
        if (++s->progress->done % CHECK_EVERY != 0)
            continue;
        P2P_TRY(p2pi_mean_residual(s->mean, s->x, &residual, s->g, s->work));
        P2P_TRY(p2pi_solver_report(s->progress, residual));
        stalls = residual < ROUNDING_LEVEL * fmax(start, 1) && residual >= least ? stalls + 1 : 0;
        least = fmin(least, residual);
    }
    if (!(residual <= ACCEPTED_RESIDUAL * fmax(start, 1)) && !p2pi_solver_at_limit(s->progress, residual))
        return p2p_fail(P2P_EDIVERGED, "problem \"%s\": no minimum found: |x - prox(x - gradient)| is still %.3g",
                        p2p_problem_spec(s->mean->parts[0]), residual);
    return P2P_OK;
}

p2p_status
p2pi_solve_proximal(const p2pi_mean_problem *f, p2pi_solver_progress *progress, double *x)
{
    const size_t dim = f->dim;
    prox_search s = { .mean = f, .dim = dim, .progress = progress, .x = x, .scales = common_scales(f) };
    double *memory = malloc(5 * dim * sizeof *memory);
    p2p_status st;

    if (memory == NULL)
        return p2p_fail(P2P_ENOMEM, "optimum: no memory for vectors of %zu entries", dim);
    s.y = memory;
    s.next = s.y + dim;
    s.g = s.next + dim;
    s.work = s.g + dim;
    s.steps = s.work + dim;
    st = run_fista(&s);
    free(memory);
    return st;
}
