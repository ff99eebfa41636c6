/* The optimised products of data rows with vectors must match plain reference loops, in most cases bit for bit. */
#include "core/base/numeric/sum.h"
#include "data_entries.h"

#include <math.h>
#include <stdlib.h>

/* The kernels process vectors in groups. 47 vectors need a group of every width, and two of the widest. */
enum { ROWS = 50, COLS = 60, VECTORS = 47, DIM = (COLS + 1) * VECTORS };

static size_t starts[ROWS + 1];
static uint32_t columns[ROWS * COLS];
static double values[ROWS * COLS], labels[ROWS], x[DIM];
static const p2pi_rows sparse = {
    .rows = ROWS, .cols = COLS, .values = values, .columns = columns, .starts = starts, .ones = 0
};
static const p2pi_pick all = { NULL, 0, ROWS };

/* Row j has j entries, so that the kernels' unrolled loops are tested with every remainder. */
static void
fill_arrays(void)
{
    for (size_t j = 0; j < ROWS; j++) {
        starts[j + 1] = starts[j] + j;
        labels[j] = (double)(j % VECTORS);
        for (size_t i = 0; i < j; i++)
            columns[starts[j] + i] = (uint32_t)(i + j % 11);
    }
    for (size_t i = 0; i < ROWS * COLS; i++)
        values[i] = sin((double)(i * i));
    for (size_t i = 0; i < DIM; i++)
        x[i] = cos((double)(i * i));
}

START_TEST(sparse_products_are_canonical_sums)
{
    double u[ROWS], sum;

    p2pi_rows_times(&sparse, all, x, u);
    for (size_t j = 0; j < ROWS; j++) {
        P2PI_SUM(sum, j, i, values[starts[j] + i] * x[columns[starts[j] + i]]);
        ck_assert_mem_eq(&u[j], &sum, sizeof sum);
    }
}
END_TEST

/* The order of summation is fixed: eight accumulators take the full groups of eight entries, and v[8] the rest. */
START_TEST(dense_products_have_eight_lanes)
{
    const size_t cols = (size_t)_i;
    double u[ROWS];

    p2pi_rows_times(&(p2pi_rows){ .rows = ROWS, .cols = cols, .values = values }, all, x, u);
    for (size_t j = 0; j < ROWS; j++) {
        double v[9] = { 0 };

        for (size_t i = 0; i < cols; i++)
            v[i < cols / 8 * 8 ? i % 8 : 8] += values[j * cols + i] * x[i];
        ck_assert(u[j] == (((v[0] + v[4]) + (v[2] + v[6])) + ((v[1] + v[5]) + (v[3] + v[7]))) + v[8]);
    }
}
END_TEST

START_TEST(interleaved_vectors_give_the_same_bits)
{
    double u[VECTORS * ROWS], sums[COLS * VECTORS] = { 0 };

    p2pi_rows_times_many(&sparse, all, VECTORS, x, u, ROWS);
    p2pi_rows_add_many(&sparse, all, VECTORS, u, ROWS, sums);
    for (size_t c = 0; c < VECTORS; c++) {
        double vector[COLS], products[ROWS], sum[COLS] = { 0 };

        for (size_t k = 0; k < COLS; k++)
            vector[k] = x[k * VECTORS + c];
        p2pi_rows_times(&sparse, all, vector, products);
        ck_assert_mem_eq(products, u + c * ROWS, sizeof products);
        p2pi_rows_add(&sparse, all, products, sum);
        for (size_t k = 0; k < COLS; k++)
            ck_assert(sum[k] == sums[k * VECTORS + c]);
    }
}
END_TEST

/* The pass over all rows interleaves the classes. A pass over one row does not. */
START_TEST(softmax_is_the_mean_over_its_rows)
{
    const p2p_view at = { x, DIM, P2P_F64 };
    double whole[DIM], one[DIM], value, of_row;
    p2p_problem *problem;
    p2p_data *data;

    ck_ok(p2p_data_from_sparse(&data, ROWS, COLS, starts, columns, values, labels));
    ck_ok(p2p_problem_new_builtin(&problem, "softmax:intercept=yes", data, P2P_F64, 0, 1, 0));
    for (int pass = 0; pass < 2; pass++)
        ck_ok(p2p_problem_grad(problem, at, NULL, 0, (p2p_vec){ whole, DIM, P2P_F64 }));
    ck_ok(p2p_problem_value(problem, at, NULL, 0, &value));
    for (size_t j = 0; j < ROWS; j++) {
        ck_ok(p2p_problem_grad(problem, at, &j, 1, (p2p_vec){ one, DIM, P2P_F64 }));
        ck_ok(p2p_problem_value(problem, at, &j, 1, &of_row));
        value -= of_row / ROWS;
        for (size_t i = 0; i < DIM; i++)
            whole[i] -= one[i] / ROWS;
    }
    ck_assert_double_le(fabs(value), 1e-13);
    ck_assert_double_le(p2p_vec_norm2((p2p_view){ whole, DIM, P2P_F64 }), 1e-13);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

/* Only the lower triangle of such a Hessian is computed from the rows. */
START_TEST(wide_hessians_agree_with_their_products)
{
    enum { WIDE = 150, FEW = 3 };
    static const char *const specs[] = { "ridge:intercept=yes", "softmax:intercept=yes", "rvfl:hidden=150" };
    double product[DIM], *h;
    p2p_problem *problem;
    p2p_data *data;

    ck_ok(p2p_data_from_dense(&data, FEW, WIDE, values, labels));
    ck_ok(p2p_problem_new_builtin(&problem, specs[_i], data, P2P_F64, 0, 1, 0));
    const size_t dim = p2p_problem_dim(problem);
    const p2p_view at = { x, dim, P2P_F64 };

    ck_assert_ptr_nonnull(h = calloc(dim * dim, sizeof *h));
    ck_ok(p2p_problem_hessian(problem, at, h));
    ck_ok(p2p_problem_hvp(problem, at, at, (p2p_vec){ product, dim, P2P_F64 }));
    for (size_t i = 0; i < dim; i++)
        ck_assert_double_eq_tol(p2p_vec_dot((p2p_view){ h + i * dim, dim, P2P_F64 }, at), product[i], 1e-10);
    free(h);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

Suite *
row_products_suite(void)
{
    Suite *suite = suite_create("row_products");
    TCase *tc = tcase_create("products");

    tcase_add_checked_fixture(tc, fill_arrays, NULL);
    tcase_add_test(tc, sparse_products_are_canonical_sums);
    tcase_add_loop_test(tc, dense_products_have_eight_lanes, 1, 26);
    tcase_add_test(tc, interleaved_vectors_give_the_same_bits);
    tcase_add_test(tc, softmax_is_the_mean_over_its_rows);
    tcase_add_loop_test(tc, wide_hessians_agree_with_their_products, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
