/*
 * The convergence check for problems whose nodes are coupled by budget constraints (local_evidence.h). The
 * evidence contains the norm of the nodes' residuals. Each node also minimises p'y over its feasible set, for the mean
 * prices p. If p'sum (y - share) > 0, the budgets cannot be met.
 */
#include "core/problem/local_evidence.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>

/* The ratio of a number that counts as infinite to the usual ones. */
static const double far = 1e6;
/* The norm of the residuals that the tolerance auto stands for. */
static const double RESIDUAL_GOAL = 1e-6;

/* The price of a budget is its Lagrange multiplier. That of an inequality is not negative. */
static double
price_of(const p2p_coupled_definition *f, const double *mean, size_t k)
{
    return k < f->equalities ? mean[k] : fmax(mean[k], 0);
}

/* The probe scales the prices by this number. If it is 0, there is no direction to probe. */
static double
largest_price(const p2p_coupled_definition *f, const double *mean)
{
    double largest = 0;

    for (size_t k = 0; k < f->budgets; k++)
        largest = fmax(largest, fabs(price_of(f, mean, k)));
    return largest;
}

/* Returns the largest finite magnitude in two arrays, or 1 if all are 0. The probe takes its units from such sizes. */
static double
size_of(const double *a, const double *b, size_t count)
{
    double size = 0;

    for (size_t k = 0; k < count; k++)
        size = fmax(size, fmax(fabs(a[k]), isinf(b[k]) ? 0 : fabs(b[k])));
    return size > 0 ? size : 1;
}

/*
 * Find the point y of this node's feasible set that minimises p'y (local_evidence.h), and set `excess` to y - share.
 * y is the projection of a distant point: the large weight makes the cost negligible. Returns the uncertainty of p'y
 * for a largest price of 1. It is infinite if y follows the distant point, because the set may then be unbounded.
 * An infinite share is replaced by a distant one, and does not count as such a move.
 */
static double
probe(p2p_problem *problem, const double *mean, const double *x, double *work, double *excess)
{
    const p2p_coupled_definition *f = p2p_local_table(problem);
    const double price = largest_price(f, mean);
    double *w = work, *t = w + f->dim, *y = t + f->dim;
    const double size = size_of(x, f->budget_shares, f->budgets),
                 length = size_of(x + f->budgets, x + f->budgets, f->shared_count);
    double squares = 0, unused;

    for (size_t k = 0; k < f->dim; k++) {
        w[k] = k < f->budgets + f->shared_count ? price * size / (length * length) : 0;
        if (k < f->budgets)
            w[k] = isinf(f->budget_shares[k]) ? price / size : far * fmax(1, price / size);
        t[k] = y[k] = x[k];
        if (k < f->budgets && !isinf(f->budget_shares[k]))
            t[k] = f->budget_shares[k] - far * size * price_of(f, mean, k) / price;
    }
    if (p2p_local_solve(problem, w, t, y, &unused) != P2P_OK)
        return INFINITY;
    for (size_t k = 0; k < f->budgets; k++) {
        excess[k] = isinf(f->budget_shares[k]) ? -far * size : y[k] - f->budget_shares[k];
        squares += isinf(f->budget_shares[k]) ? 0 : excess[k] * excess[k];
    }
    return squares < far * size * size ? (size + squares / size) / far : INFINITY;
}

p2pi_evidence
p2pi_local_evidence(p2p_problem *problem, const double *mean, const double *x, double residual, double *work,
                    p2p_vec excess)
{
    p2pi_evidence out = { .weight = 1, .value = NAN, .spread = residual * residual, .rounding = INFINITY };

    p2p_vec_zero(excess);
    if (largest_price(p2p_local_table(problem), mean) > 0)
        out.rounding = probe(problem, mean, x, work, excess.data);
    return out;
}

/*
 * Solve the local problem without the prices. It may then have no minimum, so a proximal term ties each use to x, with
 * the weight at which the price would move it by its own size. The shared entries are tied as in `probe`. If the
 * solver fails, the whole use counts.
 */
void
p2pi_local_find_changes(p2p_problem *problem, const double *mean, const double *x, p2pi_budget_floors least,
                        double *work, p2pi_budget_sums *budgets)
{
    const p2p_coupled_definition *f = p2p_local_table(problem);
    double *w = work, *t = w + f->dim, *y = t + f->dim, cost = 0, unused;
    const double length = size_of(x + f->budgets, x + f->budgets, f->shared_count);

    if (f->budgets == 0 || least.use == 0)
        return;
    for (size_t k = 0; k < f->dim; k++) {
        w[k] = k < f->budgets + f->shared_count ? cost / (length * length) : 0;
        t[k] = y[k] = x[k];
        if (k < f->budgets) {
            const p2pi_budget_floors own = p2pi_budget_floors_of(least, k);
            const double price = fmax(fabs(mean[k]), own.price), size = fmax(fabs(x[k]), own.use);

            w[k] = price / size;
            cost = fmax(cost, price * size);
        }
    }
    const bool is_solved = p2p_local_solve(problem, w, t, y, &unused) == P2P_OK;

    for (size_t k = 0; k < f->budgets; k++)
        budgets[k].change = is_solved ? fabs(y[k] - x[k]) : fabs(x[k]);
}

p2pi_bound
p2pi_local_bound(const p2pi_evidence *evidence, double of_budgets)
{
    const double norm = hypot(sqrt(evidence->spread), of_budgets);

    return (p2pi_bound){ .error = isfinite(norm) ? norm : NAN, .limit = INFINITY, .goal = RESIDUAL_GOAL };
}

/*
 * Fails if p'excess is positive beyond rounding error. Some budget is then missed by at least p'excess / |p|_1; the
 * message names the one with the largest term, which unlike its price does not depend on the units.
 */
p2p_status
p2pi_local_feasibility(const p2p_problem *problem, const double *mean, const p2pi_evidence *evidence,
                       const double *excess)
{
    const p2p_coupled_definition *f = p2p_local_table(problem);
    size_t worst = 0;
    double sum = 0, prices = 0;

    for (size_t k = 0; k < f->budgets; k++) {
        sum += price_of(f, mean, k) * excess[k];
        prices += fabs(price_of(f, mean, k));
        if (price_of(f, mean, k) * excess[k] > price_of(f, mean, worst) * excess[worst])
            worst = k;
    }
    if (!(sum > evidence->rounding * largest_price(f, mean)))
        return P2P_OK;
    return p2p_fail(P2P_EDIVERGED, "budget %zu cannot be met%s: the nodes miss %s by at least %.3g; %s the shares",
                    worst, f->budgets > 1 ? " together with the others" : "", f->budgets > 1 ? "a budget" : "it",
                    sum / prices, mean[worst] > 0 ? "raise" : "lower");
}
