/*
 * State transfer of the model from which a node starts, together with the "kept data": non-trainable data that the
 * application attaches with p2p_node_set_app_state. Applications may initialise their models differently, and a
 * joining node needs the progress that the others have made. PROTOCOL.md: "Start-up" and "Failure and rejoin".
 *
 * If the initial points x_0 differ at start-up, each node copies the model of its parent in the spanning tree. A
 * joining node copies the iterate of one neighbour. In both cases it repeats MODEL_REQUEST until it receives a MODEL,
 * which contains the vector followed by the kept data. There are three special cases:
 *
 *   - In the middle of a round, the chunks of an iterate may belong to different rounds. The neighbour then sends an
 *     empty MODEL to keep the requester waiting, and the iterate once the round is over.
 *   - While a long model is arriving, the timeouts are suspended and the requests serve only as keep-alives.
 *   - The vector is omitted if the requester will copy the common state anyway and needs no model until then.
 *
 * If f > 0 Byzantine nodes are tolerated, a node takes the coordinate-wise median of at least 2 f + 1 models, which
 * lies within the range of the honest ones, and accepts kept data only if f + 1 neighbours agree on them. A node with
 * a single neighbour has to trust it anyway, and copies its model.
 */
#ifndef P2PI_MODEL_TRANSFER_H
#define P2PI_MODEL_TRANSFER_H

#include "core/node/common/outbox.h"

typedef struct p2pi_model_transfer p2pi_model_transfer;

/** common_app_state: treat the kept data as part of x_0, so that they are also made equal at start-up. */
p2pi_model_transfer *p2pi_model_transfer_new(const p2pi_node_state *node, p2pi_outbox *outbox, bool common_app_state);
void p2pi_model_transfer_free(p2pi_model_transfer *self);

/** Returns a buffer for the caller to fill with the local x_0. Its data pointer is NULL if allocation fails. */
p2p_vec p2pi_model_transfer_own(p2pi_model_transfer *self);
/** Use this vector as x_0 instead. The caller must not change it until p2pi_model_transfer_clear. */
void p2pi_model_transfer_borrow(p2pi_model_transfer *self, p2p_vec start);
/** Returns a digest of the local x_0, as an integer below 2^48. */
double p2pi_model_transfer_digest(const p2pi_model_transfer *self);

/**
 * Start fetching a model, unless that has already been done. Fails with P2P_ENOMEM.
 *
 * @param first the running neighbour to ask first when joining, or P2PI_NOBODY at start-up.
 * @param keeps_own 0 allows a received model to overwrite the local x_0, which saves the memory of one vector.
 */
p2p_status p2pi_model_transfer_fetch(p2pi_model_transfer *self, size_t first, bool keeps_own);
/** At start-up, spread the x_0 of this rank instead of the root's. All nodes must name the same, or P2PI_CUT_OFF. */
void p2pi_model_transfer_set_origin(p2pi_model_transfer *self, uint32_t rank);
/** Ask all neighbours at once instead of one by one, when it is not known which of them hold the model. */
void p2pi_model_transfer_ask_all(p2pi_model_transfer *self);
/** Returns true if the reply omitted the vector, and contained only the kept data and the round. */
bool p2pi_model_transfer_is_left_out(const p2pi_model_transfer *self);
/** Send a MODEL_REQUEST to a neighbour, if its model is needed. */
void p2pi_model_transfer_request(p2pi_model_transfer *self, size_t i);
/** Record a MODEL_REQUEST, for p2pi_model_transfer_serve. */
void p2pi_model_transfer_note_request(p2pi_model_transfer *self, const p2pi_node_message *message);
/** Process a MODEL. */
p2pi_change p2pi_model_transfer_take(p2pi_model_transfer *self, p2pi_node_message *message);
/**
 * Choose the model once enough have arrived or the wait has timed out. Returns false while the node must keep
 * waiting.
 */
bool p2pi_model_transfer_choose(p2pi_model_transfer *self);
/** After that choice: P2P_EREFUSED if the kept data should be common to all nodes, but this node is left with its own. */
p2p_status p2pi_model_transfer_check(const p2pi_model_transfer *self);
/**
 * Returns the chosen model, or the local x_0 if none was chosen or `own` is set. A NULL data pointer stands for the
 * problem's own initial point.
 */
p2p_view p2pi_model_transfer_start(const p2pi_model_transfer *self, bool own);
/** The round of the chosen model. 0: none was chosen. */
uint32_t p2pi_model_transfer_round(const p2pi_model_transfer *self);
/** Returns true if a neighbour waits for a reply. */
bool p2pi_model_transfer_is_asked(const p2pi_model_transfer *self);
/** Answer the pending requests for which a model is available. Before the rounds, iterate.data is NULL. */
void p2pi_model_transfer_serve(p2pi_model_transfer *self, p2p_view iterate);
/** Answer the pending requests with the kept data only. */
void p2pi_model_transfer_serve_kept(p2pi_model_transfer *self);
/** Tell neighbour i, with an empty MODEL, that the model will follow later. */
void p2pi_model_transfer_defer(p2pi_model_transfer *self, size_t i);
/** Release all vectors and packets. The kept data remain. */
void p2pi_model_transfer_clear(p2pi_model_transfer *self);

/** Maximum bytes of kept data. */
size_t p2pi_model_transfer_kept_max(const p2pi_node_state *node);
/**
 * Replace the kept data. If bytes is NULL, the buffer is only resized for the caller to fill. Fails with P2P_EINVAL
 * if len is too large, or with P2P_ENOMEM.
 */
p2p_status p2pi_model_transfer_keep(p2pi_model_transfer *self, const void *bytes, size_t len);
void *p2pi_model_transfer_kept(const p2pi_model_transfer *self, size_t *len);

#endif
