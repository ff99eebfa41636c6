/* A run with faults. After the last fault, the sites must reconnect, reach the optimum, and stop on request. */
#ifndef EPISODE_H
#define EPISODE_H

#include "faults.h"

typedef struct {
    uint64_t events, rounds;
    double seconds;         /* virtual */
    unsigned absent[SITES]; /* in the last episode; bit j of absent[i]: site i has reported site j as absent */
} tally;

/** Adds to *total. If an invariant fails, p2p_last_error() names it. */
p2p_status episode_run(const recipe *r, const fault *faults, size_t count, tally *total);

#endif
