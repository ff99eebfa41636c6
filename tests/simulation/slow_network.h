/*
 * A simulated swarm in which each link has its own delay, for the tests of standby. The sites have different
 * quadratics, so a result that leaves out one of them is far from the known solution.
 */
#ifndef SLOW_NETWORK_H
#define SLOW_NETWORK_H

#include "core/sim/sim_run.h"

#include <p2popt/random.h>

enum { SLOW_SITES_MAX = 16, SLOW_DIM = 6 };
typedef enum { SLOW_MINIMISATION, SLOW_VI, SLOW_SGD, SLOW_PROBLEMS } slow_problem;

typedef struct {
    size_t rank;
    slow_problem problem;
    p2p_random noise;
    /* From its final report. */
    bool succeeds, had_standby;
    size_t failures; /* absent neighbours and absences */
    uint32_t resumed, round;
    double x[SLOW_DIM];
} slow_site;

typedef struct {
    /* Set by the test. The delays may change during the run. */
    size_t count;
    slow_problem problem;
    p2p_sim_links links;
    double delay[SLOW_SITES_MAX][SLOW_SITES_MAX]; /* seconds in addition to links.latency; infinity: cut */
    double jitter;                                /* mean of a further, exponentially distributed delay */
    const char *checkpoint;                       /* a folder, or NULL */
    bool verbose;

    p2p_swarm *swarm;
    p2pi_sim_run *run;
    p2p_random random;
    double arrival[SLOW_SITES_MAX][SLOW_SITES_MAX]; /* of the last packet, less the latency */
    slow_site sites[SLOW_SITES_MAX];
    size_t entered, left, lost; /* log lines: an end of a link enters standby, leaves it, or declares it failed */
} slow_network;

/** Start all nodes, from their checkpoints if any. keys alternates setting names and values, and ends with NULL. */
p2p_status slow_network_open(slow_network *self, const char *const *keys);
void slow_network_close(slow_network *self);

/** Set the delay of both directions of a link. */
void slow_network_delay(slow_network *self, size_t a, size_t b, double seconds);

double slow_network_now(const slow_network *self);
/** These two return false if all nodes have ended first. */
bool slow_network_run_for(slow_network *self, double seconds);
bool slow_network_run_to_standby(slow_network *self);
/** Run to the end. Fails unless every node ends, and those that succeed have the same, correct result. */
p2p_status slow_network_finish(slow_network *self);
size_t slow_network_successes(const slow_network *self);

#endif
