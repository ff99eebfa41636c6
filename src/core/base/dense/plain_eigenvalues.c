/*
 * Eigenvalues of a symmetric matrix by Householder tridiagonalisation and bisection. Their absolute error is a small
 * multiple of the rounding error of the largest eigenvalue. Only the lower triangle is read.
 *
 * Golub, Van Loan, "Matrix Computations", 4th edition, sections 8.3.1 and 8.4.1.
 */
#include "core/base/dense/dense.h"
#include "core/base/numeric/double_vectors.h"

#include <float.h>
#include <math.h>

/* B = H B H with H = I - 2 u u', for the leading m x m block B of A and a unit vector u. w is scratch. */
static void
reflect(size_t n, double *a, size_t m, const double *u, double *w)
{
    for (size_t i = 0; i < m; i++) {
        w[i] = p2p_vec_dot(view(i + 1, a + i * n), view(i + 1, u));
        p2p_vec_axpy(vec(i, w), u[i], view(i, a + i * n));
    }
    p2p_vec_axpy(vec(m, w), -p2p_vec_dot(view(m, u), view(m, w)), view(m, u));
    for (size_t i = 0; i < m; i++) {
        p2p_vec_axpy(vec(i + 1, a + i * n), -2 * u[i], view(i + 1, w));
        p2p_vec_axpy(vec(i + 1, a + i * n), -2 * w[i], view(i + 1, u));
    }
}

/* Only the diagonal and the entries beside it are valid afterwards. The latter lose their signs. */
static void
make_tridiagonal(size_t n, double *a, double *scratch)
{
    for (size_t i = n - 1; i > 1; i--) {
        double *u = a + i * n;
        const double length = p2p_vec_norm2(view(i, u));

        if (length < DBL_EPSILON * DBL_EPSILON)
            continue;
        u[i - 1] += copysign(length, u[i - 1]);
        p2p_vec_scale(vec(i, u), 1 / p2p_vec_norm2(view(i, u)));
        reflect(n, a, i, u, scratch);
        u[i - 1] = length;
    }
}

typedef struct {
    size_t n;
    const double *diagonal, *beside; /* beside[i] is in row i and column i - 1 */
} tridiagonal;

/* T - x I has as many negative pivots as T has eigenvalues below x. */
static size_t
count_below(tridiagonal t, double x)
{
    double pivot = t.diagonal[0] - x;
    size_t count = pivot < 0;

    for (size_t i = 1; i < t.n; i++) {
        pivot = t.diagonal[i] - x - t.beside[i] * t.beside[i] / (pivot != 0 ? pivot : DBL_MIN);
        count += pivot < 0;
    }
    return count;
}

/* All eigenvalues lie between -2 and 2. */
static double
bisect(tridiagonal t, size_t index)
{
    double low = -2;

    for (double step = 2; step >= DBL_EPSILON / 16; step /= 2)
        if (count_below(t, low + step) <= index)
            low += step;
    return low;
}

/* The largest sum of the magnitudes in a row bounds the eigenvalues. Returns NaN or infinity if an entry is one. */
static double
bound_of(size_t n, const double *a)
{
    double bound = 0;

    for (size_t i = 0; i < n && isfinite(bound); i++) {
        double sum = 0;

        for (size_t j = 0; j < n; j++)
            sum += fabs(j < i ? a[i * n + j] : a[j * n + i]);
        bound = sum <= bound ? bound : sum;
    }
    return bound;
}

bool
p2pi_dense_plain_eigenvalues(size_t n, double *a, double *values)
{
    const double bound = bound_of(n, a);
    int exponent;

    if (!isfinite(bound))
        return false;
    if (n < 2 || bound == 0) {
        p2p_vec_fill(vec(n, values), n == 1 ? a[0] : 0);
        return true;
    }
    frexp(bound, &exponent);
    for (size_t k = 0; k < n * n; k++)
        a[k] = ldexp(a[k], -exponent);
    make_tridiagonal(n, a, values);
    /* The first two rows take the two diagonals, which the bisection reads many times. */
    for (size_t i = 1; i < n; i++) {
        a[i] = a[i * n + i];
        a[n + i] = a[i * n + i - 1];
    }
    for (size_t i = 0; i < n; i++)
        values[i] = ldexp(bisect((tridiagonal){ n, a, a + n }, i), exponent);
    return true;
}
