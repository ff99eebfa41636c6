/*
 * Chooses ADMM's initial penalty to match the units of the problem (admm_penalty.h). The local problem minimises the
 * node's cost plus a quadratic term of weight w that pulls x towards a target t. As w decreases, the solution moves
 * from the target to the node's own optimum. It moves fastest where w is about the curvature of the cost, and the
 * search finds that w by solving the problem once for each power of ten.
 */
#include "core/method/gossip/admm_penalty.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>
#include <string.h>

enum { DECADES = 30 }; /* the weights are 1e30 to 1e-30 */

/* Offsets that rank the kinds of target, so that the maxima come only from the best kind found in the swarm. */
enum { DISTANT_POINT = 100, END_OF_SET = 200, USUAL_TARGET = 300 };

static const double distant = 1e12;

typedef struct {
    p2p_problem *problem;
    const p2p_coupled_definition *f;
    size_t first, count;
    const double *units;      /* of the budgets, to which the weight refers. NULL: 1 */
    double *w, *t, *x, *last; /* last: the result of the last successful call. x: the one before, after a move */
} weight_search;

/* Follows the moves of the solution, or of one entry, as the weight falls. */
typedef struct {
    double older, old, largest; /* moves */
    double at_largest, at_peak; /* log10 of the weight, or NaN */
    double share;               /* of an entry in the move of its block, at the result */
    double logarithms;          /* the sum of log10 of the moves that are not 0 */
    int moves;                  /* their number */
    bool has_risen;
} peak_finder;

static double
unit_of(const weight_search *s, size_t k)
{
    return s->units != NULL && k < s->f->budgets ? s->units[k] : 1;
}

static p2p_view
block_of(const weight_search *s, const double *x)
{
    return (p2p_view){ x + s->first, s->count, P2P_F64 };
}

/* Solve with this weight. Returns the distance from the previous solution, or NaN if the solver failed. */
static double
move_to(weight_search *s, double weight)
{
    double *solution = s->x, unused;

    for (size_t k = 0; k < s->f->budgets + s->f->shared_count; k++)
        s->w[k] = weight / (unit_of(s, k) * unit_of(s, k));
    memcpy(solution, s->last, s->f->dim * sizeof *solution);
    if (p2p_local_solve(s->problem, s->w, s->t, solution, &unused) != P2P_OK)
        return NAN;
    s->x = s->last;
    s->last = solution;
    return p2p_vec_distance(block_of(s, s->last), block_of(s, s->x));
}

/* Whether after / before is 10, to within 20 %. */
static bool
is_tenfold(double before, double after)
{
    return 8 * before < after && after < 12 * before;
}

static const peak_finder NO_MOVES = { .at_largest = NAN, .at_peak = NAN };

/*
 * Note the move to the weight 10^j, which ends at the distance `size` from 0. Solvers are inaccurate at extreme
 * weights, so the first peak after two regular tenfold rises is used, and the largest move only if there are no such
 * rises.
 *
 * For a large w the move is proportional to 1 / w, hence the tenfold rises. A peak is located by averaging the
 * exponents of the last three moves, weighted by their lengths. A largest move that is negligible relative to the
 * solution gives no result.
 */
static void
note_move(peak_finder *p, int j, double move, double size, double share)
{
    if (!isnan(p->at_peak))
        return;
    if (move > 0) {
        p->logarithms += log10(move);
        p->moves++;
    }
    if (p->has_risen && move < p->old) {
        p->at_peak = j + 0.5 + (2 * p->older + p->old) / (p->older + p->old + move);
        return;
    }
    p->has_risen |= is_tenfold(p->older, p->old) && is_tenfold(p->old, move);
    if (move > p->largest)
        p->at_largest = move > 1e-3 * size ? j + 0.5 : NAN;
    if (move > p->largest || p->has_risen)
        p->share = share;
    p->largest = fmax(p->largest, move);
    p->older = p->old;
    p->old = move;
}

/* Returns log10 of the weight, or NaN if the solution has never moved or never stopped moving. */
static double
peak_of(const peak_finder *p)
{
    return p->has_risen ? p->at_peak : p->at_largest;
}

/*
 * A numerical solver also moves an entry that its bounds fix, which would look like a tiny unit. Such moves are
 * negligible beside the target. If that is 0, they are irregular rounding errors of the other entries, or alike at many
 * weights, whereas real moves have a peak.
 * Tests: test_tight_budgets_are_solved, test_the_noise_of_a_fixed_use_is_no_unit.
 */
static bool
is_noise(const weight_search *s, const peak_finder *p, size_t k)
{
    if (s->t[k] != 0)
        return p->largest < 1e-6 * fabs(s->t[k]);
    if (!p->has_risen && p->largest < 1e-12 * p2p_vec_norm2(block_of(s, s->last)))
        return true;
    return p->moves >= 8 && p->logarithms / p->moves > log10(p->largest / 100);
}

/* Lower the weight until all finders have a peak. There is one for the whole block, or one for each of its entries. */
static void
sweep(weight_search *s, peak_finder *finders, size_t count)
{
    bool has_point = false, is_done = false;

    for (size_t k = 0; k < count; k++)
        finders[k] = NO_MOVES;
    for (int j = DECADES; j >= -DECADES && !is_done; j--) {
        const double move = move_to(s, pow(10, j));

        if (!isfinite(move) || !has_point) {
            has_point |= isfinite(move);
            continue;
        }
        is_done = true;
        for (size_t k = 0; k < count; k++) {
            const double own = count > 1 ? fabs(s->last[k] - s->x[k]) : move;
            const double size = count > 1 ? fabs(s->last[k]) : p2p_vec_norm2(block_of(s, s->last));

            note_move(&finders[k], j, own, size, own / move);
            is_done &= !isnan(finders[k].at_peak);
        }
    }
    for (size_t k = 0; count > 1 && k < count; k++)
        if (is_noise(s, &finders[k], k))
            finders[k] = NO_MOVES;
}

static double
find_peak(weight_search *s)
{
    peak_finder finder;

    sweep(s, &finder, 1);
    return peak_of(&finder);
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

static void
aim_at_shares(weight_search *s)
{
    for (size_t k = 0; k < s->f->budgets; k++)
        s->t[k] = isinf(s->f->budget_shares[k]) ? 0 : s->f->budget_shares[k];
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
    aim_at_shares(&s);
    found = weight_of(find_peak(&s), USUAL_TARGET);
    for (int sign = 1; sign >= -1 && found.above == 0; sign -= 2)
        found = find_from_afar(&s, sign * distant);
    return found;
}

/* With a ratio of 1e4, ADMM takes twice the rounds or fails. Test: test_each_budget_may_have_its_own_units. */
bool
p2pi_admm_weights_differ(double a, double b)
{
    return fmax(a / b, b / a) > 1e3;
}

/*
 * Entries that the feasible set ties together, such as the cores and the bytes of a job, peak at the same weight, and
 * only their shares of the move show their units. Independent entries with equal curvatures look the same. If the
 * shares matter, a second sweep in the supposed units therefore tells the two apart.
 */
void
p2pi_admm_find_budget_weights(p2p_problem *problem, p2pi_admm_weight *out, double *units, double *work)
{
    const size_t budgets = p2p_local_table(problem)->budgets;
    weight_search s = begin_search(problem, 0, budgets, work);
    peak_finder *finders = (peak_finder *)(work + 4 * s.f->dim);
    double least = 1;

    static_assert(sizeof *finders <= (P2PI_ADMM_SEARCH_WORK - 4) * sizeof *work, "a finder fits in the work");
    aim_at_shares(&s);
    sweep(&s, finders, budgets);
    for (size_t k = 0; k < budgets; k++) {
        units[k] = isnan(peak_of(&finders[k])) ? 1 : finders[k].share;
        least = fmin(least, units[k]);
    }
    if (p2pi_admm_weights_differ(1, least * least)) {
        for (size_t k = 0; k < budgets; k++)
            units[k] /= least;
        s.units = units;
        sweep(&s, finders, budgets);
    }
    for (size_t k = 0; k < budgets; k++)
        out[k] = weight_of(peak_of(&finders[k]) - 2 * log10(unit_of(&s, k)), USUAL_TARGET);
}

bool
p2pi_admm_weight_is_valid(const p2pi_admm_weight *self)
{
    if (self->above == 0 && self->below == 0)
        return true;
    return fabs(self->above - USUAL_TARGET) < USUAL_TARGET / 2. &&
           fabs(self->below - USUAL_TARGET) < USUAL_TARGET / 2.;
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

    aim_at_shares(&s);
    if (isnan(move_to(&s, w)))
        return length;
    for (size_t k = 0; k < s.f->budgets; k++)
        distance = fmax(distance, fabs(s.last[k] - s.t[k]) / unit_of(&s, k));
    return distance >= zero_share * length ? fmin(length, distance / narrow_share) : length;
}

/*
 * A relative residual means nothing for an entry that tends to 0, so the convergence test needs a magnitude that
 * counts as negligible. It comes from the solution for the target 0, which depends on no iterate. Taking the minimum
 * over the entries, the shares and two calls means that a huge number cannot loosen the test, whether it is in the
 * data or a wrong answer of the solver.
 */
double
p2pi_admm_find_length(p2p_problem *problem, size_t first, size_t count, double w, const double *units, double *work)
{
    weight_search fresh = begin_search(problem, first, count, work);
    double largest = INFINITY, length = INFINITY, share = INFINITY;

    fresh.units = units;
    for (size_t k = first; k < first + count && k < fresh.f->budgets; k++)
        if (fresh.f->budget_shares[k] != 0)
            share = fmin(share, fabs(fresh.f->budget_shares[k]) / unit_of(&fresh, k));
    for (int call = 0; call < 2 && count > 0; call++) {
        weight_search s = fresh;

        move_to(&s, w);
        for (size_t k = first; k < first + count; k++)
            s.last[k] /= unit_of(&s, k);
        largest = fmin(largest, p2p_vec_norminf(block_of(&s, s.last)));
        for (size_t k = first; k < first + count; k++)
            length = fmin(length, p2pi_admm_least_length(fabs(s.last[k]), largest));
    }
    if (count == 0 || largest == 0)
        return 0;
    if (isinf(share))
        return length;
    return without_base_load(fresh, w, fmin(share, p2pi_admm_least_length(length, share)));
}

/*
 * p2pi_admm_find_length takes such an entry for a zero with errors. Unlike those, it moves in proportion to 1 / w, and
 * it moves far enough to change the cost, which a slope that is itself a rounding error does not.
 * Tests: test_a_large_entry_does_not_hide_the_error_of_a_small_one, test_a_slope_of_rounding_errors_is_no_unit.
 */
void
p2pi_admm_find_faint_slopes(p2p_problem *problem, double w, bool may_search, double *slopes, double *work)
{
    const p2p_coupled_definition *f = p2p_local_table(problem);
    weight_search s = begin_search(problem, f->budgets, f->shared_count, work);
    double *first = work + 4 * f->dim, *second = first + f->dim;
    bool has_faint = false;

    memset(slopes, 0, s.count * sizeof *slopes);
    if (s.count < 2 || isnan(move_to(&s, w)))
        return;
    const double largest = p2p_vec_norminf(block_of(&s, s.last));

    for (size_t k = 0; k < s.count; k++) {
        first[k] = fabs(s.last[s.first + k]);
        has_faint |= first[k] > 0 && first[k] < zero_share * largest;
    }
    if (!has_faint || isnan(move_to(&s, w / 10)))
        return;
    memcpy(second, s.last + s.first, s.count * sizeof *second);
    const bool knows_range = may_search && !isnan(move_to(&s, w * pow(10, -2 * DECADES)));

    for (size_t k = 0; k < s.count; k++) {
        const bool matters = !knows_range || first[k] * fabs(s.last[s.first + k]) >= zero_share * largest * largest;

        if (first[k] < zero_share * largest && is_tenfold(first[k], fabs(second[k])) && matters)
            slopes[k] = w * first[k];
    }
}

double
p2pi_admm_price_penalty(double w)
{
    return 1 / (3 * w);
}
