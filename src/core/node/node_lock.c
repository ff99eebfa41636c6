/* The recursive ticket lock that admits threads to a node in order of arrival, and the node's background thread. */
#include "core/node/node_lock.h"

#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/os/os_wait.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

/* Tickets make the lock fair. With a plain mutex, a node that always has work would starve other threads. */
struct p2pi_node_lock {
    pthread_mutex_t lock;
    pthread_cond_t passed;
    unsigned issued, served; /* next ticket to hand out; ticket that may hold the lock */
    pthread_t holder;
    int depth;        /* recursion depth; 0: the lock is free */
    int cancel_state; /* the holder's cancellation state, restored on release */

    p2pi_background_fn *work; /* NULL: there is no background thread */
    void *user;
    pthread_t thread;
    int fd;             /* the background thread has work if it is readable */
    p2pi_os_event wake; /* interrupts the wait of that thread */
    atomic_int pauses;  /* open P2PI_FOREGROUND blocks. The thread works only if there is none */
    atomic_int ending;  /* the thread must return */
};

p2p_status
p2pi_node_lock_new(p2pi_node_lock **out)
{
    if ((*out = calloc(1, sizeof **out)) == NULL)
        return p2pi_fail_memory("node", sizeof **out);
    pthread_mutex_init(&(*out)->lock, NULL);
    pthread_cond_init(&(*out)->passed, NULL);
    (*out)->wake.fd = -1;
    return P2P_OK;
}

/* Returns true if the calling thread holds the node lock. The caller must have locked the mutex. */
static bool
holds(const p2pi_node_lock *self)
{
    return self->depth > 0 && pthread_equal(self->holder, pthread_self());
}

bool
p2pi_node_lock_is_held(p2pi_node_lock *self)
{
    bool mine;

    pthread_mutex_lock(&self->lock);
    mine = holds(self);
    pthread_mutex_unlock(&self->lock);
    return mine;
}

p2pi_node_lock *
p2pi_node_lock_acquire(p2pi_node_lock *self)
{
    int cancel_state;

    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancel_state);
    pthread_mutex_lock(&self->lock);
    if (!holds(self)) {
        for (const unsigned ticket = self->issued++; ticket != self->served;)
            pthread_cond_wait(&self->passed, &self->lock);
        self->holder = pthread_self();
        self->cancel_state = cancel_state;
    }
    self->depth++;
    pthread_mutex_unlock(&self->lock);
    return self;
}

void
p2pi_node_lock_release(p2pi_node_lock **node_lock)
{
    p2pi_node_lock *self = *node_lock;

    pthread_mutex_lock(&self->lock);
    if (--self->depth == 0) {
        self->served++;
        pthread_cond_broadcast(&self->passed);
        pthread_setcancelstate(self->cancel_state, NULL);
    }
    pthread_mutex_unlock(&self->lock);
}

/* ---- the background thread */

static void
wake(p2pi_node_lock *self)
{
    P2PI_NO_CANCEL;

    p2pi_os_event_set(&self->wake);
}

p2pi_node_lock *
p2pi_node_lock_pause(p2pi_node_lock *self)
{
    self->pauses++;
    return self;
}

void
p2pi_node_lock_resume(p2pi_node_lock **self)
{
    if (--(*self)->pauses == 0 && (*self)->work != NULL)
        wake(*self);
}

/*
 * `wait` is the poll timeout in milliseconds, and is negative while the thread is not yet started, paused or
 * finished. It then polls only `wake`, because it would not consume the messages that keep `fd` readable.
 */
static void *
run_background(void *argument)
{
    p2pi_node_lock *self = argument;
    struct pollfd fds[] = { { .fd = self->wake.fd, .events = POLLIN }, { .fd = self->fd, .events = POLLIN } };

    for (int wait = -1;; wait = self->pauses > 0 ? -1 : self->work(self->user)) {
        while (wait != 0 && poll(fds, wait < 0 ? 1 : 2, wait) < 0 && errno == EINTR)
            continue;
        if (wait != 0 && fds[0].revents != 0)
            p2pi_os_event_clear(&self->wake);
        if (self->ending)
            return NULL;
    }
}

p2p_status
p2pi_node_lock_background(p2pi_node_lock *self, p2pi_background_fn *work, void *user, int fd)
{
    int error;

    if (fd < 0 || p2pi_os_event_open(&self->wake) != 0)
        return p2p_fail(P2P_EIO, "background thread: no file descriptor: %s", strerror(errno));
    self->work = work;
    self->user = user;
    self->fd = fd;
    error = p2pi_start_thread(&self->thread, run_background, self);
    if (error == 0)
        return P2P_OK;
    self->work = NULL;
    return p2p_fail(P2P_EIO, "background thread: %s", strerror(error));
}

void
p2pi_node_lock_destroy(p2pi_node_lock **node_lock)
{
    p2pi_node_lock *self = *node_lock;

    if (self == NULL)
        return;
    if (self->work != NULL) {
        self->ending = 1;
        wake(self);
        pthread_join(self->thread, NULL);
    }
    p2pi_os_event_close(&self->wake);
    pthread_cond_destroy(&self->passed);
    pthread_mutex_destroy(&self->lock);
    free(self);
    *node_lock = NULL;
}
