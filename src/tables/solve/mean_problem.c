#include "tables/solve/mean_problem.h"

#include "core/base/numeric/double_vectors.h"

p2p_status
p2pi_mean_evaluate(const p2pi_mean_problem *self, const double *x, double *value, double *g, double *work)
{
    const size_t dim = self->dim;
    p2p_status st;

    if (value != NULL)
        *value = 0;
    if (g != NULL)
        p2p_vec_zero(vec(dim, g));
    for (size_t i = 0; i < self->count; i++) {
        double part;

        if (value != NULL) {
            if ((st = p2p_problem_value(self->parts[i], view(dim, x), NULL, 0, &part)) != P2P_OK)
                return st;
            *value += part / self->weight;
        }
        if (g != NULL) {
            if ((st = p2p_problem_grad(self->parts[i], view(dim, x), NULL, 0, vec(dim, work))) != P2P_OK)
                return st;
            p2p_vec_axpy(vec(dim, g), 1 / self->weight, view(dim, work));
        }
    }
    return P2P_OK;
}

p2p_status
p2pi_mean_value(const p2pi_mean_problem *self, const double *x, double *value)
{
    double psi = 0;
    p2p_status st = p2pi_mean_evaluate(self, x, value, NULL, NULL);

    if (st == P2P_OK && (st = p2p_problem_regulariser(self->parts[0], view(self->dim, x), &psi)) == P2P_OK)
        *value += psi;
    return st;
}

p2p_status
p2pi_mean_residual(const p2pi_mean_problem *self, const double *x, double *residual, double *g, double *work)
{
    const size_t dim = self->dim;
    p2p_status st = p2pi_mean_evaluate(self, x, NULL, g, work);

    if (st != P2P_OK)
        return st;
    p2p_vec_sub(vec(dim, work), view(dim, x), view(dim, g));
    if ((st = p2p_problem_prox(self->parts[0], 1, vec(dim, work))) != P2P_OK)
        return st;
    *residual = p2p_vec_distance(view(dim, x), view(dim, work));
    return P2P_OK;
}
