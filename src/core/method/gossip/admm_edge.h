/*
 * The ADMM state of one edge, and the handshake that synchronises its two ends at start-up and after a failure.
 * Without it, an end that had made one more update than the other would keep a wrong multiplier for ever.
 *
 * Each end sends an offer containing its state and the list of its copies. The edge becomes "joined" when both offers
 * are sent in the same round.
 */
#ifndef P2PI_ADMM_EDGE_H
#define P2PI_ADMM_EDGE_H

#include "core/method/gossip/couplings.h"

#include <p2popt/coupled.h>

/** The members are doubles because they live in a checkpointed vector. */
typedef struct {
    double due;    /* set by admm.c: 1 + the last round in which the neighbour was heard; initially 0 */
    double joined; /* 1: both ends have the same state */
    double known;  /* 1: the edge has been joined once, so this end knows the copies of the other one */
} p2pi_admm_status;

typedef struct {
    const p2p_coupled_definition *f;
    size_t rank, node; /* of this end and of the other one */
    p2pi_admm_status *status;
    p2pi_couplings *prices;
    p2pi_couplings *copies; /* `width` slots for the copies held by the lower rank, then as many for the higher */
} p2pi_admm_edge;

/** Number of doubles of the state, and of an offer. */
size_t p2pi_admm_edge_size(const p2p_coupled_definition *f);
size_t p2pi_admm_offer_size(const p2p_coupled_definition *f);

/**
 * Lay out an edge at *next and advance *next. The memory must hold zeros or the finite values of a warm start. Fails
 * with P2P_EINVAL if one entry is declared twice as a copy from `node`.
 */
p2p_status p2pi_admm_edge_init(p2pi_admm_edge *self, const p2p_coupled_definition *f, size_t rank, size_t node,
                               double **next);

/** Mark the edge as not joined, keeping its state. */
void p2pi_admm_edge_drop(p2pi_admm_edge *self);
/** Write this end's offer into zeroed memory. */
void p2pi_admm_edge_offer(const p2pi_admm_edge *self, double *offer);
/**
 * Find the offer for this node among the neighbour's `offers`, and join the edge if possible. An invalid offer leaves
 * it dropped.
 *
 * @param has_sent   1 if this node sent its offers in this round.
 * @param own, other the prices at both ends.
 * @return P2P_OK, or P2P_EINVAL if the source of a copy is not a shared entry of the neighbour.
 */
p2p_status p2pi_admm_edge_join(p2pi_admm_edge *self, p2p_view offers, bool has_sent, const double *own,
                               const double *other);

#endif
