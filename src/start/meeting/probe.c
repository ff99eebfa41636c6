/*
 * Connectivity probes, which find out whether an endpoint is served by a running node or by the beacon of a site that
 * is still in a meeting. See probe.h.
 */
#include "start/meeting/probe.h"

#include "core/base/clock.h"
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/os/os_descriptor.h"
#include "core/base/os/os_wait.h"
#include "core/transport/listener.h"

#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { GREETING = 0xff /* the first byte of ZMTP */, LENGTH = 9, THREADS = 32 };
/* In seconds: the prober's wait for an answer, the beacon's wait for a question, and the longest retry delay. */
enum { ANSWER = 8, QUESTION = 1, PAUSE_MAX = 10 };

static const uint8_t question[LENGTH] = { GREETING, 'p', '2', 'p', 'o', 'p', 't', ' ', '?' };

/* A beacon's answer is a zero byte, which distinguishes it from a node's greeting, and a hash of its public key. */
static void
answer_of(const char *key, uint8_t answer[LENGTH])
{
    uint8_t hash[crypto_generichash_BYTES_MIN];

    crypto_generichash(hash, sizeof hash, (const uint8_t *)key, strlen(key), NULL, 0);
    answer[0] = 0;
    memcpy(answer + 1, hash, LENGTH - 1);
}

/* ---- threads that end when an event is set */

typedef struct {
    p2pi_os_event cancel;
    size_t count;
    pthread_t threads[THREADS];
} probe_threads;

static p2p_status
start_threads(probe_threads *self, size_t count, void *(*run)(void *), void *user)
{
    int error = p2pi_os_event_open(&self->cancel) == 0 ? 0 : errno;

    while (error == 0 && self->count < count && !(error = p2pi_start_thread(&self->threads[self->count], run, user)))
        self->count++;
    return error == 0 ? P2P_OK : p2p_fail(P2P_EIO, "the edges cannot be tested: %s", strerror(error));
}

static void
stop_threads(probe_threads *self)
{
    if (self->count > 0)
        p2pi_os_event_set(&self->cancel);
    for (size_t i = 0; i < self->count; i++)
        pthread_join(self->threads[i], NULL);
    p2pi_os_event_close(&self->cancel);
}

/* Wait up to `seconds` for cancellation, and return true if it came. */
static bool
is_cancelled(const probe_threads *self, int seconds)
{
    return poll(&(struct pollfd){ .fd = self->cancel.fd, .events = POLLIN }, 1, 1000 * seconds) > 0;
}

/* ---- the prober */

struct p2pi_prober {
    probe_threads threads;
    p2pi_edge_probe *probes;
    size_t count;
    atomic_size_t started;
};

static unsigned
listen_for_answer(p2pi_stream *stream, const char *key)
{
    uint8_t got[LENGTH], expected[LENGTH];

    stream->deadline = p2pi_clock() + ANSWER;
    if (p2pi_stream_write(stream, question, LENGTH) != P2P_OK || p2pi_stream_read(stream, got, LENGTH) != P2P_OK)
        return 0;
    if (got[0] == GREETING)
        return P2PI_FOUND_NODE;
    answer_of(key, expected);
    return memcmp(got, expected, LENGTH) == 0 ? P2PI_FOUND_BEACON : 0;
}

/* Dial the probe's endpoint once, and record whether the wanted kind of answer came. */
static void
attempt(p2pi_edge_probe *probe, int cancel)
{
    p2pi_stream stream = { .fd = -1, .cancel = cancel };

    if (p2pi_dial_connect(&probe->dial, NULL, &stream) == P2P_OK && p2pi_dial_meet(&probe->dial, &stream) == P2P_OK)
        probe->has_found = (listen_for_answer(&stream, probe->key) & probe->wanted) != 0;
    p2pi_stream_close(&stream);
    probe->attempts++;
}

/*
 * A probing thread. It retries every THREADS-th probe until all succeed, with pauses that grow to PAUSE_MAX seconds.
 */
static void *
run_probes(void *user)
{
    p2pi_prober *self = user;
    const size_t first = self->started++;

    for (int pause = 0, is_open = 1; is_open && !is_cancelled(&self->threads, pause); pause += pause < PAUSE_MAX) {
        is_open = 0;
        for (size_t i = first; i < self->count && !is_cancelled(&self->threads, 0); i += THREADS) {
            if (!self->probes[i].has_found)
                attempt(&self->probes[i], self->threads.cancel.fd);
            is_open |= !self->probes[i].has_found;
        }
    }
    return NULL;
}

p2p_status
p2pi_prober_start(p2pi_prober **out, p2pi_edge_probe *probes, size_t count)
{
    p2pi_prober *self = *out = calloc(1, sizeof *self);

    if (self == NULL)
        return p2pi_fail_memory("meeting", sizeof *self);
    self->probes = probes;
    self->count = count;
    return start_threads(&self->threads, count < THREADS ? count : THREADS, run_probes, self);
}

void
p2pi_prober_stop(p2pi_prober **self)
{
    if (*self != NULL)
        stop_threads(&(*self)->threads);
    free(*self);
    *self = NULL;
}

/* ---- the beacon */

struct p2pi_beacon {
    probe_threads threads;
    int sockets[1 + P2PI_HOST_ADDRESSES_MAX]; /* the first one is borrowed */
    size_t count;
    uint8_t answer[LENGTH];
    atomic_int visits;
};

/*
 * Answer a probe, or count a connection from a running node. Nothing is sent to a node, because ZeroMQ would not
 * reconnect after an invalid greeting.
 */
static void
serve(p2pi_beacon *self, p2pi_stream *stream)
{
    uint8_t got[LENGTH];

    if (p2pi_stream_read(stream, got, LENGTH) != P2P_OK)
        return;
    if (memcmp(got, question, LENGTH) == 0)
        p2pi_stream_write(stream, self->answer, LENGTH);
    else if (got[0] == GREETING)
        self->visits++;
}

static void
accept_probe(p2pi_beacon *self, int socket)
{
    p2pi_stream stream = { .fd = p2pi_os_accept(socket),
                           .cancel = self->threads.cancel.fd,
                           .deadline = p2pi_clock() + QUESTION };

    if (stream.fd >= 0)
        serve(self, &stream);
    else if (errno != EAGAIN)
        is_cancelled(&self->threads, QUESTION); /* the process may lack descriptors for a while */
    p2pi_stream_close(&stream);
}

/* The beacon's thread, which accepts probes until it is cancelled through fds[0]. */
static void *
run_beacon(void *user)
{
    p2pi_beacon *self = user;
    struct pollfd fds[2 + P2PI_HOST_ADDRESSES_MAX] = { { self->threads.cancel.fd, POLLIN, 0 } };

    for (size_t i = 0; i < self->count; i++)
        fds[1 + i] = (struct pollfd){ self->sockets[i], POLLIN, 0 };
    while (poll(fds, 1 + self->count, -1) <= 0 || fds[0].revents == 0)
        for (size_t i = 0; i < self->count; i++)
            if (fds[1 + i].revents != 0)
                accept_probe(self, self->sockets[i]);
    return NULL;
}

p2p_status
p2pi_beacon_start(p2pi_beacon **out, int listen_fd, const char *endpoint, const char *public_key)
{
    p2pi_beacon *self = *out = calloc(1, sizeof *self);

    if (self == NULL)
        return p2pi_fail_memory("meeting", sizeof *self);
    self->sockets[0] = listen_fd;
    self->count = 1 + p2pi_listener_bind_others(self->sockets + 1, listen_fd, endpoint);
    answer_of(public_key, self->answer);
    return start_threads(&self->threads, 1, run_beacon, self);
}

void
p2pi_beacon_stop(p2pi_beacon **self)
{
    if (*self == NULL)
        return;
    stop_threads(&(*self)->threads);
    for (size_t i = 1; i < (*self)->count; i++)
        close((*self)->sockets[i]);
    free(*self);
    *self = NULL;
}

int
p2pi_beacon_visits(const p2pi_beacon *self)
{
    return self != NULL ? self->visits : 0;
}
