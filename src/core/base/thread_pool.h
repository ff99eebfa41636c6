/* A fork-join thread pool that runs one function for a range of indices. The calling thread takes jobs too. */
#ifndef P2PI_THREAD_POOL_H
#define P2PI_THREAD_POOL_H

#include <p2popt/status.h>
#include <stddef.h>

typedef struct p2pi_thread_pool p2pi_thread_pool;
typedef p2p_status p2pi_job_fn(const void *context, size_t index);

/** Start up to `count` worker threads with all signals blocked. Fails with P2P_ENOMEM if fewer than `least` start. */
p2p_status p2pi_thread_pool_new(p2pi_thread_pool **out, size_t count, size_t least);
/** Returns how many of `wanted` further threads the system can start at present, by starting and ending them. */
size_t p2pi_try_threads(size_t wanted);
void p2pi_thread_pool_destroy(p2pi_thread_pool **self);
/**
 * Run the job for each index below `count` and wait, serially if self is NULL. Returns the error of the lowest
 * failing index. If count > 1, the jobs must not use the pool themselves.
 */
p2p_status p2pi_thread_pool_run(p2pi_thread_pool *self, p2pi_job_fn *job, const void *context, size_t count);

#endif
