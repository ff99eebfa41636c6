/*
 * Bytes that a program sends to a neighbour with its gradient (p2p_node_attach). An ATTACHMENT has the round in its
 * header, and precedes the last vector of this round on the same connection. A neighbour is at most one round ahead,
 * so its last two attachments are stored.
 */
#ifndef P2PI_ATTACHMENTS_H
#define P2PI_ATTACHMENTS_H

#include "node/core/outbox.h"

typedef struct p2pi_attachments p2pi_attachments;

/** longest: maximum bytes of an attachment. */
p2pi_attachments *p2pi_attachments_new(const p2pi_node_state *node, p2pi_outbox *outbox, size_t longest);
void p2pi_attachments_free(p2pi_attachments *self);

/** P2P_EINVAL: the rank is no neighbour, or the attachment is too long. */
p2p_status p2pi_attachments_send(p2pi_attachments *self, size_t rank, const void *bytes, size_t len);
/** Process an ATTACHMENT. Without memory, it counts as lost. */
p2pi_change p2pi_attachments_take(p2pi_attachments *self, const p2pi_node_message *message);
/** As p2p_node_attachment. */
size_t p2pi_attachments_read(const p2pi_attachments *self, size_t rank, uint32_t round, void *bytes, size_t capacity);

#endif
