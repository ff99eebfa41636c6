/*
 * Newton's method for one model of a study, driven by sums that may be noisy. Sites that receive the same sums stay
 * in the same state. Every evaluation counts against a site's limit on sums, so the method uses step halving instead
 * of a full line search.
 *
 * A term cannot be estimated if the loss has no curvature in its direction. For a collinear term, this is so from the
 * first point, and its coefficient stays 0. Under separation, the curvature vanishes gradually as some coefficients
 * diverge, while the others converge.
 */
#ifndef P2PI_STUDY_FIT_H
#define P2PI_STUDY_FIT_H

#include "core/base/arena.h"
#include "tables/study/disclosure_filter.h"

typedef enum { P2PI_FIT_STEPS, P2PI_FIT_SANDWICH, P2PI_FIT_DONE, P2PI_FIT_FAILED } p2pi_fit_stage;

typedef enum { P2PI_TERM_ESTIMATED, P2PI_TERM_DEPENDENT, P2PI_TERM_INFINITE } p2pi_term_state;

/** Set the first five members, zero the others, and call p2pi_study_fit_begin. */
typedef struct {
    const p2pi_design *design;
    bool is_robust, is_exact;
    double rows, events; /* of all sites. Only logistic and Cox models have events */

    p2pi_fit_stage stage;
    char failure[320];
    p2pi_term_state *states;
    size_t rank; /* the terms that are not dependent */
    double *x;   /* the estimates. An infinite one has a large value, which serves for predictions */
    double *variances, *robust_variances; /* of the estimates: by the model, and by the sandwich HC0 */
    double loss;                          /* of the last accepted point, and at the end of x */

    bool is_perfect; /* a linear model has no residuals, and so no variances */
    unsigned points; /* whose sums were used */

    /* private */
    double *step, *hessian, *earlier_variances, *earlier_pivots; /* of the last accepted point */
    double *factor, *root, *work; /* R'R is the Hessian, and `root` is the inverse of R */
    double first_loss, *first_pivots;
    double *least;           /* of each term: a smaller curvature is lost in rounding */
    double *inverse;         /* of the Hessian, for the sandwich */
    double decrement;        /* the square of the step, in standard errors */
    unsigned refusals, near; /* near: consecutive points with a short step */
} p2pi_study_fit;

/** P2P_ENOMEM. */
p2p_status p2pi_study_fit_begin(p2pi_study_fit *self, p2pi_arena *arena);

/** Entries of the next sum. 0: the fit has ended. */
size_t p2pi_study_fit_count(const p2pi_study_fit *self);
/**
 * Compute this site's share, which is exact if the disclosure filter has no functions. Fails with an error of the
 * filter or P2P_ENOMEM.
 */
p2p_status p2pi_study_fit_fill(const p2pi_study_fit *self, const p2pi_disclosure_filter *filter, double *share);
void p2pi_study_fit_use(p2pi_study_fit *self, const double *sums);
/** There is no sum, because a site has refused the point, or has reached its limit. */
void p2pi_study_fit_refuse(p2pi_study_fit *self, bool is_at_limit);

/** The variance of the residuals of a linear model. 1 for the other families. */
double p2pi_study_fit_dispersion(const p2pi_study_fit *self);

#endif
