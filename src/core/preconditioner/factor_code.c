/*
 * Rounds and encodes the preconditioner's upper triangular Cholesky factor R (factor_code.h). Column k is rounded to
 * multiples of about 2^-P2PI_FACTOR_BITS R_kk, after which its code is lossless.
 *
 * A factor is encoded column by column with p2p_grid_encode, each column from the first row to the diagonal.
 */
#include "core/preconditioner/factor_code.h"

#include "core/base/keep_alive.h"
#include "core/base/numeric/double_vectors.h"
#include "core/preconditioner/precond.h"

#include <math.h>
#include <p2popt/unstable/kernels.h>
#include <stdlib.h>
#include <string.h>

/* The grid spacing of a column is a power of 2, so that its multiples are exact. */
static double
spacing_for(double diagonal)
{
    return exp2(logb(diagonal) - P2PI_FACTOR_BITS);
}

/*
 * Rounding each entry on its own would distort the flat directions of an ill-conditioned matrix. Instead, entry (i,
 * k) is moved to its grid by adding a small multiple of row k to row i. R thus becomes (I + F) R, where the entries
 * of F are about 2^-P2PI_FACTOR_BITS at most, whatever the condition number. The diagonal is rounded down, because
 * reaching the next power of 2 would change the spacing.
 *
 * Source: the nearest-plane algorithm of Babai, Combinatorica 6(1), 1986.
 */
void
p2pi_factor_round(size_t dim, double *factor)
{
    for (size_t k = 0; k < dim; k++) {
        const double *pivot = factor + p2pi_triangle_at(dim, k, k);
        const double spacing = spacing_for(pivot[0]);

        for (size_t i = 0; i <= k; i++) {
            double *row = factor + p2pi_triangle_at(dim, i, k);
            const double rounded = spacing * (i < k ? rint(row[0] / spacing) : floor(row[0] / spacing));
            const double multiple = (rounded - row[0]) / pivot[0];

            p2p_vec_axpy(vec(dim - k - 1, row + 1), multiple, view(dim - k - 1, pivot + 1));
            row[0] = rounded != 0 ? rounded : 0; /* the code has no negative zero */
        }
        p2pi_keep_alive();
    }
}

/* `column` is scratch for two columns and the code of one. */
static size_t
encode_columns(size_t dim, const double *factor, uint8_t *code, size_t capacity, double *column)
{
    double *decoded = column + dim;
    uint8_t *bytes = (uint8_t *)(decoded + dim);
    size_t len = 0;

    for (size_t k = 0; k < dim; k++) {
        for (size_t i = 0; i <= k; i++)
            column[i] = decoded[i] = factor[p2pi_triangle_at(dim, i, k)];
        /* The encoder rounds `decoded` in place, so a difference from `column` means that the code is lossy. */
        const size_t used = p2p_grid_encode(k + 1, decoded, spacing_for(column[k]), bytes);

        if (used > capacity - len || memcmp(column, decoded, (k + 1) * sizeof *column) != 0)
            return 0;
        memcpy(code + len, bytes, used);
        len += used;
    }
    return len;
}

size_t
p2pi_factor_encode(size_t dim, const double *factor, uint8_t *code, size_t capacity)
{
    double *scratch = malloc(2 * dim * sizeof *scratch + p2p_grid_bound(dim));
    const size_t len = scratch != NULL ? encode_columns(dim, factor, code, capacity, scratch) : 0;

    free(scratch);
    return len;
}

/*
 * Returns false unless exactly len bytes describe a finite factor with a positive diagonal. `column` is scratch
 * memory.
 */
bool
p2pi_factor_decode(size_t dim, const uint8_t *code, size_t len, void *factor, double *column)
{
    size_t at = 0;

    for (size_t k = 0; k < dim; k++) {
        const size_t used = p2p_grid_decode(code + at, len - at, k + 1, column); /* rejects non-finite entries */

        if (used == 0 || column[k] <= 0)
            return false;
        for (size_t i = 0; i <= k; i++)
            memcpy((uint8_t *)factor + p2pi_triangle_at(dim, i, k) * sizeof *column, column + i, sizeof *column);
        at += used;
    }
    return at == len;
}
