/*
 * Packs the upper triangle of a symmetric matrix into a vector (symmetric.h). Off-diagonal entries are multiplied by
 * sqrt(2), so that the vector has the Frobenius norm of the matrix.
 */
#include "core/base/numeric/symmetric.h"

#include <math.h>
#include <p2popt/compressor.h>
#include <p2popt/unstable/method_details.h>

/* The smallest n with n (n + 1) / 2 >= dim. */
size_t
p2pi_symmetric_side(size_t dim)
{
    size_t n = (size_t)((sqrt(8 * (double)dim + 1) - 1) / 2);

    while (n * (n + 1) / 2 < dim)
        n++;
    return n;
}

void
p2p_symmetric_pack(size_t n, const double *matrix, p2p_vec packed)
{
    size_t at = 0;

    for (size_t i = 0; i < n; i++)
        for (size_t j = i; j < n && at < packed.dim; j++)
            p2p_vec_set(packed, at++, i == j ? matrix[i * n + j] : M_SQRT2 * matrix[i * n + j]);
}

void
p2p_symmetric_unpack(size_t n, p2p_view packed, double *matrix)
{
    size_t at = 0;

    for (size_t i = 0; i < n; i++)
        for (size_t j = i; j < n; j++, at++) {
            const double entry = at < packed.dim ? p2p_vec_get(packed, at) : 0;

            matrix[i * n + j] = matrix[j * n + i] = i == j ? entry : M_SQRT1_2 * entry;
        }
}
