/*
 * Fair comparison of methods: every method receives the same tuning budget, is measured on seeds that were not used
 * for tuning, and is ranked by a significance test.
 *
 * The interface is ask-and-tell: the comparison proposes trials, and the caller runs them and fills in their scores.
 * p2popt-lab-compare(1) describes the tuning, the statistics and their limitations.
 */
#ifndef P2POPT_COMPARISON_H
#define P2POPT_COMPARISON_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- statistics over seeds; values may be infinite */

/**
 * A sample median with a distribution-free confidence interval. With at least 6 values, the coverage is 95 % or more.
 */
typedef struct {
    double median, low, high; /* with fewer than 9 values, the interval is the range of the sample */
} p2p_median;

/** The outcome of testing whether a is better than b. */
typedef enum { P2P_WORSE = -1, P2P_UNDECIDED = 0, P2P_BETTER = 1 } p2p_ranking;

/**
 * Return the median of `count` values and its interval. All three numbers are NaN if count is 0 or any value is NaN.
 */
P2P_API p2p_median p2p_median_of(const double *values, size_t count);

/**
 * Paired test of whether a is less than b. Both arrays contain `count` values, one per seed.
 *
 * The margin of a seed is (b - a) / (|a| + |b|). It is 1 or -1 if only one value is infinite, and 0 if the values are
 * equal up to rounding (a margin below 1e-12) or either is NaN. A sign test is applied first, at half the
 * significance level. If it is inconclusive, Student's t-test on the mean margin decides.
 *
 * @param or_equal nonzero to test a <= b, so that finite ties count in favour of a.
 * @param level two-sided significance level, in (0, 1). At 0.05, the sign test requires 9 wins out of 10.
 * @return P2P_BETTER if a is less; P2P_WORSE if a is greater; P2P_UNDECIDED if neither test is significant or count <
 *     2.
 */
P2P_API p2p_ranking p2p_paired_less(const double *a, const double *b, size_t count, int or_equal, double level);

/* ---- comparisons; each may be used by only one thread at a time */

typedef struct p2p_comparison p2p_comparison;

/** A method with its parameters. */
typedef struct {
    const char *label; /* name shown in the result table */
    /*
     * Arbitrary text, such as a spec or a command line, containing up to 8 parameter grids such as {0.1|0.3}, {1} or
     * {yes|no}. The search starts at the first value of each grid, and extends and refines grids of positive numbers.
     */
    const char *text;
    int maximise; /* nonzero: a higher score is better */
} p2p_contestant;

/** The budget for tuning and measurement. Members left at 0 take their default values. */
typedef struct {
    size_t size;   /* sizeof(p2p_comparison_config) */
    uint64_t seed; /* selects a set of seeds, below 1e6; different sets are disjoint */
    /*
     * Number of candidates to try for each contestant that has a grid, at most 100; 1 disables tuning. The default is
     * 8 times the largest number of positive numeric grids in any one contestant, and at least 8.
     */
    size_t candidates;
    size_t tuning_seeds; /* seeds per candidate, at most 100; default: 2 */
    size_t seeds;        /* seeds for the final measurement, 2 to 900; default: 10 */
} p2p_comparison_config;

/** One run of a contestant. The caller must set `score`, and may set `shortfall` and `bound`. */
typedef struct {
    size_t contestant;
    const char *text; /* the contestant's text, with each grid replaced by one value */
    uint64_t seed;
    int measuring; /* 0 for a tuning trial; 1 for a final measurement, whose curve is worth keeping */
    int optional;  /* 1 if the search generated a value itself, which may therefore be out of range */
    /*
     * Use the worst possible score, such as INFINITY, if the run diverges or misses its target. Leave it as NaN if
     * the parameters of an optional trial are rejected.
     */
    double score;
    /*
     * Breaks ties between equal scores during tuning; lower is better, and the default is 0. For example, use the
     * final suboptimality of a run that missed its target, and INFINITY for one that diverged.
     */
    double shortfall;
    /*
     * For a run that stopped short of its target, the best score that a longer run could still achieve, such as the
     * number of bits sent so far. The default, NaN, means that the score is final.
     */
    double bound;
} p2p_trial;

/** A combination of parameter values that was tried during tuning. */
typedef struct {
    const char *values; /* one value per grid, separated by spaces */
    double score;       /* mean over the tuning seeds, or NaN if the values were rejected */
} p2p_candidate;

/** The result of one contestant. All pointers refer to memory owned by the comparison. */
typedef struct {
    const char *label;
    const char *text, *values;       /* the tuned text, and its values as in p2p_candidate */
    const p2p_candidate *candidates; /* in the order in which they were tried */
    size_t candidate_count;          /* 0 if the contestant was not tuned */
    int at_edge;                     /* 1 if the budget ran out with the best value at the edge of its grid */
    double resolution;               /* factor by which finer tuning might change the score; NaN if unbounded */
    const double *scores;            /* `seeds` entries, one per measurement seed */
    size_t seeds;
    uint64_t first_seed; /* the measurement seeds are consecutive */
    p2p_median score;
    p2p_ranking verdict; /* against the first contestant, allowing for better tuning of the loser */
    /* 1 if a verdict is undecided because this contestant's runs stopped early (see p2p_trial.bound) */
    int too_short;
} p2p_standing;

typedef enum { P2P_COMPARISON_TEXT, P2P_COMPARISON_MARKDOWN, P2P_COMPARISON_LATEX } p2p_comparison_format;

/**
 * Create a comparison of count >= 1 contestants. Their strings are copied.
 *
 * @param out receives the comparison, which the caller owns, or NULL on error.
 * @param config the budget, or NULL for the defaults.
 * @return P2P_OK; P2P_EPARSE for a malformed grid; P2P_EINVAL for a number out of range; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_comparison_new(p2p_comparison **out, const p2p_contestant *contestants, size_t count,
                                      const p2p_comparison_config *config);

/** Free a comparison with its trials, standings and tables, and set *self to NULL. *self may be NULL. */
P2P_API void p2p_comparison_destroy(p2p_comparison **self);

/**
 * Collect the scores of the previous batch of trials and return the next batch. The trials of a batch may be run in
 * any order or in parallel.
 *
 * @param trials receives an array that is owned by the comparison and valid until the next call.
 * @param count receives its length, which is 0 once the comparison is complete.
 * @return P2P_OK; P2P_EINVAL if a mandatory trial has no score; P2P_ENOMEM. The comparison cannot continue after an
 *     error.
 */
P2P_API p2p_status p2p_comparison_next(p2p_comparison *self, p2p_trial **trials, size_t *count);

/**
 * Return a contestant's result, owned by self, or NULL if the comparison is incomplete or the index is out of range.
 */
P2P_API const p2p_standing *p2p_comparison_standing(const p2p_comparison *self, size_t contestant);

/**
 * Format the results as a table of labels, tuned values, medians, confidence intervals and verdicts.
 *
 * @param measure the heading of the score column.
 * @param text receives a string that is owned by the comparison and valid until the next call of this function.
 * @return P2P_OK; P2P_EINVAL if the comparison is incomplete or the format is unknown; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_comparison_table(p2p_comparison *self, p2p_comparison_format format, const char *measure,
                                        const char **text);

/**
 * Add a step-size grid to a method spec: "dgd" becomes "dgd:step=auto*{1}", and "dgd:step=0.1" becomes
 * "dgd:step={0.1}". The spec is copied unchanged if it already contains a grid or the method has no `step` option.
 *
 * @param out a buffer of `capacity` bytes, which receives the NUL-terminated result.
 * @return P2P_OK; P2P_EPARSE if the method is unknown; P2P_EINVAL if the spec is too long; P2P_ENOSPC if the buffer
 *     is too small.
 */
P2P_API p2p_status p2p_step_grid(char *out, size_t capacity, const char *method);

#ifdef __cplusplus
}
#endif

#endif
