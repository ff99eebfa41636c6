/* Executes p2popt run in a child process for the demo, and collects its results. */
#ifndef DEMO_RUN_H
#define DEMO_RUN_H

#include <p2popt/internal/all.h>

enum { DEMO_LINE_SIZE = 512, DEMO_RUNS_AT_ONCE = 2 };

typedef struct {
    char line[DEMO_LINE_SIZE]; /* the command, with one space between its words */
    char folder[1024];         /* for its results; "": none */

    /* The result. An unknown number is NaN. */
    char error[400];    /* "": the run ended normally */
    bool has_converged; /* the bound and the suboptimality are within the tolerance */
    double rounds, bytes, suboptimality, accuracy;
    double loss_ratio; /* robust runs: bound on the loss, relative to that of a constant prediction */
    double simulated_seconds;
    double absent_from, absent_until; /* rounds of the first failed node */
} demo_run;

/**
 * Run the commands at the same time, and wait for their results. A run that fails is a result too.
 *
 * @param count at most DEMO_RUNS_AT_ONCE.
 * @return P2P_OK; P2P_EIO: a process has not started or has printed no result, or a signal has ended the wait.
 */
p2p_status demo_run_all(demo_run *runs, size_t count);

#endif
