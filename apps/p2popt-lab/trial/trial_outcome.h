/* The output of one command, such as p2popt run with one seed. */
#ifndef TRIAL_OUTCOME_H
#define TRIAL_OUTCOME_H

#include "common/job_pool.h"

#include <p2popt/internal/all.h>

/** A smaller suboptimality is a rounding error of f(x) - f*, which must decide nothing. It counts as this value. */
#define TRIAL_GAP_MIN 1e-13
/** The relative error that a known minimum may have. */
#define TRIAL_MINIMUM_ERROR 1e-8

/** The lines of run.jsonl, as a table of numbers. */
typedef struct {
    json_t *columns; /* the index of each field */
    double *numbers; /* row by row. NaN: no number */
    size_t count;
} trial_reports;

/** Zero it first. */
typedef struct {
    json_t *result; /* the standard output, with the member cpu_seconds. NULL: the command has crashed */
    trial_reports reports;
    bool diverged;
    bool is_refused;  /* the error is a mistake in the command */
    char error[1024]; /* "": the command has succeeded or diverged */
} trial_outcome;

/** Read the output of a job that has ended, and the file run.jsonl in a folder if there is one. P2P_ENOMEM. */
p2p_status trial_outcome_read(trial_outcome *out, const job_outcome *job, const char *folder);
void trial_outcome_clear(trial_outcome *self);

/** Get the number at a path of the result, such as "results.0.error". NaN: there is none. */
double trial_final(const trial_outcome *self, const char *path);
/** Get a field of a line of run.jsonl. NaN: there is none. */
double trial_reported(const trial_outcome *self, size_t report, const char *field);

/** P2P_EINVAL: the field is below its known minimum in the result or in a line of run.jsonl. */
p2p_status trial_check_minimum(const trial_outcome *self, const char *field, double minimum);

#endif
