/*
 * If one link of a complete graph breaks, its two ends average other vectors than the remaining nodes. The models
 * would then differ without any sign of it. PROTOCOL.md: "A failure and a return".
 *
 * If every node is a root, all nodes must average the same vectors. One end of an edge that stays down therefore *sits
 * out*: it drops all its edges. The other nodes then agree again, and report it like a failed node.
 *
 * The end with more missing edges sits out, and the higher rank breaks a tie. A node that has just returned goes first.
 * It repeats the handshakes of its missing edges, which test both directions. It returns when it is connected to all
 * nodes that take part. Meanwhile its neighbours send it the link-state updates.
 *
 * With a robust aggregator no node sits out, because an attacker could then evict an honest node.
 */
#ifndef P2PI_SELF_ISOLATION_H
#define P2PI_SELF_ISOLATION_H

#include "core/node/protocol/components.h"

/** Before a round: drop all edges if this node must sit out. */
void p2pi_self_isolation_round(p2pi_machine *self);
/** At a tick of a node that sits out: return to the rounds, or fail if the swarm has ended. */
void p2pi_self_isolation_tick(p2pi_machine *self);

#endif
