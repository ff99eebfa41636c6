/* Builds the global objective for commands that run all nodes on this machine. */
#ifndef LOCAL_OBJECTIVE_H
#define LOCAL_OBJECTIVE_H

#include <p2popt/internal/all.h>

/** Read the data named in the configuration once, and print advice about them. is_byzantine: nodes to exclude. */
p2p_status local_objective_new(p2p_objective **out, const p2p_swarm *swarm, size_t nodes,
                               const unsigned char *is_byzantine);

/** The problem of one node of the mean. All nodes have its spec, flags and layers. */
p2p_problem *local_objective_first(const p2p_objective *self);
bool local_objective_is_vi(const p2p_objective *self);

/** As p2p_objective_solve, and shows the progress. Only the limits of the config count. */
p2p_status local_objective_solve(p2p_objective *self, p2p_solver_config limits, double *x, p2p_solver_result *result);
/** Returns a static warning if an unpenalised regression has no minimiser, and otherwise NULL. */
const char *local_objective_warning(p2p_objective *self, const double *x);

#endif
