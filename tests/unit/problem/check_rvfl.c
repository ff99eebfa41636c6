/*
 * Tests random vector functional link (RVFL) networks. Their hidden layer is random and fixed, and only the readout
 * (the linear output layer) is trained. A node's initial point is the best readout for its own rows.
 */
#include "runner.h"

#include <p2popt/internal/all.h>
#include <stdlib.h>

enum { ROWS = 1600, FEATURES = 12, CLASSES = 6, NODES = 8, HIDDEN = 200, DIM = CLASSES * HIDDEN };

/* Returns one Gaussian cluster for each of the six classes. */
static p2p_data *
clouds(void)
{
    static double a[ROWS * FEATURES], labels[ROWS];
    double centre[CLASSES * FEATURES];
    p2p_random r = p2p_random_open(3, 0, 0, P2P_STREAM_DATA);
    p2p_data *data;

    p2p_random_uniform(&r, CLASSES * FEATURES, centre);
    p2p_random_normal(&r, ROWS * FEATURES, a);
    for (size_t j = 0; j < ROWS; j++) {
        labels[j] = (double)(j % CLASSES);
        for (size_t k = 0; k < FEATURES; k++)
            a[j * FEATURES + k] = centre[j % CLASSES * FEATURES + k] + 0.28 * a[j * FEATURES + k];
    }
    ck_ok(p2p_data_from_dense(&data, ROWS, FEATURES, a, labels));
    return data;
}

static double
accuracy(p2p_problem *test, const double *w)
{
    double share;

    ck_ok(p2p_problem_accuracy(test, (p2p_view){ w, DIM, P2P_F64 }, &share));
    return share;
}

/* Compresses each node's readout with `spec`, and returns the test accuracy of their mean. */
static double
averaged(p2p_problem *test, double (*w)[DIM], const char *spec)
{
    const p2p_vector_shape shape = { DIM, P2P_F64, NODES };
    static uint8_t message[16 * DIM];
    double mean[DIM] = { 0 }, got[DIM];
    p2p_compressor *c;
    size_t len;

    ck_ok(p2p_compressor_new(&c, spec, &shape));
    ck_assert_uint_le(p2p_compressor_bound(c), sizeof message);
    for (uint32_t i = 0; i < NODES; i++) {
        const p2p_message_context env = { .seed = 9, .node = i, .scale = 1 };

        ck_ok(p2p_compressor_encode(c, (p2p_view){ w[i], DIM, P2P_F64 }, &env, message, sizeof message, &len));
        ck_ok(p2p_compressor_decode(c, &env, message, len, (p2p_vec){ got, DIM, P2P_F64 }));
        for (size_t k = 0; k < DIM; k++)
            mean[k] += got[k] / NODES;
    }
    p2p_compressor_destroy(&c);
    return accuracy(test, mean);
}

/*
 * Each node starts at the optimum of its own shard. Their mean must be more accurate on held-out rows, by an
 * empirical 2 points, and still be better when compressed to half the size.
 */
START_TEST(averages_know_more_than_nodes)
{
    static const char rule[] = "shuffled:validation=80%", problem[] = "rvfl:hidden=200,lambda=50";
    static double w[NODES][DIM], g[DIM];
    p2p_data *all = clouds(), *parts[NODES], *held_out;
    p2p_problem *test;
    double local = 0, exact, hdc2, hdc6;

    ck_ok(p2p_data_split(all, rule, NODES, parts));
    ck_ok(p2p_data_validation(all, rule, NODES, &held_out));
    ck_ok(p2p_problem_new_builtin(&test, problem, held_out, P2P_F64, 0, 1, 7));
    for (size_t i = 0; i < NODES; i++) {
        p2p_problem *own;

        ck_ok(p2p_problem_new_builtin(&own, problem, parts[i], P2P_F64, i, NODES, 7));
        ck_ok(p2p_problem_start(own, (p2p_vec){ w[i], DIM, P2P_F64 }));
        ck_ok(p2p_problem_grad(own, (p2p_view){ w[i], DIM, P2P_F64 }, NULL, 0, (p2p_vec){ g, DIM, P2P_F64 }));
        ck_assert_double_lt(p2p_vec_norm2((p2p_view){ g, DIM, P2P_F64 }), 1e-12);
        local += accuracy(test, w[i]) / NODES;
        p2p_problem_destroy(&own);
    }
    exact = averaged(test, w, "identity");
    hdc2 = averaged(test, w, "hdc:rows=6,ratio=2");
    hdc6 = averaged(test, w, "hdc:rows=6,ratio=6");
    ck_assert_double_gt(exact, local + 0.02);
    ck_assert_double_gt(hdc2, local);
    ck_assert_double_ge(exact, hdc6);
    p2p_problem_destroy(&test);
    p2p_data_destroy(&held_out);
    for (size_t i = 0; i < NODES; i++)
        p2p_data_destroy(&parts[i]);
    p2p_data_destroy(&all);
}
END_TEST

/* The readout must not change if a feature is scaled and shifted, or if a constant feature gets another value. */
START_TEST(features_are_scaled_by_their_range)
{
    const double labels[] = { 0, 1, 0, 1, 1 };
    double a[][2] = { { 1, 5 }, { 3, 5 }, { 2, 5 }, { 0, 5 }, { 4, 5 } }, w[2][40];

    for (int i = 0; i < 2; i++) {
        p2p_data *data;
        p2p_problem *problem;

        ck_ok(p2p_data_from_dense(&data, 5, 2, a[0], labels));
        ck_ok(p2p_problem_new_builtin(&problem, "rvfl:hidden=20,lambda=1", data, P2P_F64, 0, 1, 7));
        ck_ok(p2p_problem_start(problem, (p2p_vec){ w[i], 40, P2P_F64 }));
        p2p_problem_destroy(&problem);
        p2p_data_destroy(&data);
        for (size_t j = 0; j < 5; j++) {
            a[j][0] = 8 * a[j][0] - 16;
            a[j][1] = -7;
        }
    }
    ck_assert_mem_eq(w[0], w[1], sizeof w[0]);
}
END_TEST

/*
 * A shard is scaled by the range of all rows, counting omitted sparse entries as 0. The readout must therefore be the
 * same whether the shard is split from an array, split from the whole file, or read on its own.
 */
START_TEST(shards_of_a_file_have_the_range_of_all)
{
    const double labels[] = { 0, 1, 0, 1 }, a[] = { 2, 0, 4, 3, 6, 1, 8, 0 };
    const p2p_shard last = { .size = sizeof(p2p_shard), .nodes = 2, .rank = 1, .rule = NULL };
    p2p_data *whole, *parts[2], *set[3];
    p2p_problem *problem;
    double w[3][40];

    write_text("x.svm", "0 1:2\n1 1:4 2:3\n0 1:6 2:1\n1 1:8\n");
    ck_ok(p2p_data_from_dense(&whole, 4, 2, a, labels));
    for (int i = 0; i < 2; i++) {
        ck_ok(p2p_data_split(whole, NULL, 2, parts));
        set[i] = parts[1];
        p2p_data_destroy(&parts[0]);
        p2p_data_destroy(&whole);
        ck_ok(p2p_data_read(&whole, "x.svm", NULL));
    }
    ck_ok(p2p_data_read(&set[2], "x.svm", &last));
    for (int i = 0; i < 3; i++) {
        ck_ok(p2p_problem_new_builtin(&problem, "rvfl:hidden=20,lambda=1", set[i], P2P_F64, 1, 2, 7));
        ck_ok(p2p_problem_start(problem, (p2p_vec){ w[i], 40, P2P_F64 }));
        p2p_problem_destroy(&problem);
        ck_assert_mem_eq(w[i], w[0], sizeof w[0]);
    }
    p2p_data_destroy(&whole);
    for (int i = 0; i < 3; i++)
        p2p_data_destroy(&set[i]);
}
END_TEST

static void
readout_of(const char *spec, p2p_data *data, double w[40])
{
    p2p_problem *problem;

    ck_ok(p2p_problem_new_builtin(&problem, spec, data, P2P_F64, 0, 1, 7));
    ck_ok(p2p_problem_start(problem, (p2p_vec){ w, 40, P2P_F64 }));
    p2p_problem_destroy(&problem);
}

/*
 * rvfl must choose lambda by cross-validation, instead of taking the default of a regression (0 for a table, and 1e-3
 * for other data). Four rows are too few for that, so it falls back to lambda = 1.
 */
START_TEST(a_node_chooses_lambda_itself)
{
    const char *path = _i ? "x.csv" : "x.svm";
    double chosen[40], given[40];
    p2p_data *data;

    write_text(path, _i ? "a,y\n2,0\n4,1\n6,0\n8,1\n" : "0 1:2\n1 1:4\n0 1:6\n1 1:8\n");
    ck_ok(p2p_data_read(&data, path, NULL));
    readout_of("rvfl:hidden=20", data, chosen);
    readout_of("rvfl:hidden=20,lambda=1", data, given);
    ck_assert_mem_eq(chosen, given, sizeof given);
    p2p_data_destroy(&data);
}
END_TEST

Suite *
rvfl_suite(void)
{
    Suite *suite = suite_create("rvfl");
    TCase *tc = tcase_create("rvfl"), *files = tcase_create("files");

    tcase_add_test(tc, averages_know_more_than_nodes);
    tcase_add_test(tc, features_are_scaled_by_their_range);
    tcase_add_test(files, shards_of_a_file_have_the_range_of_all);
    tcase_add_loop_test(files, a_node_chooses_lambda_itself, 0, 2);
    tcase_add_checked_fixture(files, enter_folder, leave_folder);
    suite_add_tcase(suite, tc);
    suite_add_tcase(suite, files);
    return suite;
}
