/* Runs a statistical comparison (p2p_comparison) in which each contestant is a command line. */
#ifndef CONTEST_H
#define CONTEST_H

#include "common/plot.h"
#include "trial/trial_measure.h"
#include "trial/trial_pool.h"

#include <p2popt/internal/comparison.h>

enum { CONTESTANTS_MAX = 16, CONTEST_POINTS_MAX = 300 };

/** The least value that a field of the output can have. */
typedef struct {
    const char *field; /* NULL: none is known, except the optimum that a run reports */
    double value;
} contest_minimum;

/** Zero it, and fill the first six members. */
typedef struct {
    p2p_comparison_config config;
    p2p_contestant contestants[CONTESTANTS_MAX]; /* each text is a command of trial_pool_start, with grids */
    const trial_measure *goals[CONTESTANTS_MAX]; /* NULL: the text has no grid, and its score is 0 */
    contest_minimum minima[CONTESTANTS_MAX];
    size_t count;
    size_t bounded; /* number of leading contestants whose trials get a bound. A control has no further rounds */

    p2p_comparison *comparison;
    const trial_outcome **outcomes; /* of the last trials. They belong to the pool */
    size_t seeds;                   /* for measuring */
    size_t culprit;                 /* the contestant that has caused an error; count: none */
} contest;

/**
 * Tune and measure. Call contest_clear afterwards.
 *
 * @param name shown with the progress.
 * @return P2P_OK; P2P_EINVAL: a command has a mistake, lacks its goal, or is below a known minimum; P2P_EIO: a
 * command failed.
 */
p2p_status contest_run(contest *self, trial_pool *pool, const char *name);
void contest_clear(contest *self);

/** Get the outcome of a contestant with measuring seed s, which counts from 0. */
const trial_outcome *contest_outcome(const contest *self, size_t contestant, size_t s);

/** Get the median curve of a contestant, with the interval of y. Returns the number of points. */
size_t contest_curve(const contest *self, size_t contestant, const char *x, const char *y,
                     plot_point out[CONTEST_POINTS_MAX]);

/** Print the candidates of the tuning with their scores, in one line. */
void contest_print_candidates(FILE *out, const p2p_standing *standing);

#endif
