/*
 * Automatic parameter tuning. A method's formulas are worst-case bounds, so the search multiplies their values by
 * trial factors, runs the method on a surrogate problem, and keeps the factors that converge fastest. If it finds no
 * improvement, it verifies that the formulas' step size is stable and reduces it otherwise.
 */
#ifndef P2PI_SEARCH_H
#define P2PI_SEARCH_H

#include "core/search/factors.h"

/**
 * Find the factors for p2pi_factors_multiply. The search is deterministic, and calls no function of config->problem.
 *
 * @param config   of the engine, with the topology's properties and the agreed L and mu.
 * @param diagonal maximum of p2pi_problem_diagonal over the nodes.
 * @param out      P2PI_FORMULAS if the search does not apply, costs too much, or finds nothing clearly better.
 * @return P2P_OK; P2P_ENOMEM; P2P_ENOTSUP if the method diverges with every step size; the error of a wrong option.
 */
p2p_status p2pi_search(const p2pi_engine_config *config, double diagonal, p2pi_factors *out);

#endif
