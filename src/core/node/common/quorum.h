/*
 * A robust aggregator protects only the vectors. One Byzantine neighbour could still end or hold up a run with
 * control messages. PROTOCOL.md: "Byzantine nodes".
 *
 * Rules for all messages if the aggregator tolerates f Byzantine nodes (p2popt-swarm(5), CONTROL MESSAGES):
 *
 *   - A claim that concerns more than its sender counts only if f + 1 members make it.
 *   - A node waits only for a limited time if at most f neighbours are missing. stalls.h has this rule for the rounds.
 *
 * Here f is p2pi_max_faulty(node). With f = 0, one message suffices, and these rules end no wait.
 *
 * node->tolerated is equal at all nodes. p2pi_max_faulty differs from it only at a node with one neighbour, where it is 0.
 *
 *   - Use `tolerated` if all nodes must decide equally: to choose a protocol, or the messages that are valid. Also use
 *     it to count among all nodes of the swarm. The worker of a star must use the same protocol as its root.
 *   - Use p2pi_max_faulty to count the neighbours that confirm a claim, or that are missing. A node with one neighbour
 *     would never get f + 1 confirmations, and cannot go on without that neighbour.
 */
#ifndef P2PI_QUORUM_H
#define P2PI_QUORUM_H

#include "core/node/common/node_state.h"

/** The largest value that f + 1 of the values reach; -INFINITY if there are too few. The values are reordered. */
double p2pi_quorum_value(const p2pi_node_state *node, double *values, size_t count);

/** Log that a claim of a neighbour is ignored, once for each kind of message. The text is a noun phrase. */
void p2pi_quorum_ignore(const p2pi_node_state *node, size_t i, p2pi_kind kind, const char *format, ...)
    P2P_PRINTF(4, 5);
/** Log once that a neighbour has held up a hop for `seconds`. */
void p2pi_quorum_delayed(const p2pi_node_state *node, size_t i, double seconds);

/** Returns true if min-nodes or seats let the swarm begin without some nodes. */
bool p2pi_quorum_allows_latecomers(const p2pi_node_state *node);
/** Number of handshakes that a node can do without: at most f, and as many as min-nodes allows. */
size_t p2pi_quorum_dispensable(const p2pi_node_state *node);

/**
 * Before the rounds: returns true if the node must continue to wait for `missing` neighbours. Call this at each tick.
 * The limit for the last f is connect-timeout, or twice max-round-timeout if min-nodes allows latecomers.
 *
 * @param since the start of the wait. The function moves it while none or more than f are missing.
 */
bool p2pi_quorum_waits(const p2pi_node_state *node, size_t missing, double *since);

/** Returns true if the swarm begins without the neighbour, because it joins later, has ended or is quarantined. */
bool p2pi_quorum_excuses(const p2pi_node_state *node, size_t i);
/** Returns true if the neighbour is not excused, and its handshake is complete. With f = 0, all handshakes are needed. */
bool p2pi_quorum_includes(const p2pi_node_state *node, size_t i);

#endif
