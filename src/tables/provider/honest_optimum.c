#include "tables/provider/honest_optimum.h"

#include <p2popt/objective.h>
#include <p2popt/unstable/objective_details.h>
#include <p2popt/unstable/spec_traits.h>
#include <stdlib.h>

static p2p_objective *
honest_objective(const p2pi_role *role, const p2p_swarm *swarm)
{
    const char *path = p2p_swarm_get(swarm, "data"), *rule = p2p_swarm_get(swarm, "shard");
    const p2p_shard all = { sizeof all, 1, P2P_ALL_RANKS, rule };
    p2p_objective *objective = NULL;
    p2p_data *data = NULL;

    if ((p2p_swarm_spec(swarm, "shard")->traits & P2P_SPEC_OWN_TABLES) ||
        (*path != '\0' && p2p_data_read(&data, path, &all) != P2P_OK))
        return NULL;
    if (p2p_objective_new(&objective, p2p_swarm_get(swarm, "problem"), data, rule, role->nodes, role->seed) ==
            P2P_OK &&
        p2p_objective_weigh(objective, swarm) != P2P_OK)
        p2p_objective_destroy(&objective);
    for (size_t rank = 0; rank < role->nodes && objective != NULL; rank++)
        if (role->is_byzantine[rank])
            p2p_objective_exclude(objective, rank);
    p2p_data_destroy(&data);
    return objective;
}

static int
is_convex(const p2p_objective *objective)
{
    return !(p2p_problem_flags(p2p_objective_problems(objective, NULL)[0]) &
             (P2P_PROBLEM_NETWORK | P2P_PROBLEM_NONCONVEX));
}

void
p2pi_role_find_optimum(p2pi_role *role, const p2p_swarm *swarm)
{
    p2p_objective *objective = honest_objective(role, swarm);
    double *x = objective != NULL && is_convex(objective) ? calloc(p2p_objective_dim(objective), sizeof *x) : NULL;

    if (x != NULL && p2p_objective_solve(objective, NULL, x, NULL) == P2P_OK)
        role->optimum = (p2p_vec){ x, p2p_objective_dim(objective), P2P_F64 };
    else
        free(x);
    p2p_objective_destroy(&objective);
}
