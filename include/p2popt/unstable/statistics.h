/*
 * The table of coefficients of a regression. Only the model of a study has standard errors, intervals and p-values.
 * p2popt-regression(7) has the formulas.
 */
#ifndef P2POPT_STATISTICS_H
#define P2POPT_STATISTICS_H

#include <p2popt/model.h>
#include <p2popt/unstable/objective.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- fits */

/** Returns 1 for a regression without a penalty, on a table or on rows from memory, with at most 1024 doubles in x. */
P2P_API int p2p_problem_is_plain_fit(const p2p_problem *problem);

/**
 * Test a logistic, Poisson or softmax regression without a penalty for separation, on the rows of this problem. See
 * FITS THAT DO NOT EXIST in p2popt-regression(7).
 *
 * @param residual the tolerance on the gradient at which the search for x has ended. 0 or NaN: none.
 * @return a constant line that says that the fit may not exist, or NULL.
 */
P2P_API const char *p2p_problem_fit_warning(const p2p_problem *problem, p2p_view x, double residual);

/* ---- the table */

/** A row of the table, in the units of the file. A number is NaN if the model does not have it. */
typedef struct {
    const char *name; /* "(intercept)", "age" or "smoker=yes" */
    int is_reference; /* the other levels of the column are compared with this one. Its estimate is 0 */
    double estimate, standard_error;
    double low, high;                    /* the Wald interval for a confidence of 95 % */
    double statistic, p_value;           /* z, or t for a linear model. The test is two-sided */
    double ratio, ratio_low, ratio_high; /* exp of estimate, low and high */
} p2p_term;

/** The figures of a whole fit. A number is NaN if the model does not have it. */
typedef struct {
    double rows;   /* of all sites that the fit includes */
    double events; /* positive labels, or uncensored times */
    double deviance, log_likelihood, aic;
    double dispersion, degrees; /* of a linear model: the variance of the residuals, and its degrees of freedom */
} p2p_fit;

/** The table of coefficients of a regression. */
typedef struct {
    size_t size;       /* sizeof(p2p_statistics) of the library */
    const char *model; /* such as "logistic regression" */
    const char *ratio; /* "odds ratio", "rate ratio" or "hazard ratio"; NULL: a linear model */
    const char *note;  /* why there are no standard errors; NULL: there are some */
    const p2p_term *terms;
    size_t term_count;
    int has_intercept; /* it is the first term */
    p2p_fit fit;       /* all numbers are NaN outside a study */
    /** Facts that a report of the table must mention, such as imputed values or a missing site. */
    const char *const *caveats;
    size_t caveat_count;
    const char *event; /* the modelled class, such as "status=dead"; NULL: the label has no classes */
    size_t left_out;   /* rows of all sites that the fit lacks because of a missing value */
} p2p_statistics;

/**
 * Get the table, which belongs to the model. NULL: the model is no linear, logistic, Poisson or Cox regression, has more
 * than 1024 parameters, or is that of a sample or a LIBSVM file.
 */
P2P_API const p2p_statistics *p2p_model_statistics(const p2p_model *self);

/** Write the terms as CSV. The file appears whole or not at all. P2P_EIO. */
P2P_API p2p_status p2p_statistics_write(const p2p_statistics *self, const char *path);

#define P2P_STATISTICS_LINE 256

/**
 * Format the table for people, with at most `most` terms. Each line ends with a newline. The text is cut if cap is below
 * P2P_STATISTICS_LINE times (terms + caveats + 6).
 */
P2P_API void p2p_statistics_format(const p2p_statistics *self, size_t most, char *text, size_t cap);

#ifdef __cplusplus
}
#endif
#endif
