/*
 * Tells when gossip-lbfgs has become too slow, because of the problem or of faults, so that acold should take over.
 * Any node may ask for that, so the nodes need not reach the same conclusion.
 */
#ifndef P2PI_RATE_MONITOR_H
#define P2PI_RATE_MONITOR_H

#include "core/lbfgs/shared_model.h"

/** The rate is measured over up to P2PI_RATE_MARKS - 1 periods. */
enum { P2PI_RATE_MARKS = 7 };

/** It begins with all zeros, and outlasts restarts of the model. */
typedef struct {
    uint32_t trips, restarts;
    uint32_t rounds, idle_rounds;  /* those of the trips, and those since the last one */
    double gains[P2PI_RATE_MARKS]; /* the least gain so far, now and after each of the last periods */
    bool is_slow;
} p2pi_rate_monitor;

void p2pi_rate_monitor_round(p2pi_rate_monitor *self);
/** Record a trip of the whole swarm. The run ends when the model's error is `goal`. */
void p2pi_rate_monitor_trip(p2pi_rate_monitor *self, const p2pi_model_head *model, double goal);
/** Record that a fault has destroyed the model. */
void p2pi_rate_monitor_restart(p2pi_rate_monitor *self);
/** Returns the rounds by which the current trip is overdue, on a graph of this diameter. */
uint32_t p2pi_rate_monitor_delay(const p2pi_rate_monitor *self, size_t diameter);

#endif
