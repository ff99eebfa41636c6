/*
 * A poll: every user answers once, and every node comes to know all answers.
 *
 * Nodes flood a table with an entry for each user: 1 + the answer, or 0 where it is not known yet. It travels as the
 * methods' vectors do, in differences from what the neighbours have already, so that an answer crosses each link once
 * each way; a node copies an entry from any neighbour that has it.
 */
#ifndef GOF_POLL_H
#define GOF_POLL_H

#include "common/swarm_part.h"

typedef struct {
    p2p_swarm *swarm;     /* without method, compressor and aggregator: the poll's own are set */
    const char *question; /* must be equal at all nodes, and becomes a part of the fingerprint */
    unsigned bits;        /* of an answer */
    size_t users;
    /** Set own[u] to the answer of each user u of the node; the others are GOF_SILENT already. */
    void (*ask)(void *user, size_t rank, uint32_t *own);
    void *user;
    const swarm_part *part; /* who of the swarm is here */
} gof_poll;

/**
 * Hold the poll. A process holds only one, because the call registers a method.
 *
 * @param answers users entries, set to the answers, GOF_SILENT for users of nodes that were lost.
 * @return P2P_OK; P2P_EIO: nodes have come to know different answers; errors of p2p_swarm_run and p2p_node_run.
 */
p2p_status gof_poll_hold(const gof_poll *poll, uint32_t *answers);

#endif
