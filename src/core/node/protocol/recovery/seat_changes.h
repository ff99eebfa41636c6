/*
 * Applies dynamic membership changes. A signed peer record (membership/peer_record_exchange.h) can remove a
 * member or add one while the swarm is running. Every component must then forget the seat's previous occupant, so
 * that the next one does not inherit its state. PROTOCOL.md: "Failure and rejoin".
 */
#ifndef P2PI_SEAT_CHANGES_H
#define P2PI_SEAT_CHANGES_H

#include "core/node/protocol/components.h"

/** Process a CARDS message. */
p2pi_change p2pi_seat_changes_take(p2pi_machine *self, p2pi_node_message *message);

#endif
