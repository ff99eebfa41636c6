/*
 * On-demand transfer of the common state: the part of a method's state that must be identical at all nodes, such as a
 * shared model. It can diverge after a failure or a rejoin, but it may be large and is often still equal, so the
 * nodes compare digests first. PROTOCOL.md: "Failure and rejoin".
 *
 * The sender ("giver") announces the digest in a STATE message and keeps a snapshot. A neighbour that needs this
 * state and has a different digest sends COMMON_REQUEST and waits for the COMMON reply. The sender does not wait, but
 * it can get at most one hop ahead, so it keeps the snapshot only until the end of the next round.
 *
 * Each snapshot is sent to a neighbour only once, unless their edge is restored again. Repeated requests are answered
 * with just the digest. Because messages arrive in order, receiving such a reply first means that the state was lost.
 */
#ifndef P2PI_COMMON_STATE_H
#define P2PI_COMMON_STATE_H

#include "core/node/common/outbox.h"

typedef struct p2pi_common_state p2pi_common_state;

p2pi_common_state *p2pi_common_state_new(const p2pi_node_state *node, p2pi_outbox *outbox);
/** Return all packets to the link. self may be NULL. */
void p2pi_common_state_clear(p2pi_common_state *self);

/* ---- sending side */

/**
 * Returns a buffer of len bytes for the caller to fill with a snapshot, evicting the oldest one if necessary. Returns
 * NULL if a snapshot with this digest exists or allocation fails.
 */
uint8_t *p2pi_common_state_store(p2pi_common_state *self, uint64_t digest, size_t len);
/** Record that the caller is sending this digest to neighbour i, so that the snapshot stays available to it. */
void p2pi_common_state_announce(p2pi_common_state *self, size_t i, uint64_t digest);
/** Reply to a COMMON_REQUEST. */
p2pi_change p2pi_common_state_serve(p2pi_common_state *self, const p2pi_node_message *message);
/** Call after each round to release the snapshots that can no longer be requested. */
void p2pi_common_state_round(p2pi_common_state *self);

/* ---- receiving side */

/** Record the digest with which neighbour i restores its edge in this round. */
void p2pi_common_state_note(p2pi_common_state *self, size_t i, uint64_t digest);
/**
 * Consume the digest recorded by p2pi_common_state_note. Returns false unless it was recorded in the current round.
 */
bool p2pi_common_state_recall(p2pi_common_state *self, size_t i, uint64_t *digest);

/** Request the state that neighbour i has announced. */
void p2pi_common_state_request(p2pi_common_state *self, size_t i, uint64_t digest);
/** The neighbour for whose state this node waits, or P2PI_NOBODY. */
size_t p2pi_common_state_giver(const p2pi_common_state *self);
/** Call at every tick to retransmit a pending request, unless a long message from that neighbour is arriving. */
void p2pi_common_state_repeat(p2pi_common_state *self);
/** Stop waiting for the state of neighbour i. */
void p2pi_common_state_cancel(p2pi_common_state *self, size_t i);
/**
 * Process a COMMON message. On P2PI_ACCEPTED the wait is over, and the digest has been stripped from the payload.
 * P2PI_LOST means that the state will not arrive.
 */
p2pi_change p2pi_common_state_take(p2pi_common_state *self, p2pi_node_message *message);

#endif
