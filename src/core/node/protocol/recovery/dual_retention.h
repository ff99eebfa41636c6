/*
 * If a failure set the dual vector of an edge to 0, each short fault would move the fixed point of the method. Both
 * ends therefore *hold* the vector (core/collective/held_duals.h). But a vector that is held for ever keeps the other
 * nodes from the optimum of their own data. This module decides when a node *releases* it, which sets it to 0. It
 * also decides how long a node without neighbours waits. PROTOCOL.md: "A failure and a return".
 */
#ifndef P2PI_DUAL_RETENTION_H
#define P2PI_DUAL_RETENTION_H

#include "core/node/protocol/components.h"

/** The node joins in its current round, and has no state but its iterate. */
void p2pi_dual_retention_join(p2pi_machine *self);
/**
 * Before each round: release the dual vectors of edges that have been down for long, or that cannot return. With noisy
 * gradients, they fade meanwhile.
 */
void p2pi_dual_retention_round(p2pi_machine *self);
/** The edge is down, and the neighbour will not return as it was: release its dual vectors now. */
void p2pi_dual_retention_end(p2pi_machine *self, size_t i);
/** Seconds for which a node without neighbours waits. The others would wait for it no longer. */
double p2pi_dual_retention_seconds(const p2pi_machine *self);

#endif
