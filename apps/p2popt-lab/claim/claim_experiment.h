/* Runs the experiment for a claim: tunes and measures each case, then tests the claim's inequalities. */
#ifndef CLAIM_EXPERIMENT_H
#define CLAIM_EXPERIMENT_H

#include "claim/claim.h"

enum { CLAIM_SEEDS = 30 };

/** The seeds and the strictness of an experiment. */
typedef struct {
    p2p_comparison_config config; /* with at most CLAIM_SEEDS seeds */
    double level;                 /* of the test of each inequality */
} claim_design;

/**
 * A case loses only if it would also lose with better tuning, and then with more rounds too. These assumptions are
 * its favours. A comparison has the same rule.
 */
typedef enum { CLAIM_NO_FAVOUR, CLAIM_BETTER_TUNING, CLAIM_MORE_ROUNDS } claim_favour;

/** The test of an inequality over the seeds. */
typedef struct {
    p2p_ranking result; /* P2P_BETTER: it holds. P2P_WORSE: it fails */
    claim_favour doubt; /* it is undecided only because this favour changes it */
    p2p_median left, right;
    size_t holding; /* seeds for which it is true */
} claim_check;

/** The worst result of a control. */
typedef struct {
    size_t formula; /* CLAIM_NONE: no inequality depends on the quality of its case */
    claim_check check;
} claim_control;

typedef struct {
    const claim *claim;
    double level;
    contest contest; /* its contestants are the cases */
    char *commands[CLAIM_ITEMS];
    claim_check checks[CLAIM_ITEMS];     /* for each formula */
    claim_control controls[CLAIM_ITEMS]; /* for each case that is a control */
    bool lacks_control;
    claim_verdict verdict, parts[CLAIM_ITEMS];
    size_t runs; /* that no earlier claim has made, with their processor time */
    double cpu_seconds;
} claim_experiment;

/**
 * Run the experiment. Call claim_experiment_clear afterwards, also after an error.
 *
 * @return P2P_OK; an error of contest_run; P2P_EINVAL if the output of a case lacks a measure that is needed.
 */
p2p_status claim_experiment_run(claim_experiment *out, const claim *c, const claim_design *design, trial_pool *pool);

/** Get a measure of a case over the seeds. NaN: its output has no such number. */
p2p_median claim_experiment_median(const claim_experiment *self, size_t of_case, size_t measure);

void claim_experiment_clear(claim_experiment *self);

#endif
