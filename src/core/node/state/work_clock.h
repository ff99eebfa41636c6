/* The time that a node computes, and the end of its local steps if the swarm has the key `round-duration`. Times are seconds. */
#ifndef P2PI_WORK_CLOCK_H
#define P2PI_WORK_CLOCK_H

#include <p2popt/pace.h>

#include <stdbool.h>

/** It starts zeroed. */
typedef struct {
    int running;
    double since, seconds; /* begin of the present work; sum of the earlier work */
    uint64_t steps;        /* of all rounds */
    struct {
        double began, step_began;
        uint64_t steps, reported; /* all steps; those of p2pi_work_clock_report */
        double size;              /* of the reported steps */
    } round;
} p2pi_work_clock;

/** Note whether the node computes from now on. */
void p2pi_work_clock_run(p2pi_work_clock *self, int running, double now);
/** Returns the share of the time from `began` to `now` in which the node has computed. */
double p2pi_work_clock_share(const p2pi_work_clock *self, double began, double now);

void p2pi_work_clock_begin_round(p2pi_work_clock *self, double now);
/** Count a step of the program. Returns true if no further step fits into `every`. */
bool p2pi_work_clock_report(p2pi_work_clock *self, double size, double every, double now);
/** Count the step whose gradient is final. Reported steps replace it, and end the round. */
p2p_local_step p2pi_work_clock_end_step(p2pi_work_clock *self, double every, double now);

#endif
