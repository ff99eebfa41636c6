/*
 * Resynchronises neighbours after a failure. While an edge is down, state that must match at both ends drifts apart,
 * and the method would not converge if they simply continued. PROTOCOL.md: "Failure and rejoin".
 *
 * The shared state belongs to one edge, e.g. its reference and dual vectors. Both ends send it in a STATE message at
 * the start of the round in which the edge is restored. The common state is replicated at all nodes, e.g. the model
 * of a parameter-server method. STATE carries only its digest, and a node whose digest differs fetches the state from
 * one neighbour (common_state.h). A worker fetches it from its root.
 *
 * If every node acts as a root (the engine trait `replicates_state`), the source is the leader: the node that has
 * sent the most vectors, with ties going to the lowest rank. A node that restores its edge to the leader copies the
 * state before the round. One that joined without a model (model_transfer.h) falls back on any neighbour.
 *
 * The models of the other roots can diverge too, because they do not all notice a failure or rejoin in the same
 * round. The leader then sends its digest ahead of its first vector in a round. No node can close that hop without
 * it, so all compare and copy the state at the same point.
 *
 * On a ring, each node instead follows its predecessor for some rounds after a change. Node 0 leads an intact ring,
 * and the first node of each segment leads a broken one.
 */
#ifndef P2PI_REJOIN_H
#define P2PI_REJOIN_H

#include "core/node/protocol/components.h"

enum { P2PI_REPAIR_ROUNDS = 4 }; /* rounds in which all nodes notice a failure, or an edge is restored */

/** Before a round: skip rounds if that is due, send the state over the edges that are restored, and catch up. */
void p2pi_rejoin_round(p2pi_machine *self);
/**
 * Call after negotiating a restore round. If the node is already waiting for states in that round, restore the edge
 * now.
 */
void p2pi_rejoin_negotiated(p2pi_machine *self, size_t i);
/** Returns true if the round must wait for the state of a neighbour. */
bool p2pi_rejoin_waits(const p2pi_machine *self);
/** Apply a neighbour's buffered STATE, if there is one and it is due. */
void p2pi_rejoin_state(p2pi_machine *self, size_t i);
/** Before the first vector of a round is sent: send the digest if this node is the leader. */
void p2pi_rejoin_lead(p2pi_machine *self);
/** Resynchronise a live edge after resuming with a straggler timeout, where the two checkpoints need not match. */
void p2pi_rejoin_resume(p2pi_machine *self, size_t i);

#endif
