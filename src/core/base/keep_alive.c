/*
 * Sends heartbeats during long computations, whose silence the neighbours would take for a failure (keep_alive.h).
 * Loops call the thread's heartbeat function between their steps, and indivisible work moves to a worker thread.
 */
#include "core/base/keep_alive.h"

#include "core/base/clock.h"
#include "core/base/host.h"
#include "core/base/os/os_descriptor.h"

#include <unistd.h>

/* Up to this dimension, a job takes milliseconds and is not worth a thread. */
enum { BRIEF_DIM = 128 };

static thread_local p2pi_keep_alive_timer *current;

p2pi_keep_alive_timer *
p2pi_keep_alive_install(p2pi_keep_alive_timer *timer)
{
    p2pi_keep_alive_timer *outer = current;

    current = timer;
    return outer;
}

void
p2pi_keep_alive_restore(p2pi_keep_alive_timer **outer)
{
    current = *outer;
}

void
p2pi_keep_alive(void)
{
    if (current == NULL)
        return;
    if (current->is_virtual) {
        current->send(current->user, 0);
        return;
    }
    const double now = p2pi_clock();

    if (now < current->due)
        return;
    current->due = now + current->period;
    current->send(current->user, now);
}

typedef struct {
    void (*job)(void *context);
    void *context;
    int done[2]; /* a pipe, because not every system can wait for a condition variable on the monotonic clock */
} worker;

static void *
run_job(void *argument)
{
    P2PI_FLUSHED;
    const worker *w = argument;

    w->job(w->context);
    while (write(w->done[1], "", 1) < 0)
        continue;
    return NULL;
}

/* Returns false if the system has no thread or pipe to spare. */
static bool
run_on_thread(worker *w)
{
    P2PI_NO_CANCEL;
    pthread_t thread;

    if (p2pi_os_pipe(w->done) != 0)
        return false;
    const bool has_started = p2pi_start_thread(&thread, run_job, w) == 0;

    if (has_started) {
        while (!p2pi_await(w->done[0], current->due - p2pi_clock()))
            p2pi_keep_alive();
        pthread_join(thread, NULL);
    }
    close(w->done[0]);
    close(w->done[1]);
    return has_started;
}

void
p2pi_keep_alive_during(void (*job)(void *context), void *context, size_t dim)
{
    if (current == NULL || current->is_virtual || dim <= BRIEF_DIM ||
        !run_on_thread(&(worker){ .job = job, .context = context }))
        job(context);
}
