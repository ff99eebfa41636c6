/* A trial runs one choice in the simulator, until it reaches the goal or a limit. */
#ifndef TUNE_TRIAL_H
#define TUNE_TRIAL_H

#include "tune/tune_choice.h"
#include "tune/tune_goal.h"

typedef enum {
    TRIAL_ROUNDS, /* the rounds have run out */
    TRIAL_REACHED,
    TRIAL_COSTLIER,
    TRIAL_DIVERGED,
    TRIAL_TIME,    /* its CPU time has run out */
    TRIAL_STOPPED, /* by a signal */
    TRIAL_SILENT,  /* a message took longer than round-timeout */
    TRIAL_REFUSED,
    TRIAL_FAILED
} trial_end;

typedef struct {
    tune_choice choice;
    trial_end end;
    double measure, seconds; /* after the last measured round */
    double first_measure;    /* after round 1 */
    double gap_of_mean;      /* unlike the measure, it ignores how far the models are apart */
    double bits, bytes;      /* mean payload and mean total traffic of a node */
    uint32_t rounds;
    p2p_text parameters; /* the method with its automatic values, or "" */
    p2p_text compressor; /* of the choice, or the default of the method */
    p2p_text message;    /* the error, or the first warning of a node, or "" */
} tune_trial;

typedef struct {
    double cost; /* seconds or bytes, as request->by_bits selects */
    double cpu_seconds;
    uint32_t rounds; /* 0: the limit of the request */
} trial_limits;

/** Run self->choice, and set the other members. Returns P2P_OK for every end of the trial; P2P_ENOMEM. */
p2p_status tune_trial_run(tune_trial *self, const tune_request *request, const tune_goal *goal, trial_limits limits);

#endif
