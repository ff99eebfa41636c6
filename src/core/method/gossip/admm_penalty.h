/*
 * The first penalty of admm, in the units of the problem. If the weight w of the local problem falls, its solution moves
 * from the target to the optimum of the node. Each node finds the w at which it moves most, which is about the curvature
 * of its cost. The swarm takes the geometric mean of the largest and the smallest result.
 */
#ifndef P2PI_ADMM_PENALTY_H
#define P2PI_ADMM_PENALTY_H

#include <p2popt/local.h>

/** Numbers whose maxima over the nodes give the weight. Zeros: the node has no result. */
typedef struct {
    double above, below;
} p2pi_admm_weight;

/** Doubles of `work` for each entry of the own x. */
enum { P2PI_ADMM_SEARCH_WORK = 4 };

/** Search the weight for `count` entries of x, from `first`. Failed calls of the solver are ignored. */
p2pi_admm_weight p2pi_admm_find_weight(p2p_problem *problem, size_t first, size_t count, double *work);
p2pi_admm_weight p2pi_admm_known_weight(double w);
/** Returns 1 if no node has a result, because the costs then have no scale. */
double p2pi_admm_agreed_weight(const p2pi_admm_weight *maxima);

/** A price has about three couplings, and w is the inverse of the sum of their penalties. It is its own inverse. */
double p2pi_admm_price_penalty(double w);

#endif
