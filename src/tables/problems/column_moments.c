/* One site's contribution to the column preconditioner (core/aggregate/column_precond.h). */
#include "tables/problems/column_moments.h"

p2pi_grant
p2pi_column_moments_shape(p2pi_column_precond *out, const p2p_problem *problem, size_t f)
{
    if (problem->vt == NULL || problem->vt->precond_shape == NULL || !problem->vt->precond_shape(problem, out))
        return p2pi_rule_out("the problem is not a least-squares, logistic or softmax regression");
    return p2pi_column_precond_grant(problem->nodes, f, p2pi_column_precond_width(out), "columns");
}

/* out = the mean of a a' over the rows a, as a packed lower triangle. */
void
p2pi_column_moments(const p2pi_column_precond *shape, const p2p_data *data, double *out)
{
    const p2p_vec all = { out, p2pi_column_precond_moments(shape), P2P_F64 };
    double a[P2PI_COLUMN_PRECOND_WIDTH];
    p2pi_rows rows = data->rows;

    rows.ones = shape->has_intercept;
    p2p_vec_zero(all);
    for (size_t j = 0; j < rows.rows; j++) {
        p2pi_rows_get(&rows, j, a);
        for (size_t i = 0; i < p2pi_column_precond_width(shape); i++)
            if (a[i] != 0)
                p2p_vec_axpy((p2p_vec){ out + p2pi_triangle(i), i + 1, P2P_F64 }, a[i],
                             (p2p_view){ a, i + 1, P2P_F64 });
    }
    p2p_vec_scale(all, 1 / (double)rows.rows);
}
