/* The remaining time of a run, from the reports of its rounds. It reads no clock. */
#ifndef TIME_ESTIMATE_H
#define TIME_ESTIMATE_H

#include <p2popt/unstable/all.h>

typedef struct {
    double left, round_time; /* the results at the last report, in seconds; NaN: unknown */
    uint32_t rounds;         /* maximum */
    double tolerance;        /* 0: none */
    /* The first complete round. The time before it is not that of rounds. */
    double first_time, first_gap, first_bound;
    uint32_t first_round, first_bound_round;
    double finish, estimated; /* clock readings: the expected end, and its last update; NaN: unknown */
    int at_goal;              /* the suboptimality has been below the tolerance, and the nodes only confirm it */
} time_estimate;

/** Returns an estimate without reports. */
time_estimate time_estimate_of(uint32_t rounds, double tolerance);

/** Take the report of a round, which has come at the clock reading `now` in seconds. It sets the results. */
void time_estimate_add(time_estimate *self, const p2p_round_figures *f, double now);

#endif
