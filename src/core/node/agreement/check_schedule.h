/* Chooses the time of the next optimality check (optimality.h). All times and costs are numbers of hops. */
#ifndef P2PI_CHECK_SCHEDULE_H
#define P2PI_CHECK_SCHEDULE_H

/** The last two checks, the newer one first. */
typedef struct {
    double at[2];           /* time at which the iterates were copied */
    double excess[2];       /* bound divided by its goal; 0 or NaN: unknown */
    double least, least_at; /* the last bound that was clearly below all earlier ones, and its time; 0: none */
    double since;           /* number of checks after it */
} p2pi_check_history;

void p2pi_check_record(p2pi_check_history *self, double at, double bound, double goal);
/** Returns 1 if the bound has not fallen for two checks and the last third of the run. */
int p2pi_check_has_stalled(const p2pi_check_history *self);
/** Returns 1 if it has not fallen in the last two thirds of the run. A linear program has shorter plateaus. */
int p2pi_check_is_hopeless(const p2pi_check_history *self);
/** Returns the hops to wait, if a check costs as much as `cost` hops. */
double p2pi_check_delay(const p2pi_check_history *self, double now, double cost);

#endif
