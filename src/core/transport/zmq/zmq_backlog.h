/*
 * Protects against memory exhaustion by a swarm member. ZeroMQ limits the frame size but not the number of frames
 * per message, and it buffers all of them before delivering the first.
 *
 * A connection's backlog is the number of bytes that ZeroMQ has read, as counted by the kernel, minus the bytes in
 * delivered frames, as reported by the link. An honest neighbour has only a few messages in flight, so a connection
 * with a larger backlog is closed. The guard thread does the monitoring, because the node's thread may be busy
 * computing.
 *
 * The connection that carries a member's messages, its *latest* one, has a limit of its own, and the key's other
 * connections share a second one. ZeroMQ reveals only the address of a handshake, so the key of a connection is known
 * if no other key was granted to that address during its handshake. Those with an unknown key share a limit too.
 *
 * A member could still fill and close its connections one after the other while the node computes. Those that have
 * ended therefore share a further limit, until the node has read everything.
 *
 * ZeroMQ names a message's connection only by its descriptor, which may belong to a newer connection by the time the
 * message is read. The serial of the handshake (zmq_zap.h) tells the two apart.
 *
 * This requires Linux's TCP byte counters. Outgoing connections are limited by their tunnels (dial/tunnel.h).
 */
#ifndef P2PI_ZMQ_BACKLOG_H
#define P2PI_ZMQ_BACKLOG_H

#include "core/transport/zmq/accepted.h"

#include <stddef.h>

typedef struct p2pi_backlogs p2pi_backlogs;

/** The connection of a message. */
typedef struct {
    int fd;
    uint64_t serial;
} p2pi_connection_ref;

/** A handshake that was granted. */
typedef struct {
    uint64_t source; /* as in p2pi_accepted */
    char key[41];    /* Z85; empty: that of a stranger */
} p2pi_granted_handshake;

/** A connection that was closed. */
typedef struct {
    char key[41]; /* empty: it is unknown, or the connection was only the fullest of those that share a limit */
} p2pi_overflow;

/** NULL: P2P_ENOMEM. All other functions are thread-safe. */
p2pi_backlogs *p2pi_backlogs_new(uint64_t limit);
void p2pi_backlogs_destroy(p2pi_backlogs **self);
void p2pi_backlogs_set_limit(p2pi_backlogs *self, uint64_t limit);

/** Watch a new connection, whose handshake will have at least this serial. Without memory, it is closed. */
void p2pi_backlogs_watch(p2pi_backlogs *self, const p2pi_accepted *connection, uint64_t serial);
/** Record a grant, which belongs to one of the unauthenticated connections from its address. */
void p2pi_backlogs_grant(p2pi_backlogs *self, const p2pi_granted_handshake *grant);
/** Returns true if that may have been the connection with this descriptor. */
bool p2pi_backlogs_has_grant(p2pi_backlogs *self, int fd);
/** Get the connection of a message. Returns false if a newer one has its descriptor. */
bool p2pi_backlogs_find(p2pi_backlogs *self, p2pi_connection_ref origin, p2pi_accepted *out);
/** ZeroMQ has delivered these bytes of the stream of a connection. sender: the rank of their key. */
void p2pi_backlogs_delivered(p2pi_backlogs *self, p2pi_connection_ref origin, uint32_t sender, size_t bytes);
/** ZeroMQ has delivered all messages. Connections that end are counted only if the owner calls this regularly. */
void p2pi_backlogs_settle(p2pi_backlogs *self);
/** Returns true if the connections that have ended since then exceed their limit. */
bool p2pi_backlogs_are_stranded(p2pi_backlogs *self);
/** Returns true if a descriptor has delivered the last message of some member. */
bool p2pi_backlogs_is_latest(p2pi_backlogs *self, int fd);
/** Close the connections that exceed their limit. Returns the number of watched connections. */
size_t p2pi_backlogs_check(p2pi_backlogs *self);
/** Get a connection that was closed since the last call. Returns false if there is none. */
bool p2pi_backlogs_next_overflow(p2pi_backlogs *self, p2pi_overflow *out);

#endif
