/*
 * A program may need a number that is equal at all nodes, such as a mean loss on which it decides to stop. Gossip
 * would give each node a slightly different value.
 *
 * Means of a few numbers over the swarm (p2p_node_mean). Each node floods its contribution, and adds up all
 * contributions in ascending order, so the results are bitwise identical. The means are numbered. A node begins a
 * mean only when it has the previous one, so two contributions of each node are stored. A node that has missed means
 * continues with the newest number.
 *
 * If the aggregator tolerates f Byzantine nodes, the graph must be complete, because forwarded numbers could be
 * forged. The f lowest and the f highest values are left out. After round-timeout, f contributions may be missing.
 *
 * A blocking mean (p2p_node_wait_mean) has a position, which increases with each hop of the run. It uses only the
 * contributions of this position. A node that has passed the position contributes at a later one, so no node waits for
 * ever. Other means have position 0.
 *
 * A MEAN message has these bytes for each contribution: rank (4), number (4), position (8), count (2), 1 if the sender
 * has finished that mean (2), the values (8 each). An empty message asks for all contributions again.
 */
#ifndef P2PI_MEANS_H
#define P2PI_MEANS_H

#include "core/node/common/outbox.h"

typedef struct p2pi_means p2pi_means;

p2pi_means *p2pi_means_new(const p2pi_node_state *node, p2pi_outbox *outbox);
void p2pi_means_free(p2pi_means *self);

/** As p2p_node_mean. */
p2p_status p2pi_means_get(p2pi_means *self, uint64_t position, double *values, size_t count);
/** As p2p_node_mean_has. */
bool p2pi_means_has(const p2pi_means *self, size_t rank);
/**
 * Returns true if the program is blocked at this position, and contributions are missing. A neighbour whose
 * contribution is missing then counts as holding up the round. A node that is not blocked abstains instead.
 */
bool p2pi_means_blocks(const p2pi_means *self, uint64_t position);
/** Returns true if a blocking mean of any node has lacked contributions for the time between two ticks. */
bool p2pi_means_is_overdue(const p2pi_means *self);
/** Returns true if a neighbour takes part, and has not contributed to the current mean. */
bool p2pi_means_lacks(const p2pi_means *self, size_t i);
/** Release the nodes that are blocked before this position. */
void p2pi_means_abstain(p2pi_means *self, uint64_t position);
/** Process a MEAN message. P2P_EPROTO, P2P_ENOMEM. */
p2p_status p2pi_means_take(p2pi_means *self, const p2pi_node_message *message);
/** Send new contributions, on average with at least `pause` seconds between two messages. */
void p2pi_means_send(p2pi_means *self, double pause);
/** Send all contributions again, so that a neighbour that rejoins learns the current number. */
void p2pi_means_repeat(p2pi_means *self);
/** If a mean is incomplete since the last tick, ask the neighbours to repeat their messages. */
void p2pi_means_tick(p2pi_means *self);

#endif
