/*
 * Starting a swarm under a launcher such as srun or mpirun, without configuration or key files. Each rank generates a
 * key pair in memory and listens on a free port, and an all-gather distributes the endpoints and public keys. See
 * p2popt-deploy(7).
 */
#ifndef P2POPT_LAUNCH_H
#define P2POPT_LAUNCH_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Callback that lets rank 0 choose the settings. It runs before the exchange, and all ranks adopt what rank 0 set.
 */
typedef p2p_status p2p_prepare_fn(void *user, p2p_swarm *swarm, size_t nodes);

/**
 * The inputs and outputs of p2p_swarm_bootstrap and p2p_swarm_bootstrap_allgather. Zero it, then set `size` and any
 * inputs.
 */
typedef struct {
    size_t size;             /* sizeof(p2p_launch) */
    const char *interface;   /* network interface to listen on, such as "ib0"; NULL: see p2popt-deploy(7) */
    const char *coordinator; /* optional host that all ranks can reach, whose route selects the interface */
    p2p_prepare_fn *prepare; /* NULL: each rank keeps its own settings */
    p2p_log_fn *on_log;      /* receives notices about long waits; may be NULL */
    void *user;              /* passed to every callback */

    /* The remaining members are outputs. Pass them to the members of p2p_node_config with the same names. */
    size_t rank;
    p2p_identity identity; /* erase it with p2p_identity_clear after creating the node */
    int listen_fd;         /* owned by the caller until it is passed to a node */
} p2p_launch;

/**
 * Add one node to a configuration for each process that the launcher started. All ranks must call this function
 * within `connect-timeout`.
 *
 * The ranks find each other through PMIx, which srun and mpirun provide, or at the rendezvous address in the
 * environment variable P2POPT_MEET. The torchrun store is available only from Python. The nodes connect directly,
 * ignoring any proxy in the environment.
 *
 * @param swarm a configuration without nodes. After an error, it may contain some of them.
 * @return as for p2p_swarm_bootstrap_allgather; P2P_EINVAL if no launcher is found; P2P_ENOTSUP under torchrun or if
 *     libpmix is missing; P2P_ETIMEDOUT if some ranks do not arrive in time.
 */
P2P_API p2p_status p2p_swarm_bootstrap(p2p_swarm *swarm, p2p_launch *launch);

/**
 * Callback that performs an all-gather, like MPI_Allgather. Every rank contributes the `length` bytes at `own`, and
 * `all` receives the nodes * length bytes of all ranks, in rank order.
 */
typedef p2p_status p2p_gather_fn(void *user, const void *own, size_t length, void *all);

/**
 * Add one node to a configuration for each rank, using the application's all-gather. In other respects this works
 * like p2p_swarm_bootstrap. `gather` is called once, or twice if launch->prepare is set.
 *
 * No secrets pass through the all-gather. However, anyone who can modify its data can become a member, unless the
 * environment variable P2POPT_SECRET is set at all ranks.
 *
 * @return P2P_OK; P2P_EINVAL if the rank or interface is invalid, or `swarm` already has nodes; P2P_EIO if no socket
 *     can be opened; P2P_EPROTO if a rank sent invalid data; P2P_EREFUSED if a rank has a different secret;
 *     P2P_ENOMEM; or the error of a callback.
 */
P2P_API p2p_status p2p_swarm_bootstrap_allgather(p2p_swarm *swarm, size_t rank, size_t nodes, p2p_gather_fn *gather,
                                                 p2p_launch *launch);

#ifdef __cplusplus
}
#endif
#endif
