/*
 * Descriptors for poll: an *event*, which is readable while it is set, and a *watch*, which becomes readable when one
 * of several other descriptors does (os_wait.h).
 */
#include "config.h"

#include "core/base/os/os_wait.h"

#include "core/base/host.h"
#include "core/base/os/os_descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#ifdef HAVE_EPOLL
#include <sys/epoll.h>
#endif
#ifdef HAVE_EVENTFD
#include <sys/eventfd.h>
#endif

/* ---- events: an eventfd or a pipe */

int
p2pi_os_event_open(p2pi_os_event *out)
{
#ifdef HAVE_EVENTFD
    out->fd = out->writer = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
#else
    int ends[2];

    out->fd = out->writer = -1;
    if (p2pi_os_pipe(ends) == 0) {
        fcntl(out->fd = ends[0], F_SETFL, O_NONBLOCK);
        fcntl(out->writer = ends[1], F_SETFL, O_NONBLOCK);
    }
#endif
    return out->fd >= 0 ? 0 : -1;
}

/* A write fails only if the pipe is full, and then the event is set. */
void
p2pi_os_event_set(const p2pi_os_event *self)
{
    const uint64_t one = 1;

    while (write(self->writer, &one, sizeof one) < 0 && errno == EINTR)
        continue;
}

void
p2pi_os_event_clear(const p2pi_os_event *self)
{
    uint64_t counts[64];

    while (read(self->fd, counts, sizeof counts) == (ssize_t)sizeof counts)
        continue;
}

void
p2pi_os_event_close(p2pi_os_event *self)
{
    if (self->fd < 0)
        return;
    if (self->writer != self->fd)
        close(self->writer);
    close(self->fd);
    self->fd = self->writer = -1;
}

/* ---- watches: epoll or a thread */

#ifdef HAVE_EPOLL

struct p2pi_os_watch {
    int fd;
};

p2pi_os_watch *
p2pi_os_watch_new(const int *fds, size_t count)
{
    p2pi_os_watch *self = malloc(sizeof *self);
    bool ok = self != NULL && (self->fd = epoll_create1(EPOLL_CLOEXEC)) >= 0;

    for (size_t i = 0; ok && i < count; i++)
        ok = epoll_ctl(self->fd, EPOLL_CTL_ADD, fds[i], &(struct epoll_event){ .events = EPOLLIN }) == 0;
    if (!ok)
        p2pi_os_watch_destroy(&self);
    return self;
}

int
p2pi_os_watch_fd(const p2pi_os_watch *self)
{
    return self->fd;
}

void
p2pi_os_watch_renew(p2pi_os_watch *self)
{
    (void)self;
}

void
p2pi_os_watch_destroy(p2pi_os_watch **self)
{
    if (*self != NULL && (*self)->fd >= 0)
        close((*self)->fd);
    free(*self);
    *self = NULL;
}

#else

struct p2pi_os_watch {
    p2pi_os_event ready;   /* for the owner */
    p2pi_os_event renewed; /* for the thread */
    pthread_t thread;
    bool has_thread;
    atomic_int ending;
    size_t count;
    struct pollfd polled[]; /* `renewed`, and then the descriptors */
};

/* A readable descriptor would end each poll at once. After a report, the thread therefore waits for the renewal. */
static void *
watch(void *argument)
{
    p2pi_os_watch *self = argument;
    bool has_reported = false;

    while (!self->ending) {
        if (poll(self->polled, has_reported ? 1 : 1 + self->count, -1) <= 0)
            continue;
        has_reported = self->polled[0].revents == 0;
        if (has_reported)
            p2pi_os_event_set(&self->ready);
        else
            p2pi_os_event_clear(&self->renewed);
    }
    return NULL;
}

p2pi_os_watch *
p2pi_os_watch_new(const int *fds, size_t count)
{
    p2pi_os_watch *self = calloc(1, sizeof *self + (1 + count) * sizeof *self->polled);

    if (self == NULL)
        return NULL;
    self->renewed.fd = -1;
    self->count = count;
    if (p2pi_os_event_open(&self->ready) == 0 && p2pi_os_event_open(&self->renewed) == 0) {
        for (size_t i = 0; i <= count; i++)
            self->polled[i] = (struct pollfd){ i == 0 ? self->renewed.fd : fds[i - 1], POLLIN, 0 };
        self->has_thread = (errno = p2pi_start_thread(&self->thread, watch, self)) == 0;
    }
    if (!self->has_thread)
        p2pi_os_watch_destroy(&self);
    return self;
}

int
p2pi_os_watch_fd(const p2pi_os_watch *self)
{
    return self->ready.fd;
}

void
p2pi_os_watch_renew(p2pi_os_watch *self)
{
    p2pi_os_event_clear(&self->ready);
    p2pi_os_event_set(&self->renewed);
}

void
p2pi_os_watch_destroy(p2pi_os_watch **watch)
{
    p2pi_os_watch *self = *watch;

    if (self == NULL)
        return;
    if (self->has_thread) {
        self->ending = 1;
        p2pi_os_event_set(&self->renewed);
        pthread_join(self->thread, NULL);
    }
    p2pi_os_event_close(&self->ready);
    p2pi_os_event_close(&self->renewed);
    free(self);
    *watch = NULL;
}

#endif
