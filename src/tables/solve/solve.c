/* Selects the solver for an objective, and describes its result. */
#include "core/base/host.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/sized.h"
#include "tables/problems/built_in.h"
#include "tables/solve/equilibrium_solver.h"
#include "tables/solve/objective_state.h"
#include "tables/solve/proximal_solver.h"
#include "tables/solve/smooth_solver.h"

#include <math.h>
#include <p2popt/internal/objective_details.h>
#include <p2popt/unstable/oracle.h>

static p2p_status
run_solver(p2p_objective *self, p2pi_solver_progress *progress, double *x)
{
    const p2pi_mean_problem *f = &self->mean;
    const unsigned flags = p2p_problem_flags(f->parts[0]);

    if (flags & P2P_PROBLEM_VI)
        return p2pi_solve_equilibrium(f, progress, x);
    return flags & P2P_PROBLEM_PROX ? p2pi_solve_proximal(f, progress, x) : p2pi_solve_smooth(f, progress, x);
}

static p2p_status
value_at(const p2pi_mean_problem *f, const double *x, double *value)
{
    if (!(p2p_problem_flags(f->parts[0]) & P2P_PROBLEM_VI))
        return p2pi_mean_value(f, x, value);
    if (p2pi_mean_evaluate(f, x, value, NULL, NULL) != P2P_OK)
        *value = NAN;
    return P2P_OK;
}

static p2p_status
write_result(p2p_objective *self, const p2pi_solver_progress *progress, const double *x, p2p_solver_result *out)
{
    const p2p_solver_config *config = &progress->config;
    p2p_solver_result result = { .iterations = progress->done };

    P2P_TRY(value_at(&self->mean, x, &result.value));
    P2P_TRY(p2pi_mean_residual(&self->mean, x, &result.residual, self->g, self->work));
    result.gradient_norm = p2p_vec_norm2(view(self->mean.dim, self->g));
    if (config->tolerance > 0)
        result.converged = result.residual <= config->tolerance;
    else
        result.converged = config->iterations == 0 || progress->done < config->iterations;
    return p2pi_sized_write("p2p_solver_result", out, sizeof result, &result, sizeof result);
}

/*
 * A Newton step has three passes over the rows, a Hessian of each node, and a factorisation. Products of dense
 * matrices are faster than other operations. The proximal solver needs only gradients, but many of them.
 */
p2p_objective_cost
p2p_objective_cost_of(const p2p_objective *self)
{
    enum { NEWTON_STEPS = 10, PROXIMAL_STEPS = 500 };
    const double operation = 1e-9, matrix_operation = 1e-10, dim = (double)self->mean.dim;
    double gradient = 0, matrices = dim * dim * dim / 6 * matrix_operation;

    for (size_t i = 0; i < self->mean.count; i++) {
        const double rows = fmax(1, (double)p2p_problem_samples(self->mean.parts[i]));
        const double entries = p2pi_problem_row_entries(self->mean.parts[i]);

        gradient += (2 * rows * entries + dim) * operation;
        matrices += rows * entries * entries * (entries < dim ? operation : matrix_operation) + dim * dim * operation;
    }
    if ((p2p_problem_flags(self->problems[0]) & (P2P_PROBLEM_PROX | P2P_PROBLEM_VI)) == P2P_PROBLEM_PROX)
        return (p2p_objective_cost){ gradient, PROXIMAL_STEPS * gradient };
    return (p2p_objective_cost){ gradient, NEWTON_STEPS * (3 * gradient + matrices) };
}

p2p_status
p2p_objective_solve(p2p_objective *self, const p2p_solver_config *config, double *x, p2p_solver_result *result)
{
    p2pi_solver_progress progress = { .done = 0 };

    if (self == NULL || x == NULL)
        return p2pi_fail_null(__func__);
    if (config != NULL)
        P2P_TRY(p2pi_sized_read("p2p_solver_config", config, sizeof(p2p_solver_config), &progress.config,
                                sizeof progress.config));
    if (!(progress.config.tolerance >= 0))
        return p2p_fail(P2P_EINVAL, "solver: tolerance %g: expected at least 0", progress.config.tolerance);
    if (self->mean.count == 0)
        return p2p_fail(P2P_ENOTSUP, "no node is left");
    P2P_TRY(run_solver(self, &progress, x));
    if (result == NULL)
        return P2P_OK;
    return write_result(self, &progress, x, result);
}
