/*
 * The components of a partition count their rounds at different speeds, but an edge is restored in one round at both
 * ends. The faster component would have to wait until the slower one has computed all rounds between. PROTOCOL.md: "A
 * failure and a return".
 *
 * Skipped rounds. When a partition ends, the component with fewer rounds continues at the round at which the other one
 * waits for it. All nodes of the component must skip after the same round. The skip is flooded one graph diameter
 * ahead, so that every node has it by then. The earlier of two skips cancels the later one.
 *
 * If the aggregator tolerates f Byzantine nodes, a node follows a skip only if more than f of its neighbours wait for
 * it at the named round or later. The other nodes drop a node that does not follow, and it rejoins by itself.
 */
#ifndef P2PI_ROUND_SKIP_H
#define P2PI_ROUND_SKIP_H

#include "core/node/common/outbox.h"

typedef struct p2pi_round_skip p2pi_round_skip;

p2pi_round_skip *p2pi_round_skip_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/** Note the round of a DROPPED message or a heartbeat. */
void p2pi_round_skip_note(p2pi_round_skip *self, const p2pi_node_message *message);
/**
 * Returns false if the node is alone, and the round of this neighbour still lacks its confirmation. The node must
 * then not ask for a restore round, because the neighbour would wait in vain and quarantine it.
 */
bool p2pi_round_skip_can_reach(const p2pi_round_skip *self, size_t i);
/** Returns true if f + 1 absent neighbours have reached their restore rounds, so that they wait for this node. */
bool p2pi_round_skip_is_awaited(const p2pi_round_skip *self);
/** Returns true if a node without live neighbours may continue at this round. */
bool p2pi_round_skip_allows(const p2pi_round_skip *self, uint32_t to);
/** The restore round to aim at: `next`, the earliest one, or a much later one if at most f neighbours are near it. */
uint32_t p2pi_round_skip_goal(const p2pi_round_skip *self, uint32_t next);
/** Schedule a skip to a later round, if it is far enough ahead. */
void p2pi_round_skip_propose(p2pi_round_skip *self, uint32_t to);
/** Process a SKIP message. */
p2pi_change p2pi_round_skip_take(p2pi_round_skip *self, const p2pi_node_message *message);
/** Send the skip to a neighbour that has rejoined. */
void p2pi_round_skip_repeat(p2pi_round_skip *self, size_t i);
/** Call this before each round. Returns the round at which the node continues. */
uint32_t p2pi_round_skip_round(p2pi_round_skip *self);
/** The round to which a neighbour will skip; 0: none. */
uint32_t p2pi_round_skip_target(const p2pi_round_skip *self, size_t i);
/** Returns true if the neighbour is further ahead than a node of this component can be. */
bool p2pi_round_skip_is_apart(const p2pi_round_skip *self, size_t i);

#endif
