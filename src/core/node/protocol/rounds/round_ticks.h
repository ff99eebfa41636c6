/*
 * Heartbeat-based failure detection during the rounds. A node would otherwise wait indefinitely for a failed
 * neighbour and, as it sends no vectors while waiting, appear to have failed itself. Each tick therefore drops
 * neighbours that have timed out, sends heartbeats, and invites absent neighbours to restore their edges.
 * PROTOCOL.md: "Failure and rejoin".
 */
#ifndef P2PI_ROUND_TICKS_H
#define P2PI_ROUND_TICKS_H

#include "core/node/protocol/components.h"

void p2pi_round_tick(p2pi_machine *self);
/**
 * Record which node a neighbour's heartbeat blames for its wait, and forward that if it changes this node's
 * diagnosis.
 */
void p2pi_round_take_cause(p2pi_machine *self, size_t i, const p2pi_heartbeat *heartbeat);

#endif
