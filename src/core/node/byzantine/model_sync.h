/*
 * Approximate Byzantine agreement on the model, for robust runs in which every node is a root (acts as a parameter
 * server).
 *
 * Roots drift apart if they receive different vectors, after a failure or because a node equivocates, and no leader
 * (protocol/recovery/rejoin.h) can be trusted to repair this. Instead, the nodes compare model digests every few
 * rounds, and two nodes that differ exchange their full models in every round until they match. Each node replaces
 * its model with the coordinate-wise trimmed mean, dropping the f lowest and f highest values. With more than 3 f
 * nodes, this contracts the range of the honest models (Dolev, Lynch, Pinter, Stark, Weihl, JACM 33(3), 1986).
 *
 * Of the nodes that have the same model, only f + 1 send it in a round. The others send its digest, by which the
 * receiver finds it.
 *
 * A MODEL_SYNC message contains the digest, optionally followed by the model, and precedes the first vector of its
 * round. PROTOCOL.md: "Byzantine nodes". Test: an_equivocator_does_not_split_the_roots.
 *
 * In other runs the component is NULL, which all functions accept.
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
