/*
 * Exact sums of vectors over all nodes. All nodes begin the same sums in the same order, one at a time.
 *
 * A node encodes its share as fixed-point numbers, and adds its masks (collective/pair_masks.h). The shares are
 * added up the spanning tree, and the result is sent down. A sum is never made without a node: it waits.
 *
 * Each node keeps the results. A node that starts again begins the same sums, gets their results from its neighbours,
 * and thus arrives at the open sum. Its new key changes the tag of that sum, so all nodes mask their shares again.
 * The tag also depends on all earlier results. Nodes that were given different results therefore have no sum.
 *
 * Each message has the status of its sender (wire/sum_message.h). A share or a result is repeated only if the receiver
 * has seen a later message and still lacks it.
 */
#ifndef P2PI_SUMS_H
#define P2PI_SUMS_H

#include "node/core/outbox.h"

typedef struct p2pi_sums p2pi_sums;

/** Errors of p2pi_pair_masks_new. */
p2p_status p2pi_sums_new(p2pi_sums **out, const p2pi_node_state *node, p2pi_outbox *outbox);
/** Release the packets. self may be NULL. */
void p2pi_sums_clear(p2pi_sums *self);
void p2pi_sums_free(p2pi_sums *self);

/** Bytes of the longest packet of a sum. */
size_t p2pi_sums_longest(size_t count, size_t words);

/**
 * Begin the next sum with the share of this node, which is copied. P2P_ENOMEM.
 *
 * @param name  of the sum in errors; borrowed.
 * @param words of each entry (collective/fixed_point.h).
 */
p2p_status p2pi_sums_begin(p2pi_sums *self, const char *name, const double *values, size_t count, size_t words);
/** Returns 1 from p2pi_sums_begin until the result has arrived, or the sum has failed. self may be NULL. */
int p2pi_sums_waits(const p2pi_sums *self);
/** Returns 1 from p2pi_sums_begin until p2pi_sums_finish. self may be NULL. */
int p2pi_sums_is_open(const p2pi_sums *self);
/**
 * Finish a sum that no longer waits. *sums is valid until the next sum is finished.
 *
 * @return P2P_OK; P2P_EDIVERGED: a share was not finite, or too large; P2P_EPROTO: the nodes have different sums;
 *         P2P_EREFUSED: the neighbours no longer store the result; P2P_ENOMEM.
 */
p2p_status p2pi_sums_finish(p2pi_sums *self, const double **sums);

/** Process a SUM message, and send the messages that are then due. */
p2pi_change p2pi_sums_take(p2pi_sums *self, p2pi_node_message *message);
/** Send the messages that are due. ticks: also send the status, and repeat lost messages. self may be NULL. */
void p2pi_sums_send(p2pi_sums *self, int ticks);
/** This node needs no further sum. It sends its status, and from now on serves all neighbours, as the root may fail. */
void p2pi_sums_end(p2pi_sums *self);

/** Number of finished sums. */
uint32_t p2pi_sums_number(const p2pi_sums *self);
/** Returns 1 if the neighbour has reported fewer finished sums than this node has, or nothing. */
int p2pi_sums_lags(const p2pi_sums *self, size_t i);
/**
 * Time of the last tick at which the link to a neighbour carried the sums, or at which its session began. A neighbour that
 * computes keeps this time current. A hello does not change it. A status with a lost share or result does not change it either.
 */
double p2pi_sums_worked_at(const p2pi_sums *self, size_t i);
/** Returns 1 if a neighbour was further ahead than the open sum. This node has then started again. */
int p2pi_sums_has_replayed(const p2pi_sums *self);

#endif
