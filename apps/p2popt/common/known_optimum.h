/* The --optimum option, which selects the reference solution against which a run is measured. */
#ifndef KNOWN_OPTIMUM_H
#define KNOWN_OPTIMUM_H

#include <p2popt/internal/all.h>

/**
 * Set the solution of an objective, if it can be found.
 *
 * @param wish "none"; "auto": the installed optimum of sample data, else that of the solver if it is unique and cheap
 *             against a run of the swarm; "solve": that of the solver; otherwise a .npy file.
 * @return P2P_OK; the errors of a file, or with "solve" those of the solver.
 */
p2p_status known_optimum(const char *wish, const p2p_swarm *swarm, p2p_objective *f);

/** As known_optimum, for a command that makes many runs. The cost of the solver then does not count. */
p2p_status known_optimum_for_trials(const char *wish, const p2p_swarm *swarm, p2p_objective *f);

/** Set the solution again after a node was excluded. Only the solver can find it. */
void known_optimum_renew(const char *wish, const p2p_swarm *swarm, p2p_objective *f);

#endif
