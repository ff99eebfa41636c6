#ifndef P2POPT_MEETING_H
#define P2POPT_MEETING_H
#include <p2popt/card.h>
#include <p2popt/node.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct {
    size_t size;
    const p2p_identity *identity;
    const char *name;
    const char *host;
    const char *listen;
    p2p_status (*agree)(void *user, p2p_swarm *offer, size_t rank, int again);
    p2p_status (*confirm)(void *user, p2p_swarm *swarm, size_t rank, int again);
    const char *journal;
    p2p_status (*on_wait)(void *user);
    p2p_log_fn *on_log;
    void *user;
    const char *data;
    const char *relay;
    double lifetime;
    void (*on_ticket)(void *user, size_t rank, const char *ticket);
    p2p_status (*approve)(void *user, const p2p_card *guest, const char *code, int again);
    p2p_status (*choose)(void *user, p2p_swarm *swarm);
    int listen_fd;
} p2p_meeting;
P2P_API p2p_status p2p_swarm_invite(p2p_swarm **out, const p2p_swarm *settings, size_t guests, p2p_meeting *meeting);
P2P_API p2p_status p2p_swarm_join(p2p_swarm **out, const char *ticket, p2p_meeting *meeting);
P2P_API p2p_status p2p_swarm_invite_into(p2p_swarm *swarm, p2p_meeting *meeting);
#ifdef __cplusplus
}
#endif
#endif
