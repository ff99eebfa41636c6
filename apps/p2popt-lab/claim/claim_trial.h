/* A trial runs one case of a claim with one seed, and reads its measures. */
#ifndef CLAIM_TRIAL_H
#define CLAIM_TRIAL_H

#include "claim/claim.h"

#include <jansson.h>

typedef struct {
    int diverged;
    double values[CLAIM_ITEMS]; /* for each measure. NaN: the output has no such number */
    json_t *rounds;             /* array of the lines of run.jsonl, owned by the trial */
} claim_trial;

/** Returns the name of the program that has the command of this case. */
const char *claim_program(const claim_case *of_case);

/** Get the arguments of a case with one value of its grid, separated by blanks. */
void claim_arguments(char out[CLAIM_FILE_SIZE], const claim_case *of_case, size_t variant);

/** Get the number at a path such as "results.0.error". NaN: there is none. */
double claim_field(const json_t *object, const char *path);

/** Run a trial. A divergence is a result. P2P_EIO: the command failed otherwise, or a signal arrived. */
p2p_status claim_trial_run(claim_trial *out, const claim *c, size_t of_case, size_t variant, unsigned seed);

void claim_trial_clear(claim_trial *self);

#endif
