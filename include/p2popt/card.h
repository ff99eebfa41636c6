/* The public facts of a node. Nodes make their own keys, and a start only exchanges their cards. */
#ifndef P2POPT_CARD_H
#define P2POPT_CARD_H

#include <p2popt/node.h>
#include <p2popt/swarm.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The name, the endpoint and the public keys of a node. This struct never changes. */
typedef struct {
    char name[P2P_NAME_MAX]; /* "": none */
    char endpoint[256];      /* as for p2p_swarm_add, but never ipc:// */
    char public_key[41];     /* Z85 */
    char signing_key[41];    /* Z85 */
} p2p_card;

/*
 * ---- seats. A description with the key seats has its founders as nodes, and further seats that are empty. Only cards
 * that the admitting key has signed change its members. These functions may change a description that is in use,
 * because each node has its own copy of the cards. p2p_node_admit passes them to a node. If the description was read from
 * a file, they are also saved in FILE.cards. See p2popt-membership(7).
 */

/**
 * Remove a member.
 *
 * @return P2P_OK; P2P_EREFUSED: the identity does not have the admitting key; P2P_EINVAL: the seat is empty, or is that
 *         of the admitter; P2P_EIO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_empty_seat(p2p_swarm *self, const p2p_identity *admitter, size_t seat);

#ifdef __cplusplus
}
#endif
#endif
