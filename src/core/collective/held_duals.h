/*
 * Retains the dual vectors of a failed edge. They represent the gradients on the far side of the edge, so keeping
 * them at both ends preserves the method's fixed point. Releasing them sets them to 0.
 *
 * The two ends may have stopped in different rounds, or one may have lost its state, so they exchange their vectors
 * when the edge is restored. The newer vectors win, with ties going to the lower rank, and the other end adopts their
 * negative. The method remains exact whichever is chosen.
 *
 * If both ends have lost their state, a poor choice would set the whole swarm back. They therefore postpone restoring
 * the edge, a limited number of times, until one of them has no other unknown edge and can derive the vectors from
 * its gradient.
 *
 * Nothing is retained with a robust aggregator, because a node then stores only the sum of its dual vectors.
 */
#ifndef P2PI_HELD_DUALS_H
#define P2PI_HELD_DUALS_H

#include "core/collective/communicator.h"

/** Returns true if the state has a dual vector for each edge, or if any state has. */
bool p2pi_is_held(const p2pi_comm *comm, const p2pi_state *s);
bool p2pi_holds_duals(const p2pi_comm *comm);

/** Compute the sum of the dual vectors from those of the edges, each times its trust (edge_decay.h). */
void p2pi_duals_add_up(p2pi_comm *comm, const p2pi_state *duals);
/** Before a round with noisy gradients: update the trust in the edges, and the sums. */
void p2pi_duals_fade(p2pi_comm *comm);

/** The edge has failed in this round. */
void p2pi_hold_begin(p2pi_comm *comm, size_t neighbour);
/** Set the dual vectors of a failed edge to 0. */
void p2pi_hold_release(p2pi_comm *comm, size_t neighbour);
/** Returns true if the edge is down, and holds nothing. */
bool p2pi_hold_is_released(const p2pi_comm *comm, size_t neighbour);
/**
 * Before a round: release the edges whose time is over. An edge that has failed since the last call gets `rounds`.
 */
void p2pi_hold_review(p2pi_comm *comm, uint32_t round, uint32_t rounds);

/**
 * The node joins a running swarm, and knows none of its dual vectors. It postpones an edge at most `delays` times.
 */
void p2pi_hold_nothing(p2pi_comm *comm, uint8_t delays);
/** See p2p_duals_guess. */
void p2pi_hold_guess(p2pi_comm *comm, const p2pi_state *duals, double a, p2p_view g);

/** A vector in the shared state of a neighbour (resync.h). */
typedef struct {
    const uint8_t *entries; /* with any alignment; NULL: they are 0 */
    uint32_t version;       /* of a dual vector */
} p2pi_shared_vector;

void p2pi_shared_vector_copy(p2p_vec to, p2pi_shared_vector from);

/** The version with which this node offers the dual vectors of the edge. */
uint32_t p2pi_hold_version(const p2pi_comm *comm, size_t neighbour);
/** Returns true if neither end knows the dual vector yet, and counts the delay. Both ends get the same result. */
bool p2pi_hold_postpone(p2pi_comm *comm, size_t neighbour, uint32_t theirs);
/** Make the dual vector opposite to that of the neighbour, with the offer of the neighbour. */
void p2pi_hold_agree(p2pi_comm *comm, const p2pi_state *duals, size_t neighbour, p2pi_shared_vector offer);

#endif
