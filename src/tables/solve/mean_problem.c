/* The mean of the problems of several nodes (mean_problem.h). */
#include "tables/solve/mean_problem.h"

#include "core/base/numeric/double_vectors.h"

#include <p2popt/internal/problem_details.h>

p2p_status
p2pi_mean_evaluate(const p2pi_mean_problem *self, const double *x, double *value, double *g, double *work)
{
    const size_t dim = self->dim;

    if (value != NULL)
        *value = 0;
    if (g != NULL)
        p2p_vec_zero(vec(dim, g));
    for (size_t i = 0; i < self->count; i++) {
        double part;

        if (value != NULL) {
            P2P_TRY(p2p_problem_value(self->parts[i], view(dim, x), NULL, 0, &part));
            *value += part / self->weight;
        }
        if (g != NULL) {
            P2P_TRY(p2p_problem_grad(self->parts[i], view(dim, x), NULL, 0, vec(dim, work)));
            p2p_vec_axpy(vec(dim, g), 1 / self->weight, view(dim, work));
        }
    }
    return P2P_OK;
}

p2p_status
p2pi_mean_value(const p2pi_mean_problem *self, const double *x, double *value)
{
    double psi = 0;

    P2P_TRY(p2pi_mean_evaluate(self, x, value, NULL, NULL));
    P2P_TRY(p2p_problem_regulariser(self->parts[0], view(self->dim, x), &psi));
    *value += psi;
    return P2P_OK;
}

p2p_status
p2pi_mean_residual(const p2pi_mean_problem *self, const double *x, double *residual, double *g, double *work)
{
    const size_t dim = self->dim;

    P2P_TRY(p2pi_mean_evaluate(self, x, NULL, g, work));
    p2p_vec_sub(vec(dim, work), view(dim, x), view(dim, g));
    P2P_TRY(p2p_problem_prox(self->parts[0], 1, vec(dim, work)));
    *residual = p2p_vec_distance(view(dim, x), view(dim, work));
    return P2P_OK;
}
