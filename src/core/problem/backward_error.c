/*
 * Computes the componentwise backward error of x for a variational inequality with the operator F (backward_error.h):
 *
 *     r_k = min(1, |the part of F_k that no active bound balances| / S_k)
 *
 * S_k (`sizes`) is the change in F_k when each entry moves by its own magnitude. On a simplex, the entry with the
 * least F_k (the best reply) also gets min(1, duality gap / sum_j x_j S_j)^2.
 */
#include "core/problem/backward_error.h"

#include <math.h>

/* The arguments of p2pi_backward_error_at, and its result so far. */
typedef struct {
    const p2p_problem *problem;
    p2p_view x, f;
    const double *sizes;
    p2pi_backward_error error;
} assessed_point;

/* Returns min(1, force / size), or 1 if the size is not finite and therefore carries no information. */
static double
ratio(double force, double size)
{
    if (force == 0)
        return 0;
    return isfinite(size) && force < size ? force / size : 1;
}

static void
keep_largest(p2pi_backward_error *error, size_t k, double r)
{
    if (r <= error->largest)
        return;
    error->largest = r;
    error->entry = k;
}

/* Returns the size of the force -F_k, with the 1-norm, in a direction in which x_k can still move. Else returns 0. */
static double
free_force(p2pi_limits limits, double x_k, double f_k)
{
    const double up = -f_k - (x_k < 0 ? -limits.l1 : limits.l1);
    const double down = f_k + (x_k > 0 ? limits.l1 : -limits.l1);

    if (up > 0 && x_k < limits.upper)
        return up;
    return down > 0 && x_k > limits.lower ? down : 0;
}

/* Add the r_k of these entries to the result. level: the constant part of F on a simplex, and otherwise 0. */
static void
test_entries(assessed_point *p, size_t from, size_t end, double level)
{
    for (size_t k = from; k < end; k++) {
        const p2pi_limits limits = p2pi_limits_of(p->problem, k);
        const double r = ratio(free_force(limits, p2p_vec_get(p->x, k), p2p_vec_get(p->f, k) - level), p->sizes[k]);

        p->error.mean += r / (double)p->x.dim;
        keep_largest(&p->error, k, r);
    }
}

/*
 * Returns the constant part of F on a simplex, which cannot move x, because the total is fixed. It is the mean of the
 * F_k, weighted by the squared distances from the bounds. At a vertex, it is the largest F_k of the entries that can
 * fall.
 */
static double
level_of(const assessed_point *p, p2pi_simplex simplex)
{
    double sum = 0;
    double weight = 0;
    double largest = -INFINITY;

    for (size_t k = simplex.from; k < simplex.end; k++) {
        const p2pi_limits limits = p2pi_limits_of(p->problem, k);
        const double share = p2pi_limits_slack(limits, p2p_vec_get(p->x, k)) / simplex.total;

        sum += share * share * p2p_vec_get(p->f, k);
        weight += share * share;
        if (p2p_vec_get(p->x, k) > limits.lower)
            largest = fmax(largest, p2p_vec_get(p->f, k));
    }
    return weight > 0 ? sum / weight : largest;
}

/*
 * Give the best reply the r_k of the duality gap (backward_error.h). Its upper bound may keep it from taking all of
 * the total, so the gap may be too large, but never too small.
 * Test: large_terms_of_an_unused_entry_do_not_hide_a_better_reply.
 */
static void
test_gap(assessed_point *p, p2pi_simplex simplex)
{
    size_t best = simplex.from;
    double least = INFINITY;
    double gap = 0;
    double size = 0;

    for (size_t k = simplex.from; k < simplex.end; k++)
        if (p2p_vec_get(p->x, k) < p2pi_limits_of(p->problem, k).upper && p2p_vec_get(p->f, k) < least) {
            best = k;
            least = p2p_vec_get(p->f, k);
        }
    for (size_t k = simplex.from; k < simplex.end; k++) {
        const double in_use = p2p_vec_get(p->x, k) - p2pi_limits_of(p->problem, k).lower;

        gap += in_use * fmax(0, p2p_vec_get(p->f, k) - least);
        size += in_use * p->sizes[k];
    }
    keep_largest(&p->error, best, pow(ratio(gap, size), 2));
}

p2pi_backward_error
p2pi_backward_error_at(const p2p_problem *problem, p2p_view x, p2p_view f, const double *sizes)
{
    assessed_point p = { .problem = problem, .x = x, .f = f, .sizes = sizes };
    p2pi_simplex simplex;
    size_t done = 0;

    for (size_t part = 0; p2pi_next_simplex(problem, &part, &simplex); done = simplex.end) {
        test_entries(&p, done, simplex.from, 0);
        test_entries(&p, simplex.from, simplex.end, level_of(&p, simplex));
        test_gap(&p, simplex);
    }
    test_entries(&p, done, x.dim, 0);
    return p.error;
}
