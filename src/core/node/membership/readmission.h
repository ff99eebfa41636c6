/*
 * Keeps successive runs of a swarm apart with generation numbers (see p2popt-faults(7)). If an application trains
 * twice on the same swarm, its second node must not rejoin the first run just because a neighbour is still in it.
 * PROTOCOL.md: "Failure and rejoin". Test: a_node_that_has_left_begins_a_new_run.
 *
 * Runs are numbered from 1, and every hello carries a p2pi_run.
 *
 *   - A process remembers the last run that it finished, and its next node takes part only in a later one.
 *   - Nodes that start together agree on the largest of their numbers. A joining node learns the number from
 *     welcomes.
 *   - A new process has no history. A neighbour that received the final bye of its rank sends it the number in a
 *     refusal. It does the same if the hello declares a *new call*, which continues no earlier one.
 *
 * A final bye announces that no later session of its sender will take part in this run.
 */
#ifndef P2PI_READMISSION_H
#define P2PI_READMISSION_H

#include "core/node/common/outbox.h"

typedef struct p2pi_readmission p2pi_readmission;

/**
 * The component writes node->run.
 *
 * @param finished  number of the last run that this process has finished; borrowed, or NULL.
 * @param overtakes the link may deliver a hello before the last messages of the previous session.
 */
p2pi_readmission *p2pi_readmission_new(p2pi_node_state *node, p2pi_outbox *outbox, uint32_t *finished,
                                       bool overtakes);

/** Keep this node out of any run that begins without it. Call this before the first hello. */
void p2pi_readmission_declare_new_call(p2pi_readmission *self);
/** Begin the run with the agreed number. */
void p2pi_readmission_begin(p2pi_readmission *self, double number);
/**
 * Record that neighbour i is in run `number`. Once f + 1 neighbours are (quorum.h), adopt that run and return true.
 */
bool p2pi_readmission_join(p2pi_readmission *self, size_t i, uint32_t number);
/** Mark the run as finished, so that no later node of this process joins it. */
void p2pi_readmission_finish(p2pi_readmission *self);

/**
 * Returns true if a hello must be deferred, because it belongs to another run or the sender's previous session is
 * still active. The sender receives a temporary refusal with the reason, and retries.
 *
 * @param received total bytes received from this neighbour, excluding hellos.
 */
bool p2pi_readmission_defer_hello(p2pi_readmission *self, const p2pi_node_message *hello, p2pi_run run,
                                  uint64_t received);
/**
 * Returns -1 if the run in the neighbour's last hello precedes this node's, 1 if it follows it, and 0 if they may be
 * the same.
 */
int p2pi_readmission_order(const p2pi_readmission *self, size_t i);
/**
 * Record a neighbour's report that this rank has permanently left run `left`. Once f + 1 neighbours agree, the node
 * moves on to the following run, or fails with P2P_EREFUSED if it has already joined.
 */
p2p_status p2pi_readmission_refused(p2pi_readmission *self, size_t i, uint32_t left);

#endif
