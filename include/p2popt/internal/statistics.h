/* Coefficient tables for regression models. See p2popt-regression(7). */
#ifndef P2POPT_STATISTICS_H
#define P2POPT_STATISTICS_H

#include <p2popt/internal/objective.h>
#include <p2popt/internal/save.h>
#include <p2popt/internal/verdict_record.h>
#include <p2popt/model.h>
#include <stdio.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- fits */

/**
 * Return 1 for an unpenalised double-precision regression that has a coefficient table (see p2p_model_statistics).
 */
P2P_API int p2p_problem_is_plain_fit(const p2p_problem *problem);
/** Give a built-in problem the bounds that the swarm's method sets on its coefficients, as a node does. */
P2P_API p2p_status p2p_problem_bound_coefficients(p2p_problem *problem, const p2p_swarm *swarm);

/** What is known about a fit. Each member may be NULL. */
typedef struct {
    const p2p_verdict_record *verdict;
    p2p_objective *objective; /* if the rows of all sites are on this machine */
    const double *hessian;    /* otherwise, that of p2p_node_hessian */
} p2p_fit_facts;

/**
 * Test an unpenalised logistic, Poisson or softmax regression for separation. See FITS THAT DO NOT EXIST in
 * p2popt-regression(7).
 *
 * @param x the fitted coefficients, with the dimension of the problem.
 * @return a static warning that the fit does not or may not exist, or NULL if there is no sign of separation or the
 *     test does not apply.
 */
P2P_API const char *p2p_problem_fit_warning(const p2p_problem *problem, p2p_view x, const p2p_fit_facts *facts);

/* ---- the coefficient table */

/** One row of the coefficient table, in the units of the data file. Unavailable values are NaN. */
typedef struct {
    const char *name; /* "(intercept)", "age" or "smoker=yes" */
    int is_reference; /* 1 for the reference level of a categorical column, whose estimate is 0 */
    double estimate;
    double ratio; /* exp(estimate); NaN for a linear model */
} p2p_term;

/** The coefficient table of a regression. */
typedef struct {
    size_t size;       /* sizeof(p2p_coefficient_table) of the library */
    const char *model; /* such as "logistic regression" */
    const char *ratio; /* "odds ratio" or "rate ratio"; NULL for a linear model */
    const p2p_term *terms;
    size_t term_count;
    /** Caveats that must be reported with the table, such as imputed values or a missing site. */
    const char *const *caveats;
    size_t caveat_count;
    const char *event; /* the modelled class, such as "churned=yes"; NULL if the label is not categorical */
    size_t left_out;   /* number of rows dropped for missing values, over all sites */
} p2p_coefficient_table;

/**
 * Return the coefficient table, which is owned by the model. Return NULL if the model is not a linear, logistic or
 * Poisson regression, has more than 1024 parameters, or was trained on a bundled sample or a LIBSVM file.
 */
P2P_API const p2p_coefficient_table *p2p_model_statistics(const p2p_model *self);

/** Write the terms to a CSV file atomically. Fails with P2P_EIO. */
P2P_API p2p_status p2p_coefficient_table_save(const p2p_coefficient_table *self, p2p_save *save, const char *path);

#define P2P_COEFFICIENT_LINE_MAX 256

/**
 * Format up to `most` terms as a human-readable table, with a newline after every line. The output is truncated to
 * `cap` bytes, including the NUL; P2P_COEFFICIENT_LINE_MAX * (terms + caveats + 6) bytes are sufficient.
 */
P2P_API void p2p_coefficient_table_format(const p2p_coefficient_table *self, size_t most, char *text, size_t cap);

/** Return 1 if a spreadsheet may evaluate a cell with this text, which is no number. */
P2P_API int p2p_csv_is_formula(const char *text);

/** Write a plain prefix and a text as one cell of a CSV file. An apostrophe keeps the text from becoming a formula. */
P2P_API void p2p_csv_put_text(FILE *stream, const char *prefix, const char *text);

#ifdef __cplusplus
}
#endif
#endif
