/*
 * Singular value decomposition with a sign convention that removes the sign ambiguity of the singular vectors.
 *
 * The matrix V is the input of a low-rank compressor plus its error feedback.
 */
#include "catalogue/compressors/linear/low_rank.h"

#include "core/base/dense/dense.h"
#include "core/base/fail.h"

#include <math.h>

static size_t
least_side(const p2pi_low_rank *m)
{
    return m->rows < m->cols ? m->rows : m->cols;
}

p2p_status
p2pi_svd_open(p2pi_svd *self, const p2pi_low_rank *m, p2pi_arena *arena)
{
    enum { IWORK_PER_SINGULAR_VALUE = 8 };
    const size_t k = least_side(m);
    const p2p_status st = p2pi_dense_svd_work(m->rows, m->cols, &self->lwork);

    if (st != P2P_OK)
        return p2pi_fail_context(st, "compressor");
    p2pi_arena_scratch(arena, &self->matrix, m->rows * m->cols, sizeof *self->matrix);
    self->value = p2pi_arena_array(arena, k, sizeof *self->value);
    p2pi_arena_scratch(arena, &self->left, m->rows * k, sizeof *self->left);
    p2pi_arena_scratch(arena, &self->left_t, m->rows * k, sizeof *self->left_t);
    p2pi_arena_scratch(arena, &self->right_t, m->cols * k, sizeof *self->right_t);
    self->iwork = p2pi_arena_array(arena, IWORK_PER_SINGULAR_VALUE * k, sizeof *self->iwork);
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
p2pi_svd_of(p2pi_svd *self, const p2pi_low_rank *m, bool by_left)
{
    const size_t k = least_side(m), entries = m->rows * m->cols;

    p2p_vec_convert((p2p_vec){ self->matrix, entries, P2P_F64 }, (p2p_view){ m->v.data, entries, m->v.type });
    /* A failure to converge leaves vectors that are not singular but span something. */
    p2pi_dense_svd(m->rows, m->cols, self->matrix,
                   (p2pi_dense_svd_space){ .left = self->left,
                                           .values = self->value,
                                           .right = self->right_t,
                                           .work = self->work,
                                           .count = self->lwork,
                                           .indices = self->iwork });
    for (size_t i = 0; i < m->rows; i++)
        for (size_t j = 0; j < k; j++)
            self->left_t[j * m->rows + i] = self->left[i * k + j];
    if (by_left)
        settle_signs(self->left_t, m->rows, self->right_t, m->cols, k);
    else
        settle_signs(self->right_t, m->cols, self->left_t, m->rows, k);
}
