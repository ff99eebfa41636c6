/* Estimates the error rates of the goodness-of-fit test by running it many times on randomly generated users. */
#ifndef GOF_ERRORS_H
#define GOF_ERRORS_H

#include "gof/gof_test.h"

typedef struct {
    const char *reference, *alternative; /* files with probabilities */
    size_t users, trials;                /* users of each test, and tests for each of the two distributions */
    double level;
} gof_experiment;

typedef struct {
    double rejected; /* fraction of the tests that reject users from the reference */
    double missed;   /* fraction of the tests that do not reject users from the alternative */
} gof_errors;

/**
 * Each test has its own users and maps, which follow from the seed of `settings`. The answers need no network.
 *
 * @param settings a test that is not open. Its users are ignored.
 * @return P2P_OK; P2P_EINVAL: the files have different numbers of symbols; the errors of gof_users_read_distribution
 *     and gof_test_decide.
 */
p2p_status gof_errors_measure(gof_errors *out, const gof_experiment *experiment, const gof_test *settings);

#endif
