/*
 * The search of the attack `worst`. The attackers send the longest gradient that passes all cuts of cgc. A constant
 * *push* moves the model to the point at which the honest gradients balance it. These are longer there, so a longer push
 * passes. The search repeats two steps from several starts: find that point, and turn the push towards more loss.
 *
 * It finds a local maximum of the error, and thus no bound.
 */
#ifndef P2PI_WORST_PUSH_H
#define P2PI_WORST_PUSH_H

#include "core/aggregate/column_precond.h"

#include <p2popt/unstable/objective.h>

/** The search needs dense Hessians. */
enum { P2PI_WORST_DIM = 1000 };

/**
 * @param honest  the objective without the attackers. Its weights have the mean 1 over all `nodes`.
 * @param tolerated the f with which steep sites scale their gradients (steepness.h). 0: they do not.
 * @param metric  NULL: the aggregator has only the plain length.
 * @param optimum of that objective.
 * @param push    gets the direction in which the attackers pull the model, with the length 1.
 * @return P2P_OK; P2P_ENOMEM; errors of the problems.
 */
p2p_status p2pi_worst_push(const p2p_objective *honest, size_t nodes, size_t tolerated,
                           const p2pi_column_precond *precond, const double *optimum, double *push);

#endif
