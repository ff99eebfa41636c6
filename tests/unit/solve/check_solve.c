/* The solver reproduces the known optima, pooled and over shards, and says when there is none. */
#include "runner.h"
#include "tables/solve/objective_state.h"

#include <math.h>
#include <p2popt/internal/array.h>
#include <p2popt/internal/data_details.h>
#include <p2popt/internal/objective_details.h>
#include <p2popt/internal/statistics.h>
#include <stdio.h>
#include <stdlib.h>

enum { OPTIMA = 7 };

/* A row of share/optima/optima.csv. */
typedef struct {
    char name[32], tag[16];
    double lambda, value, norm;
} known;

static known
read_known(int row)
{
    char path[256], line[512];
    known k;
    FILE *f;

    ck_ok(p2p_data_locate(path, sizeof path, "optima/optima.csv"));
    ck_assert_ptr_nonnull(f = fopen(path, "r"));
    for (int i = 0; i <= row + 1; i++)
        ck_assert_ptr_nonnull(fgets(line, sizeof line, f));
    fclose(f);
    ck_assert_int_eq(
        sscanf(line, "%31[^,],%*[^,],%*[^,],%15[^,],%lf,%lf,%lf", k.name, k.tag, &k.lambda, &k.value, &k.norm), 5);
    return k;
}

static p2p_objective *
open_objective(const char *path, const char *rule, const char *spec, size_t nodes)
{
    p2p_data *whole = NULL;
    p2p_objective *f;

    if (path != NULL)
        ck_ok(p2p_data_read(&whole, path, NULL));
    ck_ok(p2p_objective_new(&f, spec, whole, rule, nodes, 1));
    p2p_data_destroy(&whole);
    return f;
}

static p2p_solver_result
solve(p2p_objective *f, const p2p_solver_config *config, double *x)
{
    p2p_solver_result result = { .size = sizeof result };

    ck_ok(p2p_objective_solve(f, config, x, &result));
    return result;
}

static void
spec_of(const known *k, const char *more, char *spec, size_t cap)
{
    snprintf(spec, cap, "%s:lambda=%.17g%s", strcmp(k->name, "digits") == 0 ? "softmax" : "logistic", k->lambda,
             more);
}

START_TEST(known_optima_are_reproduced)
{
    const known k = read_known(_i);
    char spec[128], data[64], relative[128], path[256];
    p2p_array expected;
    double *x, value;
    p2p_objective *f;

    spec_of(&k, "", spec, sizeof spec);
    snprintf(data, sizeof data, "sample:%s", k.name);
    snprintf(relative, sizeof relative, "optima/%s_%s.npy", k.name, k.tag);
    ck_ok(p2p_data_locate(path, sizeof path, relative));
    ck_ok(p2p_array_read(&expected, path));
    f = open_objective(data, NULL, spec, 1);
    ck_assert_uint_eq(expected.rows * expected.cols, f->mean.dim);
    x = calloc(f->mean.dim, sizeof *x);
    value = solve(f, NULL, x).value;
    ck_assert_msg(relative_error(f->mean.dim, x, expected.data) < 1e-10, "%s: %g", relative,
                  relative_error(f->mean.dim, x, expected.data));
    ck_assert_msg(fabs(value - k.value) < 1e-14, "%s: %.17g, expected %.17g", relative, value, k.value);
    free(x);
    p2p_array_clear(&expected);
    p2p_objective_destroy(&f);
}
END_TEST

/* Uneven shards weighted by samples have the pooled optimum. */
START_TEST(shards_by_samples_have_the_pooled_optimum)
{
    const known k = read_known(2 * _i); /* heart and breast-cancer, 1/N */
    char spec[128], data[64];
    double x[64] = { 0 }, value;
    p2p_objective *f;

    spec_of(&k, ",weights=samples", spec, sizeof spec);
    snprintf(data, sizeof data, "sample:%s", k.name);
    f = open_objective(data, "dirichlet:alpha=1", spec, 8);
    value = solve(f, NULL, x).value;
    ck_assert_double_eq_tol(value, k.value, 1e-14);
    p2p_objective_destroy(&f);
}
END_TEST

/* Equal weights for shards of unequal size move the optimum away from the pooled one. The value is a recorded one. */
START_TEST(shards_by_nodes_have_their_own_optimum)
{
    p2p_objective *f = open_objective("sample:breast-cancer", "contiguous", "logistic:lambda=1e-3", 8);
    double x[64] = { 0 }, value;

    value = solve(f, NULL, x).value;
    ck_assert_double_eq_tol(value, 0.1272366798036476, 1e-14);
    p2p_objective_destroy(&f);
}
END_TEST

/* With 5000 variables, the solver uses conjugate gradients instead of a Cholesky factorisation. */
START_TEST(large_problems_are_solved)
{
    p2p_objective *f = open_objective(NULL, NULL, "quadratic:dim=5000,L=1000", 3);
    double *x = calloc(f->mean.dim, sizeof *x);

    ck_assert_double_lt(solve(f, NULL, x).gradient_norm, 1e-10);
    free(x);
    p2p_objective_destroy(&f);
}
END_TEST

/*
 * Checks the optimality conditions of an L1 penalty, where g is the gradient of the smooth part: |g_k| <= weight, and
 * g_k = -weight * sign(x_k) unless x_k = 0. The intercept is not penalised, so its weight is 0.
 */
START_TEST(one_norms_have_their_subgradient)
{
    static const struct {
        const char *spec;
        double weight;
        size_t features;
    } rows[] = { { "lasso:lambda=0.05", 0.05, 13 },
                 { "lasso:lambda=0.02,intercept=yes", 0.02, 13 },
                 { "elastic-net:l1=0.05,l2=0.1", 0.05, 13 },
                 { "lasso:lambda=5", 5, 13 } };
    const double weight = rows[_i].weight;
    p2p_objective *f = open_objective("sample:heart", NULL, rows[_i].spec, 4);
    double x[64] = { 0 }, g[64], work[64], value, smooth, residual, norm = 0;

    value = solve(f, NULL, x).value;
    ck_ok(p2pi_mean_residual(&f->mean, x, &residual, g, work));
    ck_assert_double_lt(residual, 1e-12);
    for (size_t k = 0; k < f->mean.dim; k++) {
        const double free = k < rows[_i].features ? weight : 0;

        ck_assert_double_le(fabs(g[k]), free + 1e-9);
        if (x[k] != 0)
            ck_assert_double_le(fabs(g[k] + copysign(free, x[k])), 1e-9);
        norm += free * fabs(x[k]);
    }
    ck_ok(p2pi_mean_evaluate(&f->mean, x, &smooth, NULL, NULL));
    ck_assert_double_le(fabs(value - smooth - norm), 1e-14);
    p2p_objective_destroy(&f);
}
END_TEST

/* The cases include losses without a second derivative, a non-convex regulariser, and no regulariser at all. */
START_TEST(every_problem_has_its_stationary_point)
{
    static const char *const specs[] = { "least-squares:intercept=yes",
                                         "ridge",
                                         "huber:delta=0.3",
                                         "logistic:lambda=0",
                                         "logistic-nc",
                                         "svm:gamma=0.05",
                                         "svm:lambda=0",
                                         "softmax:lambda=0",
                                         "softmax" };
    p2p_objective *f = open_objective("sample:heart", NULL, specs[_i], 4);
    double x[64] = { 0 };

    ck_assert_msg(solve(f, NULL, x).gradient_norm < 1e-8, "%s", specs[_i]);
    p2p_objective_destroy(&f);
}
END_TEST

START_TEST(separable_data_have_no_minimum)
{
    const double a[4] = { 1, 2, -1, -2 }, labels[4] = { 1, 1, -1, -1 };
    p2p_data *data;
    p2p_objective *f;
    p2p_solver_result result = { .size = sizeof result };
    double x = 0;

    ck_ok(p2p_data_from_dense(&data, 4, 1, a, labels));
    ck_ok(p2p_objective_new(&f, "logistic:lambda=0", data, NULL, 1, 1));
    ck_ok(p2p_objective_solve(f, NULL, &x, &result));
    const char *warning = p2p_problem_fit_warning(p2p_objective_problems(f, NULL)[0], (p2p_view){ &x, 1, P2P_F64 },
                                                  &(p2p_fit_facts){ .objective = f });

    ck_assert(warning != NULL && strstr(warning, "the fit does not exist") != NULL);
    p2p_objective_destroy(&f);
    p2p_data_destroy(&data);
}
END_TEST

/* One problem for each algorithm. */
static const struct {
    const char *data, *spec;
} algorithms[] = { { "sample:heart", "logistic" },
                   { "sample:heart", "lasso:lambda=0.01" },
                   { NULL, "quadratic-game" },
                   { NULL, "matrix-game" } };

static p2p_status
cancel(void *calls, uint32_t iterations, double residual)
{
    ++*(int *)calls;
    return p2p_fail(P2P_EUSER, "cancelled after %u iterations at %g", (unsigned)iterations, residual);
}

START_TEST(the_callback_can_end_the_solver)
{
    p2p_objective *f = open_objective(algorithms[_i].data, NULL, algorithms[_i].spec, 2);
    double *x = calloc(p2p_objective_dim(f), sizeof *x);
    int calls = 0;
    const p2p_solver_config config = { .size = sizeof config, .on_progress = cancel, .user = &calls };

    ck_fails(p2p_objective_solve(f, &config, x, NULL), P2P_EUSER, "cancelled after");
    ck_assert_int_eq(calls, 1);
    ck_assert_double_lt(solve(f, NULL, x).residual, 1e-8);
    free(x);
    p2p_objective_destroy(&f);
}
END_TEST

START_TEST(a_limit_is_no_failure)
{
    p2p_objective *f = open_objective("sample:heart", NULL, "logistic", 2);
    p2p_solver_config config = { .size = sizeof config, .iterations = 1 };
    double x[64] = { 0 };
    const p2p_solver_result first = solve(f, &config, x);

    ck_assert(first.iterations == 1 && !first.converged);
    config = (p2p_solver_config){ .size = sizeof config, .tolerance = first.residual / 2 };
    ck_assert(solve(f, &config, x).converged);
    config.tolerance = -1;
    ck_fails(p2p_objective_solve(f, &config, x, NULL), P2P_EINVAL, "tolerance -1");
    p2p_objective_destroy(&f);
}
END_TEST

START_TEST(an_excluded_node_leaves_the_mean)
{
    p2p_objective *f = open_objective("sample:heart", NULL, "logistic", 2), *second;
    double x[64] = { 0 }, y[64] = { 0 };
    const double optimum = solve(f, NULL, x).value;
    size_t count;

    ck_ok(p2p_objective_new(&second, "logistic", p2p_objective_shard(f, 1), NULL, 1, 1));
    ck_ok(p2p_objective_set_solution(f, x));
    ck_assert_double_eq(p2p_objective_optimum(f), optimum);
    p2p_objective_exclude(f, 0);
    ck_assert(isnan(p2p_objective_optimum(f)));
    ck_assert_double_eq_tol(solve(f, NULL, x).value, solve(second, NULL, y).value, 1e-14);
    p2p_objective_exclude(f, 1);
    ck_assert(p2p_objective_problems(f, &count)[0] != NULL && count == 0);
    ck_fails(p2p_objective_solve(f, NULL, x, NULL), P2P_ENOTSUP, "no node is left");
    p2p_objective_destroy(&second);
    p2p_objective_destroy(&f);
}
END_TEST

START_TEST(a_node_is_excluded_only_once)
{
    p2p_objective *f = open_objective("sample:heart", NULL, "logistic", 3);
    size_t count;

    p2p_objective_exclude(f, 1);
    p2p_objective_exclude(f, 1);
    p2p_objective_problems(f, &count);
    ck_assert_uint_eq(count, 2);
    p2p_objective_destroy(&f);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("solve");
    TCase *tc = tcase_create("solve");

    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, known_optima_are_reproduced, 0, OPTIMA);
    tcase_add_loop_test(tc, shards_by_samples_have_the_pooled_optimum, 0, 2);
    tcase_add_test(tc, shards_by_nodes_have_their_own_optimum);
    tcase_add_test(tc, large_problems_are_solved);
    tcase_add_loop_test(tc, one_norms_have_their_subgradient, 0, 4);
    tcase_add_loop_test(tc, every_problem_has_its_stationary_point, 0, 9);
    tcase_add_test(tc, separable_data_have_no_minimum);
    tcase_add_loop_test(tc, the_callback_can_end_the_solver, 0, 4);
    tcase_add_test(tc, a_limit_is_no_failure);
    tcase_add_test(tc, an_excluded_node_leaves_the_mean);
    tcase_add_test(tc, a_node_is_excluded_only_once);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
