/* The sums of the final check (kind_final.c): the loss and accuracy of the mean model over all sites. */
#ifndef P2PI_CHECK_SCORES_H
#define P2PI_CHECK_SCORES_H

#include "core/judge/numerics/check_result.h"
#include "core/problem/problems.h"

/** A weighted mean. */
typedef struct {
    double sum, weight;
} p2pi_score;

enum {
    P2PI_SCORE_VALUE,          /* f with the common regulariser, at the model x */
    P2PI_SCORE_START_VALUE,    /* the same at the initial point x_0 */
    P2PI_SCORE_CONSTANT_VALUE, /* at the best constant prediction */
    P2PI_SCORE_VALUE_BEHIND,   /* at x_0 - (x - x_0) */
    P2PI_SCORE_VALUE_AHEAD,    /* at x + (x - x_0) */
    P2PI_SCORE_ACCURACY,
    P2PI_SCORE_VALIDATION_LOSS,
    P2PI_SCORE_VALIDATION_ACCURACY,
    P2PI_SCORE_TRAINING, /* from the root. 1: the finish of SGD vouches for the model; -1: it is untrained */
    P2PI_SCORES,
    /* A game has no loss, so the root sends the estimate of sampled_residual.h in its place. */
    P2PI_SCORE_RESIDUAL = P2PI_SCORE_VALUE_BEHIND,
    P2PI_SCORE_RESIDUAL_ERROR = P2PI_SCORE_VALUE_AHEAD
};

enum { P2PI_NAMED_ENTRIES = 8 };

/** The entries that have not converged because of their scale (gradient_trend.h), worst first. */
typedef struct {
    uint32_t count, at[P2PI_NAMED_ENTRIES];
} p2pi_missed_entries;

typedef struct {
    p2pi_score of[P2PI_SCORES];
    p2pi_missed_entries missed; /* only the root sets them */
} p2pi_scores;

/**
 * Compute the terms of one site with a built-in problem at x, except for the initial loss. A game has none.
 *
 * @param validation may be NULL.
 * @param work       scratch like x.
 */
p2pi_scores p2pi_scores_at(p2p_problem *problem, p2p_problem *validation, p2p_view x, p2p_vec work);
/** Returns the leading bytes that travel. They include the missed entries only in a `result` that has some, not in a sum. */
size_t p2pi_scores_bytes(const p2pi_findings *result);
/** Read so many bytes. Returns false if they name an entry beyond `dim`, which would reach the application. */
bool p2pi_scores_read(p2pi_scores *self, const uint8_t *bytes, size_t len, size_t dim);
void p2pi_scores_add(p2pi_scores *self, const p2pi_scores *other);
/** Returns NaN if the score is unknown. */
double p2pi_scores_mean(const p2pi_scores *self, int score);
/** Returns true if the model is clearly worse than the initial point (p2pi_loss_has_risen). */
bool p2pi_scores_have_risen(const p2pi_scores *self);
/** Returns true if going as far again would gain half as much again, so that the model is less than half way. */
bool p2pi_scores_are_under_way(const p2pi_scores *self);
/** Returns the best constant prediction if the model fails to beat it, or the initial point if the loss has risen. */
p2p_baseline p2pi_scores_no_better(const p2pi_scores *self, const p2p_problem *problem);

#endif
