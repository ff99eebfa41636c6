/*
 * The scales of a linear model whose columns differ much in size (p2p_problem.scales). Each scale is the power of 2 that
 * brings its diagonal entry of the bound on the Hessian near to 1. No other diagonal gives a much smaller condition number.
 *
 * Columns that differ only in their frequency, such as words or levels, get no scales. They would need more rounds.
 * Beside such columns, only the intercept gets a scale.
 *
 * A model with intercepts gets a second set of scales, for its centred columns (p2p_problem.centred).
 *
 * Source: van der Sluis, "Condition numbers and equilibration of matrices", Numerische Mathematik 14, 1969.
 */
#ifndef P2PI_COLUMN_SCALES_H
#define P2PI_COLUMN_SCALES_H

#include "tables/problems/built_in.h"

/**
 * The Hessian of each class is at most curvature A'A / rows + penalty I. The penalty leaves out the intercept. x has the
 * features of each class, and then the intercepts.
 */
typedef struct {
    p2pi_rows a;
    size_t classes;
    double curvature, penalty;
    bool is_relative; /* as in p2pi_scales */
} p2pi_linear_shape;

/**
 * For `open`, when self->dim and the reference levels are known: set self->scales and self->centred if the columns need them, and if all nodes know
 * their sizes. Entries after the intercepts, such as further layers of a network, get the factor 1. P2P_ENOMEM.
 */
p2p_status p2pi_column_scales_choose(p2p_problem *self, const p2pi_linear_shape *shape);
/** For `open` of a network, whose first layer has this number of outputs: set self->centred, without factors. P2P_ENOMEM. */
p2p_status p2pi_column_scales_centre_inputs(p2p_problem *self, size_t outputs);
/** Returns true if the facts about all rows are equal at all nodes. A set that was made for other nodes may differ. */
bool p2pi_knows_all_rows(const p2p_problem *self);
/** For `scaled_constants`. P2P_ENOMEM. */
p2p_status p2pi_column_scales_constants(const p2pi_scales *scales, const p2pi_linear_shape *shape, double *smoothness,
                                        double *diagonal);
/** For `sample_smoothness`: the squared norm of a row, and the curvature of the penalty. scales may be NULL. */
double p2pi_scaled_row_square(const p2p_problem *self, const p2pi_rows *a, const double *scales, size_t row);
double p2pi_scaled_penalty(const p2pi_rows *a, const double *scales, double penalty);

#endif
