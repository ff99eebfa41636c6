/* A background thread for periodic work. */
#include "common/side_thread.h"

#include "common/monotonic.h"
#include "common/signals.h"

#include <math.h>

int
side_thread_start(side_thread *self, void *(*work)(void *), void *user)
{
    pthread_condattr_t monotonic;
    sigset_t before;
    int error;

    *self = (side_thread){ .lock = PTHREAD_MUTEX_INITIALIZER };
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&self->woken, &monotonic);
    pthread_condattr_destroy(&monotonic);
    signals_block(&before);
    error = pthread_create(&self->thread, NULL, work, user);
    signals_restore(&before);
    self->running = error == 0;
    return error;
}

bool
side_thread_pause(side_thread *self, double seconds)
{
    const double until = monotonic_seconds() + seconds;
    const struct timespec deadline = { (time_t)until, (long)(1e9 * (until - floor(until))) };
    bool ending;

    pthread_mutex_lock(&self->lock);
    while (!self->ending && pthread_cond_timedwait(&self->woken, &self->lock, &deadline) == 0)
        continue;
    ending = self->ending;
    pthread_mutex_unlock(&self->lock);
    return !ending;
}

void
side_thread_end(side_thread *self)
{
    if (!self->running)
        return;
    pthread_mutex_lock(&self->lock);
    self->ending = true;
    pthread_cond_signal(&self->woken);
    pthread_mutex_unlock(&self->lock);
}

void
side_thread_join(side_thread *self)
{
    if (!self->running)
        return;
    side_thread_end(self);
    pthread_join(self->thread, NULL);
    pthread_cond_destroy(&self->woken);
    self->running = false;
}
