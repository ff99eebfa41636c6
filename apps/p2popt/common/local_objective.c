/* Builds the global objective for commands that run all nodes on this machine. */
#include "common/local_objective.h"

#include "common/command.h"
#include "common/data_file.h"
#include "common/progress.h"
#include "common/terminal.h"
#include "dense.h"

#include <math.h>
#include <stdlib.h>

/* sum = the derivative of the sum of the operators. Returns false after an error. */
static bool
add_derivatives(const p2p_objective *self, double *sum, double *part, const double *x)
{
    const size_t dim = p2p_objective_dim(self);
    size_t count;
    p2p_problem *const *parts = p2p_objective_problems(self, &count);

    for (size_t i = 0; i < count; i++) {
        if (p2p_problem_hessian(parts[i], (p2p_view){ x, dim, P2P_F64 }, part) != P2P_OK)
            return false;
        p2p_vec_axpy((p2p_vec){ sum, dim * dim, P2P_F64 }, 1, (p2p_view){ part, dim * dim, P2P_F64 });
    }
    return true;
}

/* An affine operator is monotone if M + M' is positive semidefinite. The margin allows for rounded entries. */
static void
warn_unless_monotone(const p2p_objective *self)
{
    enum { DIM_MAX = 2000 };
    const size_t dim = p2p_objective_dim(self);
    double *sum = dim <= DIM_MAX ? calloc(2 * dim * dim + dim, sizeof *sum) : NULL, *symmetric, *values;

    if (sum == NULL)
        return;
    symmetric = sum + dim * dim;
    values = symmetric + dim * dim;
    if (add_derivatives(self, sum, symmetric, values)) {
        for (size_t k = 0; k < dim * dim; k++)
            symmetric[k] = sum[k] + sum[k % dim * dim + k / dim];
        if (p2pi_dense_eigenvalues(dim, symmetric, values, NULL) &&
            values[0] < -1e-6 * p2p_vec_norm2((p2p_view){ sum, dim * dim, P2P_F64 }))
            terminal_line(stderr,
                          "%s: warning: the problem is not monotone, because M + M' has a negative eigenvalue, so "
                          "the methods may not converge; check the signs of M",
                          command_program);
    }
    free(sum);
}

p2p_status
local_objective_new(p2p_objective **out, const p2p_swarm *swarm, size_t nodes, const unsigned char *is_byzantine)
{
    const char *path = p2p_swarm_get(swarm, "data"), *rule = p2p_swarm_get(swarm, "shard");
    const char *problem = p2p_swarm_get(swarm, "problem");
    p2p_data *whole = NULL;
    p2p_status st;

    *out = NULL;
    if (*path == '\0' && (p2p_swarm_spec(swarm, "shard")->traits & P2P_SPEC_NEEDS_DATA))
        return p2p_fail(P2P_EINVAL, "--shard %s: requires --data", rule);
    if (*path != '\0')
        P2P_TRY(data_file_read_for(&whole, swarm, nodes));
    st = p2p_objective_new(out, problem, whole, rule, nodes, strtoull(p2p_swarm_get(swarm, "seed"), NULL, 10));
    p2p_data_destroy(&whole);
    P2P_TRY(st);
    P2P_TRY(p2p_objective_weigh(*out, swarm));
    if (*path != '\0') {
        data_file_report_classes(p2p_objective_shard(*out, 0), path, local_objective_first(*out));
        data_file_advise(p2p_objective_shard(*out, 0), path, problem);
    }
    if (p2p_problem_is_matrix(local_objective_first(*out)))
        warn_unless_monotone(*out);
    for (size_t rank = 0; rank < nodes; rank++)
        if (is_byzantine[rank])
            p2p_objective_exclude(*out, rank);
    return P2P_OK;
}

p2p_problem *
local_objective_first(const p2p_objective *self)
{
    return p2p_objective_problems(self, NULL)[0];
}

const char *
local_objective_warning(p2p_objective *self, const double *x)
{
    const p2p_view point = { x, p2p_objective_dim(self), P2P_F64 };

    return p2p_problem_fit_warning(local_objective_first(self), point, &(p2p_fit_facts){ .objective = self });
}

bool
local_objective_is_vi(const p2p_objective *self)
{
    return (p2p_problem_flags(local_objective_first(self)) & P2P_PROBLEM_VI) != 0;
}

static p2p_status
show_progress(void *objective, uint32_t iterations, double residual)
{
    if (p2p_problem_flags(local_objective_first(objective)) & P2P_PROBLEM_PROX)
        progress_update(NAN, "step %u, residual %.1e", (unsigned)iterations, residual);
    else
        progress_update(NAN, "Newton step %u, %s %.1e", (unsigned)iterations + 1,
                        local_objective_is_vi(objective) ? "residual" : "|gradient|", residual);
    return P2P_OK;
}

p2p_status
local_objective_solve(p2p_objective *self, p2p_solver_config limits, double *x, p2p_solver_result *result)
{
    const p2p_solver_config config = { .size = sizeof config,
                                       .iterations = limits.iterations,
                                       .tolerance = limits.tolerance,
                                       .on_progress = show_progress,
                                       .user = self };
    p2p_status st;

    progress_begin("solving");
    st = p2p_objective_solve(self, &config, x, result);
    progress_end();
    return st;
}
