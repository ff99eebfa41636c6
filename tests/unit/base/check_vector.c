/* Vector kernels in both types against plain loops. */
#include "runner.h"

#include "core/base/numeric/fused.h"
#include "core/base/numeric/inline_math.h"
#include "core/preconditioner/precond.h"

#include <math.h>
#include <p2popt/random.h>
#include <p2popt/unstable/kernels.h>
#include <p2popt/vector.h>
#include <string.h>

enum { MAX = 1000 };
static const size_t dims[] = { 1, 15, 16, 17, 31, 33, 1000 };
static double xs[MAX], ys[MAX], zs[MAX];

static p2p_vec
vec(double *storage, p2p_dtype type, size_t dim)
{
    p2p_vec v = { storage, dim, type };
    return v;
}

static p2p_vec
draw(double *storage, p2p_dtype type, size_t dim, uint32_t stream)
{
    p2p_vec v = vec(storage, type, dim);
    p2p_random r = p2p_random_open(3, 0, 0, stream);
    double value;

    for (size_t i = 0; i < dim; i++) {
        p2p_random_normal(&r, 1, &value);
        p2p_vec_set(v, i, value);
    }
    return v;
}

START_TEST(elementwise_kernels)
{
    p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    size_t dim = dims[_i / 2];
    double tolerance = type == P2P_F32 ? 1e-6 : 1e-15;
    p2p_vec x = draw(xs, type, dim, 1), y = draw(ys, type, dim, 2), z = vec(zs, type, dim);

    p2p_vec_combine(z, 2, p2p_view_of(x), -3, p2p_view_of(y));
    for (size_t i = 0; i < dim; i++)
        ck_assert_double_eq_tol(p2p_vec_get(p2p_view_of(z), i),
                                2 * p2p_vec_get(p2p_view_of(x), i) - 3 * p2p_vec_get(p2p_view_of(y), i),
                                10 * tolerance);
    p2p_vec_sub(z, p2p_view_of(x), p2p_view_of(y));
    p2p_vec_axpy(z, 1, p2p_view_of(y));
    for (size_t i = 0; i < dim; i++)
        ck_assert_double_eq_tol(p2p_vec_get(p2p_view_of(z), i), p2p_vec_get(p2p_view_of(x), i), 10 * tolerance);
    p2p_vec_copy(z, p2p_view_of(x));
    p2p_vec_scale(z, 0.5);
    p2p_vec_axpby(z, -0.5, p2p_view_of(x), 1);
    ck_assert(p2p_vec_norminf(p2p_view_of(z)) == 0);
    p2p_vec_fill(z, 3);
    ck_assert_double_eq_tol(p2p_vec_norm1(p2p_view_of(z)), 3.0 * (double)dim, 1e-9);
    p2p_vec_zero(z);
    ck_assert(p2p_vec_norm2(p2p_view_of(z)) == 0);
}
END_TEST

START_TEST(reductions)
{
    p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    size_t dim = dims[_i / 2];
    p2p_vec x = draw(xs, type, dim, 1), y = draw(ys, type, dim, 2);
    long double dot = 0, one = 0, two = 0, apart = 0, largest = 0;

    for (size_t i = 0; i < dim; i++) {
        long double a = p2p_vec_get(p2p_view_of(x), i), b = p2p_vec_get(p2p_view_of(y), i);

        dot += a * b;
        one += fabsl(a);
        two += a * a;
        apart += (a - b) * (a - b);
        largest = fmaxl(largest, fabsl(a));
    }
    ck_assert_double_eq_tol(p2p_vec_dot(p2p_view_of(x), p2p_view_of(y)), (double)dot, 1e-11);
    ck_assert_double_eq_tol(p2p_vec_norm1(p2p_view_of(x)), (double)one, 1e-11);
    ck_assert_double_eq_tol(p2p_vec_norm2(p2p_view_of(x)), (double)sqrtl(two), 1e-12);
    ck_assert_double_eq_tol(p2p_vec_distance(p2p_view_of(x), p2p_view_of(y)), (double)sqrtl(apart), 1e-12);
    ck_assert(p2p_vec_norminf(p2p_view_of(x)) == (double)largest);
}
END_TEST

/* mean[0] averages the non-negative entries, including 0, and mean[1] the magnitudes of the negative ones. */
START_TEST(each_sign_has_its_mean)
{
    static const double entries[] = { 3, -1, 0, -4, 6 };
    const p2p_vec x = vec(xs, _i ? P2P_F32 : P2P_F64, 5);
    double mean[2];

    p2p_vec_convert(x, (p2p_view){ entries, 5, P2P_F64 });
    p2p_signed_means(p2p_view_of(x), mean);
    ck_assert(mean[0] == 3 && mean[1] == 2.5);
    p2p_vec_fill(x, -2);
    p2p_signed_means(p2p_view_of(x), mean);
    ck_assert(mean[0] == 0 && mean[1] == 2);
    p2p_vec_fill(x, 2);
    p2p_signed_means(p2p_view_of(x), mean);
    ck_assert(mean[0] == 2 && mean[1] == 0);
}
END_TEST

/*
 * Sums in the canonical order: term i goes to accumulator i mod 16, and the accumulators are then added pairwise. The
 * kernels must reproduce this result exactly with every instruction set.
 */
static double
canonical(size_t dim, p2p_view x, p2p_view y, double (*term)(double, double))
{
    double a[16] = { 0 };

    for (size_t i = 0; i < dim; i++)
        a[i % 16] += term(p2p_vec_get(x, i), p2p_vec_get(y, i));
    for (size_t half = 8; half > 0; half /= 2)
        for (size_t j = 0; j < half; j++)
            a[j] += a[j + half];
    return a[0];
}

static double
product(double x, double y)
{
    return x * y;
}

static double
magnitude(double x, double y)
{
    (void)y;
    return fabs(x);
}

static double
square_of_difference(double x, double y)
{
    return (x - y) * (x - y);
}

START_TEST(sums_are_canonical)
{
    p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    size_t dim = dims[_i / 2];
    p2p_view x = p2p_view_of(draw(xs, type, dim, 1)), y = p2p_view_of(draw(ys, type, dim, 2));

    ck_assert(p2p_vec_dot(x, y) == canonical(dim, x, y, product));
    ck_assert(p2p_vec_norm1(x) == canonical(dim, x, x, magnitude));
    ck_assert(p2p_vec_norm2(x) == sqrt(canonical(dim, x, x, product)));
    ck_assert(p2p_vec_distance(x, y) == sqrt(canonical(dim, x, y, square_of_difference)));
}
END_TEST

/* Returns a x + b y, rounded to `type` after each operation. `volatile` prevents a fused multiply-add. */
static double
rounded(p2p_dtype type, double a, double x, double b, double y)
{
    volatile float fx = (float)a * (float)x, fy = (float)b * (float)y;
    volatile double dx = a * x, dy = b * y;

    return type == P2P_F32 ? (double)(fx + fy) : dx + dy;
}

START_TEST(elementwise_results_are_exact)
{
    p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    size_t dim = dims[_i / 2];
    double a = 0.3, b = -1.7;
    p2p_view x = p2p_view_of(draw(xs, type, dim, 1)), y = p2p_view_of(draw(ys, type, dim, 2));
    p2p_vec z = vec(zs, type, dim);

    p2p_vec_combine(z, a, x, b, y);
    for (size_t i = 0; i < dim; i++)
        ck_assert(p2p_vec_get(p2p_view_of(z), i) == rounded(type, a, p2p_vec_get(x, i), b, p2p_vec_get(y, i)));
    p2p_vec_sub(z, x, y);
    for (size_t i = 0; i < dim; i++)
        ck_assert(p2p_vec_get(p2p_view_of(z), i) == rounded(type, 1, p2p_vec_get(x, i), -1, p2p_vec_get(y, i)));
    p2p_vec_copy(z, y);
    p2p_vec_axpy(z, a, x);
    for (size_t i = 0; i < dim; i++)
        ck_assert(p2p_vec_get(p2p_view_of(z), i) == rounded(type, a, p2p_vec_get(x, i), 1, p2p_vec_get(y, i)));
    p2p_vec_copy(z, y);
    p2p_vec_axpby(z, a, x, b);
    for (size_t i = 0; i < dim; i++)
        ck_assert(p2p_vec_get(p2p_view_of(z), i) == rounded(type, a, p2p_vec_get(x, i), b, p2p_vec_get(y, i)));
    p2p_vec_scale(z, a);
    p2p_vec_axpby(z, 1, p2p_view_of(z), 1);
    for (size_t i = 0; i < dim; i++)
        ck_assert(p2p_vec_get(p2p_view_of(z), i) ==
                  2 * rounded(type, a, rounded(type, a, p2p_vec_get(x, i), b, p2p_vec_get(y, i)), 0, 0));
}
END_TEST

START_TEST(every_entry_is_read)
{
    p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    size_t dim = dims[_i / 2];
    p2p_vec x = vec(xs, type, dim);

    p2p_vec_zero(x);
    for (size_t i = 0; i < dim; i++) {
        p2p_vec_set(x, i, i % 2 ? -2.5 : 2.5);
        ck_assert(p2p_vec_norminf(p2p_view_of(x)) == 2.5);
        p2p_vec_set(x, i, 0);
        p2p_vec_set(x, i, i % 2 ? NAN : INFINITY);
        ck_assert_uint_eq(p2p_vec_first_nonfinite(p2p_view_of(x)), i);
        p2p_vec_set(x, i, 0);
    }
}
END_TEST

START_TEST(norms_of_extreme_vectors_do_not_overflow)
{
    static const double sizes[] = { 1e-300, 1e-170, 1e170, 1e300 };
    p2p_vec x = vec(xs, P2P_F64, 100);

    p2p_vec_fill(x, sizes[_i]);
    ck_assert_double_eq_tol(p2p_vec_norm2(p2p_view_of(x)) / sizes[_i], 10, 1e-12);
}
END_TEST

START_TEST(the_first_nonfinite_entry_is_found)
{
    static const size_t places[] = { 0, 17, 511, 999 };
    p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    p2p_vec x = draw(xs, type, MAX, 1);

    ck_assert_uint_eq(p2p_vec_first_nonfinite(p2p_view_of(x)), MAX);
    p2p_vec_set(x, 999, INFINITY);
    p2p_vec_set(x, places[_i / 2], _i % 3 ? NAN : -INFINITY);
    ck_assert_uint_eq(p2p_vec_first_nonfinite(p2p_view_of(x)), places[_i / 2]);
}
END_TEST

START_TEST(types_convert)
{
    p2p_vec x = draw(xs, P2P_F32, 33, 1), y = vec(ys, P2P_F64, 33);

    p2p_vec_convert(y, p2p_view_of(x));
    for (size_t i = 0; i < 33; i++)
        ck_assert(ys[i] == (double)((float *)xs)[i]);
    y = draw(ys, P2P_F64, 33, 2);
    p2p_vec_convert(x, p2p_view_of(y));
    for (size_t i = 0; i < 33; i++)
        ck_assert(((float *)xs)[i] == (float)ys[i]);
}
END_TEST

START_TEST(operands_that_do_not_match_give_nan)
{
    double in[3] = { 1, 2, 3 }, out[7][2] = { { 0 } };
    const p2p_view good = { in, 2, P2P_F64 }, longer = { in, 3, P2P_F64 }, narrow = { in, 2, P2P_F32 };
    p2p_vec z[7];

    for (size_t i = 0; i < 7; i++)
        z[i] = (p2p_vec){ out[i], 2, P2P_F64 };
    p2p_vec_copy(z[0], longer);
    p2p_vec_axpy(z[1], 1, narrow);
    p2p_vec_axpby(z[2], 1, longer, 1);
    p2p_vec_combine(z[3], 1, good, 1, narrow);
    p2p_vec_combine3(z[4], 1, good, 1, good, 1, longer);
    p2p_vec_sub(z[5], good, longer);
    p2p_vec_convert(z[6], (p2p_view){ in, 1, P2P_F32 });
    for (size_t i = 0; i < 7; i++)
        ck_assert(isnan(out[i][0]) && isnan(out[i][1]));
    ck_assert(isnan(p2p_vec_dot(good, narrow)) && isnan(p2p_vec_distance(good, longer)));
    ck_assert_str_eq(p2p_last_error(), "vectors of 2 f64 and 3 f64: expected one dimension and one type");
}
END_TEST

/*
 * `expected` has the new z for each p2p_formula, in the order of the enum, whose comments give the formulas. Only
 * P2P_MAP_MOMENTS changes w, to b w + (1 - b) x^2 = 7.75. In the second call, x is too short and the other vectors
 * are missing, which gives NaN unless the formula reads only z.
 */
START_TEST(formulas_have_their_values_and_need_their_operands)
{
    static const double expected[] = { 0.5, 6.25, 2.5, 0.375, 1.5, 0.5, 0, -1, -1, 1, -2.25, -6, -2.0 / 3 };
    const p2p_formula formula = (p2p_formula)(_i / 2);
    const p2p_dtype type = _i % 2 ? P2P_F32 : P2P_F64;
    const p2p_vec x = vec(xs, type, 33), w = vec(ys, type, 33), z = vec(zs, type, 33);
    const uint32_t bits[2] = { 0 };

    p2p_vec_fill(x, 3);
    p2p_vec_fill(w, 4);
    p2p_vec_fill(z, -2);
    p2p_map(
        formula, z,
        (p2p_operands){
            .a = 0.5, .b = 0.25, .c = 8, .d = 1, .x = p2p_view_of(x), .y = p2p_view_of(w), .w = w, .bits = bits });
    ck_assert_double_eq_tol(p2p_vec_get(p2p_view_of(z), 32), expected[formula], 1e-7);
    ck_assert_double_eq(p2p_vec_get(p2p_view_of(w), 0), formula == P2P_MAP_MOMENTS ? 7.75 : 4);
    p2p_map(formula, z, (p2p_operands){ .x = { xs, 32, type } });
    ck_assert_int_eq(!isnan(p2p_vec_get(p2p_view_of(z), 0)),
                     formula == P2P_MAP_AT_LEAST || formula == P2P_MAP_SIGN || formula == P2P_MAP_SHIFT);
}
END_TEST

START_TEST(a_ramp_sum_weights_every_entry)
{
    const p2p_view x = p2p_view_of(draw(xs, _i % 2 ? P2P_F32 : P2P_F64, dims[_i / 2], 1));
    double expected = 0;

    for (size_t i = 0; i < x.dim; i++)
        expected += (1 + 0.01 * (double)i) * p2p_vec_get(x, i);
    ck_assert_double_eq_tol(p2pi_ramp_sum(x, 0.01), expected, 1e-10);
}
END_TEST

/* Nodes with other compilers must get the same bits, so the fused kernels may not change the order of any sum. */
START_TEST(column_kernels_round_as_single_products_and_updates)
{
    enum { COLUMNS = 7 };
    const size_t dim = (size_t)_i;
    const p2p_vec columns = vec(draw(xs, P2P_F64, COLUMNS * dim, 1).data, P2P_F64, dim);
    const p2p_vec y = draw(ys, P2P_F64, dim, 2), z = draw(zs, P2P_F64, dim, 2);
    double products[COLUMNS];

    p2pi_column_products(columns, COLUMNS, y, products);
    for (size_t j = 0; j < COLUMNS; j++) {
        const p2p_view column = { xs + j * dim, dim, P2P_F64 };

        ck_assert(products[j] == p2p_vec_dot(column, p2p_view_of(y)));
        p2p_vec_axpy(z, products[j], column);
    }
    p2pi_add_columns(y, products, columns, COLUMNS);
    ck_assert_mem_eq(ys, zs, dim * sizeof *ys);
}
END_TEST

START_TEST(a_fused_update_rounds_as_its_parts_and_obeys_its_mask)
{
    const size_t dim = dims[_i / 2];
    const p2p_vec x = draw(xs, P2P_F64, dim, 1), y = draw(ys, P2P_F64, dim, 2), z = draw(zs, P2P_F64, dim, 2);
    double mask[MAX];

    for (size_t i = 0; i < dim; i++) {
        mask[i] = _i % 2 == 0 || i % 3 > 0;
        zs[i] += mask[i] != 0 ? 0.3 * xs[i] : 0;
    }
    ck_assert(p2pi_add_and_multiply(y, 0.3, _i % 2 ? mask : NULL, x, x) ==
              p2p_vec_dot(p2p_view_of(x), p2p_view_of(z)));
    ck_assert_mem_eq(ys, zs, dim * sizeof *ys);
}
END_TEST

static void
assert_same(double a, double b)
{
    if (a != b && !(isnan(a) && isnan(b)))
        ck_abort_msg("%a differs from %a", a, b);
}

START_TEST(inline_functions_agree_with_libm)
{
    static const double values[] = { 0, 1, -1.7, DBL_TRUE_MIN, DBL_MIN, -DBL_MAX, INFINITY, -INFINITY, NAN };
    const size_t count = sizeof values / sizeof *values;

    for (size_t i = 0; i < count; i++) {
        const double x = values[i];

        for (size_t j = 0; j < count; j++) {
            assert_same(p2pi_fmin(x, values[j]), fmin(x, values[j]));
            assert_same(p2pi_fmax(x, values[j]), fmax(x, values[j]));
        }
        for (int exponent = -1100; exponent <= 1100; exponent++)
            assert_same(p2pi_ldexp(x, exponent), ldexp(x, exponent));
        if (isnormal(x))
            assert_same(ldexp((double)p2pi_significand(x), p2pi_ilogb(x) - P2PI_FRACTION_BITS), fabs(x));
    }
}
END_TEST

/* A preconditioner stores each scale as a fixed-point binary logarithm, which is rounded to the nearest integer. */
START_TEST(tabulated_scales_agree_with_libm)
{
    for (int scale = -P2PI_SCALE_MAX; scale <= P2PI_SCALE_MAX; scale++) {
        const double exact = exp2(scale / (double)P2PI_SCALES_PER_OCTAVE);

        ck_assert_double_eq_tol(p2pi_scale_value((p2pi_scale)scale) / exact, 1, 2 * DBL_EPSILON);
        ck_assert_int_eq(p2pi_scale_of(exp2((scale - 0.499999) / P2PI_SCALES_PER_OCTAVE)), scale);
        ck_assert_int_eq(p2pi_scale_of(exp2((scale + 0.499999) / P2PI_SCALES_PER_OCTAVE)), scale);
    }
    ck_assert_int_eq(p2pi_scale_of(0), -P2PI_SCALE_MAX);
    ck_assert_int_eq(p2pi_scale_of(INFINITY), P2PI_SCALE_MAX);
}
END_TEST

Suite *
vector_suite(void)
{
    Suite *suite = suite_create("vector");
    TCase *tc = tcase_create("kernels");

    tcase_add_loop_test(tc, elementwise_kernels, 0, 14);
    tcase_add_loop_test(tc, reductions, 0, 14);
    tcase_add_loop_test(tc, each_sign_has_its_mean, 0, 2);
    tcase_add_loop_test(tc, sums_are_canonical, 0, 14);
    tcase_add_loop_test(tc, elementwise_results_are_exact, 0, 14);
    tcase_add_loop_test(tc, every_entry_is_read, 0, 14);
    tcase_add_loop_test(tc, norms_of_extreme_vectors_do_not_overflow, 0, 4);
    tcase_add_loop_test(tc, the_first_nonfinite_entry_is_found, 0, 8);
    tcase_add_loop_test(tc, formulas_have_their_values_and_need_their_operands, 0, 2 * (P2P_MAP_QUOTIENT + 1));
    tcase_add_loop_test(tc, a_ramp_sum_weights_every_entry, 0, 14);
    tcase_add_loop_test(tc, column_kernels_round_as_single_products_and_updates, 1, 50);
    tcase_add_loop_test(tc, a_fused_update_rounds_as_its_parts_and_obeys_its_mask, 0, 14);
    tcase_add_test(tc, inline_functions_agree_with_libm);
    tcase_add_test(tc, tabulated_scales_agree_with_libm);
    tcase_add_test(tc, types_convert);
    tcase_add_test(tc, operands_that_do_not_match_give_nan);
    suite_add_tcase(suite, tc);
    return suite;
}
