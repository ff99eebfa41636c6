/*
 * Chooses the time of the next optimality check (optimality.h). All times and costs are numbers of hops.
 *
 * The costs and the last figures give a delay. A check of long vectors costs many hops, so its delay can exceed the rest
 * of the run. The root therefore also watches the speed of its iterate, which falls like the distance to the solution.
 * The speed decides only when a check begins, and never its result.
 */
#ifndef P2PI_CHECK_SCHEDULE_H
#define P2PI_CHECK_SCHEDULE_H

#include <p2popt/vector.h>
#include <stdbool.h>
#include <stdint.h>

enum { P2PI_SKETCH_SUMS = 16 };

typedef struct {
    double sketch[P2PI_SKETCH_SUMS]; /* sums of the entries of the iterate with random signs */
    double at;                       /* time of the sketch; 0: none */
    double speed, fastest;           /* distance for each hop: the last one, and its maximum */
    double checked;                  /* the speed at the last figure */
    double misses;                   /* early checks that have not met the goal */
    uint64_t has_hurried;            /* a check has begun early since the last figure */
} p2pi_check_motion;

/** The last check that has tested the fit of its metric (precond_staleness.c). */
typedef struct {
    double at, residual;
    double delay; /* the longest one of the next check; 0: any */
} p2pi_check_fit_history;

/** The last two checks, the newer one first. */
typedef struct {
    double at[2];           /* time at which the iterates were copied */
    double excess[2];       /* bound divided by its goal; 0 or NaN: unknown */
    double least, least_at; /* the last bound that was clearly below all earlier ones, and its time; 0: none */
    double since;           /* number of checks after it */
    double residual;        /* the least scaled residual so far (core/preconditioner/scaling.h); 0: none */
    p2pi_check_fit_history fit;
    p2pi_check_motion motion;
} p2pi_check_history;

void p2pi_check_record(p2pi_check_history *self, double at, double bound, double goal);
/** Returns true if the bound has not fallen for two checks and the last third of the run. */
bool p2pi_check_has_stalled(const p2pi_check_history *self);
/** Returns true if it has not fallen in the last two thirds of the run. A linear program has shorter plateaus. */
bool p2pi_check_is_hopeless(const p2pi_check_history *self);
/** Returns the hops to wait, if a check costs as much as `cost` hops. */
double p2pi_check_delay(const p2pi_check_history *self, double now, double cost);

/** Take the iterate of a round. The speed is a mean over at least `shortest` hops. */
void p2pi_check_watch(p2pi_check_history *self, p2p_view x, double now, double shortest);
/**
 * Returns true if the next check should begin at once. This happens at most once between two figures.
 *
 * @param is_bound the figure falls like the square of the speed.
 */
bool p2pi_check_hurry(p2pi_check_history *self, bool is_bound);

#endif
