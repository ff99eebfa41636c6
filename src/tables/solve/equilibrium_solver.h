/* Centralised reference solver for variational inequalities. */
#ifndef P2PI_EQUILIBRIUM_SOLVER_H
#define P2PI_EQUILIBRIUM_SOLVER_H

#include "tables/solve/mean_problem.h"
#include "tables/solve/solver_progress.h"

/** x and the errors are those of p2p_objective_solve. */
p2p_status p2pi_solve_equilibrium(const p2pi_mean_problem *f, p2pi_solver_progress *progress, double *x);

#endif
