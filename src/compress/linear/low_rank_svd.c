/* Singular vectors, by LAPACK: a matrix that is stored row by row is the transpose of one stored column by column. */
#include "compress/linear/low_rank.h"

#include <lapacke.h>
#include <math.h>

static size_t
least_side(const p2pi_low_rank *m)
{
    return m->rows < m->cols ? m->rows : m->cols;
}

p2p_status
p2pi_svd_open(p2pi_svd *self, const p2pi_low_rank *m, p2pi_arena *arena)
{
    lapack_int rows = (lapack_int)m->rows, cols = (lapack_int)m->cols, k = (lapack_int)least_side(m);
    double wanted = 0, none = 0;

    p2pi_arena_scratch(arena, &self->matrix, m->rows * m->cols, sizeof *self->matrix);
    self->value = p2pi_arena_array(arena, (size_t)k, sizeof *self->value);
    p2pi_arena_scratch(arena, &self->left, m->rows * (size_t)k, sizeof *self->left);
    p2pi_arena_scratch(arena, &self->left_t, m->rows * (size_t)k, sizeof *self->left_t);
    p2pi_arena_scratch(arena, &self->right_t, m->cols * (size_t)k, sizeof *self->right_t);
    self->iwork = p2pi_arena_array(arena, 8 * (size_t)k, sizeof *self->iwork);
    if (LAPACKE_dgesdd_work(LAPACK_COL_MAJOR, 'S', cols, rows, &none, cols, &none, &none, cols, &none, k, &wanted, -1,
                            self->iwork) != 0)
        return p2p_fail(P2P_EINVAL, "compressor: a matrix of %zu x %zu is too large for LAPACK", m->rows, m->cols);
    self->lwork = (int)wanted;
    p2pi_arena_scratch(arena, &self->work, (size_t)self->lwork, sizeof *self->work);
    return P2P_OK;
}

/* Turn pairs of vectors so that the largest entry of the one that decides is positive. */
static void
settle_signs(double *decides, size_t n, double *other, size_t m, size_t count)
{
    for (size_t j = 0; j < count; j++) {
        double *v = decides + j * n, *u = other + j * m;
        size_t largest = 0;

        for (size_t i = 1; i < n; i++)
            largest = fabs(v[i]) > fabs(v[largest]) ? i : largest;
        if (!(v[largest] < 0))
            continue;
        for (size_t i = 0; i < m; i++)
            u[i] = -u[i];
        for (size_t i = 0; i < n; i++)
            v[i] = -v[i];
    }
}

void
p2pi_svd_of(p2pi_svd *self, const p2pi_low_rank *m, int by_left)
{
    lapack_int rows = (lapack_int)m->rows, cols = (lapack_int)m->cols;
    const size_t k = least_side(m), entries = m->rows * m->cols;

    p2p_vec_convert((p2p_vec){ self->matrix, entries, P2P_F64 }, (p2p_view){ m->v.data, entries, m->v.type });
    /* V' = right value left'; a failure to converge leaves vectors that are not singular but span something. */
    LAPACKE_dgesdd_work(LAPACK_COL_MAJOR, 'S', cols, rows, self->matrix, cols, self->value, self->right_t, cols,
                        self->left, (lapack_int)k, self->work, self->lwork, self->iwork);
    for (size_t i = 0; i < m->rows; i++)
        for (size_t j = 0; j < k; j++)
            self->left_t[j * m->rows + i] = self->left[i * k + j];
    if (by_left)
        settle_signs(self->left_t, m->rows, self->right_t, m->cols, k);
    else
        settle_signs(self->right_t, m->cols, self->left_t, m->rows, k);
}
