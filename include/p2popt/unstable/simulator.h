/*
 * Nodes of a program on a simulated network with a virtual clock. Unlike p2p_swarm_run, it accepts nodes with an own loop.
 *
 * Only p2p_simulator_step advances the clock. A function of a node that would wait returns P2P_ETIMEDOUT at once. The
 * program then steps the simulator, and calls the function again. Equal calls give equal results and equal times.
 *
 * One thread at a time may use a simulator and its nodes. A NULL pointer gives P2P_EINVAL.
 */
#ifndef P2POPT_SIMULATOR_H
#define P2POPT_SIMULATOR_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A simulated network with a virtual clock. */
typedef struct p2p_simulator p2p_simulator;

/**
 * Make a network for one swarm.
 *
 * @param latency   seconds of one direction.
 * @param bandwidth bytes per second of each link and direction; 0: no limit.
 * @return P2P_OK; P2P_EINVAL: a number is out of range; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_simulator_new(p2p_simulator **out, size_t nodes, double latency, double bandwidth);
/** Free the network. Its nodes must be destroyed first. */
P2P_API void p2p_simulator_destroy(p2p_simulator **self);

/**
 * Make a node on this network, which the caller owns. It has no socket, file descriptor or background thread.
 *
 * @return as p2p_node_new; P2P_EINVAL also if the rank is in use, or the topology differs from that of earlier nodes.
 */
P2P_API p2p_status p2p_simulator_node(p2p_simulator *self, p2p_node **out, const p2p_node_config *config);

/**
 * Advance the clock to the next event. The node of this event then works until it must wait.
 *
 * @param rank set to the rank of the event.
 * @return P2P_OK; P2P_ETIMEDOUT: no event is left; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_simulator_step(p2p_simulator *self, size_t *rank);
/** Add an event for a rank at a time in seconds, such as the end of a gradient. P2P_EINVAL, P2P_ENOMEM. */
P2P_API p2p_status p2p_simulator_wake(p2p_simulator *self, size_t rank, double time);
/** The virtual time in seconds. It begins at 0. */
P2P_API double p2p_simulator_now(const p2p_simulator *self);

#ifdef __cplusplus
}
#endif
#endif
