/* Measures the backlog of each accepted connection, and closes those that exceed a limit. See zmq_backlog.h. */
#include "core/transport/zmq/zmq_backlog.h"

#include "core/base/clock.h"
#include "core/base/grow.h"
#include "core/base/os/os_descriptor.h"
#include "core/transport/backoff.h"
#include "core/transport/transport.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { OVERFLOWS = 16 }; /* queued overflow reports; a quarantine needs fewer */
/*
 * A connection can end between two inspections with an unknown backlog, so it counts as at least this part of a
 * limit.
 */
enum { ENDED_DIVISOR = 16 };

/* One descriptor. */
typedef struct {
    p2pi_accepted connection; /* its socket is 0 if none is watched */
    uint64_t serial;          /* messages with a lower one are from earlier connections */
    bool has_grant;
    char key[41]; /* of that grant; empty: there were several */
    bool is_authenticated;
    bool is_closed; /* by a limit. ZeroMQ may not have noticed it yet */
    bool is_latest; /* it has delivered the last message of `sender` */
    uint32_t sender;
    uint64_t delivered, backlog; /* bytes */
    p2pi_backoff backoff;
} watched_descriptor;

struct p2pi_backlogs {
    pthread_mutex_t lock; /* protects all members */
    uint64_t limit;
    bool has_settled;
    uint64_t ended;         /* backlog of the connections that have ended since the last settlement */
    watched_descriptor *of; /* by descriptor */
    size_t count, capacity;
    p2pi_overflow overflows[OVERFLOWS];
    size_t overflow_count;
};

p2pi_backlogs *
p2pi_backlogs_new(uint64_t limit)
{
    p2pi_backlogs *self = calloc(1, sizeof *self);

    if (self == NULL || p2pi_grow("backlogs", &self->of, &self->capacity, 1, sizeof *self->of) != P2P_OK) {
        free(self);
        return NULL;
    }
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

/* The connection has ended, and ZeroMQ may still hold its messages. */
static void
retire(p2pi_backlogs *self, watched_descriptor *d)
{
    if (self->has_settled && d->is_authenticated && !d->is_latest)
        self->ended += MAX(d->backlog, self->limit / ENDED_DIVISOR);
    *d = (watched_descriptor){ 0 };
}

void
p2pi_backlogs_watch(p2pi_backlogs *self, const p2pi_accepted *connection, uint64_t serial)
{
    pthread_mutex_lock(&self->lock);
    watched_descriptor *d = find(self, connection->fd);

    if (d == NULL)
        p2pi_accepted_close(connection);
    else {
        retire(self, d);
        *d = (watched_descriptor){ .connection = *connection, .serial = serial };
    }
    pthread_mutex_unlock(&self->lock);
}

void
p2pi_backlogs_grant(p2pi_backlogs *self, const p2pi_granted_handshake *grant)
{
    pthread_mutex_lock(&self->lock);
    for (watched_descriptor *d = self->of; d < self->of + self->count; d++) {
        if (d->connection.socket == 0 || d->is_authenticated || d->connection.source != grant->source)
            continue;
        if (!d->has_grant)
            memcpy(d->key, grant->key, sizeof d->key);
        else if (strcmp(d->key, grant->key) != 0)
            d->key[0] = '\0';
        d->has_grant = true;
    }
    pthread_mutex_unlock(&self->lock);
}

bool
p2pi_backlogs_has_grant(p2pi_backlogs *self, int fd)
{
    pthread_mutex_lock(&self->lock);
    const bool has_grant = (size_t)fd < self->count && self->of[fd].has_grant;

    pthread_mutex_unlock(&self->lock);
    return has_grant;
}

/* Returns NULL if the connection is known to have ended. The caller holds the lock. */
static watched_descriptor *
find_origin(const p2pi_backlogs *self, p2pi_connection_ref origin)
{
    watched_descriptor *d = origin.fd >= 0 && (size_t)origin.fd < self->count ? &self->of[origin.fd] : NULL;

    return d != NULL && d->connection.socket != 0 && d->serial <= origin.serial ? d : NULL;
}

bool
p2pi_backlogs_find(p2pi_backlogs *self, p2pi_connection_ref origin, p2pi_accepted *out)
{
    pthread_mutex_lock(&self->lock);
    const watched_descriptor *d = find_origin(self, origin);

    if (d != NULL)
        *out = d->connection;
    pthread_mutex_unlock(&self->lock);
    return d != NULL;
}

/*
 * A status query has the key of a node, but sends a single message, which must not displace that node's connection.
 */
static void
make_latest(p2pi_backlogs *self, watched_descriptor *latest, uint32_t sender)
{
    for (watched_descriptor *d = self->of; d < self->of + self->count; d++) {
        if (!d->is_latest || d->sender != sender)
            continue;
        if (latest->delivered == 0)
            return;
        d->is_latest = false;
    }
    latest->sender = sender;
    latest->is_latest = true;
}

/* Deduct delivered bytes from a connection's backlog, and make it the latest connection of its sender. */
void
p2pi_backlogs_delivered(p2pi_backlogs *self, p2pi_connection_ref origin, uint32_t sender, size_t bytes)
{
    pthread_mutex_lock(&self->lock);
    watched_descriptor *d = find_origin(self, origin);

    if (d != NULL && sender != P2PI_SENDER_UNKNOWN && !d->is_latest)
        make_latest(self, d, sender);
    if (d != NULL)
        d->delivered += bytes;
    pthread_mutex_unlock(&self->lock);
}

void
p2pi_backlogs_settle(p2pi_backlogs *self)
{
    pthread_mutex_lock(&self->lock);
    self->ended = 0;
    self->has_settled = true;
    pthread_mutex_unlock(&self->lock);
}

bool
p2pi_backlogs_are_stranded(p2pi_backlogs *self)
{
    pthread_mutex_lock(&self->lock);
    const bool are_stranded = self->ended > self->limit;

    pthread_mutex_unlock(&self->lock);
    return are_stranded;
}

bool
p2pi_backlogs_is_latest(p2pi_backlogs *self, int fd)
{
    pthread_mutex_lock(&self->lock);
    const bool is_latest = (size_t)fd < self->count && self->of[fd].is_latest;

    pthread_mutex_unlock(&self->lock);
    return is_latest;
}

/* Update a connection's backlog from the kernel's byte counters, unless it has ended meanwhile. */
static void
measure(p2pi_backlogs *self, watched_descriptor *d, double now)
{
    p2pi_os_tcp_state tcp;
    const uint64_t unread =
        p2pi_os_tcp_look(d->connection.fd, &tcp) == 0 ? p2pi_os_unread_bytes(d->connection.fd) : 0;

    if (!p2pi_accepted_is_open(&d->connection)) {
        retire(self, d);
        return;
    }
    d->is_authenticated = d->is_authenticated || p2pi_accepted_look(&d->connection) == P2PI_ACCEPTED_READY;
    d->backlog = tcp.received - MIN(d->delivered + unread, tcp.received);
    if (!d->connection.is_local && 1000 * (now - d->backoff.updated_at) >= P2PI_BACKOFF_PERIOD)
        p2pi_backoff_update(&d->backoff, d->connection.fd, now);
}

/* ---- limits */

static void
end_connection(p2pi_backlogs *self, watched_descriptor *d)
{
    p2pi_accepted_close(&d->connection);
    if (self->overflow_count < OVERFLOWS)
        snprintf(self->overflows[self->overflow_count++].key, sizeof d->key, "%s",
                 d->backlog > self->limit ? d->key : "");
    d->is_closed = true;
}

/* The guard limits unauthenticated connections, whose bytes must not count against those of a member. */
static bool
shares_a_limit(const watched_descriptor *d)
{
    return d->backlog > 0 && d->is_authenticated && !d->is_latest && !d->is_closed;
}

/* If the connections that share the limit of this key exceed it, return the fullest one, and otherwise NULL. */
static watched_descriptor *
find_excess(p2pi_backlogs *self, const char *key)
{
    watched_descriptor *fullest = NULL;
    uint64_t sum = 0;

    for (watched_descriptor *d = self->of; d < self->of + self->count; d++) {
        if (!shares_a_limit(d) || strcmp(d->key, key) != 0)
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
    const double now = p2pi_clock();
    size_t watched = 0;

    pthread_mutex_lock(&self->lock);
    for (watched_descriptor *d = self->of; d < self->of + self->count; d++) {
        if (d->connection.socket == 0)
            continue;
        watched++;
        p2pi_accepted_close_if_rejected(&d->connection);
        measure(self, d, now);
        if (d->backlog > self->limit && !d->is_closed)
            end_connection(self, d);
    }
    for (watched_descriptor *d = self->of, *fullest; d < self->of + self->count; d++)
        while (shares_a_limit(d) && (fullest = find_excess(self, d->key)) != NULL)
            end_connection(self, fullest);
    pthread_mutex_unlock(&self->lock);
    return watched;
}

bool
p2pi_backlogs_next_overflow(p2pi_backlogs *self, p2pi_overflow *out)
{
    pthread_mutex_lock(&self->lock);
    const bool is_found = self->overflow_count > 0;

    if (is_found)
        *out = self->overflows[--self->overflow_count];
    pthread_mutex_unlock(&self->lock);
    return is_found;
}
