/* Copies bytes both ways between a local socket (*near*) and a network connection (*far*), without blocking. */
#include "core/transport/dial/splice.h"

#include "core/base/os/os_descriptor.h"
#include "core/transport/dial/frame_order.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <sys/socket.h>

enum { BUFFER = 65536, LAST_BYTES = 5 /* seconds of silence after the end of one direction */ };

typedef struct {
    int from, to;
    bool has_ended;
    size_t start, end; /* of the bytes that wait */
    uint64_t backlog;  /* bytes that were passed on, and are not known to be delivered */
    p2pi_frame_order order;
    uint8_t bytes[BUFFER];
} direction;

struct p2pi_splice {
    direction out, in;
    double active_at;
    p2pi_inflow *inflow;
};

/* A direction waits to write while it has buffered bytes, and otherwise to read. */
static struct pollfd
awaited(const direction *self)
{
    if (self->has_ended)
        return (struct pollfd){ .fd = -1 };
    return self->start < self->end ? (struct pollfd){ self->to, POLLOUT, 0 }
                                   : (struct pollfd){ self->from, POLLIN, 0 };
}

/*
 * Forward up to one buffer without blocking. The end of the stream is passed on with shutdown rather than close,
 * because closing a socket with unread input would discard its unsent output.
 */
static void
advance(direction *self)
{
    ssize_t count;

    if (self->start == self->end) {
        count = recv(self->from, self->bytes, BUFFER, 0);
        if (count <= 0 || !p2pi_frame_order_follow(&self->order, self->bytes, (size_t)count)) {
            self->has_ended = count >= 0 || errno != EAGAIN;
            if (self->has_ended)
                shutdown(self->to, SHUT_WR);
            return;
        }
        self->start = 0;
        self->end = (size_t)count;
    }
    if ((count = send(self->to, self->bytes + self->start, self->end - self->start, MSG_NOSIGNAL)) >= 0) {
        self->start += (size_t)count;
        self->backlog += (uint64_t)count;
    } else if (errno != EAGAIN) {
        self->start = self->end; /* the receiver has gone, which the other direction reports */
    }
}

/*
 * Returns true if the forwarded but undelivered bytes, excluding those still in the kernel, exceed the limit. The
 * count of deliveries may include some from an earlier connection, but that cannot cause a false alarm.
 */
static bool
overflows(direction *self, p2pi_inflow *inflow)
{
    const uint64_t delivered = atomic_exchange(&inflow->delivered, 0);
    const uint64_t limit = atomic_load(&inflow->limit);

    self->backlog -= delivered < self->backlog ? delivered : self->backlog;
    if (limit == 0 || self->backlog <= limit)
        return false;
    return self->backlog > limit + p2pi_os_unsent_bytes(self->to);
}

p2pi_splice *
p2pi_splice_new(int near, int far, p2pi_inflow *inflow)
{
    p2pi_splice *self = calloc(1, sizeof *self);

    if (self == NULL)
        return NULL;
    self->out.from = self->in.to = near;
    self->out.to = self->in.from = far;
    self->inflow = inflow;
    return self;
}

static double
deadline_of(const p2pi_splice *self)
{
    return self->out.has_ended || self->in.has_ended ? self->active_at + LAST_BYTES : INFINITY;
}

/* Fill in the events to poll for, and return the deadline of that wait. */
double
p2pi_splice_watch(const p2pi_splice *self, struct pollfd fds[2])
{
    fds[0] = awaited(&self->out);
    fds[1] = awaited(&self->in);
    return deadline_of(self);
}

/*
 * Copy what poll has reported as ready. Returns false once the copy is complete or overdue, or the inflow exceeds its
 * limit.
 */
bool
p2pi_splice_advance(p2pi_splice *self, const struct pollfd fds[2], bool awaits_far, double now)
{
    if (fds[0].revents == 0 && fds[1].revents == 0)
        return now < deadline_of(self);
    self->active_at = now;
    if (fds[1].revents & POLLIN)
        atomic_store(&self->inflow->received_at, (unsigned)now);
    if (fds[0].revents != 0)
        advance(&self->out);
    if (fds[1].revents != 0)
        advance(&self->in);
    if (overflows(&self->in, self->inflow)) {
        atomic_store(&self->inflow->has_overflowed, true);
        return false;
    }
    return !self->out.has_ended || (awaits_far && !self->in.has_ended);
}

size_t
p2pi_splice_unsent(const p2pi_splice *self)
{
    return self->out.end - self->out.start;
}

/* Anyone can send frames that look right, but ZeroMQ sends its second one only after it has verified a key. */
bool
p2pi_splice_has_handshake(const p2pi_splice *self)
{
    return self->in.order.frames > P2PI_HANDSHAKE_FRAMES && self->out.order.frames > P2PI_HANDSHAKE_FRAMES;
}
