/* A pool of threads that runs one function on several parts. The calling thread works too. */
#ifndef P2PI_THREAD_POOL_H
#define P2PI_THREAD_POOL_H

#include "core/engine/part.h"

typedef struct p2pi_thread_pool p2pi_thread_pool;
typedef p2p_status p2pi_job_fn(p2pi_part *part);

/** Start count more threads. They block all signals. P2P_ENOMEM. */
p2p_status p2pi_thread_pool_new(p2pi_thread_pool **out, size_t count);
void p2pi_thread_pool_destroy(p2pi_thread_pool **self);
/** Run the job on each part, and wait. self NULL: on this thread. Returns the error of the first part that has one. */
p2p_status p2pi_thread_pool_run(p2pi_thread_pool *self, p2pi_job_fn *job, p2pi_part *const *parts, size_t count);

#endif
