/*
 * The search behind p2popt tune. It tries every candidate, and then refines the numeric parameters of the best ones
 * by coordinate search. A trial is stopped as soon as it cannot win, so a good first candidate makes the others
 * cheap.
 */
#ifndef TUNER_H
#define TUNER_H

#include "tune/tune_trial.h"

typedef struct {
    tune_request *request;
    tune_goal goal;
    tune_trial *trials;
    size_t count;
    const tune_trial *best; /* NULL: no trial has reached the goal */
    bool complete;          /* the search was not cut short by a signal or by the time or trial limit */
    double deadline;        /* of command_cpu_clock */
    bool has_reference;     /* a trial has reached or set the default gap, which then holds for all networks */
    p2p_status status;
} tuner;

/** Read the data. The request is borrowed. Call tuner_close afterwards, also after an error. */
p2p_status tuner_open(tuner *self, tune_request *request);
void tuner_close(tuner *self);

/**
 * Search on request->transport, and replace earlier trials. A stop signal ends the search with its best trial.
 *
 * @return P2P_OK, also if no trial has reached the goal; P2P_EINVAL if all were refused; P2P_ENOMEM.
 */
p2p_status tuner_search(tuner *self);

/** Returns the seconds or bits to the goal, or INFINITY if the trial is NULL or has not reached it. */
double tuner_cost(const tuner *self, const tune_trial *trial);

#endif
