/*
 * After a failure or a return, nodes may differ in state that must be equal, such as a common model. This state can
 * be large, and is often equal anyway. PROTOCOL.md: A failure and a return.
 *
 * Copies the state that is equal at all nodes, only to a neighbour that lacks it.
 *
 * A node *announces* its common state by a digest in a STATE message, and stores a copy. A neighbour that wants this
 * state, and has another digest, sends a COMMON_REQUEST, and waits for the COMMON. The giver does not wait. It is at
 * most one hop ahead of that neighbour, so it keeps a copy until the end of the next round.
 *
 * A neighbour gets each copy only once, unless its edge is restored again. It repeats its request while nothing arrives.
 * The further replies have no state. They arrive after the state, unless it was lost.
 */
#ifndef P2PI_COMMON_STATE_H
#define P2PI_COMMON_STATE_H

#include "core/node/common/outbox.h"

typedef struct p2pi_common_state p2pi_common_state;

p2pi_common_state *p2pi_common_state_new(const p2pi_node_state *node, p2pi_outbox *outbox);
/** Return all packets to the link. self may be NULL. */
void p2pi_common_state_clear(p2pi_common_state *self);

/* ---- the giver */

/** Returns space for a new copy of len bytes, which the caller fills. NULL: the copy exists, or there is no memory. */
uint8_t *p2pi_common_state_store(p2pi_common_state *self, uint64_t digest, size_t len);
/** Neighbour i gets the digest, and may then request the copy. */
void p2pi_common_state_announce(p2pi_common_state *self, size_t i, uint64_t digest);
/** Reply to a COMMON_REQUEST. */
p2pi_change p2pi_common_state_serve(p2pi_common_state *self, const p2pi_node_message *message);
/** After a round: release the copies that no neighbour can request any more. */
void p2pi_common_state_round(p2pi_common_state *self);

/* ---- the taker */

/** Record the digest with which neighbour i restores its edge in this round. */
void p2pi_common_state_note(p2pi_common_state *self, size_t i, uint64_t digest);
/** Returns true, only once, if neighbour i has restored its edge in this round. *digest is then the recorded one. */
bool p2pi_common_state_recall(p2pi_common_state *self, size_t i, uint64_t *digest);

/** Request the state that neighbour i has announced. */
void p2pi_common_state_request(p2pi_common_state *self, size_t i, uint64_t digest);
/** The neighbour for whose state this node waits, or P2PI_NOBODY. */
size_t p2pi_common_state_giver(const p2pi_common_state *self);
/** At a tick: repeat the request, if there is one. */
void p2pi_common_state_repeat(p2pi_common_state *self);
/** Wait no longer for the state of neighbour i. */
void p2pi_common_state_cancel(p2pi_common_state *self, size_t i);
/** Process a COMMON. P2PI_ACCEPTED: the wait is over, and the payload of the message is now the state alone. */
p2pi_change p2pi_common_state_take(p2pi_common_state *self, p2pi_node_message *message);

#endif
