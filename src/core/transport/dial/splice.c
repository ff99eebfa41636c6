#include "core/transport/dial/splice.h"

#include "core/base/clock.h"
#include "core/base/os/os_descriptor.h"
#include "core/transport/dial/frame_order.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>

enum { BUFFER = 65536, LAST_BYTES = 5000 /* milliseconds of silence after the end of one direction */ };

typedef struct {
    int from, to;
    bool has_ended;
    size_t start, end; /* of the bytes that wait */
    uint64_t backlog;  /* bytes that were passed on, and are not known to be delivered */
    p2pi_frame_order order;
    uint8_t bytes[BUFFER];
} direction;

static struct pollfd
awaited(const direction *self)
{
    if (self->has_ended)
        return (struct pollfd){ .fd = -1 };
    return self->start < self->end ? (struct pollfd){ self->to, POLLOUT, 0 }
                                   : (struct pollfd){ self->from, POLLIN, 0 };
}

/* A socket that is closed with unread bytes loses its unsent ones. So the end is a shutdown, and reading goes on. */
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

/* Deliveries of an earlier connection can only lower the backlog. Bytes in the kernel do not count. */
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

void
p2pi_splice(int a, int b, int cancel, p2pi_inflow *inflow)
{
    direction *both = calloc(2, sizeof *both);

    if (both == NULL)
        return;
    both[0].from = both[1].to = a;
    both[0].to = both[1].from = b;
    while (!both[0].has_ended || !both[1].has_ended) {
        struct pollfd fds[] = { awaited(&both[0]), awaited(&both[1]), { cancel, POLLIN, 0 } };

        if (poll(fds, 3, both[0].has_ended || both[1].has_ended ? LAST_BYTES : -1) <= 0 || fds[2].revents != 0)
            break;
        if (fds[1].revents & POLLIN)
            atomic_store(&inflow->received_at, (unsigned)p2pi_clock());
        for (int i = 0; i < 2; i++)
            if (fds[i].revents != 0)
                advance(&both[i]);
        if (overflows(&both[1], inflow)) {
            atomic_store(&inflow->has_overflowed, true);
            break;
        }
    }
    free(both);
}
