/* Applies the new cards of a swarm with seats: a member is removed, or a new one is expected. */
#ifndef P2PI_SEATING_H
#define P2PI_SEATING_H

#include "core/node/protocol/components.h"

/** Process a CARDS message. */
p2pi_change p2pi_seating_take(p2pi_machine *self, p2pi_node_message *message);

#endif
