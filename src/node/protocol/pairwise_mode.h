/* The mode (mode.h) without common rounds. It connects pairwise_exchange.h with the engine and the membership. */
#ifndef P2PI_PAIRWISE_MODE_H
#define P2PI_PAIRWISE_MODE_H

#include "node/protocol/components.h"

/** Process a PAIR_REQUEST, a PAIR_REPLY or a HEARTBEAT. */
p2pi_change p2pi_pairwise_mode_take(p2pi_machine *self, p2pi_node_message *message);
/** Send an empty reply if the message is a PAIR_REQUEST. This works in any mode. Returns no change. */
p2pi_change p2pi_pairwise_mode_decline(p2pi_machine *self, const p2pi_node_message *message);

#endif
