/*
 * The keys that a server accepts, each with one budget for all its connections, whether they are open or closed. The
 * guard thread consults it before it completes a handshake, and the link before it passes a message on to be parsed.
 *
 * A token bucket limits the work. It pays for handshakes, and for all bytes that the node has no use for, such as
 * those of a member that is not a neighbour. These bytes are charged even if they are discarded, so a flood leaves a
 * debt, during which the key cannot connect. A quarantined key has no budget at all.
 *
 * A count of *unsettled* connections limits the memory. ZeroMQ keeps the unread messages of a closed connection, and
 * does not tell whose they are. A key therefore gets only a few new connections until the node has read all its
 * messages, which *settles* the count. An *open* server accepts any key, so its clients share one count.
 * zmq_backlog.h limits the bytes of each connection.
 *
 * All functions are thread-safe. Times are in seconds of any monotonic clock.
 */
#ifndef P2PI_KEY_BUDGET_H
#define P2PI_KEY_BUDGET_H

#include "core/transport/zmq/zmq_link.h"

/* The bucket in tokens, and its prices. It allows 256 handshakes at once, and then 32 per second. */
enum { P2PI_BUDGET_BURST = 2048, P2PI_BUDGET_RATE = 256 /* per second */ };
enum { P2PI_HANDSHAKE_PRICE = 8, P2PI_BYTES_PER_TOKEN = 1024 /* in addition to one token per message */ };
/* Connections of a key. A node needs one, and its operator's status queries use the same key. */
enum { P2PI_UNSETTLED_MAX = 8 };
/* Connections of all keys together at an open server, besides one for each client that it expects. */
enum { P2PI_UNSETTLED_STRANGERS = 32 };

typedef struct p2pi_budgets p2pi_budgets;

/** Make a table without keys. Returns NULL without memory. */
p2pi_budgets *p2pi_budgets_new(void);
/** *self may be NULL. */
void p2pi_budgets_destroy(p2pi_budgets **self);

/** Accept the keys of strangers too, of which `clients` are expected. Call this before the first handshake. */
void p2pi_budgets_open(p2pi_budgets *self, size_t clients);
/** Replace the members. A key that keeps its rank keeps its budget. P2P_EINVAL, P2P_ENOMEM. */
p2p_status p2pi_budgets_admit(p2pi_budgets *self, size_t count, const p2pi_zmq_member *members);
/** Returns true if p2pi_budgets_admit has removed a key since the last call. */
bool p2pi_budgets_pop_removal(p2pi_budgets *self);
/** Returns the rank of a key in Z85, or P2PI_SENDER_UNKNOWN. */
uint32_t p2pi_budgets_rank(p2pi_budgets *self, const char *key);

typedef enum {
    P2PI_HANDSHAKE_GRANTED,
    P2PI_HANDSHAKE_STRANGER,
    P2PI_HANDSHAKE_IN_DEBT,
    P2PI_HANDSHAKE_DEFERRED /* the key is quarantined, or has too many unsettled connections */
} p2pi_handshake_decision;

/** Pay for a handshake of a key in Z85, which comes from the address `source` (accepted.h). */
p2pi_handshake_decision p2pi_budgets_handshake(p2pi_budgets *self, const char *key, uint64_t source, double now);
/**
 * Charge a member for a message of len bytes. Returns false if it is in debt, so that the message must be dropped.
 */
bool p2pi_budgets_charge(p2pi_budgets *self, uint32_t rank, size_t len, double now);
/** Begin or end the quarantine of a member's key. */
void p2pi_budgets_quarantine(p2pi_budgets *self, uint32_t rank, bool is_quarantined);

/** Returns true if a key has unsettled connections. It takes no lock, so it can be called for each message. */
bool p2pi_budgets_are_unsettled(p2pi_budgets *self);
/** The node has read all messages. */
void p2pi_budgets_settle(p2pi_budgets *self);
/** The node has read a message of this member, and more are waiting. */
void p2pi_budgets_note_message(p2pi_budgets *self, uint32_t rank);

/** Record the address at which a member listens, and from which it will probably connect. */
void p2pi_budgets_expect(p2pi_budgets *self, uint32_t rank, uint64_t source);
/** Returns true if a member listens at this address, or has made its last handshake from it. */
bool p2pi_budgets_knows(p2pi_budgets *self, uint64_t source);

#endif
