/* Runs trial commands in a job pool and caches their outcomes, so that identical commands run only once. */
#ifndef TRIAL_POOL_H
#define TRIAL_POOL_H

#include "trial/trial_outcome.h"

/** Separates the words of a command, which begins with the program and the name of its command. */
#define TRIAL_SEPARATOR "\n"

/** Stands for the seed in a command. */
#define TRIAL_SEED "$SEED"

typedef struct trial_record trial_record;

/** Zero it, and set jobs.size. */
typedef struct {
    job_pool jobs;
    size_t runs; /* so far, with their processor time */
    double cpu_seconds;
    trial_record *records;
} trial_pool;

/**
 * Start a command with a seed, unless it has run before. The call waits if all jobs are busy.
 *
 * @param outcome belongs to the pool, and is complete after trial_pool_wait.
 * @return P2P_OK; P2P_EIO; P2P_ENOMEM. After an error, the pool has no jobs and no outcomes.
 */
p2p_status trial_pool_start(trial_pool *self, const char *words, uint64_t seed, const trial_outcome **outcome);

/** Wait for all commands. The errors are as in trial_pool_start. A command that fails is no error. */
p2p_status trial_pool_wait(trial_pool *self);

/** Returns a command with the seed in the place of each TRIAL_SEED. The caller frees it. NULL: no memory. */
char *trial_words_with_seed(const char *words, uint64_t seed);

/** Forget all outcomes if they take much memory. */
void trial_pool_trim(trial_pool *self);
/** End all jobs, and forget all outcomes. */
void trial_pool_clear(trial_pool *self);

#endif
