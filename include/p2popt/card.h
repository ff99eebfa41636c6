/*
 * Peer records, and the removal of members from a swarm. Each node generates its own keys, so forming a swarm only
 * requires exchanging these public records.
 */
#ifndef P2POPT_CARD_H
#define P2POPT_CARD_H

#include <p2popt/node.h>
#include <p2popt/swarm.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * A peer record: the name, address and public keys of a node. Like a business card, it tells others how to reach and
 * recognise the node, and contains no secrets. All members are NUL-terminated. This struct never changes.
 */
typedef struct {
    char name[P2P_NAME_MAX]; /* "" if the node has no name */
    char endpoint[256];      /* as for p2p_swarm_add, but never ipc:// */
    char public_key[41];     /* public CURVE key for encrypted connections, in Z85 */
    char signing_key[41];    /* public key that verifies the node's signatures, in Z85 */
} p2p_card;

/* ---- dynamic membership. The `max-nodes` setting reserves a fixed number of ranks, or seats, of which the founding
 * nodes occupy the first. Membership changes only through peer records that are signed with the admitting key, which
 * belongs to node 0. You may change the membership of a configuration that is in use, because each node has its own
 * copy of the records, and then pass the change to a node with p2p_node_admit. If the configuration was read from
 * FILE, the records are also saved in FILE.cards. See p2popt-membership(7).
 */

/**
 * Remove a member from a swarm with dynamic membership.
 *
 * @param admitter the key pair that is authorised to admit members.
 * @param seat the rank of the member to remove.
 * @return P2P_OK; P2P_EREFUSED if `admitter` does not hold the admitting key; P2P_EINVAL if the seat is out of range,
 *     empty or the admitter's own; P2P_EIO if the records cannot be saved; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_empty_seat(p2p_swarm *self, const p2p_identity *admitter, size_t seat);

#ifdef __cplusplus
}
#endif
#endif
