/*
 * The state of ADMM on one edge, and how its ends make it equal when the edge starts or returns.
 *
 * For this, each end sends an offer with its state and its copies. The edge is joined if both offers are sent in the same
 * round. Without this step, an end that has done one more update would keep a wrong multiplier for good.
 */
#ifndef P2PI_ADMM_EDGE_H
#define P2PI_ADMM_EDGE_H

#include "core/method/gossip/couplings.h"

#include <p2popt/local.h>

/** Numbers in a vector that checkpoints save. */
typedef struct {
    double due;    /* 1 + the last round in which the neighbour was heard; 0 before round 0 */
    double joined; /* 1: both ends have the same state */
    double known;  /* 1: the edge has been joined once, so this end knows the copies of the other one */
} p2pi_admm_status;

typedef struct {
    const p2p_local_vt *f;
    size_t rank, node; /* of this end and of the other one */
    p2pi_admm_status *status;
    p2pi_couplings *prices;
    p2pi_couplings *copies; /* `width` places for the copies of the lower rank, then as many for the higher one */
} p2pi_admm_edge;

/** Number of doubles of the state, and of an offer. */
size_t p2pi_admm_edge_size(const p2p_local_vt *f);
size_t p2pi_admm_offer_size(const p2p_local_vt *f);

/**
 * Make an edge in the memory at *next, and advance *next. The memory has zeros, or the finite numbers of a warm start.
 * P2P_EINVAL: an entry has two copies of this node.
 */
p2p_status p2pi_admm_edge_init(p2pi_admm_edge *self, const p2p_local_vt *f, size_t rank, size_t node, double **next);

/** The edge is no longer joined. It holds its state. */
void p2pi_admm_edge_drop(p2pi_admm_edge *self);
/** Write the offer of this end into zeros. */
void p2pi_admm_edge_offer(const p2pi_admm_edge *self, double *offer);
/**
 * Process the offers of the neighbour to all its neighbours. An invalid offer leaves the edge dropped.
 *
 * @param has_sent   1 if this node has sent its offers in this round.
 * @param own, other the prices of both ends.
 * @return P2P_OK; P2P_EINVAL: the source of a copy is no shared entry of the neighbour.
 */
p2p_status p2pi_admm_edge_join(p2pi_admm_edge *self, p2p_view offers, int has_sent, const double *own,
                               const double *other);

#endif
