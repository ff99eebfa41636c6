/* The forces, the direct solution and the excess loss of a chain of springs. */
#include "spring_chain.h"

double
chain_force(const spring_chain *c, const double *x, size_t k)
{
    const double left = k > 0 ? x[k - 1] : 0, right = k + 1 < c->dim ? x[k + 1] : 0;

    return c->stiffness[k] * (x[k] - left) + c->stiffness[k + 1] * (x[k] - right) + c->ridge * x[k] +
           c->skew * (right - left);
}

/* The Thomas algorithm. */
void
chain_solve(const spring_chain *c, double *x)
{
    double upper[CHAIN_DIM_MAX];

    for (size_t k = 0; k < c->dim; k++) {
        const double lower = -c->stiffness[k] - c->skew;
        const double pivot = c->stiffness[k] + c->stiffness[k + 1] + c->ridge - (k > 0 ? lower * upper[k - 1] : 0);

        upper[k] = (c->skew - c->stiffness[k + 1]) / pivot;
        x[k] = (c->load[k] - (k > 0 ? lower * x[k - 1] : 0)) / pivot;
    }
    for (size_t k = c->dim - 1; k-- > 0;)
        x[k] -= upper[k] * x[k + 1];
}

double
chain_excess_loss(const spring_chain *c, const double *solution, p2p_view x)
{
    double error[CHAIN_DIM_MAX], loss = 0;

    for (size_t k = 0; k < c->dim; k++)
        error[k] = p2p_vec_get(x, k) - solution[k];
    for (size_t k = 0; k < c->dim; k++)
        loss += error[k] * chain_force(c, error, k) / 2;
    return loss;
}
