/* A Cholesky factorisation from which terms can be dropped (term_factor.h). */
#include "tables/statistics/term_factor.h"

#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/triangle.h"

#include <math.h>
#include <p2popt/unstable/oracle.h>
#include <stdlib.h>
#include <string.h>

size_t
p2pi_term_entry(const p2p_problem *problem, size_t term)
{
    return problem->layer_count > 1 ? (term + problem->dim - 1) % problem->dim : term;
}

double
p2pi_term_curvature(const p2pi_term_factor *self, size_t term)
{
    return self->hessian[p2pi_term_entry(self->problem, term) * (self->problem->dim + 1)];
}

static double *
column_of(const p2pi_term_factor *self, size_t term)
{
    return self->r + p2pi_triangle(term);
}

double
p2pi_term_add(const p2pi_term_factor *self, size_t term, double least)
{
    const double *row = self->hessian + p2pi_term_entry(self->problem, term) * self->problem->dim;
    double *column = column_of(self, term);

    for (size_t j = 0; j < term; j++)
        column[j] =
            (row[p2pi_term_entry(self->problem, j)] - dot(j, column_of(self, j), column)) / column_of(self, j)[j];
    const double square = fmax(p2pi_term_curvature(self, term) - dot(term, column, column), least);

    column[term] = sqrt(square);
    return square;
}

/* An infinite pivot gives the later columns a zero in this row. */
void
p2pi_term_drop(const p2pi_term_factor *self, size_t term)
{
    memset(column_of(self, term), 0, term * sizeof *self->r);
    column_of(self, term)[term] = INFINITY;
}

/* Back substitution in the term's column gives that combination. */
void
p2pi_term_move_effect(const p2pi_term_factor *self, size_t term, double *x)
{
    const size_t entry = p2pi_term_entry(self->problem, term);
    double *column = column_of(self, term);

    for (size_t j = term; j-- > 0;) {
        const double share = column[j] / column_of(self, j)[j];

        for (size_t i = 0; i < j; i++)
            column[i] -= share * column_of(self, j)[i];
        x[p2pi_term_entry(self->problem, j)] += share * x[entry];
    }
    x[entry] = 0;
    p2pi_term_drop(self, term);
}

double *
p2pi_pooled_hessian(const p2p_objective *objective, const double *x)
{
    size_t count;
    p2p_problem *const *parts = p2p_objective_problems(objective, &count);
    const size_t n = p2p_objective_dim(objective);
    double *sum = parts[0]->type == P2P_F64 && n <= P2PI_CHECKED_TERMS_MAX ? calloc(2 * n * n, sizeof *sum) : NULL;

    for (size_t i = 0; sum != NULL && i < count; i++) {
        double *part = sum + n * n;

        if (p2p_problem_hessian(parts[i], view(n, x), part) != P2P_OK) {
            free(sum);
            return NULL;
        }
        p2p_vec_axpy(vec(n * n, sum), 1 / (double)count, view(n * n, part));
    }
    return sum;
}
