/*
 * Keeps the models together if every node is a root and the aggregator tolerates f Byzantine nodes.
 *
 * Roots that receive different vectors get different models, after a failure or because a node equivocates. No leader
 * (protocol/recovery/rejoin.h) can be trusted to repair this. Instead, the nodes compare digests of their models every few
 * rounds. Two nodes with different digests send each other their models in each round, until these are equal. A node
 * replaces each entry of its model by the mean over all nodes without the f lowest and the f highest values. With more
 * than 3 f nodes, this contracts the range of the honest models: Dolev, Lynch, Pinter, Stark, Weihl, JACM 33(3), 1986.
 *
 * A MODEL_SYNC message has the digest, and then the model or nothing. It precedes the first vector of its round.
 * PROTOCOL.md: Byzantine nodes. Test: an_equivocator_does_not_split_the_roots.
 *
 * Other nodes have NULL for this component, which all functions accept.
 */
#ifndef P2PI_MODEL_SYNC_H
#define P2PI_MODEL_SYNC_H

#include "core/node/common/outbox.h"

typedef struct p2pi_model_sync p2pi_model_sync;

/** x is the model, which the component borrows and changes. */
p2pi_model_sync *p2pi_model_sync_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2p_vec x);
/** Return all packets to the link. */
void p2pi_model_sync_clear(p2pi_model_sync *self);

/** Call this before the first vector of a round is sent. */
void p2pi_model_sync_send(p2pi_model_sync *self);
/** Process a MODEL_SYNC message. */
p2pi_change p2pi_model_sync_take(p2pi_model_sync *self, p2pi_node_message *message);
/** Call this before the first hop of a round is closed. */
void p2pi_model_sync_apply(p2pi_model_sync *self);

#endif
