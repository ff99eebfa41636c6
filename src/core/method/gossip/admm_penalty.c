/*
 * Chooses ADMM's initial penalty to match the units of the problem (admm_penalty.h). The local problem minimises the
 * node's cost plus a quadratic term of weight w that pulls x towards a target t. As w decreases, the solution moves
 * from the target to the node's own optimum. It moves fastest where w is about the curvature of the cost, and the
 * search finds that w by solving the problem once for each power of ten.
 */
#include "core/method/gossip/admm_penalty.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>
#include <stdbool.h>
#include <string.h>

enum { DECADES = 30 }; /* the weights are 1e30 to 1e-30 */

/* Offsets that rank the kinds of target, so that the maxima come only from the best kind found in the swarm. */
enum { DISTANT_POINT = 100, END_OF_SET = 200, USUAL_TARGET = 300 };

static const double distant = 1e12;

typedef struct {
    p2p_problem *problem;
    const p2p_coupled_definition *f;
    size_t first, count;
    double *w, *t, *x, *last; /* last: the result of the last successful call */
} weight_search;

static p2p_view
block_of(const weight_search *s, const double *x)
{
    return (p2p_view){ x + s->first, s->count, P2P_F64 };
}

/* Solve with this weight. Returns the distance from the previous solution, or NaN if the solver failed. */
static double
move_to(weight_search *s, double weight)
{
    const size_t bytes = s->f->dim * sizeof *s->x;
    double distance, unused;

    for (size_t k = 0; k < s->f->budgets + s->f->shared_count; k++)
        s->w[k] = weight;
    memcpy(s->x, s->last, bytes);
    if (p2p_local_solve(s->problem, s->w, s->t, s->x, &unused) != P2P_OK)
        return NAN;
    distance = p2p_vec_distance(block_of(s, s->x), block_of(s, s->last));
    memcpy(s->last, s->x, bytes);
    return distance;
}

/* Whether after / before is 10, to within 20 %. */
static bool
is_tenfold(double before, double after)
{
    return 8 * before < after && after < 12 * before;
}

/*
 * Returns log10 of the weight, or NaN if the solution never moves or never stops moving. Solvers are inaccurate at
 * extreme weights, so the first peak after two regular tenfold rises is used, and the largest move only if there are
 * no such rises.
 *
 * For a large w the move is proportional to 1 / w, hence the tenfold rises. A peak is located by averaging the
 * exponents of the last three moves, weighted by their lengths. A largest move that is negligible relative to the
 * solution gives no result.
 */
static double
find_peak(weight_search *s)
{
    double older = 0, old = 0, largest = 0, at_largest = NAN;
    bool has_point = false, has_risen = false;

    for (int j = DECADES; j >= -DECADES; j--) {
        const double move = move_to(s, pow(10, j));

        if (!isfinite(move) || !has_point) {
            has_point |= isfinite(move);
            continue;
        }
        if (has_risen && move < old)
            return j + 0.5 + (2 * older + old) / (older + old + move);
        has_risen |= is_tenfold(older, old) && is_tenfold(old, move);
        if (move > largest)
            at_largest = move > 1e-3 * p2p_vec_norm2(block_of(s, s->last)) ? j + 0.5 : NAN;
        largest = fmax(largest, move);
        older = old;
        old = move;
    }
    return has_risen ? NAN : at_largest;
}

/* Encodes log10 of a weight with both signs, so that max-consensus finds the largest and the smallest proposal. */
static p2pi_admm_weight
weight_of(double logarithm, int kind)
{
    return isnan(logarithm) ? (p2pi_admm_weight){ 0, 0 } : (p2pi_admm_weight){ kind + logarithm, kind - logarithm };
}

/*
 * Search with a different target: the feasible point nearest to a distant one. The largest weight makes the solver
 * act as a projection, and a result far short of the target shows that a bound was reached.
 */
static p2pi_admm_weight
find_from_afar(weight_search *s, double target)
{
    int kind;

    for (size_t k = s->first; k < s->first + s->count; k++)
        s->t[k] = target;
    if (isnan(move_to(s, pow(10, DECADES))))
        return weight_of(NAN, 0);
    memcpy(s->t + s->first, s->last + s->first, s->count * sizeof *s->t);
    kind = p2p_vec_norminf(block_of(s, s->t)) < distant / 2 ? END_OF_SET : DISTANT_POINT;
    return weight_of(find_peak(s), kind);
}

static weight_search
begin_search(p2p_problem *problem, size_t first, size_t count, double *work)
{
    const p2p_coupled_definition *f = p2p_local_table(problem);

    memset(work, 0, P2PI_ADMM_SEARCH_WORK * f->dim * sizeof *work);
    return (weight_search){ .problem = problem,
                            .f = f,
                            .first = first,
                            .count = count,
                            .w = work,
                            .t = work + f->dim,
                            .x = work + 2 * f->dim,
                            .last = work + 3 * f->dim };
}

/*
 * The usual target is the node's budget share, or 0. It gives no result if that is already the node's optimum, as for
 * an idle generator, so distant targets are tried next.
 */
p2pi_admm_weight
p2pi_admm_find_weight(p2p_problem *problem, size_t first, size_t count, double *work)
{
    weight_search s = begin_search(problem, first, count, work);
    p2pi_admm_weight found = { 0, 0 };

    if (count == 0)
        return found;
    for (size_t k = 0; k < s.f->budgets; k++)
        s.t[k] = isinf(s.f->budget_shares[k]) ? 0 : s.f->budget_shares[k];
    found = weight_of(find_peak(&s), USUAL_TARGET);
    for (int sign = 1; sign >= -1 && found.above == 0; sign -= 2)
        found = find_from_afar(&s, sign * distant);
    return found;
}

p2pi_admm_weight
p2pi_admm_known_weight(double w)
{
    return weight_of(log10(w), USUAL_TARGET);
}

/* Returns the geometric mean of the largest and the smallest proposed weight. The offsets for the kind cancel. */
double
p2pi_admm_agreed_weight(const p2pi_admm_weight *maxima)
{
    return pow(10, (maxima->above - maxima->below) / 2);
}

/* ---- the length */

/* A magnitude below this fraction of another may be a zero with the errors of the solver. Chosen empirically. */
static const double zero_share = 1e-9;
/* A share is mostly a base load if x moves by less than this fraction of it. As P2PI_NARROW_SPAN. */
static const double narrow_share = 0.01;

/*
 * Returns the smaller of two lengths, of which 0 means none. If they are extremely far apart, either the small one is
 * noise or the large one is an outlier. Neither can then be used, and the result is at most 1.
 */
double
p2pi_admm_least_length(double a, double b)
{
    const double small = fmin(a, b), large = fmax(a, b);

    if (small == 0)
        return large;
    return small >= zero_share * large ? small : fmin(large, 1);
}

/*
 * Shares that are mostly a base load would make every price look negligible, so that the penalty never adapts. The
 * length is therefore limited by the distance that the cost pulls x from the shares, unless that is about 0.
 * Test: test_a_base_load_does_not_loosen_a_budget.
 */
static double
without_base_load(weight_search s, double w, double length)
{
    double distance = 0;

    for (size_t k = 0; k < s.f->budgets; k++)
        s.t[k] = isinf(s.f->budget_shares[k]) ? 0 : s.f->budget_shares[k];
    if (isnan(move_to(&s, w)))
        return length;
    for (size_t k = 0; k < s.f->budgets; k++)
        distance = fmax(distance, fabs(s.last[k] - s.t[k]));
    return distance >= zero_share * length ? fmin(length, distance / narrow_share) : length;
}

/*
 * A relative residual means nothing for an entry that tends to 0, so the convergence test needs a magnitude that
 * counts as negligible. It comes from the solution for the target 0, which depends on no iterate. Taking the minimum
 * over the entries, the shares and two calls means that a huge number cannot loosen the test, whether it is in the
 * data or a wrong answer of the solver.
 */
double
p2pi_admm_find_length(p2p_problem *problem, size_t first, size_t count, double w, double *work)
{
    double largest = INFINITY, length = INFINITY, share = INFINITY;

    for (size_t k = first; k < first + count && k < p2p_local_table(problem)->budgets; k++)
        if (p2p_local_table(problem)->budget_shares[k] != 0)
            share = fmin(share, fabs(p2p_local_table(problem)->budget_shares[k]));
    for (int call = 0; call < 2 && count > 0; call++) {
        weight_search s = begin_search(problem, first, count, work);

        move_to(&s, w);
        largest = fmin(largest, p2p_vec_norminf(block_of(&s, s.last)));
        for (size_t k = first; k < first + count; k++)
            length = fmin(length, p2pi_admm_least_length(fabs(s.last[k]), largest));
    }
    if (count == 0 || largest == 0)
        return 0;
    if (isinf(share))
        return length;
    length = fmin(share, p2pi_admm_least_length(length, share));
    return without_base_load(begin_search(problem, first, count, work), w, length);
}

double
p2pi_admm_price_penalty(double w)
{
    return 1 / (3 * w);
}
