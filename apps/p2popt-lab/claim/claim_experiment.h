/* An experiment tunes the cases of a claim, repeats them with each seed, and checks the inequalities. */
#ifndef CLAIM_EXPERIMENT_H
#define CLAIM_EXPERIMENT_H

#include "claim/claim_formula.h"
#include "claim/claim_trial.h"

typedef struct {
    const claim *claim;
    size_t seeds;
    size_t variant[CLAIM_ITEMS]; /* for each case: the chosen value of its grid */
    claim_trial trials[CLAIM_ITEMS][CLAIM_SEEDS];
    claim_values mean, low, high; /* over the seeds */
    /* For each formula: its check with the means, which decides, and with each seed. */
    claim_check checks[CLAIM_ITEMS], by_seed[CLAIM_ITEMS][CLAIM_SEEDS];
    int reproduced;
} claim_experiment;

/**
 * Run the experiment. Call claim_experiment_clear afterwards, also after an error.
 *
 * @param short_form use only the first seed, and the first value of each grid.
 * @return P2P_OK; an error of claim_trial_run; P2P_EINVAL if the output of a case lacks a measure that is needed.
 */
p2p_status claim_experiment_run(claim_experiment *out, const claim *c, unsigned first_seed, int short_form);

void claim_experiment_clear(claim_experiment *self);

#endif
