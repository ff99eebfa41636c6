/*
 * The end of a method that tests its iterate itself, and has no checks. If a link fails in the last rounds, its ends lack
 * the sums from which the other nodes conclude. So a node whose conclusion includes all sites sends it to its neighbours
 * before its bye. It is a CHECK message with the bound, the value of f, and the model.
 */
#ifndef P2PI_CONCLUSION_H
#define P2PI_CONCLUSION_H

#include "core/node/common/outbox.h"

/** Set all members to 0 at the start. */
typedef struct {
    p2p_vec x; /* from the arena of the node; no data: no conclusion has arrived */
    double bound, value;
    uint32_t round; /* after which the neighbour has ended */
} p2pi_received_conclusion;

void p2pi_conclusion_send(const p2pi_node_state *node, p2pi_outbox *outbox, size_t i, double bound, double value,
                          p2p_view x);
/** Only the first conclusion counts. With a robust aggregator, none does. */
p2pi_change p2pi_conclusion_take(p2pi_received_conclusion *self, const p2pi_node_state *node,
                                 const p2pi_node_message *message);

#endif
