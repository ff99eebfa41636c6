/*
 * While an edge is down, its ends lose track of the state that they must hold equally, such as references and dual
 * vectors. The method would not converge if they simply continued. PROTOCOL.md: "A failure and a return".
 *
 * Exchanges states with neighbours. Both ends of an edge send their shared state before the round in which it is
 * restored. Each such message has the digest of the common state, and a node requests that state only from one
 * neighbour, and only if it has another digest (common_state.h). A worker requests it from its root.
 *
 * If every node is a root, the *leader* is the node that has sent the most vectors. The lowest rank breaks a tie. A node
 * that restores its edge to the leader copies its state before the round. A node that has joined without a model
 * (model_transfer.h) copies it from any neighbour if it must.
 *
 * The models of roots may also differ after a failure or a return, because not all nodes notice it in the same round.
 * The leader then sends its digest before its first vector of a round. No node can close that hop without it, so all
 * compare and copy the state at the same point.
 *
 * On a ring, each node does so with the node before it, for some rounds after each change. Node 0 leads a whole ring,
 * and the first node of a path leads that path.
 */
#ifndef P2PI_REJOIN_H
#define P2PI_REJOIN_H

#include "core/node/protocol/components.h"

enum { P2PI_REPAIR_ROUNDS = 4 }; /* rounds in which all nodes notice a failure, or an edge is restored */

/** Before a round: skip rounds if that is due, send the state over the edges that are restored, and catch up. */
void p2pi_rejoin_round(p2pi_machine *self);
/** An edge may have got the round before which this node already waits for another state: restore it at once. */
void p2pi_rejoin_negotiated(p2pi_machine *self, size_t i);
/** Returns true if the round must wait for the state of a neighbour. */
bool p2pi_rejoin_waits(const p2pi_machine *self);
/** Use the state of a neighbour, if the inbox has one and its time has come. */
void p2pi_rejoin_state(p2pi_machine *self, size_t i);
/** Before the first vector of a round is sent: send the digest if this node is the leader. */
void p2pi_rejoin_lead(p2pi_machine *self);
/** Restore a live edge in this round. With patience, the checkpoints of its ends need not fit together. */
void p2pi_rejoin_resume(p2pi_machine *self, size_t i);

#endif
