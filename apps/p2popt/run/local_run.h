/* The state of p2popt run. run_command.c fills it while the nodes run, and run_conclusion.c reports it. */
#ifndef LOCAL_RUN_H
#define LOCAL_RUN_H

#include "common/site_weights.h"
#include "common/summary.h"
#include "run/failed_sites.h"
#include "run/failure_reasons.h"
#include "run/history_file.h"
#include "run/last_model.h"
#include "run/progress_line.h"
#include "run/run_profile.h"
#include "run/run_request.h"
#include "run/site_work.h"
#include "run/slow_links.h"

typedef struct {
    run_request request;
    p2p_swarm *swarm;
    size_t nodes;
    unsigned char *is_byzantine; /* a flag for each node */
    site_work *work;             /* of each node */
    p2p_waiting *waits;          /* of each node */
    slow_links slow;
    run_profile times;
    double virtual_seconds; /* of a simulation, with its start-up and exit */
    p2p_objective *objective;
    const p2p_data **shards; /* of the objective, by rank */
    site_weights weights;
    p2p_monitor *monitor;
    progress_line progress;
    summary_validation validation;
    uint64_t skipped, clipped; /* minibatch gradients, from the final reports */
    web_page page;
    p2p_end end;    /* for the page */
    bool has_saved; /* the model is in the output folder, even if the history is not */
    history_file rounds;
    last_model model;    /* the result if no node finishes the run */
    failed_sites lost;   /* processes that ended without a result */
    failed_sites failed; /* nodes that others could not reach. At the end, also the lost ones */
    failure_reasons *reasons;
    char first_loss[400]; /* for the error of a run without a result */
    /* number of sites that may be missing with exit status 0; none if the verdict uses final statistics */
    size_t spare;
    p2p_outcome outcome;  /* of the result or, until there is one, of a run that is stopped now */
    int failure;          /* exit status */
    char parameters[512]; /* of the method, as node 0 has reported them */
    char advice[400];     /* the first notice that recommends a straggler timeout */
} local_run;

#endif
