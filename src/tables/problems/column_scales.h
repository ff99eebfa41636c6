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
/** Give the scales of a network's first layer the means of the columns, unless they are all small. P2P_ENOMEM. */
p2p_status p2pi_column_scales_add_centres(p2p_problem *self, p2pi_scales *scales);
/**
 * Returns the size of a column after its mean is subtracted. A constant column becomes empty. A column of 0 and 1
 * keeps its unit, however frequent the 1 is.
 */
p2pi_column_size p2pi_centred_size(const p2pi_column_mean *m, p2pi_column_size size);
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
