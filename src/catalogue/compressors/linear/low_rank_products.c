/*
 * Matrix products for the low-rank compressors, which approximate a rows x cols matrix V by P Q'. V (self->v) is the
 * input plus the error feedback, stored row by row, and the thin factors P and Q are stored column by column.
 * Products are computed in the element type, whereas factors are stored as doubles.
 */
#include "catalogue/compressors/linear/low_rank.h"

#include "core/base/dense/dense.h"
#include "core/compress/kernels/outer_product.h"

#include <float.h>

static p2p_vec
converted(const p2pi_low_rank *self, const double *factor, size_t n, void *memory)
{
    const p2p_vec v = { memory, n, self->shape.type };

    p2p_vec_convert(v, (p2p_view){ factor, n, P2P_F64 });
    return v;
}

/*
 * Compute out = V factor, or V' factor if transposed. The factor may have the magnitude of V, so the product could
 * leave the range of floats. In single precision, it is therefore scaled by a power of two first.
 */
void
p2pi_low_rank_times(const p2pi_low_rank *self, bool transposed, const double *factor, size_t columns, double *out)
{
    const size_t m = transposed ? self->cols : self->rows, k = transposed ? self->rows : self->cols;
    const p2pi_dense_factor v = { self->v.data, self->cols, !transposed };
    const p2p_vec result = { out, m * columns, P2P_F64 };
    p2p_vec in;
    double unit;

    if (self->shape.type == P2P_F64) {
        p2pi_dense_multiply(P2P_F64, columns, m, k, (p2pi_dense_factor){ factor, k, 0 }, v,
                            (p2pi_dense_product){ out, m, 0 });
        return;
    }
    in = converted(self, factor, k * columns, self->typed[0]);
    unit = ldexp(1, ilogb(fmin(fmax(p2p_vec_norminf(p2p_view_of(in)), FLT_MIN), 1 / FLT_MIN)));
    p2p_vec_scale(in, 1 / unit);
    p2pi_dense_multiply(P2P_F32, columns, m, k, (p2pi_dense_factor){ in.data, k, 0 }, v,
                        (p2pi_dense_product){ self->typed[1], m, 0 });
    p2p_vec_convert(result, (p2p_view){ self->typed[1], result.dim, P2P_F32 });
    p2p_vec_scale(result, unit);
}

void
p2pi_low_rank_give(const p2pi_low_rank *self, const double *p, const double *q, const p2pi_target *t)
{
    const p2pi_factor_pair f = { .rows = self->rows,
                                 .cols = self->cols,
                                 .rank = self->rank,
                                 .p = converted(self, p, self->rows * self->rank, self->typed[0]).data,
                                 .q = converted(self, q, self->cols * self->rank, self->typed[1]).data };

    p2pi_outer_product(&f, t);
}

void
p2pi_low_rank_subtract(const p2pi_low_rank *self, const double *p, const double *q, p2p_vec y)
{
    p2pi_low_rank_give(self, p, q, &(p2pi_target){ .y = y, .add = true, .a = -1, .factor = 1 });
}

/* The product is computed only if a bound on its entries is close to the limit. */
size_t
p2pi_low_rank_first_bad(const p2pi_low_rank *self, const double *p, const double *q)
{
    const double bound = (double)self->rank * p2p_vec_norminf((p2p_view){ p, self->rows * self->rank, P2P_F64 }) *
                         p2p_vec_norminf((p2p_view){ q, self->cols * self->rank, P2P_F64 });

    if (bound < (self->shape.type == P2P_F32 ? FLT_MAX : DBL_MAX) / 2)
        return self->shape.dim;
    p2pi_low_rank_give(self, p, q, &(p2pi_target){ .y = self->value, .factor = 1 });
    return p2p_vec_first_nonfinite(p2p_view_of(self->value));
}
