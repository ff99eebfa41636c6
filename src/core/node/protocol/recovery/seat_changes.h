/*
 * In a swarm with seats, a signed card removes a member or announces a new one while the rounds run. Each component
 * must then forget the earlier member of that seat, or its state would pass to the next one. This module applies the
 * cards that membership/card_exchange.h has received. PROTOCOL.md: "A failure and a return".
 */
#ifndef P2PI_SEAT_CHANGES_H
#define P2PI_SEAT_CHANGES_H

#include "core/node/protocol/components.h"

/** Process a CARDS message. */
p2pi_change p2pi_seat_changes_take(p2pi_machine *self, p2pi_node_message *message);

#endif
