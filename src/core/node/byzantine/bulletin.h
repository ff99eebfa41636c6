/*
 * The agreement of byzantine_agreement.h needs messages from each node to all nodes, and a Byzantine node must not forge
 * those that it forwards.
 *
 * Posts that each node sends to all others, before or after the rounds. A post has an author and an index, and its first version
 * stays. Receivers know the author, but a Byzantine author can send different versions to different receivers.
 *
 * On a complete graph and on a star, a post crosses only the edges of its author. On other graphs the nodes forward it.
 * The author then signs it, unless the swarm has no keys. The signature covers the settings and the tag. It cannot cover
 * the run, because the nodes have no common number for it yet (doc/SECURITY.md).
 *
 * A message is a byte of the caller, and then one or more posts:
 *
 *     author (4 bytes), index (4), length (4), the bytes, and the signature (64) if there is one
 */
#ifndef P2PI_BULLETIN_H
#define P2PI_BULLETIN_H

#include "core/node/common/outbox.h"
#include "core/wire/signing_keys.h"

typedef struct p2pi_bulletin p2pi_bulletin;

typedef struct {
    const uint8_t *bytes;
    size_t len;
    uint8_t digest[P2PI_DIGEST]; /* of the bytes */
} p2pi_post;

typedef struct {
    size_t indices;               /* number of the posts of one author */
    size_t longest;               /* bytes of a message */
    uint8_t tag;                  /* first byte of each message */
    int forwards;                 /* the nodes pass on the posts of other authors */
    const p2p_identity *identity; /* NULL: the swarm has no keys */
    bool is_final;                /* the kind of the messages is POST instead of COLUMNS */
} p2pi_bulletin_config;

/** P2P_ENOMEM; P2P_ENOTSUP: posts need a signature, but the description lacks a signing key. */
p2p_status p2pi_bulletin_new(p2pi_bulletin **out, const p2pi_node_state *node, p2pi_outbox *outbox,
                             const p2pi_bulletin_config *config);
void p2pi_bulletin_destroy(p2pi_bulletin **self);

/** Copy a post of this node. P2P_ENOTSUP: it does not fit into a message; P2P_ENOMEM. */
p2p_status p2pi_bulletin_post(p2pi_bulletin *self, size_t index, const void *bytes, size_t len);
/** Returns a post, which the bulletin owns, or NULL. */
const p2pi_post *p2pi_bulletin_get(const p2pi_bulletin *self, size_t author, size_t index);

/** Process a message that begins with the tag. Returns P2PI_INVALID or no change. */
p2pi_change p2pi_bulletin_take(p2pi_bulletin *self, const p2pi_node_message *message);
/** Send the posts that a neighbour has not got. again: it may have lost some, so all are sent. */
void p2pi_bulletin_send(p2pi_bulletin *self, size_t i, int again);

#endif
