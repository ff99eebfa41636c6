/*
 * Protects against memory exhaustion by a swarm member. ZeroMQ limits the frame size but not the number of frames
 * per message, and it buffers all of them before delivering the first.
 *
 * A connection's backlog is the number of bytes that ZeroMQ has read, as counted by the kernel, minus the bytes in
 * delivered frames, as reported by the link. An honest neighbour has only a few messages in flight, so a connection
 * with a larger backlog is closed. The guard thread does the monitoring, because the node's thread may be busy
 * computing.
 *
 * A member can open many connections, but only the one that most recently delivered a message from it has an
 * individual limit. All others share a single limit.
 *
 * This requires Linux's TCP byte counters. Outgoing connections are limited by their tunnels (dial/splice.h).
 */
#ifndef P2PI_ZMQ_BACKLOG_H
#define P2PI_ZMQ_BACKLOG_H

#include "core/transport/zmq/accepted.h"

#include <stddef.h>

typedef struct p2pi_backlogs p2pi_backlogs;

/** A connection that was closed. */
typedef struct {
    uint64_t source; /* as in p2pi_accepted */
    bool is_proven;  /* it has exceeded the limit alone, and was not only the fullest of those that share one */
} p2pi_overflow;

/** NULL: P2P_ENOMEM. All other functions are thread-safe, and do nothing if self is NULL. */
p2pi_backlogs *p2pi_backlogs_new(uint64_t limit);
void p2pi_backlogs_destroy(p2pi_backlogs **self);
void p2pi_backlogs_set_limit(p2pi_backlogs *self, uint64_t limit);

/** Watch a connection, unless it is known. Without memory, the connection is closed. */
void p2pi_backlogs_watch(p2pi_backlogs *self, const p2pi_accepted *connection);
/** ZeroMQ has delivered these bytes of the stream of a descriptor. sender: the rank of their key. */
void p2pi_backlogs_delivered(p2pi_backlogs *self, int fd, uint32_t sender, size_t bytes);
/** Returns true if a descriptor has delivered the last message of some member. */
bool p2pi_backlogs_is_latest(p2pi_backlogs *self, int fd);
/** Close the connections that exceed their limit. Returns the number of watched connections. */
size_t p2pi_backlogs_check(p2pi_backlogs *self);
/** Get a connection that was closed since the last call. Returns false if there is none. */
bool p2pi_backlogs_next_overflow(p2pi_backlogs *self, p2pi_overflow *out);

#endif
