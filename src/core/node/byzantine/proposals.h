/*
 * Agreement on the start values (start_values.h) when f > 0 Byzantine nodes are tolerated. A single one could block a
 * spanning tree, so the nodes instead exchange proposals with all their neighbours in lockstep. A proposal carries
 * the sender's inputs (`own`), its current `result` and its `claims`.
 *
 * The first exchange gives each node its "confirmed" values: the (f + 1)-th largest inputs among itself and its
 * neighbours. These replace the maxima, and lie within the range of the honest inputs. Further exchanges make the
 * results identical, using phase_king.h on a complete graph and witnesses.h on other graphs. A star needs neither,
 * because a node with a single neighbour has to trust it anyway and copies its result.
 *
 * PROTOCOL.md: "Byzantine nodes". Test: honest_nodes_agree_on_the_largest_confirmed_number.
 */
#ifndef P2PI_PROPOSALS_H
#define P2PI_PROPOSALS_H

#include "core/node/common/outbox.h"

typedef struct p2pi_proposals p2pi_proposals;

p2pi_proposals *p2pi_proposals_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/**
 * Close the exchanges that are due, and send or retransmit the current proposal.
 *
 * @param numbers this node's inputs, which are replaced by the result when the phase completes.
 * @return true if the phase is complete.
 */
bool p2pi_proposals_advance(p2pi_proposals *self, unsigned phase, p2pi_numbers *numbers);
/** Process a PROPOSE. P2PI_ACCEPTED: call p2pi_proposals_advance. */
p2pi_change p2pi_proposals_take(p2pi_proposals *self, const p2pi_node_message *message);

/** Store the results of a neighbour that is in its rounds. Returns true if f + 1 neighbours have sent theirs. */
bool p2pi_proposals_welcome(p2pi_proposals *self, size_t i, const p2pi_welcome *welcome);
/** Returns the result of a phase for a joining node, from its own inputs and everything received so far. */
p2pi_numbers p2pi_proposals_result(p2pi_proposals *self, unsigned phase, const p2pi_numbers *own);

#endif
