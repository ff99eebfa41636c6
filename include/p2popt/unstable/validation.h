/*
 * Validation across sites. The options `validation` and `folds` of the shard rule `own` select it. The results come
 * from sums over all sites, and are identical at all nodes. See VALIDATION ACROSS SITES in p2popt-data(7).
 */
#ifndef P2POPT_VALIDATION_H
#define P2POPT_VALIDATION_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

enum { P2P_CALIBRATION_BINS = 10 };

/** Bin b has the held-out rows whose predicted probability of the second class is from b / 10 to (b + 1) / 10. */
typedef struct {
    size_t rows, events; /* events: rows of the second class */
    double predicted;    /* mean probability; NaN: the bin has no rows */
} p2p_calibration_bin;

/** A penalty that the cross-validation has tried. */
typedef struct {
    double lambda;
    double loss; /* mean over all rows for training, each under the fit without its fold */
} p2p_penalty_trial;

/** The results of a validation across sites. */
typedef struct p2p_validation {
    size_t size; /* sizeof(p2p_validation) of the library */

    size_t rows; /* held out at all sites; 0: none, or the run has ended without their sums */
    double loss; /* their mean loss under the final model. That of a regression model lacks the penalty */
    double auc;  /* NaN unless the model has two classes, and both occur */
    const p2p_calibration_bin *calibration; /* P2P_CALIBRATION_BINS bins; NULL: there are no two probabilities */

    size_t folds;                    /* 0: no cross-validation has finished */
    double lambda;                   /* the trial with the least loss */
    const char *problem;             /* spec of the problem with this penalty, which the run solves */
    const p2p_penalty_trial *trials; /* in descending order of lambda */
    size_t trial_count;
} p2p_validation;

/**
 * The validation of a node, or NULL if it has none. It belongs to the node. Read it only while the node does not step.
 *
 * p2p_model_new copies it into the model of a problem with the data of this node (p2p_node_data).
 */
P2P_API const p2p_validation *p2p_node_validation(const p2p_node *self);

#ifdef __cplusplus
}
#endif
#endif
