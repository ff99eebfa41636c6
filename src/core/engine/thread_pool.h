/* A fork-join thread pool that runs one function on several parts. The calling thread takes jobs too. */
#ifndef P2PI_THREAD_POOL_H
#define P2PI_THREAD_POOL_H

#include "core/engine/part.h"

typedef struct p2pi_thread_pool p2pi_thread_pool;
typedef p2p_status p2pi_job_fn(p2pi_part *part);

/** Start `count` worker threads with all signals blocked. Fails with P2P_ENOMEM. */
p2p_status p2pi_thread_pool_new(p2pi_thread_pool **out, size_t count);
void p2pi_thread_pool_destroy(p2pi_thread_pool **self);
/** Run the job on every part and wait, serially if self is NULL. Returns the error of the first failing part. */
p2p_status p2pi_thread_pool_run(p2pi_thread_pool *self, p2pi_job_fn *job, p2pi_part *const *parts, size_t count);

#endif
