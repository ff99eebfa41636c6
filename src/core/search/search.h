/*
 * The search for automatic parameters. The formulas of a method are bounds for the worst case. The search multiplies
 * their values by factors, runs the method itself on a surrogate of the problem, and keeps the fastest factors. If it
 * finds none, it checks that the step size of the formulas is stable, and reduces it otherwise.
 */
#ifndef P2PI_SEARCH_H
#define P2PI_SEARCH_H

#include "core/search/factors.h"

/**
 * Find the factors for p2pi_factors_multiply. The search is deterministic, and calls no function of config->problem.
 *
 * @param config   of the engine, with figures and with the agreed L and mu.
 * @param diagonal maximum of p2pi_problem_diagonal over the nodes.
 * @param out      P2PI_FORMULAS if the search does not apply, costs too much, or finds nothing clearly better.
 * @return P2P_OK; P2P_ENOMEM; P2P_ENOTSUP if the method diverges with every step size; the error of a wrong option.
 */
p2p_status p2pi_search(const p2pi_engine_config *config, double diagonal, p2pi_factors *out);

#endif
