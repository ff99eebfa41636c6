/* Rounding, encoding and decoding of the preconditioner's triangular factor. */
#include "core/preconditioner/factor_code.h"
#include "core/preconditioner/precond.h"
#include "runner.h"

#include <math.h>
#include <p2popt/unstable/kernels.h>
#include <string.h>

/* The code treats all dimensions alike, so larger ones would only cost time. */
static double scratch[P2PI_CHEAP_MATRIX_DIM_MAX];

enum { DIM = 12, ENTRIES_MAX = P2PI_CHEAP_MATRIX_DIM_MAX * (P2PI_CHEAP_MATRIX_DIM_MAX + 1) / 2 };

static const size_t dims[] = { 1, 2, DIM, P2PI_SMALL_DIM_MAX, P2PI_CHEAP_MATRIX_DIM_MAX };
static double exact[ENTRIES_MAX], rounded[ENTRIES_MAX];
static uint8_t code[sizeof exact], decoded[sizeof exact + 1];

/* The units of the columns span 24 orders of magnitude, and each row is `decay` times as large as the one above it. */
static void
make_factor(size_t dim, double decay)
{
    for (size_t i = 0; i < dim; i++)
        for (size_t k = i; k < dim; k++) {
            const double entry = sin((double)(1 + i * dim + k * k)) + 2 * (i == k);

            exact[p2pi_triangle_at(dim, i, k)] = entry * pow(decay, (double)i) * pow(1e6, (double)(k % 5) - 2);
        }
    memcpy(rounded, exact, sizeof exact);
    p2pi_factor_round(dim, rounded);
}

static size_t
expect_round_trip(size_t dim, const double *factor)
{
    const size_t len = p2pi_factor_encode(dim, factor, code, sizeof code);

    ck_assert_uint_gt(len, 0);
    ck_assert(p2pi_factor_decode(dim, code, len, decoded + 1, scratch)); /* unaligned, as in a packet */
    ck_assert_mem_eq(decoded + 1, factor, p2pi_triangle(dim) * sizeof *factor);
    return len;
}

/*
 * An entry keeps about 10 bits below its column's diagonal, so the limit allows it 2 bytes instead of 8, plus 5 per
 * column. These cover the overhead of p2p_grid_encode: 2 bytes for the grid spacing, one symbol for the largest bit
 * length, and 2 bytes that end the range code.
 */
START_TEST(a_rounded_factor_has_a_short_exact_code)
{
    const size_t dim = dims[_i];

    make_factor(dim, 1);
    ck_assert_uint_le(expect_round_trip(dim, rounded), 2 * p2pi_triangle(dim) + 5 * dim);
}
END_TEST

/* Solves M exact = rounded by substitution. M must be close to the identity. */
START_TEST(the_rounding_error_does_not_grow_with_the_condition_number)
{
    make_factor(DIM, pow(0.4, _i));
    expect_round_trip(DIM, rounded);
    for (size_t i = 0; i < DIM; i++)
        for (size_t k = i; k < DIM; k++) {
            const double m_ik = rounded[p2pi_triangle_at(DIM, i, k)] / exact[p2pi_triangle_at(DIM, k, k)];

            ck_assert_double_eq_tol(m_ik, i == k, exp2(-P2PI_FACTOR_BITS));
            for (size_t j = k; j < DIM; j++)
                rounded[p2pi_triangle_at(DIM, i, j)] -= m_ik * exact[p2pi_triangle_at(DIM, k, j)];
        }
}
END_TEST

/*
 * The rows of the triangle are (1, -1e-9, 2^-10), (1, 0) and (2 - 1e-9). The entry -1e-9 must not be rounded to -0,
 * which the code cannot represent. The last diagonal entry must not be rounded up to 2, because that would double its
 * column's grid spacing to 2^-9, and leave the entry 2^-10 off the grid.
 */
START_TEST(entries_just_below_0_or_a_power_of_2_are_encoded)
{
    double factor[] = { 1, -1e-9, 0x1p-10, 1, 0, 2 - 1e-9 };

    p2pi_factor_round(3, factor);
    expect_round_trip(3, factor);
}
END_TEST

START_TEST(the_encoder_refuses_an_inexact_or_long_code)
{
    make_factor(DIM, 1);
    const size_t len = expect_round_trip(DIM, rounded);

    ck_assert_uint_eq(p2pi_factor_encode(DIM, rounded, code, len), len);
    ck_assert_uint_eq(p2pi_factor_encode(DIM, rounded, code, len - 1), 0);
    ck_assert_uint_eq(p2pi_factor_encode(DIM, exact, code, sizeof code), 0);
    ck_assert_uint_eq(p2pi_factor_encode(2, (double[]){ 1, NAN, 1 }, code, sizeof code), 0);
}
END_TEST

START_TEST(a_code_of_the_wrong_length_is_rejected)
{
    make_factor(DIM, 1);
    const size_t len = expect_round_trip(DIM, rounded);

    for (size_t given = 0; given <= len + 1; given++)
        ck_assert_int_eq(p2pi_factor_decode(DIM, code, given, decoded, scratch), given == len);
}
END_TEST

/* A 2 x 2 factor is encoded by columns, with _i as its last diagonal entry. */
START_TEST(the_diagonal_must_be_positive)
{
    size_t len = p2p_grid_encode(1, (double[]){ 1 }, 1, code);

    len += p2p_grid_encode(2, (double[]){ 5, _i }, 1, code + len);
    ck_assert_int_eq(p2pi_factor_decode(2, code, len, decoded, scratch), _i > 0);
}
END_TEST

/* A code begins with two bytes for the spacing of its grid, which the test overwrites. */
START_TEST(a_non_finite_factor_is_rejected)
{
    /* 2^1023, whose multiples overflow, infinity and NaN */
    static const uint8_t spacings[][2] = { { 0xc0, 0xff }, { 0xe0, 0xff }, { 0xff, 0xff } };
    const size_t len = expect_round_trip(1, (double[]){ 1 });

    memcpy(code, spacings[_i], sizeof *spacings);
    ck_assert(!p2pi_factor_decode(1, code, len, decoded, scratch));
}
END_TEST

Suite *factor_code_suite(void);

Suite *
factor_code_suite(void)
{
    Suite *suite = suite_create("factor_code");
    TCase *tc = tcase_create("factor_code");

    tcase_add_loop_test(tc, a_rounded_factor_has_a_short_exact_code, 0, sizeof dims / sizeof *dims);
    tcase_add_loop_test(tc, the_rounding_error_does_not_grow_with_the_condition_number, 0, 3);
    tcase_add_test(tc, entries_just_below_0_or_a_power_of_2_are_encoded);
    tcase_add_test(tc, the_encoder_refuses_an_inexact_or_long_code);
    tcase_add_test(tc, a_code_of_the_wrong_length_is_rejected);
    tcase_add_loop_test(tc, the_diagonal_must_be_positive, -1, 2);
    tcase_add_loop_test(tc, a_non_finite_factor_is_rejected, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
