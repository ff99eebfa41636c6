/*
 * The agreement (start_values.h) if the aggregator tolerates f > 0 Byzantine nodes. One of them could block a tree.
 *
 * The nodes send proposals in exchanges. After the first exchange, a node has its confirmed numbers: the largest
 * ones that f + 1 nodes reach, among itself and its neighbours. They lie between the numbers of two honest nodes.
 * Further exchanges make the results equal: phase_king.h on a complete graph, and witnesses.h on other graphs. A node
 * with only one neighbour depends on it anyway, and copies its result, so a star needs neither.
 *
 * PROTOCOL.md: Byzantine nodes. Test: honest_nodes_agree_on_the_largest_confirmed_number.
 */
#ifndef P2PI_PROPOSALS_H
#define P2PI_PROPOSALS_H

#include "core/node/common/outbox.h"

typedef struct p2pi_proposals p2pi_proposals;

p2pi_proposals *p2pi_proposals_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/**
 * Send the next exchange if it is due, or repeat the last one.
 *
 * @param numbers of this node. They are replaced by the result if the phase is complete.
 * @return true if the phase is complete.
 */
bool p2pi_proposals_advance(p2pi_proposals *self, unsigned phase, p2pi_numbers *numbers);
/** Process a PROPOSE. P2PI_ACCEPTED: call p2pi_proposals_advance. */
p2pi_change p2pi_proposals_take(p2pi_proposals *self, const p2pi_node_message *message);

/** Store the results of a neighbour that is in its rounds. Returns true if f + 1 neighbours have sent theirs. */
bool p2pi_proposals_welcome(p2pi_proposals *self, size_t i, const p2pi_welcome *welcome);
/** The result of a phase, from the numbers of this node and all that it has received. */
p2pi_numbers p2pi_proposals_result(p2pi_proposals *self, unsigned phase, const p2pi_numbers *own);

#endif
