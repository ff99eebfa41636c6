/*
 * A start without files. Each rank makes a key pair in memory and listens on a free port. One all-gather gives every
 * rank the endpoints and public keys of all ranks. See p2popt-launch(7).
 */
#ifndef P2POPT_LAUNCH_H
#define P2POPT_LAUNCH_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Called at rank 0 before the exchange. All ranks then take the keys that are set at rank 0. */
typedef p2p_status p2p_prepare_fn(void *user, p2p_swarm *swarm, size_t nodes);

/** The inputs and results of a start. Set all bytes to 0, then fill the inputs that you need. */
typedef struct {
    size_t size;             /* sizeof(p2p_launch) */
    const char *interface;   /* network interface to listen on, such as "ib0". NULL: see p2popt-launch(7) */
    const char *coordinator; /* a host that all ranks reach. The route to it selects the interface. NULL: none */
    p2p_prepare_fn *prepare; /* NULL: each rank keeps its own settings */
    p2p_log_fn *on_log;      /* notices of long waits */
    void *user;              /* for all callbacks */

    /* results, for the members of p2p_node_config with these names */
    size_t rank;
    p2p_identity identity; /* overwrite it with p2p_identity_clear */
    int listen_fd;         /* belongs to the caller, until a node takes it */
} p2p_launch;

/**
 * Append one node for each rank of the launcher. All ranks must call this function within connect-timeout.
 *
 * The launcher is PMIx, as under srun and mpirun, or the meeting address P2POPT_MEET. Only Python can use the store of
 * torchrun. The nodes connect directly, also if the environment names a proxy.
 *
 * @param swarm a description without nodes. After a failure it may have some.
 * @return as p2p_swarm_gather; P2P_EINVAL: there is no launcher; P2P_ENOTSUP: it is torchrun, or libpmix is missing;
 *         P2P_ETIMEDOUT.
 */
P2P_API p2p_status p2p_swarm_launched(p2p_swarm *swarm, p2p_launch *launch);

/** As MPI_Allgather: write the `length` bytes of each rank to `all`, in the order of the ranks. */
typedef p2p_status p2p_gather_fn(void *user, const void *own, size_t length, void *all);

/**
 * As p2p_swarm_launched, with an all-gather of the program. It is called once, and twice with launch->prepare.
 *
 * No secret passes through it. A party that can change its bytes can become a member, unless all ranks have the
 * variable P2POPT_SECRET.
 *
 * @return P2P_OK; P2P_EINVAL: invalid rank or interface, or the swarm has nodes; P2P_EIO: no socket; P2P_EPROTO: the
 *         bytes of a rank are invalid; P2P_EREFUSED: a rank has another secret; errors of the callbacks; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_gather(p2p_swarm *swarm, size_t rank, size_t nodes, p2p_gather_fn *gather,
                                    p2p_launch *launch);

#ifdef __cplusplus
}
#endif
#endif
