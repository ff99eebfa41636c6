/*
 * Implements dense.h with OpenBLAS, or with dense_plain.h if that is not available. LAPACK is column-major, so it sees
 * the transpose of each matrix.
 */
#include "core/base/dense/dense.h"

#include "core/base/dense/dense_plain.h"
#include "core/base/dense/openblas.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

static bool
is_plain(void)
{
    return p2pi_openblas_get() == NULL;
}

void
p2pi_dense_multiply(p2p_dtype type, size_t m, size_t n, size_t k, p2pi_dense_factor a, p2pi_dense_factor b,
                    p2pi_dense_product c)
{
    const int op_a = a.transposed ? P2PI_CBLAS_TRANSPOSED : P2PI_CBLAS_AS_STORED;
    const int op_b = b.transposed ? P2PI_CBLAS_TRANSPOSED : P2PI_CBLAS_AS_STORED;

    if (is_plain())
        p2pi_plain_multiply(type, m, n, k, a, b, c);
    else if (type == P2P_F64)
        P2PI_OPENBLAS_CALL(dgemm, P2PI_CBLAS_ROW_MAJOR, op_a, op_b, (int)m, (int)n, (int)k, 1, a.data, (int)a.stride,
                           b.data, (int)b.stride, c.adds ? 1 : 0, c.data, (int)c.stride);
    else
        P2PI_OPENBLAS_CALL(sgemm, P2PI_CBLAS_ROW_MAJOR, op_a, op_b, (int)m, (int)n, (int)k, 1, a.data, (int)a.stride,
                           b.data, (int)b.stride, c.adds ? 1 : 0, c.data, (int)c.stride);
}

/* LAPACK does not reliably report a NaN in its input. */
static bool
has_nan(const double *v, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (isnan(v[i]))
            return true;
    return false;
}

/* Looks only at the triangle that LAPACK reads, since callers need not fill the other. uplo is LAPACK's name for it. */
static bool
triangle_has_nan(char uplo, size_t n, const double *a)
{
    for (size_t i = 0; i < n; i++)
        if (uplo == 'L' ? has_nan(a + i * n + i, n - i) : has_nan(a + i * n, i + 1))
            return true;
    return false;
}

bool
p2pi_dense_solve(size_t n, double *a, double *b, int *pivots)
{
    const int order = (int)n, columns = 1;
    int info;

    if (is_plain())
        return p2pi_plain_solve(n, a, b, pivots);
    if (has_nan(a, n * n) || has_nan(b, n))
        return false;
    for (size_t i = 0; i < n; i++) /* transpose, so that pivoting exchanges the equations rather than the unknowns */
        for (size_t j = 0; j < i; j++) {
            const double lower = a[i * n + j];

            a[i * n + j] = a[j * n + i];
            a[j * n + i] = lower;
        }
    P2PI_OPENBLAS_CALL(dgesv, &order, &columns, a, &order, pivots, b, &order, &info);
    return info == 0;
}

bool
p2pi_dense_factorise(size_t n, double *a, int *pivots)
{
    const int order = (int)n;
    int info;

    if (is_plain())
        return p2pi_plain_factorise(n, a, pivots);
    P2PI_OPENBLAS_CALL(dgetrf, &order, &order, a, &order, pivots, &info);
    return info == 0;
}

void
p2pi_dense_substitute(size_t n, const double *factors, const int *pivots, double *b)
{
    const int order = (int)n, columns = 1;
    int info;

    if (is_plain())
        p2pi_plain_substitute(n, factors, pivots, b);
    else
        P2PI_OPENBLAS_CALL(dgetrs, "T", &order, &columns, factors, &order, pivots, b, &order, &info, 1);
}

bool
p2pi_dense_solve_positive(size_t n, double *a, double *b)
{
    const int order = (int)n, columns = 1;
    int info;

    if (is_plain())
        return p2pi_plain_solve_positive(n, a, b);
    if (triangle_has_nan('L', n, a))
        return false;
    P2PI_OPENBLAS_CALL(dpotrf, "L", &order, a, &order, &info, 1);
    if (info == 0)
        P2PI_OPENBLAS_CALL(dpotrs, "L", &order, &columns, a, &order, b, &order, &info, 1);
    return info == 0;
}

/* job is "N" for the eigenvalues alone, or "V". With count = -1, it only stores the best count in work[0]. */
static bool
symmetric_eigenproblem(const char *job, size_t n, double *a, double *values, double *work, int count)
{
    const int order = (int)n;
    int info;

    if (is_plain())
        return false;
    P2PI_OPENBLAS_CALL(dsyev, job, "U", &order, a, &order, values, work, &count, &info, 1, 1);
    return info == 0;
}

bool
p2pi_dense_eigenvalues(size_t n, double *a, double *values, double *work)
{
    double wanted = 0;

    if (is_plain())
        return p2pi_dense_plain_eigenvalues(n, a, values);
    if (work != NULL)
        return symmetric_eigenproblem("N", n, a, values, work, 3 * (int)n);
    if (triangle_has_nan('U', n, a) || !symmetric_eigenproblem("N", n, a, values, &wanted, -1))
        return false;
    work = malloc((size_t)wanted * sizeof *work);
    const bool is_solved = work != NULL && symmetric_eigenproblem("N", n, a, values, work, (int)wanted);

    free(work);
    return is_solved;
}

/* Workspace per row that allows LAPACK to use blocked algorithms. */
enum { BLOCK_WORK = 64 };

bool
p2pi_dense_spectrum(size_t n, const double *a, double *values, double *vectors, bool wants_vectors)
{
    const size_t doubles = BLOCK_WORK * n + (wants_vectors ? 2 * n * n : 0), integers = 5 * n + 3; /* see dsyevd */
    double *work = is_plain() ? NULL : malloc(doubles * sizeof *work + integers * sizeof(int));
    const int order = (int)n;
    int info;

    if (work == NULL)
        return false;
    for (size_t i = 0; i < n * n; i++) /* LAPACK sorts in ascending order */
        vectors[i] = -a[i];
    P2PI_OPENBLAS_CALL(dsyevd, wants_vectors ? "V" : "N", "L", &order, vectors, &order, values, work,
                       &(int){ (int)doubles }, (int *)(work + doubles), &(int){ (int)integers }, &info, 1, 1);
    free(work);
    for (size_t i = 0; i < n; i++)
        values[i] = -values[i];
    return info == 0;
}

/* Replaces a by the R of its QR factorisation, which LAPACK computes as the LQ factorisation of the transpose. */
void
p2pi_dense_triangulate(size_t n, double *a)
{
    double *work = is_plain() ? NULL : malloc((1 + BLOCK_WORK) * n * sizeof *work);
    const int order = (int)n, count = BLOCK_WORK * order;
    int info;

    if (work == NULL)
        return;
    P2PI_OPENBLAS_CALL(dgelqf, &order, &order, a, &order, work, work + n, &count, &info);
    free(work);
    for (size_t i = 0; i < n; i++)
        memset(a + i * n, 0, i * sizeof *a);
}

static p2p_status
too_large(size_t rows, size_t cols)
{
    return p2p_fail(P2P_EINVAL, "a matrix of %zu x %zu is too large for LAPACK", rows, cols);
}

p2p_status
p2pi_dense_eigenvectors_work(size_t n, int *count)
{
    double wanted = 0, none = 0;

    P2P_TRY(p2pi_openblas_require());
    if (!p2pi_dense_eigenvectors(n, &none, &none, &wanted, -1))
        return too_large(n, n);
    *count = (int)wanted;
    return P2P_OK;
}

bool
p2pi_dense_eigenvectors(size_t n, double *a, double *values, double *work, int count)
{
    return symmetric_eigenproblem("V", n, a, values, work, count);
}

p2p_status
p2pi_dense_svd_work(size_t rows, size_t cols, int *count)
{
    double wanted = 0, none = 0;
    int index = 0;

    P2P_TRY(p2pi_openblas_require());
    if (!p2pi_dense_svd(
            rows, cols, &none,
            (p2pi_dense_svd_space){
                .left = &none, .values = &none, .right = &none, .work = &wanted, .count = -1, .indices = &index }))
        return too_large(rows, cols);
    *count = (int)wanted;
    return P2P_OK;
}

bool
p2pi_dense_svd(size_t rows, size_t cols, double *a, p2pi_dense_svd_space out)
{
    const int m = (int)cols, n = (int)rows, k = m < n ? m : n;
    int info;

    if (is_plain())
        return false;
    P2PI_OPENBLAS_CALL(dgesdd, "S", &m, &n, a, &m, out.values, out.right, &m, out.left, &k, out.work, &out.count,
                       out.indices, &info, 1);
    return info == 0;
}

p2pi_dense_library
p2pi_dense_describe(void)
{
    const p2pi_openblas *blas = p2pi_openblas_get();

    return blas != NULL ? (p2pi_dense_library){ blas->get_config(), blas->get_corename() }
                        : (p2pi_dense_library){ 0 };
}
