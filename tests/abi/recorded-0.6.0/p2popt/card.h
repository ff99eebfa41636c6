#ifndef P2POPT_CARD_H
#define P2POPT_CARD_H
#include <p2popt/node.h>
#include <p2popt/swarm.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct {
    char name[P2P_NAME_MAX];
    char endpoint[256];
    char public_key[41];
    char signing_key[41];
} p2p_card;
P2P_API p2p_status p2p_swarm_empty_seat(p2p_swarm *self, const p2p_identity *admitter, size_t seat);
#ifdef __cplusplus
}
#endif
#endif
