/*
 * The start without an agreement. Nodes normally agree on their constants, their initial point and their checkpoint,
 * which takes two trips on a complete graph. A *fresh* node has no checkpoint, full gradients and no constants that
 * its method would use, so only its initial point remains, and its hello carries a digest of that. If all hellos have the same
 * digest, each node knows the result of the agreement, and begins its rounds. PROTOCOL.md: "Start-up".
 */
#ifndef P2PI_FRESH_START_H
#define P2PI_FRESH_START_H

#include "core/node/protocol/components.h"

/** Returns true if the method measures the curvature itself. The problem must exist. */
bool p2pi_ignores_constants(const p2pi_machine *self);

/** Decide what the hellos offer. Call this when the node starts, before it sends any. */
void p2pi_fresh_start_offer(p2pi_machine *self);
/** Returns true if the hellos show that this proposal for phase 0 is that of every node. */
bool p2pi_fresh_start_is_agreed(const p2pi_machine *self, const p2pi_numbers *own);

/**
 * A fresh neighbour may begin its rounds before this node has all hellos. Returns true if the message belongs to those
 * rounds, and its packet has moved to self->fresh.early. One beyond a limit is not kept, and counts as lost.
 */
bool p2pi_fresh_start_keep(p2pi_machine *self, uint32_t sender, p2pi_node_message *message);

#endif
