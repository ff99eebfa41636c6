/* Dense linear algebra, with LAPACK or without it, against definitions and known spectra. */
#include "core/base/dense/dense.h"
#include "runner.h"

#include <math.h>

enum { N = 40, STRIDE = 9 };

/* Small integers, so that each product is exact in both types. */
static p2p_vec
integers(void *memory, p2p_dtype type, size_t seed)
{
    const p2p_vec v = { memory, STRIDE * STRIDE, type };

    for (size_t k = 0; k < v.dim; k++)
        p2p_vec_set(v, k, (double)((k * k + seed * k) % 11) - 5);
    return v;
}

static double
entry(p2p_vec matrix, int transposed, size_t i, size_t j)
{
    return p2p_vec_get(p2p_view_of(matrix), transposed ? j * STRIDE + i : i * STRIDE + j);
}

/*
 * Multiplies a 3 x 7 block by a 7 x 5 block. _i selects the type, whether the product is added to c, and which factor
 * is transposed. The entries of c outside the 3 x 5 result must not change.
 */
START_TEST(multiplies_in_each_form)
{
    const p2p_dtype type = _i & 1 ? P2P_F32 : P2P_F64;
    const int adds = (_i & 2) != 0, turn_a = _i / 4 == 1, turn_b = _i / 4 == 2;
    double memory[4][STRIDE * STRIDE];
    const p2p_vec a = integers(memory[0], type, 1), b = integers(memory[1], type, 2);
    const p2p_vec c = integers(memory[2], type, 3), before = integers(memory[3], type, 3);

    p2pi_dense_multiply(type, 3, 5, 7, (p2pi_dense_factor){ a.data, STRIDE, turn_a },
                        (p2pi_dense_factor){ b.data, STRIDE, turn_b }, (p2pi_dense_product){ c.data, STRIDE, adds });
    for (size_t i = 0; i < STRIDE; i++)
        for (size_t j = 0; j < STRIDE; j++) {
            const int inside = i < 3 && j < 5;
            double sum = adds || !inside ? entry(before, 0, i, j) : 0;

            for (size_t k = 0; inside && k < 7; k++)
                sum += entry(a, turn_a, i, k) * entry(b, turn_b, k, j);
            ck_assert_double_eq(entry(c, 0, i, j), sum);
        }
}
END_TEST

START_TEST(solves_with_an_exchange_of_rows)
{
    double a[] = { 0, 2, 1, 1e-20, 1, 3, 4, 1, 0 }, b[] = { 7, 11, 6 }, singular[] = { 1, 2, 2, 4 };
    int pivots[3];

    ck_assert(p2pi_dense_solve(3, a, b, pivots));
    ck_assert_double_lt(relative_error(3, b, (double[]){ 1, 2, 3 }), 1e-15);
    ck_assert(!p2pi_dense_solve(2, singular, b, pivots));
}
END_TEST

START_TEST(solves_only_a_positive_definite_system)
{
    double a[] = { 4, 1, 2, 1, 3, 0, 2, 0, 5 }, b[] = { 12, 7, 17 }, indefinite[] = { 1, 2, 2, 1 };

    ck_assert(p2pi_dense_solve_positive(3, a, b));
    ck_assert_double_lt(relative_error(3, b, (double[]){ 1, 2, 3 }), 1e-15);
    ck_assert(!p2pi_dense_solve_positive(2, indefinite, b));
}
END_TEST

/* Form 0 never uses LAPACK. Forms 1 and 2 use it if it is available, with and without a workspace from the caller. */
static int
eigenvalues(int form, size_t n, double *a, double *values)
{
    double work[3 * N];

    if (form == 0)
        return p2pi_dense_plain_eigenvalues(n, a, values);
    return p2pi_dense_eigenvalues(n, a, values, form == 1 ? work : NULL);
}

/* A = Q diag(wanted) Q with the symmetric orthogonal matrix of the sine transform, or with Q = I. */
static void
check_spectrum(int form, size_t n, double scale, int rotates)
{
    const double angle = M_PI / (double)(n + 1);
    double a[N * N] = { 0 }, wanted[N], values[N];

    for (size_t k = 0; k < n; k++) {
        wanted[k] = scale * ((double)(k * k / 7) - 3);
        for (size_t i = 0; rotates && i < n * n; i++)
            a[i] += wanted[k] * 2 / (double)(n + 1) * sin(angle * (double)((i / n + 1) * (k + 1))) *
                    sin(angle * (double)((i % n + 1) * (k + 1)));
        a[(n - 1 - k) * (n + 1)] += rotates ? 0 : wanted[k];
    }
    ck_assert(eigenvalues(form, n, a, values));
    for (size_t k = 0; k < n; k++)
        ck_assert_double_le(fabs(values[k] - wanted[k]), 2e-14 * fmax(-wanted[0], wanted[n - 1]));
}

/*
 * Only form 0 is tested at the extreme scales, because OpenBLAS relies on 80-bit x87 arithmetic for them, which
 * valgrind emulates with 64 bits.
 */
START_TEST(finds_repeated_and_negative_eigenvalues_at_any_scale)
{
    static const double scales[] = { 1, 0, 1e-200, 1e200 };
    static const size_t sides[] = { 1, 2, 3, 7, N };
    const size_t scale_count = _i == 0 ? sizeof scales / sizeof *scales : 2;

    for (size_t i = 0; i < scale_count; i++)
        for (size_t j = 0; j < sizeof sides / sizeof *sides; j++) {
            check_spectrum(_i, sides[j], scales[i], 0);
            check_spectrum(_i, sides[j], scales[i], 1);
        }
}
END_TEST

START_TEST(a_matrix_with_nan_has_no_eigenvalues)
{
    double a[] = { NAN, 0, 0, 0, 1, 0, 0, 0, 1 }, values[3];

    ck_assert(!p2pi_dense_plain_eigenvalues(3, a, values));
}
END_TEST

Suite *
dense_suite(void)
{
    Suite *suite = suite_create("dense");
    TCase *all = tcase_create("all");

    tcase_add_loop_test(all, multiplies_in_each_form, 0, 12);
    tcase_add_test(all, solves_with_an_exchange_of_rows);
    tcase_add_test(all, solves_only_a_positive_definite_system);
    tcase_add_loop_test(all, finds_repeated_and_negative_eigenvalues_at_any_scale, 0, 3);
    tcase_add_test(all, a_matrix_with_nan_has_no_eigenvalues);
    suite_add_tcase(suite, all);
    return suite;
}
