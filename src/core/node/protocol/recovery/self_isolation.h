/*
 * Turns a partial network partition into a node failure. If every node acts as a root, all must average the same
 * vectors, so a single broken link in the complete graph would make the models diverge silently. One end of a link
 * that stays down therefore isolates itself by dropping all its edges ("sits out" in the log). The others agree again
 * and report it as failed. PROTOCOL.md: "Failure and rejoin".
 *
 * The end with more missing edges isolates itself, with ties going to the higher rank, but a node that has just
 * returned yields to one that was active. The isolated node tests its missing links in both directions by repeating
 * their handshakes, and rejoins when it can reach all active nodes. Meanwhile its neighbours keep sending it
 * link-state updates.
 *
 * Self-isolation is not used with a robust aggregator, because it would let an attacker evict an honest node.
 */
#ifndef P2PI_SELF_ISOLATION_H
#define P2PI_SELF_ISOLATION_H

#include "core/node/protocol/components.h"

/** Before a round, drop all edges if this node must isolate itself. */
void p2pi_self_isolation_round(p2pi_machine *self);
/** At each tick of an isolated node, rejoin if its links work again, or fail if the swarm has ended. */
void p2pi_self_isolation_tick(p2pi_machine *self);

#endif
