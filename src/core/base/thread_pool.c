/* One mutex guards the pool. `work` announces new jobs or shutdown, and `idle` that all jobs are done. */
#include "core/base/thread_pool.h"

#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/numeric/flush.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

struct p2pi_thread_pool {
    pthread_mutex_t lock;
    pthread_cond_t work, idle;
    bool ending;
    p2pi_job_fn *job;
    const void *context;
    size_t count, taken, done;
    size_t failed; /* lowest index of a failed job, or `count`; its error is in the next two members */
    p2p_status status;
    char error[512];
    size_t threads;
    pthread_t thread[];
};

/* Run jobs until none is left. The caller holds the lock, which is released while a job runs. */
static void
take_jobs(p2pi_thread_pool *self)
{
    while (self->taken < self->count) {
        const size_t i = self->taken++;
        p2p_status st;

        pthread_mutex_unlock(&self->lock);
        st = self->job(self->context, i);
        pthread_mutex_lock(&self->lock);
        if (st != P2P_OK && i < self->failed) {
            self->failed = i;
            self->status = st;
            snprintf(self->error, sizeof self->error, "%s", p2p_last_error());
        }
        if (++self->done == self->count)
            pthread_cond_signal(&self->idle);
    }
}

static void *
work(void *pool)
{
    p2pi_thread_pool *self = pool;

    /* Flush subnormal numbers to zero, as the calling thread does. */
    p2pi_flush_enter();
    pthread_mutex_lock(&self->lock);
    for (take_jobs(self); !self->ending; take_jobs(self))
        pthread_cond_wait(&self->work, &self->lock);
    pthread_mutex_unlock(&self->lock);
    return NULL;
}

p2p_status
p2pi_thread_pool_new(p2pi_thread_pool **out, size_t count, size_t least)
{
    p2pi_thread_pool *self = *out = calloc(1, sizeof *self + count * sizeof *self->thread);

    if (self == NULL)
        return p2pi_fail_memory("threads", sizeof *self);
    pthread_mutex_init(&self->lock, NULL);
    pthread_cond_init(&self->work, NULL);
    pthread_cond_init(&self->idle, NULL);
    while (self->threads < count && p2pi_start_thread(&self->thread[self->threads], work, self) == 0)
        self->threads++;
    if (self->threads >= least)
        return P2P_OK;
    p2pi_thread_pool_destroy(out);
    return p2p_fail(P2P_ENOMEM, "threads: the system cannot start %zu more threads; lower `threads`, or use auto",
                    least);
}

size_t
p2pi_try_threads(size_t wanted)
{
    p2pi_thread_pool *pool;
    const size_t count = p2pi_thread_pool_new(&pool, wanted, 0) == P2P_OK ? pool->threads : 0;

    p2pi_thread_pool_destroy(&pool);
    return count;
}

void
p2pi_thread_pool_destroy(p2pi_thread_pool **pool)
{
    p2pi_thread_pool *self = *pool;

    if (self == NULL)
        return;
    pthread_mutex_lock(&self->lock);
    self->ending = true;
    pthread_cond_broadcast(&self->work);
    pthread_mutex_unlock(&self->lock);
    for (size_t i = 0; i < self->threads; i++)
        pthread_join(self->thread[i], NULL);
    pthread_cond_destroy(&self->work);
    pthread_cond_destroy(&self->idle);
    pthread_mutex_destroy(&self->lock);
    free(self);
    *pool = NULL;
}

/* A cancelled thread would keep the lock, so cancellation waits until all jobs are done. */
static p2p_status
run_together(p2pi_thread_pool *self, p2pi_job_fn *job, const void *context, size_t count)
{
    int cancellation;

    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancellation);
    pthread_mutex_lock(&self->lock);
    self->job = job;
    self->context = context;
    self->count = self->failed = count;
    self->taken = self->done = 0;
    pthread_cond_broadcast(&self->work);
    take_jobs(self);
    while (self->done < count)
        pthread_cond_wait(&self->idle, &self->lock);
    pthread_mutex_unlock(&self->lock);
    pthread_setcancelstate(cancellation, NULL);
    return self->failed < count ? p2p_fail(self->status, "%s", self->error) : P2P_OK;
}

p2p_status
p2pi_thread_pool_run(p2pi_thread_pool *self, p2pi_job_fn *job, const void *context, size_t count)
{
    if (self != NULL && count > 1)
        return run_together(self, job, context, count);
    for (size_t i = 0; i < count; i++)
        P2P_TRY(job(context, i));
    return P2P_OK;
}
