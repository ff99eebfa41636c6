/*
 * Closes connections through which a member could exhaust the memory. A connection's *backlog* is the bytes that
 * ZeroMQ has read from it but not yet delivered. Each member's latest connection has its own limit, and all others
 * share one. See zmq_backlog.h.
 */
#include "core/transport/zmq/zmq_backlog.h"

#include "core/base/grow.h"
#include "core/base/os/os_descriptor.h"
#include "core/transport/transport.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { OVERFLOWS = 16 }; /* queued overflow reports; a quarantine needs fewer */

/*
 * One descriptor. ZeroMQ can reuse it at any time, and deliver the frames of a connection before that is watched. So
 * a delivery first becomes a credit, and the next check gives it to the connection that has the descriptor by then.
 * An error thus never raises a backlog.
 */
typedef struct {
    p2pi_accepted connection; /* its socket is 0 if none is watched */
    bool is_closed;           /* by a limit. ZeroMQ may not have noticed it yet */
    bool is_latest;           /* it has delivered the last message of `sender` */
    uint32_t sender;
    uint64_t credit, delivered, backlog; /* bytes */
} watched_descriptor;

struct p2pi_backlogs {
    pthread_mutex_t lock; /* protects all members */
    uint64_t limit;
    watched_descriptor *of; /* by descriptor */
    size_t count, capacity;
    p2pi_overflow overflows[OVERFLOWS];
    size_t overflow_count;
};

p2pi_backlogs *
p2pi_backlogs_new(uint64_t limit)
{
    p2pi_backlogs *self = calloc(1, sizeof *self);

    if (self == NULL)
        return NULL;
    pthread_mutex_init(&self->lock, NULL);
    self->limit = limit;
    return self;
}

void
p2pi_backlogs_destroy(p2pi_backlogs **self)
{
    if (*self == NULL)
        return;
    pthread_mutex_destroy(&(*self)->lock);
    free((*self)->of);
    free(*self);
    *self = NULL;
}

void
p2pi_backlogs_set_limit(p2pi_backlogs *self, uint64_t limit)
{
    if (self == NULL)
        return;
    pthread_mutex_lock(&self->lock);
    self->limit = limit;
    pthread_mutex_unlock(&self->lock);
}

/* ---- counting */

/* Returns NULL without memory. */
static watched_descriptor *
find(p2pi_backlogs *self, int fd)
{
    const size_t count = (size_t)fd + 1;

    if (count <= self->count)
        return &self->of[fd];
    if (p2pi_grow("backlogs", &self->of, &self->capacity, count, sizeof *self->of) != P2P_OK)
        return NULL;
    memset(self->of + self->count, 0, (count - self->count) * sizeof *self->of);
    self->count = count;
    return &self->of[fd];
}

/* Start tracking a connection's backlog unless it is already known. One that cannot be tracked is closed. */
void
p2pi_backlogs_watch(p2pi_backlogs *self, const p2pi_accepted *connection)
{
    if (self == NULL)
        return;
    pthread_mutex_lock(&self->lock);
    watched_descriptor *d = find(self, connection->fd);

    if (d == NULL)
        p2pi_accepted_close(connection);
    else if (d->connection.socket != connection->socket &&
             p2pi_os_connection_id(connection->fd) == connection->socket)
        *d = (watched_descriptor){ .connection = *connection, .credit = d->credit };
    pthread_mutex_unlock(&self->lock);
}

static void
make_latest(p2pi_backlogs *self, watched_descriptor *latest, uint32_t sender)
{
    for (watched_descriptor *d = self->of; d < self->of + self->count; d++)
        if (d->sender == sender)
            d->is_latest = false;
    latest->sender = sender;
    latest->is_latest = true;
}

/* Deduct delivered bytes from a connection's backlog, and make it the latest connection of its sender. */
void
p2pi_backlogs_delivered(p2pi_backlogs *self, int fd, uint32_t sender, size_t bytes)
{
    if (self == NULL || fd < 0)
        return;
    pthread_mutex_lock(&self->lock);
    watched_descriptor *d = find(self, fd);

    if (d != NULL)
        d->credit += bytes;
    if (d != NULL && sender != P2PI_SENDER_UNKNOWN && !(d->is_latest && d->sender == sender))
        make_latest(self, d, sender);
    pthread_mutex_unlock(&self->lock);
}

bool
p2pi_backlogs_is_latest(p2pi_backlogs *self, int fd)
{
    if (self == NULL)
        return false;
    pthread_mutex_lock(&self->lock);
    const bool is_latest = (size_t)fd < self->count && self->of[fd].is_latest;

    pthread_mutex_unlock(&self->lock);
    return is_latest;
}

/*
 * Update a connection's backlog from the kernel's byte counters, unless its descriptor has been reused meanwhile.
 * Credit beyond the received bytes is discarded, so that it cannot hide a later backlog.
 */
static void
measure(watched_descriptor *d)
{
    uint64_t received, acknowledged;
    const bool has_counts = p2pi_os_byte_counts(d->connection.fd, &received, &acknowledged) == 0;
    const uint64_t unread = has_counts ? p2pi_os_unread_bytes(d->connection.fd) : 0;

    d->backlog = 0;
    if (p2pi_os_connection_id(d->connection.fd) != d->connection.socket) {
        d->connection.socket = 0;
        return;
    }
    if (!has_counts)
        return;
    d->delivered = MIN(d->delivered + d->credit, received);
    d->credit = 0;
    if (received > d->delivered + unread)
        d->backlog = received - d->delivered - unread;
}

/* ---- limits */

static void
end_connection(p2pi_backlogs *self, watched_descriptor *d)
{
    p2pi_accepted_close(&d->connection);
    if (self->overflow_count < OVERFLOWS)
        self->overflows[self->overflow_count++] = (p2pi_overflow){ d->connection.source, d->backlog > self->limit };
    d->is_closed = true;
    d->backlog = 0;
}

/* If the connections that share a limit exceed it, return the one with the largest backlog, and otherwise NULL. */
static watched_descriptor *
find_excess(p2pi_backlogs *self)
{
    watched_descriptor *fullest = NULL;
    uint64_t sum = 0;

    for (watched_descriptor *d = self->of; d < self->of + self->count; d++) {
        if (d->is_latest)
            continue;
        sum += d->backlog;
        if (fullest == NULL || d->backlog > fullest->backlog)
            fullest = d;
    }
    return sum > self->limit ? fullest : NULL;
}

size_t
p2pi_backlogs_check(p2pi_backlogs *self)
{
    size_t watched = 0;

    if (self == NULL)
        return 0;
    pthread_mutex_lock(&self->lock);
    for (watched_descriptor *d = self->of; d < self->of + self->count; d++) {
        if (d->connection.socket == 0 || d->is_closed)
            continue;
        watched++;
        measure(d);
        if (d->backlog > self->limit)
            end_connection(self, d);
    }
    for (watched_descriptor *d = find_excess(self); d != NULL; d = find_excess(self))
        end_connection(self, d);
    pthread_mutex_unlock(&self->lock);
    return watched;
}

bool
p2pi_backlogs_next_overflow(p2pi_backlogs *self, p2pi_overflow *out)
{
    if (self == NULL)
        return false;
    pthread_mutex_lock(&self->lock);
    const bool is_found = self->overflow_count > 0;

    if (is_found)
        *out = self->overflows[--self->overflow_count];
    pthread_mutex_unlock(&self->lock);
    return is_found;
}
