/*
 * Exchanges states with neighbours. Both ends of an edge send their state before the round in which it is restored.
 *
 * If every node is a root, the models differ after a failure or a return, because not all nodes notice it in the same
 * round. One node, the leader, then sends its state before its first vector of a round. No node can close that hop
 * without it, so all copy it at the same point. The leader is the node that has sent the most vectors. The lowest
 * rank breaks a tie.
 *
 * On a ring, each node copies the state of the node before it, for some rounds after each change. Node 0 leads a whole
 * ring, and the first node of a path leads that path.
 */
#ifndef P2PI_RETURNING_H
#define P2PI_RETURNING_H

#include "core/node/protocol/components.h"

enum { P2PI_SETTLING = 4 }; /* rounds in which all nodes notice a failure, or an edge is restored */

/** Before a round: skip rounds if that is due, and send the state over the edges that are restored. */
void p2pi_returning_round(p2pi_machine *self);
/** Returns 1 if the round must wait for the state of a neighbour. */
int p2pi_returning_waits(const p2pi_machine *self);
/** Use the state of a neighbour, if the inbox has one and its time has come. */
void p2pi_returning_state(p2pi_machine *self, size_t i);
/** Before the first vector of a round is sent: send the state if this node is the leader. */
void p2pi_returning_lead(p2pi_machine *self);
/** Restore a live edge in this round. With patience, the checkpoints of its ends need not fit together. */
void p2pi_returning_resume(p2pi_machine *self, size_t i);

#endif
