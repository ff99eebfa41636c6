/*
 * Chooses when to run the next convergence check. All times and costs are in hops.
 *
 * The delay is derived from the cost of a check and the recent optimality measures. With long vectors a check is so
 * expensive that the delay can exceed the rest of the run, so the root also monitors the speed of its iterate, which
 * falls in proportion to the distance from the solution. The speed affects only when a check starts and what it
 * probes, never its verdict.
 */
#ifndef P2PI_CHECK_SCHEDULE_H
#define P2PI_CHECK_SCHEDULE_H

#include <p2popt/vector.h>
#include <stdint.h>

enum { P2PI_SKETCH_SUMS = 16 };

typedef struct {
    double sketch[P2PI_SKETCH_SUMS]; /* sums of the entries of the iterate with random signs */
    double at;                       /* time of the sketch; 0: none */
    double speed, fastest;           /* distance per hop: latest and maximum */
    double checked, checked_at;      /* `speed` and `at` when the latest measure was recorded */
    double misses;                   /* number of early checks that missed the goal */
    uint64_t has_hurried;            /* a check has started early since the latest measure */
} p2pi_check_motion;

/** The latest check that tested the fit of the preconditioner (precond_staleness.c). */
typedef struct {
    double at, residual;
    double delay; /* maximum delay before the next check; 0: no limit */
} p2pi_check_fit_history;

/** The last two checks, the newer one first. */
typedef struct {
    double at[2];           /* time at which the iterates were copied */
    double goal_ratio[2];   /* optimality measure divided by its goal; 0 or NaN: unknown */
    double least, least_at; /* the latest measure that counted as progress, and its time; 0: none */
    double since;           /* number of checks after it */
    double
        residual; /* the smallest scaled residual so far (core/preconditioner/optimality/scaled_residual.h); 0: none */
    p2pi_check_fit_history fit;
    p2pi_check_motion motion;
} p2pi_check_history;

/* Record a check whose iterates were copied at time `at`. `bound` may be any optimality measure. */
void p2pi_check_record(p2pi_check_history *self, double at, double bound, double goal);
/** Returns true if there has been no progress for two checks and for the last third of the run. */
bool p2pi_check_has_stalled(const p2pi_check_history *self);
/** The same for the last two thirds of the run. */
bool p2pi_check_is_hopeless(const p2pi_check_history *self);
/** Returns the hops in which the measure would fall by `factor` at its latest rate, or infinity if it did not fall. */
double p2pi_check_hops_to_gain(const p2pi_check_history *self, double factor);
/** Returns the hops to wait, if a check costs as much as `cost` hops. */
double p2pi_check_delay(const p2pi_check_history *self, double now, double cost);

/** Update the speed with the iterate of a round, averaging over at least `shortest` hops. */
void p2pi_check_watch(p2pi_check_history *self, p2p_view x, double now, double shortest);
/** Returns the digits per hop that the speed has lost since the latest measure, or 0 if unknown. */
double p2pi_check_slowdown_rate(const p2pi_check_history *self);
/**
 * Returns true, at most once between two recorded measures, if the next check should start immediately.
 *
 * @param is_bound the measure falls as the square of the speed.
 */
bool p2pi_check_try_hurry(p2pi_check_history *self, bool is_bound);

#endif
