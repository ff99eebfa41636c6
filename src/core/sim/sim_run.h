/* Runs the state machines of all nodes on the simulated network, with one thread and a virtual clock. */
#ifndef P2PI_SIM_RUN_H
#define P2PI_SIM_RUN_H

#include "core/node/protocol/machine.h"
#include "core/transport/sim/sim_network.h"

typedef struct p2pi_sim_run p2pi_sim_run;

/** Makes the problem of a node; see p2p_swarm_run. */
typedef p2p_status p2pi_problem_of(void *user, size_t rank, p2p_problem **out);
/** Invoke this application callback and validate its result. */
p2p_status p2pi_problem_from(p2pi_problem_of *problem_of, void *user, size_t rank, p2p_problem **out);
/** Build the layout of a swarm in one process, whose default graph suits the problem. *first is that of node 0. */
p2p_status p2pi_layout_in_process(const p2p_node_config *config, p2pi_problem_of *problem_of, p2p_problem **first);
/** The status of a node, with its message. The failure of a Byzantine node does not count. */
p2p_status p2pi_honest_status(const p2pi_machine *machine);

/** details: may be NULL. stop: not 0 asks every node to stop; NULL: never. */
p2p_status p2pi_sim_run_new_detailed(p2pi_sim_run **out, const p2p_node_config *config,
                                     const p2p_node_details *details, const p2p_sim_links *links,
                                     p2pi_problem_of *problem_of, const volatile int *stop);
p2p_status p2pi_sim_run_new(p2pi_sim_run **out, const p2p_node_config *config, const p2p_sim_links *links,
                            p2pi_problem_of *problem_of, const volatile int *stop);
void p2pi_sim_run_destroy(p2pi_sim_run **self);

/** Process one event. Returns false if all present nodes have ended, or if no event is left. */
bool p2pi_sim_run_step(p2pi_sim_run *self);
/** The node of the last event. */
size_t p2pi_sim_run_last(const p2pi_sim_run *self);
/** The first failure, if any; the message is set. */
p2p_status p2pi_sim_run_status(const p2pi_sim_run *self);

/** A node, or NULL while it is killed. */
p2pi_machine *p2pi_sim_run_machine(p2pi_sim_run *self, size_t rank);
p2pi_sim *p2pi_sim_run_network(const p2pi_sim_run *self);

/** Multiply the computing time of a node, and set its clock ahead by whole seconds. `ahead` must never decrease. */
void p2pi_sim_run_pace(p2pi_sim_run *self, size_t rank, double slowdown, double ahead);
/** End a node as SIGKILL would. */
void p2pi_sim_run_kill(p2pi_sim_run *self, size_t rank);
/** Restart a killed node, from its newest checkpoint if it has any. */
p2p_status p2pi_sim_run_revive(p2pi_sim_run *self, size_t rank);

/** As p2p_simulator_node, with further settings, which may be NULL. */
p2p_status p2pi_simulator_node(p2p_simulator *self, p2p_node **out, const p2p_node_config *config,
                               const p2p_node_details *details);

#endif
