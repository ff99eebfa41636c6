/* Finishes p2popt run: writes the result files, and prints the summary and any advice. */
#ifndef RUN_CONCLUSION_H
#define RUN_CONCLUSION_H

#include "run/local_run.h"

#define RUN_NO_RESULTS "p2popt run: stopped before the first round: there are no results\n"

/** Call this after the nodes have ended with the status st. It sets `end`, `outcome` and `failure` of the run. */
void run_conclude(local_run *run, p2p_status st, double seconds);

/** Returns true if the run has finished, and its result includes the data of this node. */
bool run_has_finished_with(const local_run *run, size_t rank);

#endif
