/*
 * Programs may draw different initial models, and a node that joins has none of the progress of the others.
 * PROTOCOL.md: A start; A failure and a return.
 *
 * The model at which a node starts, and the data that its program keeps with it (p2p_node_keep).
 *
 * If the nodes have different x_0, each node copies the model of its parent in the spanning tree. A node that joins
 * copies the iterate of one neighbour. It sends MODEL_REQUEST messages until it gets a MODEL: the vector, then the
 * kept data. Within a round, the parts of an iterate can be from two rounds. The neighbour then replies with an empty
 * MODEL, which keeps the node waiting, and sends the iterate after its round. While the pieces of a model arrive, the
 * timeouts stand still, and the requests only tell the neighbours to wait. A neighbour leaves out the vector if the node
 * will copy the common state anyway, and needs no model until then.
 *
 * If the aggregator tolerates f > 0 Byzantine nodes, a node takes the median of each entry over at least 2 f + 1
 * models, so that f + 1 of them bound it from each side. Kept data must be equal at f + 1 neighbours. A node with only
 * one neighbour depends on it anyway, and copies its model.
 */
#ifndef P2PI_MODEL_TRANSFER_H
#define P2PI_MODEL_TRANSFER_H

#include "core/node/common/outbox.h"

typedef struct p2pi_model_transfer p2pi_model_transfer;

/** common_kept: the kept data belong to x_0. */
p2pi_model_transfer *p2pi_model_transfer_new(const p2pi_node_state *node, p2pi_outbox *outbox, int common_kept);
void p2pi_model_transfer_free(p2pi_model_transfer *self);

/** Get the buffer for x_0 of this node, which the caller fills. No data: no memory. */
p2p_vec p2pi_model_transfer_own(p2pi_model_transfer *self);
/** Use this vector as x_0 instead. The caller must not change it until p2pi_model_transfer_clear. */
void p2pi_model_transfer_borrow(p2pi_model_transfer *self, p2p_vec start);
/** Digest of this x_0: a whole number below 2^48. */
double p2pi_model_transfer_digest(const p2pi_model_transfer *self);

/**
 * Begin to get models, once. first: the running neighbour to ask first, or P2PI_NOBODY at the start. Without keeps_own,
 * a valid model may overwrite x_0 of this node, which saves a vector. P2P_ENOMEM.
 */
p2p_status p2pi_model_transfer_fetch(p2pi_model_transfer *self, size_t first, int keeps_own);
/** The node does not know which neighbours have the model, so all get a request at once. */
void p2pi_model_transfer_ask_all(p2pi_model_transfer *self);
/** Returns true if the neighbour has sent only the kept data and its round. */
bool p2pi_model_transfer_is_left_out(const p2pi_model_transfer *self);
/** Send a MODEL_REQUEST to a neighbour, if its model is needed. */
void p2pi_model_transfer_request(p2pi_model_transfer *self, size_t i);
/** Record a MODEL_REQUEST, for p2pi_model_transfer_serve. */
void p2pi_model_transfer_note_request(p2pi_model_transfer *self, const p2pi_node_message *message);
/** Process a MODEL. */
p2pi_change p2pi_model_transfer_take(p2pi_model_transfer *self, p2pi_node_message *message);
/** Choose the model if enough have arrived or the time is over. Returns false while the node must wait. */
bool p2pi_model_transfer_choose(p2pi_model_transfer *self);
/** The chosen model, or x_0 of this node if none was chosen or `own` is set. No data: x_0 of the problem. */
p2p_view p2pi_model_transfer_start(const p2pi_model_transfer *self, int own);
/** The round of the chosen model. 0: none was chosen. */
uint32_t p2pi_model_transfer_round(const p2pi_model_transfer *self);
/** Returns true if a neighbour waits for a reply. */
bool p2pi_model_transfer_is_asked(const p2pi_model_transfer *self);
/** Reply to the requests for which the model is known. iterate has no data before the rounds. */
void p2pi_model_transfer_serve(p2pi_model_transfer *self, p2p_view iterate);
/** Send them only the kept data. */
void p2pi_model_transfer_serve_kept(p2pi_model_transfer *self);
/** Reply to a MODEL_REQUEST that the model will come later. */
void p2pi_model_transfer_defer(p2pi_model_transfer *self, size_t i);
/** Release all vectors and packets. The kept data remain. */
void p2pi_model_transfer_clear(p2pi_model_transfer *self);

/** Maximum bytes of kept data. */
size_t p2pi_model_transfer_kept_max(const p2pi_node_state *node);
/** Replace the kept data. bytes NULL: the caller writes them. P2P_EINVAL: too long. P2P_ENOMEM. */
p2p_status p2pi_model_transfer_keep(p2pi_model_transfer *self, const void *bytes, size_t len);
void *p2pi_model_transfer_kept(const p2pi_model_transfer *self, size_t *len);

#endif
