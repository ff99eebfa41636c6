/* A job runs a command of p2popt or p2popt-lab in a child process, and keeps its output in temporary files. */
#ifndef JOB_H
#define JOB_H

#include <p2popt/unstable/all.h>
#include <stdio.h>
#include <sys/types.h>

typedef struct {
    pid_t pid; /* 0: none */
    FILE *out, *err;
    int exit_status;    /* set by job_wait. -1: a signal has ended the job */
    double cpu_seconds; /* user and system time, set by job_wait */
} tool_job;

/**
 * Start the program words[0], which is this one or is in the same folder. words[1] is its command, and NULL follows
 * the last word. The job gets the plug-ins of this process. P2P_EIO; P2P_EINVAL: a word is the option --plugin.
 */
p2p_status job_start(tool_job *self, char *const words[]);
/** Call this at the start of a program. If it is a job, it ends with its parent. */
void job_follow_parent(void);

/** Wait for any of the jobs; returns which has ended, or count after an interruption by a signal. */
size_t job_wait(tool_job *jobs, size_t count);

/** Forget a job; one that still runs is killed first. */
void job_end(tool_job *self);

#endif
