/*
 * A problem's proximal operator with per-entry step sizes, which lets a solver compensate for the column scales
 * (entry_prox.h).
 */
#include "core/problem/entry_prox.h"

#include "core/problem/limits.h"

#include <p2popt/internal/problem_details.h>

bool
p2pi_entry_prox_is_separable(const p2p_problem *problem)
{
    for (size_t i = 0; i < problem->domain.count; i++)
        if (!p2pi_prox_is_separable(&problem->domain.parts[i].prox))
            return false;
    return problem->vt != NULL || problem->user.prox == NULL;
}

p2p_status
p2pi_entry_prox(p2p_problem *problem, const double *steps, p2p_vec x)
{
    if (!p2pi_entry_prox_is_separable(problem))
        return p2p_problem_prox(problem, steps[0], x);
    p2pi_limits_prox(problem, steps, x.data);
    return P2P_OK;
}
