/*
 * The fixture of the method tests: problems with a known optimum, a topology, and a swarm of engines in lockstep. A
 * test calls trial_open, optionally changes members such as `aggregator`, starts a method with trial_start, and runs
 * it with trial_reach or lockstep_rounds. Setting `smoothness` or `convexity` to 0 hides that constant from the
 * method.
 */
#ifndef TRIAL_H
#define TRIAL_H

#include "lockstep.h"
#include "runner.h"

#include <p2popt/data.h>
#include <p2popt/internal/topology_details.h>

enum { TRIAL_NODES = 64, TRIAL_DIM = 64 };

typedef struct {
    p2p_topology *topology;
    p2p_topology_metrics metrics;
    size_t n, d; /* nodes, and entries of x */
    p2p_data *shards[TRIAL_NODES];
    p2p_problem *problems[TRIAL_NODES];
    double diagonal[TRIAL_NODES][TRIAL_DIM], linear[TRIAL_NODES][TRIAL_DIM]; /* f_i = x'Dx/2 - l'x */
    double smoothness, convexity; /* the largest L and the smallest mu of any node */
    double optimum[TRIAL_DIM];
    double mean_norm;    /* of a game: the norm of the mean operator's derivative */
    uint64_t seed;       /* of the swarm; 7 unless a test changes it */
    int searches;        /* trial_start improves the automatic parameters, as a node does */
    double diagonal_max; /* of p2pi_problem_diagonal */
    p2p_batch batch;
    const char *aggregator, *channel;
    lockstep swarm;
} trial;

typedef struct {
    const char *topology;
    size_t nodes;
    const char *problem; /* one that generates its own data, such as "quadratic:dim=20" */
    bool floats;         /* single instead of double precision */
    uint64_t seed;       /* of the problem's data */
} trial_setup;

/** Create quadratics or games, and compute their solution, except for a game with constraints. */
void trial_open(trial *t, trial_setup setup);
/** Logistic regression on a sample data set, distributed in blocks; the optimum comes from Newton's method. */
void trial_open_logistic(trial *t, const char *topology, size_t nodes, const char *problem, const char *data);
void trial_close(trial *t);

/** Set `optimum` to the minimiser of the quadratics of the nodes marked in is_in (NULL: all nodes). */
void trial_optimum(trial *t, const int *is_in);

/**
 * Replace the swarm by a new one. In the method's spec, a number followed by "/L" is divided by the smoothness
 * constant, one by "/M" by mean_norm: "cold:step=0.2/L".
 */
p2p_status trial_start(trial *t, const char *method, const char *compressor);

/** Run until the relative error is below `bound`, and return the number of rounds. Fails the test after `limit`. */
uint32_t trial_reach(trial *t, double bound, uint32_t limit);

/** Row i of a named part of the state of node k. */
const double *trial_state(const trial *t, size_t k, const char *name, size_t row);

/** f(x) - f* at the mean of all nodes' iterates. */
double trial_gap(const trial *t);

#endif
