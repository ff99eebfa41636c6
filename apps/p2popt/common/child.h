/* Starts and waits for child processes. A child that runs p2popt code terminates when its parent does. */
#ifndef CHILD_H
#define CHILD_H

#include <p2popt/internal/save.h>
#include <stdio.h>
#include <sys/types.h>

/** Zero it first. */
typedef struct {
    volatile pid_t pid; /* 0: it is not running. A signal handler may read this */

    /* The end of the child. */
    int exit_status;    /* -1: a signal has ended it */
    int signal;         /* that signal, or 0 */
    double cpu_seconds; /* user and system time */
} child_process;

typedef struct {
    const char *own_program; /* the file of p2popt or p2popt-lab. NULL: argv[0] is another program, in PATH */
    char *const *argv;
    FILE *in, *out, *err; /* NULL: the stream of this process */
    const int *kept;      /* descriptors that stay open in the child. A negative one is skipped */
    size_t kept_count;
    bool is_shielded; /* see signals_shield */
} child_request;

/** Start a program. P2P_EIO, or P2P_ENOTSUP if there is no such program. */
p2p_status child_start(child_process *self, const child_request *request);
/** Call this at the start of a program. If child_start has started it, it ends with its parent. */
void child_follow_parent(void);

/**
 * Run a program of PATH on all of the file `in`, and add its output to a save as the file `path`. It fails as
 * child_start does, or with P2P_EIO. If the program fails or is missing, the save is unchanged.
 */
p2p_status child_filter(char *const argv[], FILE *in, p2p_save *save, const char *path);

/* The following functions ignore a child that is not running. */

/** A signal handler may call this. */
void child_signal(const child_process *self, int number);
void child_wait(child_process *self);
/** Wait once. Returns the index of a child that has ended, or count after a signal or the end of another process. */
size_t child_wait_any(child_process *children, size_t count);
/** Send SIGKILL, and wait for the end. */
void child_kill(child_process *self);

#endif
