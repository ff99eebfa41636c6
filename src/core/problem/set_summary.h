/*
 * A textual summary of a problem's feasible set or regulariser. Nodes compare it, because they would otherwise
 * silently solve different problems if their sets or regularisers differed.
 */
#ifndef P2PI_SET_SUMMARY_H
#define P2PI_SET_SUMMARY_H

#include <p2popt/option.h>
#include <p2popt/problem.h>

/**
 * Call the application's `prox` at a few points, and hash the results. Different functions can have equal hashes.
 * P2P_ENOMEM.
 */
p2p_status p2pi_problem_probe_prox(p2p_problem *self, unsigned long long *out);

/** Write "none", "function prox", or the canonical spec of the set. A product or bounds add a hash. */
void p2pi_problem_set_summary(const p2p_problem *self, p2p_text *out);

#endif
