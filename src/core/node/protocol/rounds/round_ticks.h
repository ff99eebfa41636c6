/*
 * A node that waits for a failed neighbour would wait for ever. Meanwhile it sends no vectors, so its other
 * neighbours would take it for failed too. At each tick of the rounds, this module therefore drops the neighbours
 * that have timed out, sends heartbeats, and invites absent neighbours to restore their edges. PROTOCOL.md: "A
 * failure and a return".
 */
#ifndef P2PI_ROUND_TICKS_H
#define P2PI_ROUND_TICKS_H

#include "core/node/protocol/components.h"

void p2pi_round_tick(p2pi_machine *self);
/** Store the cause that the heartbeat of a neighbour names, and pass it on if it is new. */
void p2pi_round_take_cause(p2pi_machine *self, size_t i, const p2pi_heartbeat *heartbeat);

#endif
