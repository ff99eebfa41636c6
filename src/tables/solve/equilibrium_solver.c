/*
 * The centralised reference solver for variational inequalities (equilibrium_solver.h).
 *
 * Unconstrained problems are solved by Newton's method for F = 0, and constrained ones by the extragradient method.
 *
 * Source: Korpelevich, "The extragradient method for finding saddle points and other problems", Matecon 12, 1976.
 */
#include "tables/solve/equilibrium_solver.h"

#include "core/base/dense/dense.h"
#include "core/base/numeric/double_vectors.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>
#include <stdlib.h>

/* The iteration ends after this many consecutive checks without progress below ROUNDING_LEVEL. */
enum { STALLS_MAX = 3 };
/* A residual that may consist of rounding errors. */
static const double ROUNDING_LEVEL = 1e-12;
/* The largest residual of a solution, relative to max(initial residual, 1). */
static const double ACCEPTED_RESIDUAL = 1e-8;

enum { NEWTON_MAX = 4096, NEWTON_STEPS = 100, STEPS_MAX = 400000, CHECK_EVERY = 100 };

typedef struct {
    const p2pi_mean_problem *mean;
    size_t dim;
    p2pi_solver_progress *progress;
    double *x, *f;           /* iterate, F there */
    double *next, *work;     /* a candidate, or half point; scratch */
    double *jacobian, *part; /* Newton's method */
    int *pivots;
    double residual;
} vi_search;

/* ---- without a set */

/* next = x - J^-1 F(x), J the derivative of F at x. */
static p2p_status
newton_step(const vi_search *s)
{
    const size_t all = s->dim * s->dim;

    p2p_vec_zero(vec(all, s->jacobian));
    for (size_t i = 0; i < s->mean->count; i++) {
        P2P_TRY(p2p_problem_hessian(s->mean->parts[i], view(s->dim, s->x), s->part));
        p2p_vec_axpy(vec(all, s->jacobian), 1 / s->mean->weight, view(all, s->part));
    }
    p2p_vec_copy(vec(s->dim, s->next), view(s->dim, s->f));
    if (!p2pi_dense_solve(s->dim, s->jacobian, s->next, s->pivots))
        return p2p_fail(P2P_EDIVERGED, "problem \"%s\": the derivative of its operator is singular",
                        p2p_problem_spec(s->mean->parts[0]));
    p2p_vec_sub(vec(s->dim, s->next), view(s->dim, s->x), view(s->dim, s->next));
    return P2P_OK;
}

/* Takes full Newton steps for as long as they reduce the norm of F. */
static p2p_status
newton(vi_search *s)
{
    double residual;

    for (; p2pi_solver_continues(s->progress, s->residual, NEWTON_STEPS); s->progress->done++) {
        P2P_TRY(p2pi_solver_report(s->progress, s->residual));
        P2P_TRY(newton_step(s));
        P2P_TRY(p2pi_mean_residual(s->mean, s->next, &residual, s->f, s->work));
        if (!(residual < s->residual))
            break;
        p2p_vec_copy(vec(s->dim, s->x), view(s->dim, s->next));
        s->residual = residual;
    }
    return P2P_OK;
}

static p2p_status
solve_unconstrained(vi_search *s)
{
    const size_t all = s->dim * s->dim;
    p2p_status st = P2P_ENOMEM;

    if (s->dim > NEWTON_MAX)
        return p2p_fail(P2P_ENOTSUP, "problem \"%s\": %zu entries: expected at most %d",
                        p2p_problem_spec(s->mean->parts[0]), s->dim, NEWTON_MAX);
    s->jacobian = malloc(2 * all * sizeof *s->jacobian);
    s->pivots = malloc(s->dim * sizeof *s->pivots);
    s->part = s->jacobian + all;
    if (s->jacobian == NULL || s->pivots == NULL)
        p2p_fail(P2P_ENOMEM, "equilibrium: no memory for a derivative of %zu x %zu", s->dim, s->dim);
    else
        st = newton(s);
    free(s->jacobian);
    free(s->pivots);
    return st;
}

/* ---- on a set */

/* Extragradient requires a step size below 1 / L. This uses 0.7 / L, with L bounded by the largest Lipschitz constant
 * of the nodes' operators. */
static p2p_status
step_of(const vi_search *s, double *step)
{
    double largest = 0;

    for (size_t i = 0; i < s->mean->count; i++) {
        double L, mu;

        P2P_TRY(p2p_problem_constants(s->mean->parts[i], &L, &mu));
        largest = fmax(largest, L * ((double)s->mean->count / s->mean->weight));
    }
    if (!(largest > 0))
        return p2p_fail(P2P_ENOTSUP, "problem \"%s\": its Lipschitz constant is unknown",
                        p2p_problem_spec(s->mean->parts[0]));
    *step = 0.7 / largest;
    return P2P_OK;
}

/* z = P(x - step F(at)) */
static p2p_status
forward(const vi_search *s, double step, const double *at, double *z)
{
    P2P_TRY(p2pi_mean_evaluate(s->mean, at, NULL, s->f, s->work));
    p2p_vec_combine(vec(s->dim, z), 1, view(s->dim, s->x), -step, view(s->dim, s->f));
    return p2p_problem_prox(s->mean->parts[0], step, vec(s->dim, z));
}

/* Iterate until the residual reaches the rounding error. It is checked every 100 iterations. */
static p2p_status
solve_on_set(vi_search *s)
{
    double step = 0, least = INFINITY;
    int stalls = 0;

    P2P_TRY(step_of(s, &step));
    P2P_TRY(p2p_problem_prox(s->mean->parts[0], 0, vec(s->dim, s->x)));
    while (stalls < STALLS_MAX && p2pi_solver_continues(s->progress, s->residual, STEPS_MAX)) {
        P2P_TRY(forward(s, step, s->x, s->next));
        P2P_TRY(forward(s, step, s->next, s->x));
        if (++s->progress->done % CHECK_EVERY != 0)
            continue;
        P2P_TRY(p2pi_mean_residual(s->mean, s->x, &s->residual, s->f, s->work));
        P2P_TRY(p2pi_solver_report(s->progress, s->residual));
        stalls = s->residual < ROUNDING_LEVEL && s->residual >= least ? stalls + 1 : 0;
        least = fmin(least, s->residual);
    }
    return P2P_OK;
}

p2p_status
p2pi_solve_equilibrium(const p2pi_mean_problem *f, p2pi_solver_progress *progress, double *x)
{
    const size_t dim = f->dim;
    vi_search s = { .mean = f, .dim = dim, .progress = progress, .x = x };
    double *memory = malloc(3 * dim * sizeof *memory), start;
    p2p_status st;

    if (memory == NULL)
        return p2p_fail(P2P_ENOMEM, "equilibrium: no memory for vectors of %zu entries", dim);
    s.f = memory;
    s.next = s.f + dim;
    s.work = s.next + dim;
    st = p2pi_mean_residual(f, x, &s.residual, s.f, s.work);
    if (st == P2P_OK) {
        start = s.residual;
        st = p2p_problem_flags(f->parts[0]) & P2P_PROBLEM_PROX ? solve_on_set(&s) : solve_unconstrained(&s);
        if (st == P2P_OK && !(s.residual <= ACCEPTED_RESIDUAL * fmax(start, 1)) &&
            !p2pi_solver_at_limit(progress, s.residual))
            st = p2p_fail(P2P_EDIVERGED, "problem \"%s\": no solution found: |x - P(x - F(x))| is still %.3g",
                          p2p_problem_spec(f->parts[0]), s.residual);
    }
    free(memory);
    return st;
}
