/*
 * Pairwise exchanges, for methods without common rounds. In each of its rounds, a node sends its vector to one
 * neighbour in a request. The neighbour moves towards the vector and replies with its displacement. The first node
 * then moves by the opposite displacement. No node waits for a slow neighbour:
 *
 *   - A node sends its next request if the last reply is much later than usual. A neighbour has one open request at most.
 *   - A request in addition to m open ones moves both nodes by 2^-(1 + m) of their distance, so the sum is below 1.
 *   - If two requests cross, the node with the lower rank declines the request of the other one.
 *
 * After its last round, a node continues to reply, and sends requests to the neighbours whose vectors differ from its
 * own. A lost reply changes the mean of the swarm by the displacement of one node.
 *
 * Termination detection: a node that has finished counts one more than the minimum of the counts of its neighbours.
 * A count above the diameter means that all nodes have finished. From then on, a node counts only if its vector is
 * close to those of its neighbours. The run ends after another diameter. The count is in the header field `end_count`.
 */
#ifndef P2PI_PAIRWISE_EXCHANGE_H
#define P2PI_PAIRWISE_EXCHANGE_H

#include "node/core/outbox.h"

typedef struct p2pi_pairwise p2pi_pairwise;

p2pi_pairwise *p2pi_pairwise_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/** Returns 1 if the node can begin a round, finish its rounds, or send a request after them. */
int p2pi_pairwise_ready(const p2pi_pairwise *self);
/** Time at which the node stops waiting for the last reply; infinite: it does not wait. */
double p2pi_pairwise_due(const p2pi_pairwise *self);

/**
 * Send a request to a random neighbour, if one is free. Returns the neighbour if that fails, else P2PI_NOBODY.
 * A request that was not sent stays open, as a lost one does.
 */
size_t p2pi_pairwise_request(p2pi_pairwise *self, const uint8_t *bytes, size_t len);
/**
 * Process a request, a reply or a heartbeat, except for its vector. A request must have its prefix.
 *
 * @return the fraction of the distance by which a request moves this node, or 1 for a reply. 0: the node does not move.
 */
double p2pi_pairwise_take(p2pi_pairwise *self, const p2pi_node_message *message);
/** Report how far a request or a reply has moved the iterate, as a fraction of its norm. */
void p2pi_pairwise_moved(p2pi_pairwise *self, const p2pi_node_message *message, double moved);
/** Give up the open request to a neighbour if it was sent before this time. */
void p2pi_pairwise_expire(p2pi_pairwise *self, size_t i, double before);
/** A neighbour has rejoined. It gets requests when it reports that it is in its rounds. */
void p2pi_pairwise_reset(p2pi_pairwise *self, size_t i);

/** Send the count to the neighbours. The first call announces that this node is in its rounds. */
void p2pi_pairwise_announce(p2pi_pairwise *self);
/** This node does no more rounds. stop: the other nodes must finish theirs, too. */
void p2pi_pairwise_finish(p2pi_pairwise *self, int stop);
/** The reason why this node does no more rounds, or P2P_END_NONE. */
p2p_end p2pi_pairwise_finished(const p2pi_pairwise *self);
/** Update the count. Returns 1 if the run ends. */
int p2pi_pairwise_count(p2pi_pairwise *self);
/** Number of vectors sent. */
uint64_t p2pi_pairwise_vectors(const p2pi_pairwise *self);

#endif
