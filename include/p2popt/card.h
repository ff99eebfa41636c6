/* The public facts of a node. Nodes make their own keys, and a start only exchanges their cards. */
#ifndef P2POPT_CARD_H
#define P2POPT_CARD_H

#include <p2popt/swarm.h>

/** The name, the endpoint and the public keys of a node. */
typedef struct {
    char name[P2P_NAME_MAX]; /* "": none */
    char endpoint[256];      /* as for p2p_swarm_add, but never ipc:// */
    char public_key[41];     /* Z85 */
    char signing_key[41];    /* Z85 */
} p2p_card;

#endif
