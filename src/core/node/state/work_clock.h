/*
 * Measures a node's computing time, and decides when its local steps have filled `round-duration`. All times are in
 * seconds.
 */
#ifndef P2PI_WORK_CLOCK_H
#define P2PI_WORK_CLOCK_H

#include <p2popt/unstable/method.h>

/** Initialise to zero. */
typedef struct {
    bool running;
    double since, seconds; /* start of the current interval; computing time before it */
    uint64_t steps;        /* local steps in all rounds */
    struct {
        double began, step_began;
        uint64_t steps, reported; /* all steps; those of p2pi_work_clock_report */
        double size;              /* total size of the reported steps */
    } round;
} p2pi_work_clock;

/** Note whether the node computes from now on. */
void p2pi_work_clock_run(p2pi_work_clock *self, bool running, double now);
/** Returns the share of the time from `began` to `now` in which the node has computed. */
double p2pi_work_clock_share(const p2pi_work_clock *self, double began, double now);

void p2pi_work_clock_begin_round(p2pi_work_clock *self, double now);
/** Count a local step that the application took itself. Returns true if no further step fits into the round. */
bool p2pi_work_clock_report(p2pi_work_clock *self, double size, double round_duration, double now);
/**
 * Count the step whose gradient has just been completed. If the application reported its own steps, return their
 * total instead and end the round.
 */
p2p_local_step p2pi_work_clock_end_step(p2pi_work_clock *self, double round_duration, double now);

#endif
