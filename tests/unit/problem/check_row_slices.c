/* Full gradients on several threads: they are correct, and neither they nor the models depend on the thread count. */
#include "runner.h"

#include "core/base/os/os_process.h"
#include "core/base/thread_pool.h"
#include "core/problem/problems.h"

#include <p2popt/internal/all.h>
#include <stdlib.h>
#include <string.h>

enum { STORED = 32 /* entries per row */, DIM_MAX = 1024, NODES = 2 };

typedef struct {
    const char *spec;
    size_t rows, classes;
    size_t spread; /* columns per stored entry; 1: dense */
    size_t slices;
} sliced_case;

/*
 * A slice is a range of rows that one thread sums. It needs at least 2^18 multiplications, and a row has STORED of
 * them (per class, for softmax). Each row count is just above the minimum for its slices, and does not divide evenly.
 */
static const sliced_case cases[] = {
    { .spec = "logistic:intercept=yes", .rows = 32771, .classes = 2, .spread = 1, .slices = 4 },
    { .spec = "softmax:intercept=yes", .rows = 4683, .classes = 7, .spread = 2, .slices = 4 },
    { .spec = "ridge", .rows = 16387, .classes = 9, .spread = 2, .slices = 2 },
    { .spec = "softmax:intercept=yes", .rows = 6557, .classes = 20, .spread = 1, .slices = 16 },
};
enum { CASES = sizeof cases / sizeof *cases, TRAINED_CASES = 2 };

static p2p_data *
data_of(const sliced_case *c)
{
    double *values = calloc(c->rows * STORED, sizeof *values), *labels = calloc(c->rows, sizeof *labels);
    uint32_t *columns = calloc(c->rows * STORED, sizeof *columns);
    size_t *starts = calloc(c->rows + 1, sizeof *starts);
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    p2p_data *data;

    ck_assert(values != NULL && labels != NULL && columns != NULL && starts != NULL);
    p2p_random_uniform(&random, c->rows * STORED, values);
    for (size_t j = 0; j < c->rows; j++) {
        labels[j] = (double)(j % c->classes);
        starts[j + 1] = starts[j] + STORED;
        for (size_t i = 0; i < STORED; i++)
            columns[starts[j] + i] = (uint32_t)(i * c->spread + j % c->spread);
    }
    if (c->spread == 1)
        ck_ok(p2p_data_from_dense(&data, c->rows, STORED, values, labels));
    else
        ck_ok(p2p_data_from_sparse(&data, c->rows, STORED * c->spread, starts, columns, values, labels));
    free(values);
    free(labels);
    free(columns);
    free(starts);
    return data;
}

/* A minibatch of all rows is not divided, so it serves as the reference. */
START_TEST(slices_add_up_to_the_gradient)
{
    const sliced_case *c = &cases[_i];
    double x[DIM_MAX], undivided[DIM_MAX], serial[DIM_MAX], parallel[DIM_MAX];
    size_t *rows = calloc(c->rows, sizeof *rows);
    p2p_random random = p2p_random_open(2, 0, 0, P2P_STREAM_DATA);
    p2p_data *data = data_of(c);
    p2p_problem *problem;

    ck_ok(p2p_problem_new_builtin(&problem, c->spec, data, P2P_F64, 0, 1, 0));
    ck_assert_uint_eq(problem->slices, c->slices);
    const p2p_view at = { x, problem->dim, P2P_F64 };

    p2p_random_normal(&random, at.dim, x);
    for (size_t j = 0; j < c->rows; j++)
        rows[j] = j;
    ck_ok(p2p_problem_grad(problem, at, rows, c->rows, (p2p_vec){ undivided, at.dim, P2P_F64 }));
    ck_ok(p2p_problem_grad(problem, at, NULL, 0, (p2p_vec){ serial, at.dim, P2P_F64 }));
    for (size_t i = 0; i < at.dim; i++)
        ck_assert_double_eq_tol(serial[i], undivided[i], 1e-11);
    ck_ok(p2pi_thread_pool_new(&problem->thread_pool, 2, 2));
    ck_ok(p2p_problem_grad(problem, at, NULL, 0, (p2p_vec){ parallel, at.dim, P2P_F64 }));
    ck_assert_mem_eq(parallel, serial, at.dim * sizeof *serial);
    p2pi_thread_pool_destroy(&problem->thread_pool);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
    free(rows);
}
END_TEST

/* There are enough rows for two slices, but each slice also needs 16 stored entries for each of the 32000 columns. */
START_TEST(wide_sparse_data_need_no_partial_sums)
{
    p2p_data *data = data_of(&(sliced_case){ .rows = 16387, .classes = 2, .spread = 1000 });
    p2p_problem *problem;

    ck_ok(p2p_problem_new_builtin(&problem, "logistic", data, P2P_F64, 0, 1, 0));
    ck_assert_uint_eq(problem->slices, 1);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

typedef struct {
    p2p_problem *problems[NODES];
    double model[DIM_MAX]; /* in the last report of node 0 */
    bool had_threads;
} sliced_run;

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    *out = p2p_problem_share(((sliced_run *)user)->problems[rank]);
    return P2P_OK;
}

static void
keep_model(void *user, const p2p_report *report)
{
    sliced_run *run = user;

    /* The final report of so short a run may hold the initial point, because no check has vouched for the iterate. */
    if (report->rank != 0 || report->x.data == NULL || report->end != P2P_END_NONE)
        return;
    memcpy(run->model, report->x.data, report->x.dim * sizeof *run->model);
    run->had_threads |= run->problems[0]->thread_pool != NULL;
}

/* The endpoints name different hosts, although the simulator runs both nodes here. Only node 0 has many rows. */
static sliced_run
train(const sliced_case *c, const char *threads)
{
    static const char *const endpoints[NODES] = { "tcp://a.invalid:7000", "tcp://b.invalid:7000" };
    const sliced_case few = { .rows = 200, .classes = c->classes, .spread = c->spread };
    p2p_data *data[NODES] = { data_of(c), data_of(&few) };
    sliced_run run = { 0 };
    p2p_node_config config = { .size = sizeof config, .on_report = keep_model, .user = &run };
    p2p_swarm *swarm;

    ck_ok(p2p_swarm_new(&swarm));
    ck_ok(p2p_swarm_set(swarm, "threads", threads));
    ck_ok(p2p_swarm_set(swarm, "rounds", "7"));
    ck_ok(p2p_swarm_set(swarm, "report-every", "6"));
    ck_ok(p2p_swarm_set(swarm, "tolerance", "1e-9"));
    for (size_t rank = 0; rank < NODES; rank++) {
        ck_ok(p2p_swarm_add(swarm, endpoints[rank], NULL));
        ck_ok(p2p_problem_new_builtin(&run.problems[rank], c->spec, data[rank], P2P_F64, rank, NODES, 0));
    }
    config.swarm = swarm;
    ck_ok(p2p_swarm_run(&config, "sim", problem_of, NULL));
    for (size_t rank = 0; rank < NODES; rank++) {
        ck_assert_ptr_null(run.problems[rank]->thread_pool);
        p2p_problem_destroy(&run.problems[rank]);
        p2p_data_destroy(&data[rank]);
    }
    p2p_swarm_destroy(&swarm);
    return run;
}

START_TEST(models_are_identical_with_one_two_and_five_threads)
{
    const sliced_case *c = &cases[_i];
    const sliced_run one = train(c, "1"), two = train(c, "2"), five = train(c, "5");

    ck_assert(!one.had_threads && two.had_threads && five.had_threads);
    ck_assert(one.model[0] != 0);
    ck_assert_mem_eq(two.model, one.model, sizeof one.model);
    ck_assert_mem_eq(five.model, one.model, sizeof one.model);
}
END_TEST

START_TEST(nodes_in_one_process_share_the_cores)
{
    ck_assert(train(&cases[0], "auto").had_threads == (p2pi_os_processors() / NODES > 1));
}
END_TEST

Suite *
row_slices_suite(void)
{
    Suite *suite = suite_create("row_slices");
    TCase *tc = tcase_create("threads");

    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, slices_add_up_to_the_gradient, 0, CASES);
    tcase_add_test(tc, wide_sparse_data_need_no_partial_sums);
    tcase_add_loop_test(tc, models_are_identical_with_one_two_and_five_threads, 0, TRAINED_CASES);
    tcase_add_test(tc, nodes_in_one_process_share_the_cores);
    suite_add_tcase(suite, tc);
    return suite;
}
