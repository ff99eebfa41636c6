/* Opens the problem to be tuned, and tests whether a trial has reached the goal. */
#ifndef TUNE_GOAL_H
#define TUNE_GOAL_H

#include "tune/tune_request.h"

typedef struct {
    goal_kind kind;           /* GOAL_NONE: f* is unknown, and the request has no goal */
    double target;            /* NaN: the automatic tolerance */
    double max_gap_of_mean;   /* a further limit, on the gap of the average model, which run reports */
    p2p_objective *objective; /* of the honest nodes */
    p2p_problem *first;       /* function of one honest node */
    unsigned char *byzantine; /* flag of each node */
    size_t honest;
    double initial;      /* f(x_0), for GOAL_NONE */
    double smoothness;   /* largest L of a node; 0: unknown */
    bool average;        /* the nodes only average their vectors */
    bool is_default_gap; /* the request has no goal, and no candidate has convergence checks */
} tune_goal;

/** Read the data, and set request->nodes. Call tune_goal_close afterwards, also after an error. */
p2p_status tune_goal_open(tune_goal *self, tune_request *request);
void tune_goal_close(tune_goal *self);

/** Returns the name of the measure, such as "f - f*". */
const char *tune_goal_name(const tune_goal *self);
/** Returns the measure after a round, or NaN. */
double tune_goal_measure(const tune_goal *self, const p2p_round_metrics *round);
/** Returns true if the measure meets the target. */
bool tune_goal_is_met(const tune_goal *self, double measure);

#endif
