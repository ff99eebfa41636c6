/*
 * Common structure of the regression problems, from which their coefficient tables are built.
 *
 * With m rows, m f_i(x) = (sum of the losses) + m lambda/2 |feature coefficients|^2. Layer 0 contains one coefficient
 * per feature and score, and layer 1, if present, contains the intercepts.
 */
#ifndef P2PI_REGRESSION_H
#define P2PI_REGRESSION_H

#include <p2popt/option.h>
#include <p2popt/problem.h>

typedef enum { P2PI_NO_REGRESSION, P2PI_LINEAR, P2PI_LOGISTIC, P2PI_POISSON, P2PI_SOFTMAX } p2pi_regression_family;

typedef struct p2pi_regression {
    p2pi_regression_family family;
    double lambda;
    struct p2pi_references *references; /* set by p2pi_problem_regression; NULL: there are none */
} p2pi_regression;

/* p2p_problem_new_builtin replaces auto before `open`. */
#define P2PI_PENALTY_OPTION(type, field)                                                                             \
    {                                                                                                                \
        "lambda|lam", P2P_OPT_REAL, "auto", "0", NULL,                                                               \
            "regularisation weight; auto: 0 for tabular data, otherwise 1e-3", offsetof(type, field)                 \
    }

/**
 * Declare a problem as a regression, at the end of its `open`. Without a penalty, the coefficient of one level of
 * each text column then has no effect on the losses, and the minimiser has 0 there. P2P_ENOMEM.
 */
p2p_status p2pi_problem_regression(p2p_problem *self, const p2pi_regression *facts);

/** Other problems have the family P2PI_NO_REGRESSION. */
const p2pi_regression *p2pi_regression_of(const p2p_problem *self);

/** Returns true if this entry of x belongs to a reference level. */
bool p2pi_problem_is_reference(const p2p_problem *self, size_t entry);
/** Returns true if it belongs to a column that is known to be 0 at all sites, as a standardised constant is. */
bool p2pi_problem_is_empty_column(const p2p_problem *self, size_t entry);

/** Returns true for a regression with one score and without any penalty or bounds. */
bool p2pi_problem_is_plain(const p2p_problem *self);
/** The same, except that the coefficients may have bounds. */
bool p2pi_problem_is_unpenalised(const p2p_problem *self);

#endif
