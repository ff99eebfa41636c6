/* One site's contribution to the column preconditioner (core/aggregate/column_precond.h). */
#ifndef P2PI_COLUMN_MOMENTS_H
#define P2PI_COLUMN_MOMENTS_H

#include "core/aggregate/column_precond.h"
#include "tables/problems/built_in.h"

/** The inverse of the usual curvature of a logistic or softmax loss near its minimum. That of least squares is 1. */
enum { P2PI_FLAT_LOSS = 64 };

/** Decide whether this problem can use the preconditioner. If so, fill in *out except for its whitener. */
p2pi_grant p2pi_column_moments_shape(p2pi_column_precond *out, const p2p_problem *problem, size_t f);

/** Compute the p2pi_column_precond_moments numbers of these rows. Equal rows give equal bits on all machines. */
void p2pi_column_moments(const p2pi_column_precond *shape, const p2p_data *data, double *out);

#endif
