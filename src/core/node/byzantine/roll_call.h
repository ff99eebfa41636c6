/*
 * Binds signed broadcasts (bulletin.h) to their run, by a challenge and response between all pairs of members. A link
 * shows which session of a neighbour is speaking, but a forwarded post could have been recorded in any earlier run.
 * PROTOCOL.md: "The identity of a run".
 *
 * Each node draws a random nonce, and floods a signed *answer* that lists the nonces of all members as far as it knows
 * them. The nonce of an author is *confirmed* at a node once an answer of that author contains the node's own nonce,
 * which no recording can. Posts are signed together with their author's nonce, and count only if it is confirmed. The
 * nodes need not agree on anything for this, so members that lie or are absent affect only their own posts.
 *
 * A node keeps only the newest answer of each author, so a recording cannot displace it. Answers are ordered by their
 * *epoch*, the author's calendar time when it drew the nonce. The clocks need be neither equal nor right: an author
 * that sees an answer of its own from a later epoch moves its epoch beyond that, like an incarnation number in SWIM.
 *
 * A message has a byte that is 1 in a retransmission, followed by answers in the order of their authors:
 *
 *     author (4 bytes), epoch (8), revision (4), 1 during start-up or else 0 (1), a nonce per rank (8 each; 0: unknown),
 *     Ed25519 signature (64) of `"p2popt roll\0"`, the fingerprint (8) and the BLAKE2b digest (32) of the other fields
 *
 * A node also sends each new answer back to where it came from, which acknowledges it.
 */
#ifndef P2PI_ROLL_CALL_H
#define P2PI_ROLL_CALL_H

#include "core/node/common/outbox.h"

typedef struct p2pi_roll_call p2pi_roll_call;

/** Sets *out to NULL if the swarm forwards no signed posts. Fails with P2P_ENOMEM, or like p2pi_signing_keys. */
p2p_status p2pi_roll_call_new(p2pi_roll_call **out, const p2pi_node_state *node, p2pi_outbox *outbox,
                              const p2p_identity *identity);
/** These three functions accept NULL. */
void p2pi_roll_call_free(p2pi_roll_call *self);
/** Returns the maximum payload size of a message. */
size_t p2pi_roll_call_longest(const p2pi_roll_call *self);
/** Send the answers that are due. Call this after each handshake and message, and at each tick. */
void p2pi_roll_call_send(p2pi_roll_call *self);

/** Process a ROLL_CALL. Returns P2PI_INVALID or no change. */
p2pi_change p2pi_roll_call_take(p2pi_roll_call *self, const p2pi_node_message *message);

/**
 * Returns the nonce of a member if it is confirmed, and otherwise 0. With `at_start`, the member must have confirmed
 * it during its start-up: one that is still finishing the previous run must not vouch for the start of that run.
 */
uint64_t p2pi_roll_call_nonce(const p2pi_roll_call *self, size_t rank, bool at_start);
/** Returns true if neighbour i has been sent an answer that lets it confirm this node's nonce for the member. */
bool p2pi_roll_call_has_introduced(const p2pi_roll_call *self, size_t i, size_t rank);
/** Returns true if neighbour i has shown that it holds the same nonce for the member as this node. */
bool p2pi_roll_call_is_shared(const p2pi_roll_call *self, size_t i, size_t rank);
/** Returns a number that grows whenever the results of the three functions above may have changed. */
uint64_t p2pi_roll_call_changes(const p2pi_roll_call *self);

#endif
