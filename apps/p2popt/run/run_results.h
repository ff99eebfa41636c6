/*
 * The output of a run: one line per reported round in run.jsonl, the solution, and the final summary as text or JSON.
 */
#ifndef RUN_RESULTS_H
#define RUN_RESULTS_H

#include "common/site_weights.h"
#include "common/summary.h"
#include "run/failed_sites.h"
#include "run/run_profile.h"
#include "run/site_shares.h"
#include "run/site_work.h"
#include "run/slow_links.h"

#include <stdio.h>

/** The fit of a regression, as p2popt predict measures it. */
typedef struct {
    size_t rows;     /* 0: there is no such measure */
    double rmse, r2; /* r2 is NaN if all labels are equal */
} run_fit;

/** A run that has ended. */
typedef struct {
    const p2p_swarm *swarm;
    const char *transport, *parameters; /* parameters: the method's, as in force; "" if unknown */
    const char *output;                 /* NULL: none */
    size_t nodes, dim;
    size_t lost, unfinished; /* failed nodes: the result includes only the data of the unfinished ones */
    double optimum, seconds; /* NaN: unknown; wall clock */
    double virtual_seconds;  /* of a simulation, with its start-up and exit */
    double at_origin;        /* f(0), which shows the size of f; NaN: unknown */
    double accuracy;         /* of the solution, over all samples; NaN: no classes */
    double validation_loss, validation_accuracy; /* over samples held out; NaN: none */
    summary_validation validation;
    uint64_t skipped, clipped; /* minibatch gradients of all nodes */
    run_fit fit;
    p2p_gap_kind measure;     /* what last.gap is */
    const site_work *work;    /* of each node, or NULL */
    const p2p_waiting *waits; /* of each node, or NULL */
    const char *advice;       /* on the straggler timeout; NULL or empty: none */
    run_profile times;        /* zeros: nodes do not report them */
    const site_weights *weights;
    const failed_sites *failed;
    site_shares shares;
    slow_links slow; /* borrowed */
    p2p_round_metrics last;
    p2p_end end;
    const char *choice;     /* result and reason of --method auto; "": the user has named the method */
    p2p_text solver_notice; /* see p2p_swarm_solver_notice */
} run_outcome;

/** Returns true if the optimum is known, and the result has neither three digits of f* nor six digits of f(0). */
bool run_is_far(const run_outcome *outcome);
/** Returns true if the model of a robust run has not settled within the limit of the rounds. */
bool run_drifts(const run_outcome *outcome);
/** As run_reached, for a run with max-byzantine. Only the verdict of the nodes counts. */
int run_certificate_reached(const p2p_verdict_record *verdict, double tolerance);
/** 1 or 0; -1 if there is no tolerance. */
int run_reached(const run_outcome *outcome);

/** The gap for a reader: 0 if it is negative only because of rounding errors. */
double run_shown_gap(double gap, double optimum);
/** The duration for a reader, which is simulated time in a simulation. */
double run_shown_seconds(const run_outcome *outcome);

/** The verdict that the summary, --json and model.json report. */
p2p_verdict_record run_verdict(const run_outcome *outcome);
/** The member "verdict" of a result. */
json_t *run_verdict_json(const p2p_verdict_record *verdict, const failed_sites *failed);

/** "rounds", "tolerance", "stopped", "failed" or "left". */
const char *run_end_name(p2p_end end);

/** The object of one line of run.jsonl. */
json_t *run_round_json(const p2p_round_metrics *f, const failed_sites *failed);
void run_print_round(FILE *out, const p2p_round_metrics *f, const failed_sites *failed);
/** The lines of an earlier run's file, if there is one, up to the round `last`. */
void run_keep_rounds(FILE *out, const char *path, uint32_t last);
void run_print_json(const run_outcome *outcome);
void run_print_summary(const run_outcome *outcome);

#endif
