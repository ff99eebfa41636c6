#include "core/problem/entry_prox.h"

#include "core/problem/problems.h"

int
p2pi_entry_prox_is_separable(const p2p_problem *problem)
{
    for (size_t i = 0; i < problem->domain.count; i++)
        if (!p2pi_prox_is_separable(&problem->domain.parts[i].prox))
            return 0;
    return problem->vt != NULL || problem->user.prox == NULL;
}

p2p_status
p2pi_entry_prox(p2p_problem *problem, const double *steps, p2p_vec x)
{
    const p2pi_domain *domain = &problem->domain;
    const size_t width = p2p_dtype_size(x.type);

    if (!p2pi_entry_prox_is_separable(problem))
        return p2p_problem_prox(problem, steps[0], x);
    for (size_t i = 0; i < domain->count; i++) {
        const p2pi_domain_part *part = &domain->parts[i];

        for (size_t k = part->offset; k < part->offset + part->dim; k++)
            p2pi_prox_apply(&part->prox, steps[k], (p2p_vec){ (char *)x.data + k * width, 1, x.type });
    }
    if (domain->lower != NULL)
        p2pi_prox_clip(domain->lower, domain->upper, x);
    return P2P_OK;
}
