#ifndef P2POPT_LAUNCH_H
#define P2POPT_LAUNCH_H
#include <p2popt/node.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef p2p_status p2p_prepare_fn(void *user, p2p_swarm *swarm, size_t nodes);
typedef struct {
    size_t size;
    const char *interface;
    const char *coordinator;
    p2p_prepare_fn *prepare;
    p2p_log_fn *on_log;
    void *user;
    size_t rank;
    p2p_identity identity;
    int listen_fd;
} p2p_launch;
P2P_API p2p_status p2p_swarm_bootstrap(p2p_swarm *swarm, p2p_launch *launch);
typedef p2p_status p2p_gather_fn(void *user, const void *own, size_t length, void *all);
P2P_API p2p_status p2p_swarm_bootstrap_allgather(p2p_swarm *swarm, size_t rank, size_t nodes, p2p_gather_fn *gather,
                                                 p2p_launch *launch);
#ifdef __cplusplus
}
#endif
#endif
