/* The design matrix of one model at one site, with its loss and its noise-free contribution (share) to a sum. */
#ifndef P2PI_DESIGN_H
#define P2PI_DESIGN_H

#include "tables/problems/regression.h"

/** Column 0 is the intercept. A Cox model has it too, and its coefficient stays 0. */
typedef struct {
    const char *name; /* of the model */
    p2pi_regression_family family;
    size_t rows, terms;       /* a site may have no rows in a subgroup */
    const char *const *names; /* of the terms, such as "grade=2" */
    const double *z;          /* rows x terms, row by row */
    const double *y;          /* 1 or 0 for an event */
    const double *offsets;    /* 0 if the formula has none */
    const double *times;      /* NULL unless it is a Cox model. Its rows are in the order of descending time */
    const size_t *places;     /* of each row in the file, from 0 */
    const bool *is_indicator; /* of each term: it marks a level, or a combination of levels */
} p2pi_design;

/** A share is the loss, the gradient, and the Hessian packed as in tables/statistics/triangular.h. */
static inline size_t
p2pi_share_count(size_t terms)
{
    return 1 + terms + terms * (terms + 1) / 2;
}

/** scores = Z x + offsets. */
void p2pi_design_scores(const p2pi_design *self, const double *x, double *scores);

/**
 * Returns the loss at these scores: half the deviance, or minus the partial log-likelihood with Efron's rule for
 * ties. It reads only family, rows, y and times.
 *
 * @param residuals gets the derivative of the loss by each score.
 * @param weights   gets the weight of each row in the Hessian Z'W Z. A Cox model subtracts the means of its risk
 *                  sets.
 */
double p2pi_design_loss(const p2pi_design *self, const double *scores, double *residuals, double *weights);

/** Doubles of the argument `work` below. */
static inline size_t
p2pi_design_work(const p2pi_design *self)
{
    return 3 * self->rows + 3 * self->terms;
}

/** Write the exact share at x. `work` then begins with the scores, the residuals and the weights. */
void p2pi_design_share(const p2pi_design *self, const double *x, double *work, double *share);

/**
 * Write the exact diagonal of A M A. A is `inverse`, with terms x terms entries. M is the middle of the sandwich at
 * x.
 */
void p2pi_design_variances(const p2pi_design *self, const double *x, const double *inverse, double *work,
                           double *variances);

#endif
