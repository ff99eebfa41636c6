/*
 * An explicit per-entry form of a problem's constraints and regulariser: bounds, a 1-norm, and simplex totals. The
 * preconditioner and the convergence checks treat each entry in its own units, so they need to know which bounds are
 * active, and a proximal operator alone does not reveal that.
 *
 * Balls and user-defined proximal operators have no such form. All arrays have one double per entry of x.
 */
#ifndef P2PI_LIMITS_H
#define P2PI_LIMITS_H

#include "core/base/numeric/inline_math.h"
#include "core/problem/problems.h"

/** The entries from .. end - 1 have this sum. */
typedef struct {
    size_t from, end;
    double total;
} p2pi_simplex;

/** Return true if a part of a set, or the whole set, has this form. Most functions below need that. */
bool p2pi_prox_is_preconditionable(const p2pi_prox *prox);
bool p2pi_set_is_preconditionable(const p2p_problem *problem);
/** Returns true for a minimisation with a common gradient whose set has this form. */
bool p2pi_is_preconditionable_minimisation(const p2p_problem *problem);
/** Returns true for such a minimisation without a simplex, so that each entry has limits of its own. */
bool p2pi_is_separable_minimisation(const p2p_problem *problem);
/** Get the next simplex. *part is 0 at first. Returns false after the last one. */
bool p2pi_next_simplex(const p2p_problem *problem, size_t *part, p2pi_simplex *out);

/** Returns the limits of entry k of any problem. The bounds are rounded to the problem's element type. */
static inline __attribute__((always_inline)) p2pi_limits
p2pi_limits_of(const p2p_problem *problem, size_t k)
{
    const p2pi_domain *domain = &problem->domain;

    if (!domain->active)
        return (p2pi_limits){ -INFINITY, INFINITY, 0 };
    p2pi_limits limits = p2pi_domain_part_at(domain, k)->limits;

    if (domain->lower != NULL) {
        limits.lower = p2pi_fmax(limits.lower, domain->lower[k]);
        limits.upper = p2pi_fmin(limits.upper, domain->upper[k]);
    }
    if (problem->type == P2P_F32) {
        /* Without `volatile`, gcc 12.2 at -O2 removes both conversions. */
        const volatile float lower = (float)limits.lower, upper = (float)limits.upper;

        limits.lower = lower;
        limits.upper = upper;
    }
    return limits;
}

/** Returns true if x_k lies on a bound, or on the kink of the 1-norm. */
static inline bool
p2pi_is_at_limit(p2pi_limits limits, double x_k)
{
    return x_k <= limits.lower || x_k >= limits.upper || (x_k == 0 && limits.l1 > 0);
}

/** Returns a bound or kink that is at most this far from x_k, and otherwise x_k. */
static inline double
p2pi_limits_snap(p2pi_limits limits, double x_k, double distance)
{
    if (x_k - limits.lower <= distance)
        return limits.lower;
    if (limits.upper - x_k <= distance)
        return limits.upper;
    return limits.l1 > 0 && fabs(x_k) <= distance ? 0 : x_k;
}

/** Returns the distance from x_k to its nearer bound. */
double p2pi_limits_slack(p2pi_limits limits, double x_k);
/** Returns true if x_k is not on a bound, but much nearer to one than to 0. */
bool p2pi_is_next_to_bound(const p2p_problem *problem, size_t k, double x_k);
/** Returns the distance from a limit, relative to |x_k|, that counts as a rounding error. */
double p2pi_limits_rounding(const p2p_problem *problem);
/** Remove the rounding errors by which the entries of each simplex miss their total. */
void p2pi_limits_restore_totals(const p2p_problem *problem, p2p_vec x);
/** Returns the limit of entry k if x_k misses it only by rounding errors, and otherwise x_k. */
double p2pi_limits_fix_entry(const p2p_problem *problem, size_t k, double x_k);
/**
 * Remove the rounding errors by which x misses its set. Unlike a projection, this keeps the digits of small entries.
 */
void p2pi_limits_fix_rounding(const p2p_problem *problem, p2p_vec x);

/** Returns the prox of one entry outside a simplex: soft thresholding, followed by clipping. */
double p2pi_limits_prox_entry(p2pi_limits limits, double step, double y_k);
/** y = argmin r(z) + sum_k (z_k - y_k)^2 / (2 steps[k]). */
void p2pi_limits_prox(const p2p_problem *problem, const double *steps, double *y);
/**
 * Apply this prox to any problem, and return its errors. A ball requires equal steps for its entries, and a
 * user-defined prox for all entries. `work` has the problem's element type.
 */
p2p_status p2pi_prox_with_steps(p2p_problem *problem, const double *steps, double *y, p2p_vec work);
/**
 * Clear held[k] unless x_k lies on a bound or kink, and the gradient g keeps it there. Returns true after a change.
 */
bool p2pi_limits_release(const p2p_problem *problem, const double *x, const double *g, uint8_t *held);

/** Replace each value by the mean over the entries that the prox couples, which need a common step size. */
void p2pi_pool_coupled_entries(const p2p_problem *problem, double *values);

#endif
