/*
 * Gossip with references that does not need every neighbour in every round (swarm key patience).
 *
 * Each edge has its own two references, and counts its own exchanges. An exchange is one message in each direction. An
 * end that lacks the message of the other end is late (group.h): it keeps its own message, and sends no further one.
 * The references and the dual vector change only by the two messages of an exchange. Both ends thus make the same
 * change, possibly in different rounds, and never have to agree on who was late. The fixed point does not move.
 *
 * If no edge is ever late, the arithmetic is that of gossip_route.h.
 */
#ifndef P2PI_STRAGGLER_GOSSIP_H
#define P2PI_STRAGGLER_GOSSIP_H

#include "core/collective/route.h"

extern const p2pi_route p2pi_route_straggler_gossip;

#endif
