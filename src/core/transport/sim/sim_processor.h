/*
 * Models a simulated node's processor by converting this thread's CPU time into virtual time. The simulator charges
 * for gradients by advancing `free_at` itself.
 */
#ifndef P2PI_SIM_PROCESSOR_H
#define P2PI_SIM_PROCESSOR_H

/** It starts zeroed. NULL is a processor whose work takes no time. */
typedef struct {
    double factor;  /* virtual seconds for each second of CPU time; 0: CPU time is free */
    double free_at; /* virtual time at which the counted work is complete */
    double since;   /* CPU time of the last count */
    bool working;
} p2pi_processor;

/** Begin or end work at the virtual time `now`. Returns the previous value of `working`. */
bool p2pi_processor_work(p2pi_processor *self, bool working, double now);
/** Returns the virtual time at which all work up to this call is complete. It is at least `now`. */
double p2pi_processor_time(p2pi_processor *self, double now);

#endif
