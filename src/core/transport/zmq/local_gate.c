/* Accepts the connections at an ipc:// endpoint, and forwards them to a ROUTER. See local_gate.h. */
#include "core/transport/zmq/local_gate.h"

#include "core/base/clock.h"
#include "core/base/fail.h"
#include "core/base/grow.h"
#include "core/base/host.h"
#include "core/base/os/os_descriptor.h"
#include "core/base/os/os_wait.h"
#include "core/transport/dial/private_socket.h"
#include "core/transport/dial/splice.h"
#include "core/transport/zmq/socket_file.h"
#include "core/transport/zmq/zmq_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Seconds, chosen empirically. */
static const double PAUSE = 0.05;     /* between two searches for free descriptors */
static const double LINGER_MIN = 0.1; /* for the bytes that the router has written before it closed */

enum { LISTENER, WAKE, OWN_POLLS }; /* the first entries of `polls`. Each connection has two more */

typedef struct {
    int near, far; /* to the router, and to the client */
    p2pi_splice *splice;
} forwarded;

struct p2pi_gate {
    char endpoint[256];
    int listener; /* -1: none */
    ino_t file;   /* of the socket that the gate has made; 0: none */
    p2pi_fork_guard *fork_guard;
    p2pi_private_socket entrance;
    p2pi_os_event wake;
    _Atomic double close_at; /* infinity until the owner closes the gate */
    pthread_t thread;
    bool has_thread;
    /* The next members belong to the thread. */
    forwarded *connections;
    struct pollfd *polls;
    size_t count, capacity, poll_capacity;
    p2pi_inflow inflow; /* has no limit */
    double resume_at;   /* the end of a pause of the listener */
    int unanswered;     /* `near` of a connection that ZeroMQ may not have accepted yet; -1: none */
};

/* ---- the thread */

static struct pollfd *
polls_of(const p2pi_gate *self, size_t connection)
{
    return self->polls + OWN_POLLS + 2 * connection;
}

static p2p_status
reserve(p2pi_gate *self)
{
    P2P_TRY(p2pi_grow("gate", &self->connections, &self->capacity, self->count + 1, sizeof *self->connections));
    return p2pi_grow("gate", &self->polls, &self->poll_capacity, OWN_POLLS + 2 * (self->count + 1),
                     sizeof *self->polls);
}

/* A forked child may have a copy of the descriptor. */
static void
hang_up(int fd)
{
    if (fd < 0)
        return;
    shutdown(fd, SHUT_RDWR);
    close(fd);
}

static void
end_connection(const forwarded *c)
{
    hang_up(c->near);
    hang_up(c->far);
    free(c->splice);
}

/* Returns false if resources are lacking. */
static bool
admit(p2pi_gate *self)
{
    forwarded c = { .near = -1 };

    if (reserve(self) != P2P_OK || !p2pi_has_spare_files(self->listener))
        return false;
    if ((c.far = p2pi_os_accept(self->listener)) < 0)
        return false;
    if (fcntl(c.far, F_SETFL, O_NONBLOCK) == 0 && p2pi_private_socket_connect(&self->entrance, &c.near) == P2P_OK)
        c.splice = p2pi_splice_new(c.near, c.far, &self->inflow);
    if (c.splice == NULL) {
        end_connection(&c);
        return false;
    }
    self->connections[self->count++] = c;
    self->unanswered = c.near;
    return true;
}

static void
forward(p2pi_gate *self, double now)
{
    size_t kept = 0;

    for (size_t i = 0; i < self->count; i++) {
        const forwarded c = self->connections[i];
        const bool goes_on = p2pi_splice_advance(c.splice, polls_of(self, i), false, now);

        if (c.near == self->unanswered && (polls_of(self, i)->revents != 0 || !goes_on))
            self->unanswered = -1;
        if (goes_on)
            self->connections[kept++] = c;
        else
            end_connection(&c);
    }
    self->count = kept;
}

/*
 * Wait for an event. The next client is admitted only after ZeroMQ has greeted the last one, since otherwise many
 * connections could count on the same spare descriptors.
 */
static void
await_events(p2pi_gate *self, double close_at, double now)
{
    const bool is_paused = now < self->resume_at, admits = !is_paused && self->unanswered < 0 && isinf(close_at);
    double until = is_paused ? fmin(self->resume_at, close_at) : close_at;

    self->polls[LISTENER] = (struct pollfd){ admits ? self->listener : -1, POLLIN, 0 };
    self->polls[WAKE] = (struct pollfd){ isinf(close_at) ? self->wake.fd : -1, POLLIN, 0 };
    for (size_t i = 0; i < self->count; i++)
        until = fmin(until, p2pi_splice_watch(self->connections[i].splice, polls_of(self, i)));
    poll(self->polls, OWN_POLLS + 2 * self->count, isinf(until) ? -1 : (int)ceil(1000 * fmax(until - now, 0)));
}

static void *
run(void *gate)
{
    p2pi_gate *self = gate;

    for (double now = p2pi_clock(), end = INFINITY; isinf(end) || (self->count > 0 && now < end);
         end = self->close_at) {
        await_events(self, end, now);
        now = p2pi_clock();
        forward(self, now);
        if (self->polls[LISTENER].revents != 0 && !admit(self))
            self->resume_at = now + PAUSE;
    }
    return NULL;
}

/* ---- the owner */

static p2p_status
start(p2pi_gate *self)
{
    const int error = p2pi_os_event_open(&self->wake) != 0 ? errno : p2pi_start_thread(&self->thread, run, self);

    self->has_thread = error == 0;
    if (self->has_thread)
        return P2P_OK;
    p2pi_os_event_close(&self->wake);
    return p2p_fail(P2P_EIO, "no thread for the connections at %s: %s", self->endpoint, strerror(error));
}

p2p_status
p2pi_gate_open(p2pi_gate **out, void *router, const char *endpoint, int listener)
{
    p2pi_gate *self = *out = calloc(1, sizeof *self);
    p2p_status st;

    if (self == NULL)
        return p2pi_fail_memory("gate", sizeof *self);
    snprintf(self->endpoint, sizeof self->endpoint, "%s", endpoint);
    self->listener = self->unanswered = -1;
    self->close_at = INFINITY;
    P2P_TRY(reserve(self));
    P2P_TRY(p2pi_fork_guard_new(&self->fork_guard, endpoint));
    P2P_TRY(p2pi_private_socket_open(&self->entrance, endpoint));
    if (!p2pi_zmq_apply(zmq_bind, router, self->entrance.endpoint))
        return p2p_fail(P2P_EIO, "%s needs the local socket %s: %s; check TMPDIR", endpoint, self->entrance.endpoint,
                        zmq_strerror(zmq_errno()));
    p2pi_private_socket_hide(&self->entrance);
    if (listener > 0)
        self->listener = listener;
    else
        P2P_TRY(p2pi_socket_file_listen(endpoint, &self->listener, &self->file));
    st = start(self);
    if (st != P2P_OK && listener > 0)
        self->listener = -1;
    return st;
}

const char *
p2pi_gate_endpoint(const p2pi_gate *self)
{
    return self->entrance.endpoint;
}

void
p2pi_gate_remove_file(p2pi_gate *self)
{
    if (self == NULL)
        return;
    p2pi_socket_file_remove(self->endpoint, self->file);
    self->file = 0;
}

void
p2pi_gate_close(p2pi_gate **gate, double deadline)
{
    p2pi_gate *self = *gate;

    if (self == NULL)
        return;
    p2pi_gate_remove_file(self);
    if (self->has_thread) {
        self->close_at = fmax(deadline, p2pi_clock() + LINGER_MIN);
        p2pi_os_event_set(&self->wake);
        pthread_join(self->thread, NULL);
        p2pi_os_event_close(&self->wake);
    }
    for (size_t i = 0; i < self->count; i++)
        end_connection(&self->connections[i]);
    if (self->listener >= 0)
        close(self->listener);
    p2pi_private_socket_close(&self->entrance);
    p2pi_fork_guard_destroy(&self->fork_guard);
    free(self->connections);
    free(self->polls);
    free(self);
    *gate = NULL;
}
