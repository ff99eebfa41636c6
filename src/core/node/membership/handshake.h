/*
 * Nodes start at different times, may have different settings, and may restart while their old messages are in
 * transit. PROTOCOL.md: "A start".
 *
 * Handshakes. A node sends hellos to each neighbour until the neighbour replies with a welcome or a refusal. Each
 * start of a node has a session number, so that messages of earlier starts are recognised.
 */
#ifndef P2PI_HANDSHAKE_H
#define P2PI_HANDSHAKE_H

#include "core/node/common/outbox.h"
#include "core/node/membership/wait_chain.h"
#include "core/wire/hello.h"

typedef struct p2pi_handshake p2pi_handshake;

/** Sets node->sessions. hello is copied. columns has the names of the columns in it, and is borrowed. */
p2pi_handshake *p2pi_handshake_new(p2pi_node_state *node, p2pi_outbox *outbox, const p2pi_hello *hello,
                                   const char *const *columns);

/** Returns true while the hello is a draft. */
bool p2pi_handshake_has_draft(const p2pi_handshake *self);
/** Replace the draft by the final hello, which has the same length. */
void p2pi_handshake_update(p2pi_handshake *self, const p2pi_hello *hello);

/** Returns true if the handshake is complete in both directions. */
bool p2pi_handshake_is_done(const p2pi_handshake *self, size_t i);

/** Send a hello, unless the last one was answered or is less than a second old. */
void p2pi_handshake_greet(p2pi_handshake *self, size_t i);
/** Ask the neighbour for another welcome. */
void p2pi_handshake_greet_again(p2pi_handshake *self, size_t i);
/** Ask for another welcome without a pause after the last hello. It proves that both directions work. */
void p2pi_handshake_probe(p2pi_handshake *self, size_t i);
/** Returns true if such a welcome has arrived since the last probe. */
bool p2pi_handshake_has_answered(const p2pi_handshake *self, size_t i);
/** Forget the session of a neighbour, so that its messages no longer count. */
void p2pi_handshake_forget(p2pi_handshake *self, size_t i);
/** Process an event of the connection to a neighbour. */
void p2pi_handshake_connection(p2pi_handshake *self, size_t i, p2pi_link_event event);

/** Check a hello without its run. P2P_EPROTO: it is invalid. P2P_EREFUSED: the settings differ, and a refusal was sent. */
p2p_status p2pi_handshake_check(p2pi_handshake *self, const p2pi_node_message *hello);
/** Accept a checked hello, and reply with the numbers that the swarm has agreed on. */
void p2pi_handshake_accept(p2pi_handshake *self, const p2pi_node_message *hello, const p2pi_welcome *agreed);
/** Read a welcome. P2PI_ACCEPTED: it belongs to the current sessions of both nodes. */
p2pi_change p2pi_handshake_welcome(p2pi_handshake *self, const p2pi_node_message *message, p2pi_welcome *out);

/**
 * Record that a neighbour refuses this node. P2P_EREFUSED: the node cannot begin, because all neighbours refuse it, or
 * because f + 1 do and this one is `running` its rounds.
 */
p2p_status p2pi_handshake_refused(p2pi_handshake *self, size_t i, int running);
/** Returns true if the node is among those that begin, and need not wait for further handshakes (quorum.h). */
bool p2pi_handshake_complete(p2pi_handshake *self);
/** Call this at each tick until all handshakes are complete. P2P_ETIMEDOUT: connect-timeout has passed. */
p2p_status p2pi_handshake_wait(p2pi_handshake *self, const p2pi_wait_chain *awaited, double started);

#endif
