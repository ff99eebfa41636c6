/*
 * ZeroMQ limits the bytes of a frame and the messages of a queue, but not the frames of a message. It stores them all
 * before it delivers the first one, so a member could fill the memory of a node.
 *
 * The *backlog* of a connection are the bytes that ZeroMQ has read, minus those of the delivered frames. The kernel
 * counts the first, and the link reports the second. An honest neighbour has only a few messages in transit, so a
 * connection with a larger backlog is closed. The thread of the guard makes the checks, because the node may compute.
 *
 * A member can open many connections. Only the last one that has delivered its message has a limit of its own, and so has
 * each outgoing connection. All others share one limit.
 *
 * This needs the byte counts of TCP on Linux. A tunnel limits its connection itself (dial/splice.h).
 */
#ifndef P2PI_ZMQ_BACKLOG_H
#define P2PI_ZMQ_BACKLOG_H

#include "core/transport/zmq/accepted.h"

#include <stddef.h>

typedef struct p2pi_backlogs p2pi_backlogs;

/** A connection that was closed. */
typedef struct {
    uint32_t peer;   /* the rank at the other end of an outgoing connection; else P2PI_SENDER_UNKNOWN */
    uint64_t source; /* of an accepted connection, as in p2pi_accepted */
    bool is_proven;  /* it has exceeded the limit alone, and was not only the fullest of those that share one */
} p2pi_overflow;

/** NULL: P2P_ENOMEM. All other functions are thread-safe, and do nothing if self is NULL. */
p2pi_backlogs *p2pi_backlogs_new(uint64_t limit);
void p2pi_backlogs_destroy(p2pi_backlogs **self);
void p2pi_backlogs_set_limit(p2pi_backlogs *self, uint64_t limit);

/** Watch a connection, unless it is known. peer: as in p2pi_overflow. Without memory, the connection is closed. */
void p2pi_backlogs_watch(p2pi_backlogs *self, const p2pi_accepted *connection, uint32_t peer);
/** ZeroMQ has delivered these bytes of the stream of a descriptor. sender: the rank of their key. */
void p2pi_backlogs_delivered(p2pi_backlogs *self, int fd, uint32_t sender, size_t bytes);
/** Close the connections that exceed their limit. Returns the number of watched connections. */
size_t p2pi_backlogs_check(p2pi_backlogs *self);
/** Get a connection that was closed since the last call. Returns false if there is none. */
bool p2pi_backlogs_next_overflow(p2pi_backlogs *self, p2pi_overflow *out);

#endif
