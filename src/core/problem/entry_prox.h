/* A problem's proximal operator with per-entry step sizes, which lets a solver compensate for the column scales. */
#ifndef P2PI_ENTRY_PROX_H
#define P2PI_ENTRY_PROX_H

#include <p2popt/problem.h>

/** Returns true if the regulariser and the set treat each entry separately. A callback `prox` may join entries. */
bool p2pi_entry_prox_is_separable(const p2p_problem *problem);
/** As p2p_problem_prox for doubles, with steps[k] for entry k. The steps are equal unless the prox is separable. */
p2p_status p2pi_entry_prox(p2p_problem *problem, const double *steps, p2p_vec x);

#endif
