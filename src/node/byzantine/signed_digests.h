/*
 * Detects nodes that equivocate, that is, send different vectors to different neighbours.
 *
 * With digest-every = E, each node hashes the vectors that it sends in rounds kE to (k+1)E - 1. It signs this digest
 * (wire/signed_digest.h). Neighbours compare it with the vectors that they received. All nodes forward signed digests
 * over one edge in a round. A node that equivocates must sign two digests of the same rounds. An honest node that
 * gets both has a proof, and floods it. This needs a path of at most 8 E edges between the two neighbours, through
 * honest nodes.
 *
 * With digest-every = 0 this component is NULL, which all functions accept.
 */
#ifndef P2PI_SIGNED_DIGESTS_H
#define P2PI_SIGNED_DIGESTS_H

#include "node/core/outbox.h"

typedef struct p2pi_signed_digests p2pi_signed_digests;

/**
 * *out must be freed also after an error. byzantine: this node signs a digest for each neighbour.
 *
 * @return P2P_OK; P2P_ENOTSUP: identity is NULL; P2P_EINVAL, P2P_EREFUSED: a signing key is missing or wrong.
 */
p2p_status p2pi_signed_digests_open(p2pi_signed_digests **out, const p2pi_node_state *node, p2pi_outbox *outbox,
                                    const p2p_identity *identity, int byzantine);
void p2pi_signed_digests_free(p2pi_signed_digests *self);

/** Read the signing keys of another description. P2P_EINVAL. */
p2p_status p2pi_signed_digests_admit(p2pi_signed_digests *self, const p2p_swarm *swarm);
/** Use these keys from now on. */
void p2pi_signed_digests_renew(p2pi_signed_digests *self);

/** Hash a vector that this node has sent. P2P_ENOTSUP: it is not for all neighbours. */
p2p_status p2pi_signed_digests_sent(p2pi_signed_digests *self, const p2pi_header *header, const p2pi_task *task);
/** Hash a received vector. P2PI_ACCEPTED, or P2PI_INVALID: the previous digest or a denial is missing. */
p2pi_change p2pi_signed_digests_received(p2pi_signed_digests *self, const p2pi_node_message *message);
/** After each round: send the signed digests that are due. */
void p2pi_signed_digests_round(p2pi_signed_digests *self);

/** Process a SIGNED_DIGESTS message. *unneeded is set to the number of unneeded messages that it counts as. */
p2pi_change p2pi_signed_digests_take(p2pi_signed_digests *self, const p2pi_node_message *message, size_t *unneeded);
/** Returns each neighbour once that is proven to equivocate, with the reason in p2p_last_error(); then P2PI_NOBODY. */
size_t p2pi_signed_digests_exposed(p2pi_signed_digests *self);

#endif
