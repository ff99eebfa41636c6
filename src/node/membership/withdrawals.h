/*
 * A node that does not start, or gives up its start, withdraws. The other nodes log the cause, and wait for its next
 * start. A withdrawal needs no handshake, because the node may have no problem and no record.
 *
 * Before their rounds, the neighbours forward it, unless the aggregator tolerates Byzantine nodes.
 */
#ifndef P2PI_WITHDRAWALS_H
#define P2PI_WITHDRAWALS_H

#include "node/core/outbox.h"

/** The cause of an error about which only the status is known. */
p2pi_cause p2pi_cause_of(p2p_status status);
/** A sentence about another node, such as "it was interrupted". */
const char *p2pi_cause_text(p2pi_cause cause);

typedef struct p2pi_withdrawals p2pi_withdrawals;

p2pi_withdrawals *p2pi_withdrawals_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/** Send the withdrawal of this node. Call this again until it returns 1: all neighbours know it, or the time is up. */
int p2pi_withdrawals_announce(p2pi_withdrawals *self, p2pi_cause cause);
/** Process a WITHDRAWAL. P2PI_ACCEPTED: its sender withdraws, and *cause is set. */
p2pi_change p2pi_withdrawals_take(p2pi_withdrawals *self, const p2pi_node_message *message, p2pi_cause *cause);
/** Call this at each tick before the rounds. Neighbours that have started since the last withdrawal then get it. */
void p2pi_withdrawals_forward(p2pi_withdrawals *self);

#endif
