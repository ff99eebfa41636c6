/*
 * Gossip with references, in memory that does not grow with the number of neighbours. A node stores its own reference
 * e_i, the sum s = sum_j w_ij (e_i - e_j), and the sum of its dual vectors.
 *
 * The share of one edge cannot be taken out of these sums. If an edge fails or is restored, its ends therefore begin a
 * new epoch: they set their sums to 0, and announce the epoch and their reference. A node that receives a later epoch
 * does the same. An edge is used from the round in which both ends have announced the same epoch. The dual vectors of
 * an epoch thus add up to 0, and an exact method converges to the optimum of the remaining nodes.
 *
 * Source of the sums: Koloskova, Stich, Jaggi, ICML 2019, arXiv:1902.00340, appendix E.
 */
#ifndef P2PI_SUM_GOSSIP_H
#define P2PI_SUM_GOSSIP_H

#include "collective/route.h"

/** Checkpoints store it as a vector of doubles. */
typedef struct {
    double number;
    double progress;  /* of the announcement */
    double missing[]; /* for each neighbour: 1 if s does not include its edge */
} p2pi_epoch;

/** The member `own` of such a collective. */
typedef struct {
    p2p_vec s;
    p2pi_epoch *epoch;
    p2pi_transfer *announcements; /* the number of an epoch and a reference; empty in most rounds */
} p2pi_gossip_sums;

extern const p2pi_route p2pi_route_sum_gossip;

#endif
