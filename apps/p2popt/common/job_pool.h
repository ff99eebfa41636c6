/* Runs p2popt and p2popt-lab commands in parallel. Each job is one command in a child process. */
#ifndef JOB_POOL_H
#define JOB_POOL_H

#include "common/child.h"

#include <jansson.h>

enum { JOBS_MAX = 256 };

/** A job that has ended. The pool owns the members. */
typedef struct {
    size_t number;  /* as given to job_pool_start */
    json_t *result; /* the standard output. NULL: it is no JSON */
    FILE *messages; /* the standard error, from its start */
    const child_process *child;
} job_outcome;

/** Write why a job has failed, in one line. */
void job_error(const job_outcome *job, char *line, size_t cap);

/** An error of this function is an error of the pool. */
typedef p2p_status job_fn(void *user, const job_outcome *outcome);

/** Set the first three members, and zero the rest. */
typedef struct {
    size_t size; /* jobs at a time, 1 to JOBS_MAX */
    job_fn *on_end;
    void *user;

    /* private */
    child_process children[JOBS_MAX];
    struct job_slot {
        size_t number;
        FILE *out, *err;
    } slots[JOBS_MAX];
} job_pool;

/**
 * Start a job with the plug-ins of this process. If the pool is full, the call first waits for the end of another
 * job.
 *
 * @param words the program, which is this one or is in the same folder, then its command and options, then NULL.
 * @return P2P_OK; P2P_EIO, also if signals_stopped; P2P_EINVAL: a word is the option --plugin.
 */
p2p_status job_pool_start(job_pool *self, char *const words[], size_t number);

/** Wait for all jobs. A command that fails is no error. P2P_EIO if signals_stopped. */
p2p_status job_pool_wait(job_pool *self);

/** Kill the jobs that still run. Call this after an error. */
void job_pool_clear(job_pool *self);

#endif
