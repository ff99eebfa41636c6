/*
 * Updates and triangular solves with the Cholesky factor R of a Hessian H = R'R (hessian_factor.h). R is an upper
 * triangle, packed row by row. p2pi_triangle_add_row(R, v) is the rank-one update R'R += v v'.
 */
#include "core/certificate/hessian_factor.h"

#include <math.h>
#include <string.h>

void
p2pi_factor_add(size_t dim, double *factor, const double *other, double *work)
{
    for (size_t i = 0; i < dim; i++) {
        memset(work, 0, i * sizeof *work);
        memcpy(work + i, other + p2pi_triangle_at(dim, i, i), (dim - i) * sizeof *work);
        p2pi_triangle_add_row(dim, factor, work);
    }
}

/* H += share^2 diag(H). H_kk is the squared norm of column k of R. */
void
p2pi_factor_damp(size_t dim, double *factor, double share, double *work)
{
    for (size_t k = 0; k < dim; k++) {
        double squares = 0;

        for (size_t i = 0; i <= k; i++)
            squares += factor[p2pi_triangle_at(dim, i, k)] * factor[p2pi_triangle_at(dim, i, k)];
        memset(work, 0, dim * sizeof *work);
        work[k] = share * sqrt(squares);
        p2pi_triangle_add_row(dim, factor, work);
    }
}

static double
divide_by_pivot(double value, double pivot)
{
    return value == 0 ? 0 : value / pivot;
}

void
p2pi_factor_solve_transposed(size_t dim, const double *factor, double *v)
{
    for (size_t i = 0; i < dim; i++) {
        const double *row = factor + p2pi_triangle_at(dim, i, i);

        v[i] = divide_by_pivot(v[i], row[0]);
        for (size_t k = i + 1; k < dim; k++)
            v[k] -= row[k - i] * v[i];
    }
}

void
p2pi_factor_solve(size_t dim, const double *factor, double *v)
{
    for (size_t i = dim; i-- > 0;) {
        const double *row = factor + p2pi_triangle_at(dim, i, i);

        for (size_t k = i + 1; k < dim; k++)
            v[i] -= row[k - i] * v[k];
        v[i] = divide_by_pivot(v[i], row[0]);
    }
}
