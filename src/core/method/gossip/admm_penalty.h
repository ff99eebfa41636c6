/*
 * Chooses ADMM's initial penalty to match the units of the problem. As the weight w of the local problem decreases,
 * its solution moves from the target to the node's own optimum. Each node finds the w at which it moves fastest,
 * which approximates the curvature of its cost, and the swarm uses the geometric mean of the largest and smallest
 * results.
 */
#ifndef P2PI_ADMM_PENALTY_H
#define P2PI_ADMM_PENALTY_H

#include <p2popt/coupled.h>

/** An offset plus and minus log10(w), so that a max-reduction yields both extremes. Zeros mean no result. */
typedef struct {
    double above, below;
} p2pi_admm_weight;

/** Doubles of `work` needed per entry of the local x. */
enum { P2PI_ADMM_SEARCH_WORK = 13 };

/** Search for the weight of the `count` entries of x starting at `first`. Failed solver calls are ignored. */
p2pi_admm_weight p2pi_admm_find_weight(p2p_problem *problem, size_t first, size_t count, double *work);
/** Search for the weight of each budget. `units` is scratch for one number per budget. */
void p2pi_admm_find_budget_weights(p2p_problem *problem, p2pi_admm_weight *out, double *units, double *work);
p2pi_admm_weight p2pi_admm_known_weight(double w);
/** Returns true if a received weight could be the result of searches. */
bool p2pi_admm_weight_is_valid(const p2pi_admm_weight *self);
/** Returns true if two weights are too far apart for one penalty. */
bool p2pi_admm_weights_differ(double a, double b);
/** Returns 1 if no node has a result, because the costs then have no scale. */
double p2pi_admm_agreed_weight(const p2pi_admm_weight *maxima);

/**
 * Returns the smallest usual magnitude of these entries of x, or 0 if there is none. w is the solver's weight. Both
 * refer to the `units` of the budgets, unless these are NULL.
 */
double p2pi_admm_find_length(p2p_problem *problem, size_t first, size_t count, double w, const double *units,
                             double *work);
double p2pi_admm_least_length(double a, double b);
/**
 * Find the shared entries whose units are so much larger than those of the others that they hardly move at the weight
 * w. Sets `slopes` to the slope of the cost along each such entry, and to 0 for the other shared entries.
 *
 * @param may_search the solver accepts extreme weights.
 */
void p2pi_admm_find_faint_slopes(p2p_problem *problem, double w, bool may_search, double *slopes, double *work);

/** Converts a weight to a price penalty, or back. w is 1 / (sum of penalties), and a price has about three. */
double p2pi_admm_price_penalty(double w);

#endif
