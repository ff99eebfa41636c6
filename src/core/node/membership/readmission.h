/*
 * A program may train twice on one swarm. Its second node would join the first run again if a neighbour were still in
 * it. PROTOCOL.md: "A failure and a return". Test: a_node_that_has_left_begins_a_new_run.
 *
 * Keeps the runs of a swarm apart (p2popt-swarm(5), RUNS). Runs are numbered from 1, and each hello has a p2pi_run.
 *
 *   - A process counts the runs that it has finished. Its next node takes part only in a later run.
 *   - Nodes that begin a run agree on the largest of their numbers. A node that joins learns the number from welcomes.
 *   - A new process has no count. A neighbour that has received the final bye of its rank sends it the number.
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
p2pi_readmission *p2pi_readmission_new(p2pi_node_state *node, p2pi_outbox *outbox, uint32_t *finished, int overtakes);

/** Take the number that the nodes have agreed on. */
void p2pi_readmission_begin(p2pi_readmission *self, double number);
/** A neighbour is in the rounds of this run. Returns true if f + 1 neighbours are, so that it is the run of this node. */
bool p2pi_readmission_join(p2pi_readmission *self, size_t i, uint32_t number);
/** No later node of this process takes part in this run. */
void p2pi_readmission_finish(p2pi_readmission *self);

/**
 * Returns true if the sender of a hello must wait, and tells it the reason. It then repeats its hello.
 *
 * @param received bytes from this neighbour so far, without hellos.
 */
bool p2pi_readmission_defers(p2pi_readmission *self, const p2pi_node_message *hello, p2pi_run run, uint64_t received);
/** Compare the run in the last hello of a neighbour with this run. -1: it is earlier. 1: it is later. 0: they may be one. */
int p2pi_readmission_order(const p2pi_readmission *self, size_t i);
/** A neighbour reports that this rank has left a run for good. P2P_EREFUSED: this node has joined that run. */
p2p_status p2pi_readmission_refused(p2pi_readmission *self, size_t i, uint32_t left);

#endif
