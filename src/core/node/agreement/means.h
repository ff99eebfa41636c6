/*
 * Exact averaging of a few numbers over the swarm (p2p_node_mean). An application may need a value that is identical
 * at all nodes, such as a mean loss on which to base a stopping decision, whereas gossip would give each node a
 * slightly different one. This is an all-gather by flooding: every node collects all contributions and sums them in
 * sorted order, so the results are bitwise identical.
 *
 * Means have sequence numbers. A node starts a mean only after completing the previous one, so two slots per node
 * suffice. A node that has missed some means jumps to the latest number.
 *
 * If f > 0 Byzantine nodes are tolerated, the graph must be complete, because forwarded values could be forged. The
 * result is a trimmed mean without the f lowest and f highest values, and up to f contributions may be missing after
 * round-timeout.
 *
 * A blocking mean (p2p_node_wait_mean) is tagged with a position, a logical time that increases with every hop, and
 * includes only contributions with the same position. To prevent deadlock, a node that has passed that position still
 * contributes, either with a later position or with an explicit abstention. This completes the mean without affecting
 * its value. Non-blocking means have position 0.
 *
 * A MEAN message is a sequence of contributions, each with these fields (sizes in bytes): rank (4), sequence number
 * (4), position (8), count (2), 1 if the sender has finished that mean (2), and the values (8 each). An empty message
 * requests retransmission of all contributions.
 */
#ifndef P2PI_MEANS_H
#define P2PI_MEANS_H

#include "core/node/common/outbox.h"

typedef struct p2pi_means p2pi_means;

p2pi_means *p2pi_means_new(const p2pi_node_state *node, p2pi_outbox *outbox);
void p2pi_means_free(p2pi_means *self);

/** Implements p2p_node_mean: start or poll a mean. Returns P2P_EAGAIN while it is incomplete. */
p2p_status p2pi_means_get(p2pi_means *self, uint64_t position, double *values, size_t count);
/** Implements p2p_node_mean_has. */
bool p2pi_means_has(const p2pi_means *self, size_t rank);
/**
 * Returns true if the application is blocked in an incomplete mean at this position. Neighbours that have not
 * contributed then count as delaying the round. A node that is not blocked abstains instead.
 */
bool p2pi_means_blocks(const p2pi_means *self, uint64_t position);
/**
 * Returns true if a blocking mean, including one from which this node abstains, has been incomplete for a full tick
 * interval.
 */
bool p2pi_means_is_overdue(const p2pi_means *self);
/** Returns true if a neighbour should contribute to the current mean, but has not yet done so. */
bool p2pi_means_lacks(const p2pi_means *self, size_t i);
/** Abstain from a mean in which other nodes are blocked at an earlier position, so that they can continue. */
void p2pi_means_abstain(p2pi_means *self, uint64_t position);
/** Process a MEAN message. Fails with P2P_EPROTO or P2P_ENOMEM. */
p2p_status p2pi_means_take(p2pi_means *self, const p2pi_node_message *message);
/** Send queued contributions. Unless `is_urgent` is set, they stay queued for a neighbour without tokens (outbox.h). */
void p2pi_means_send(p2pi_means *self, bool is_urgent);
/** Queue all contributions again, for example so that a rejoining neighbour learns the current sequence number. */
void p2pi_means_repeat(p2pi_means *self);
/** Request retransmission if the current mean has been incomplete since the previous tick. */
void p2pi_means_tick(p2pi_means *self);

#endif
