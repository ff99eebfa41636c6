/* Solvers for small symmetric matrices, row-major (matrices.h). */
#include "core/method/matrices.h"

#include "core/base/numeric/jacobi.h"

#include <math.h>
#include <string.h>

/* The pseudo-inverse treats eigenvalues of A^(1/2) up to this fraction of the largest as 0. */
static const double RANK_TOLERANCE = 1e-7;

p2p_status
p2pi_check_matrix_size(const p2p_method_context *m, size_t limit)
{
    if (m->setting->dim <= limit)
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP,
                    "method \"%s\": dimension %zu: expected at most %zu, because it stores d x d matrices",
                    m->setting->method, m->setting->dim, limit);
}

/* ---- Cholesky: A = L L', with L' in the upper triangle, so that the vector kernels work on rows */

static bool
cholesky(size_t n, double *a)
{
    for (size_t j = 0; j < n; j++) {
        double *row = a + j * n;

        for (size_t k = 0; k < j; k++)
            p2p_vec_axpy((p2p_vec){ row + j, n - j, P2P_F64 }, -a[k * n + j],
                         (p2p_view){ a + k * n + j, n - j, P2P_F64 });
        if (!(row[j] > 0))
            return false;
        row[j] = sqrt(row[j]);
        for (size_t i = j + 1; i < n; i++)
            row[i] /= row[j];
    }
    return true;
}

/* Factorises a = R'R in place, and overwrites b with the solution by forward and back substitution. */
bool
p2pi_solve_positive(size_t n, double *a, double *b)
{
    if (!cholesky(n, a))
        return false;
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < i; k++)
            b[i] -= a[k * n + i] * b[k];
        b[i] /= a[i * n + i];
    }
    for (size_t i = n; i-- > 0;) {
        for (size_t k = i + 1; k < n; k++)
            b[i] -= a[i * n + k] * b[k];
        b[i] /= a[i * n + i];
    }
    return true;
}

/* ---- Jacobi: A = V' diag V, the rows of V are eigenvectors */

enum { SWEEPS_MAX = 40 };

static double
off_diagonal_squares(size_t n, const double *a)
{
    double sum = 0;

    for (size_t p = 0; p < n; p++)
        for (size_t q = p + 1; q < n; q++)
            sum += a[p * n + q] * a[p * n + q];
    return sum;
}

/* The Jacobi eigenvalue method: leaves the eigenvalues on the diagonal of a, and the eigenvectors in v. */
static void
diagonalise(size_t n, double *a, double *v)
{
    const double squared_tolerance = 1e-34;
    double squared_norm = 0;

    for (size_t k = 0; k < n * n; k++)
        squared_norm += a[k] * a[k];
    memset(v, 0, n * n * sizeof *v);
    for (size_t k = 0; k < n; k++)
        v[k * n + k] = 1;
    for (int sweep = 0; sweep < SWEEPS_MAX && off_diagonal_squares(n, a) > squared_tolerance * squared_norm; sweep++)
        p2pi_jacobi_sweep(n, a, v, 0);
}

/* b = A^-1 b, after raising the eigenvalues of A to `least`. */
void
p2pi_solve_clipped(size_t n, double *a, double least, double *b, double *v, double *y)
{
    diagonalise(n, a, v);
    for (size_t k = 0; k < n; k++) {
        double sum = 0;

        for (size_t i = 0; i < n; i++)
            sum += v[k * n + i] * b[i];
        y[k] = sum / fmax(a[k * n + k], least);
    }
    for (size_t i = 0; i < n; i++) {
        b[i] = 0;
        for (size_t k = 0; k < n; k++)
            b[i] += v[k * n + i] * y[k];
    }
}

/* out = V' diag(f) V */
static void
assemble(size_t n, const double *v, const double *f, size_t step, double *out)
{
    for (size_t i = 0; i < n; i++)
        for (size_t j = i; j < n; j++) {
            double sum = 0;

            for (size_t k = 0; k < n; k++)
                sum += v[k * n + i] * f[k * step] * v[k * n + j];
            out[i * n + j] = out[j * n + i] = sum;
        }
}

/* Compute A^(1/2) and its pseudo-inverse. Returns the largest eigenvalue of A. */
double
p2pi_symmetric_roots(size_t n, double *a, double *v, double *root, double *inverse)
{
    double largest = 0;

    diagonalise(n, a, v);
    for (size_t k = 0; k < n; k++)
        largest = fmax(largest, a[k * n + k]);
    for (size_t k = 0; k < n; k++)
        a[k * n + k] = sqrt(fmax(a[k * n + k], 0));
    assemble(n, v, a, n + 1, root);
    for (size_t k = 0; k < n; k++)
        a[k * n + k] = a[k * n + k] > RANK_TOLERANCE * sqrt(largest) ? 1 / a[k * n + k] : 0;
    assemble(n, v, a, n + 1, inverse);
    return largest;
}
