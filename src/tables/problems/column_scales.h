/*
 * Diagonal (Jacobi) scaling for linear models whose columns differ greatly in magnitude (p2p_problem.scales). Each
 * scale is the power of 2 that brings the corresponding diagonal entry of the Hessian bound close to 1. No other
 * diagonal scaling gives a much smaller condition number.
 *
 * Columns that differ only in how often they are nonzero, such as word counts or level indicators, are not scaled,
 * because that would slow convergence. With such columns, only the intercept is scaled.
 *
 * A model with intercepts has a second set of scales for its centred columns (p2p_problem.centred).
 *
 * Source: van der Sluis, "Condition numbers and equilibration of matrices", Numerische Mathematik 14, 1969.
 */
#ifndef P2PI_COLUMN_SCALES_H
#define P2PI_COLUMN_SCALES_H

#include "tables/problems/built_in.h"

/**
 * The Hessian of each class is at most curvature A'A / rows + penalty I. The penalty leaves out the intercept. x has
 * the features of each class, and then the intercepts.
 */
typedef struct {
    p2pi_rows a;
    size_t classes;
    double curvature, penalty;
    bool is_relative; /* as in p2pi_scales */
} p2pi_linear_shape;

/**
 * Call this from `open` once self->dim and the reference levels are known. It sets self->scales and self->centred if
 * the columns need scaling and all nodes know their magnitudes. Entries after the intercepts, such as further layers
 * of a neural network, have the factor 1. P2P_ENOMEM.
 */
p2p_status p2pi_column_scales_choose(p2p_problem *self, const p2pi_linear_shape *shape);
/**
 * Call this from `open` of a neural network, with the number of outputs of its first layer. It sets self->centred,
 * without scale factors. P2P_ENOMEM.
 */
p2p_status p2pi_column_scales_centre_inputs(p2p_problem *self, size_t outputs);
/**
 * Returns true if the facts about all rows are equal at all nodes. A set that was made for other nodes may differ.
 */
bool p2pi_knows_all_rows(const p2p_problem *self);
/** For `scaled_constants`. P2P_ENOMEM. */
p2p_status p2pi_column_scales_constants(const p2pi_scales *scales, const p2pi_linear_shape *shape, double *smoothness,
                                        double *diagonal);
/** For `sample_smoothness`: the squared norm of a row, and the curvature of the penalty. scales may be NULL. */
double p2pi_scaled_row_square(const p2p_problem *self, const p2pi_rows *a, const double *scales, size_t row);
double p2pi_scaled_penalty(const p2pi_rows *a, const double *scales, double penalty);

#endif
