/*
 * Collects one answer from every user and distributes all answers to every node.
 *
 * The nodes flood a table with one entry per user, which holds 1 + the answer, or 0 while the answer is unknown. A
 * node copies each entry from any neighbour that has it. As in innovation compression, only the differences from the
 * previously sent table are transmitted, so each answer crosses each link once in each direction.
 */
#ifndef GOF_POLL_H
#define GOF_POLL_H

#include "common/swarm_part.h"

typedef struct {
    p2p_swarm *swarm;     /* the poll sets the method, compressor and aggregator */
    const char *question; /* must be equal at all nodes, and becomes a part of the fingerprint */
    unsigned bits;        /* of an answer */
    size_t users;
    /** Set own[u] to the answer of each user u of the node; the others are GOF_SILENT already. */
    void (*ask)(void *user, size_t rank, uint32_t *own);
    void *user;
    const swarm_part *part; /* which nodes run in this process */
} gof_poll;

/**
 * Hold the poll. A process holds only one, because the call registers a method.
 *
 * @param answers users entries, set to the answers, GOF_SILENT for users of nodes that were lost.
 * @return P2P_OK; P2P_EIO: nodes have come to know different answers; errors of p2p_swarm_run and p2p_node_run.
 */
p2p_status gof_poll_hold(const gof_poll *poll, uint32_t *answers);

#endif
