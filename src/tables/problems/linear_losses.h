/*
 * Loss functions phi(u, b) for linear models, where u is the inner product of a row with x and b is its label. Each
 * processes a block of rows at a time, to avoid a function call per row.
 */
#ifndef P2PI_LINEAR_LOSSES_H
#define P2PI_LINEAR_LOSSES_H

#include "core/problem/labels.h"

typedef struct {
    p2pi_loss_pass *value, *slope, *curve;
    double (*curvature)(double width); /* c: phi'' lies in [0, c]. NULL: it has no bound */
    bool two_classes;                  /* labels are taken as -1 and +1 */
    bool quadratic;                    /* phi'' is constant: the Hessian gives the strong convexity */
    /** Returns the best common u for labels with this mean. Huber's loss takes that of the squares. */
    double (*constant)(double width, double mean);
    p2pi_label_loss kind;
} p2pi_loss;

extern const p2pi_loss p2pi_loss_squares, p2pi_loss_huber, p2pi_loss_logistic, p2pi_loss_hinge, p2pi_loss_binomial,
    p2pi_loss_poisson;

#endif
