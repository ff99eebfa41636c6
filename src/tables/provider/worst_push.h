/*
 * Searches for the direction of the `worst` attack, in which the attackers send the longest gradient that cgc does
 * not clip. A constant bias (the push) moves the model to the point where the honest gradients balance it. They are
 * longer there, which in turn lets a longer push through. From several initial points, the search alternates between
 * finding that equilibrium and turning the push towards a higher loss.
 *
 * The result is only a local maximum, so it does not bound the error.
 */
#ifndef P2PI_WORST_PUSH_H
#define P2PI_WORST_PUSH_H

#include "core/aggregate/column_precond.h"

#include <p2popt/internal/objective.h>

/** The search needs dense Hessians. */
enum { P2PI_WORST_DIM = 1000 };

/**
 * @param honest    the objective without the attackers. Its weights average 1 over all `nodes`.
 * @param tolerated the f with which steep sites scale their gradients (steepness.h), or 0 if they do not.
 * @param precond   NULL if the aggregator uses only the Euclidean norm.
 * @param optimum   the minimiser of the honest objective.
 * @param push      receives the unit direction in which the attackers pull the model.
 * @return P2P_OK; P2P_ENOMEM; an error of one of the problems.
 */
p2p_status p2pi_worst_push(const p2p_objective *honest, size_t nodes, size_t tolerated,
                           const p2pi_column_precond *precond, const double *optimum, double *push);

#endif
