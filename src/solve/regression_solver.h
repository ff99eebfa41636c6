#ifndef P2PI_REGRESSION_SOLVER_H
#define P2PI_REGRESSION_SOLVER_H

#include "solve/objective_state.h"
#include "solve/solver_progress.h"

/** Find the maximum of the likelihood of a plain fit, as the method newton does. */
p2p_status p2pi_solve_regression(p2p_objective *self, p2pi_solver_progress *progress, double *x);

#endif
