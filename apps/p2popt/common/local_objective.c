#include "common/local_objective.h"

#include "common/data_file.h"
#include "common/progress.h"

#include <math.h>
#include <stdlib.h>

p2p_status
local_objective_new(p2p_objective **out, const p2p_swarm *swarm, size_t nodes, const unsigned char *is_byzantine)
{
    const char *path = p2p_swarm_get(swarm, "data"), *rule = p2p_swarm_get(swarm, "shard");
    const char *problem = p2p_swarm_get(swarm, "problem");
    p2p_data *whole = NULL;
    p2p_status st;

    *out = NULL;
    if (*path == '\0' && (p2p_swarm_spec(swarm, "shard")->traits & P2P_SPEC_NEEDS_DATA))
        return p2p_fail(P2P_EINVAL, "--shard %s: needs --data", rule);
    if (*path != '\0' && (st = data_file_read(&whole, path, rule)) != P2P_OK)
        return st;
    st = p2p_objective_new(out, problem, whole, rule, nodes, strtoull(p2p_swarm_get(swarm, "seed"), NULL, 10));
    p2p_data_destroy(&whole);
    if (st != P2P_OK || (st = p2p_objective_weigh(*out, swarm)) != P2P_OK)
        return st;
    if (*path != '\0') {
        data_file_report_classes(p2p_objective_shard(*out, 0), path, local_objective_first(*out));
        data_file_advise(p2p_objective_shard(*out, 0), path, problem);
    }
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

int
local_objective_is_game(const p2p_objective *self)
{
    return (p2p_problem_flags(local_objective_first(self)) & P2P_PROBLEM_GAME) != 0;
}

static p2p_status
show_progress(void *objective, uint32_t iterations, double residual)
{
    if (p2p_problem_flags(local_objective_first(objective)) & P2P_PROBLEM_PROX)
        progress_update(NAN, "step %u, residual %.1e", (unsigned)iterations, residual);
    else
        progress_update(NAN, "Newton step %u, %s %.1e", (unsigned)iterations + 1,
                        local_objective_is_game(objective) ? "residual" : "|gradient|", residual);
    return P2P_OK;
}

p2p_status
local_objective_solve(p2p_objective *self, p2p_solver_config limits, double *x, p2p_solver_result *result)
{
    const p2p_solver_config config = { sizeof config, limits.iterations, limits.tolerance, show_progress, self };
    p2p_status st;

    progress_begin("solving");
    st = p2p_objective_solve(self, &config, x, result);
    progress_end();
    return st;
}
