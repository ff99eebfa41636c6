/*
 * Applies the constraint in a method's prox option to the coefficients that the model reports. A method sees only x,
 * which holds the intercepts and the coefficients of the scaled columns. For a linear or softmax model, a box or the
 * orthant therefore becomes a part of the problem, as bounds on single entries, which the convergence checks and the
 * preconditioner also understand. Other sets cannot be expressed in the scaled variables.
 */
#ifndef P2PI_COEFFICIENT_BOUNDS_H
#define P2PI_COEFFICIENT_BOUNDS_H

#include "tables/problems/built_in.h"

/**
 * Replace the bounds of a built-in problem by those of the method, if any.
 *
 * @return P2P_OK; P2P_EINVAL if the scaling of the columns would change the meaning of the set; P2P_EPARSE;
 *     P2P_ENOMEM.
 */
p2p_status p2pi_coefficient_bounds_set(p2p_problem *self, const p2p_spec *method);

#endif
