/* A model predicts like its problem, also after it was written and read. Damaged files are refused. */
#include "runner.h"

#include <math.h>
#include <p2popt/internal/model_details.h>
#include <p2popt/internal/problem_details.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

static const char *const classifiers[] = { "logistic:intercept=yes", "svm", "softmax", "mlp", "rvfl" };

static p2p_data *rows;
static p2p_problem *problem;
static double *x;

static void
open_problem(const char *spec)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_INIT);

    ck_ok(p2p_data_read(&rows, "sample:heart", NULL));
    ck_ok(p2p_problem_new_builtin(&problem, spec, rows, P2P_F64, 0, 1, 1));
    x = calloc(p2p_problem_dim(problem), sizeof *x);
    p2p_random_normal(&random, p2p_problem_dim(problem), x);
}

static void
close_problem(void)
{
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&rows);
    free(x);
    x = NULL;
}

static p2p_model *
written_and_read(const p2p_model *model)
{
    p2p_model *again;

    ck_ok(p2p_model_write(model, "m.json"));
    ck_ok(p2p_model_read(&again, "m.json"));
    return again;
}

START_TEST(a_model_predicts_like_its_problem)
{
    p2p_model *made, *read;
    p2p_prediction *a, *b;
    double accuracy;

    open_problem(classifiers[_i]);
    ck_ok(p2p_problem_accuracy(problem, (p2p_view){ x, p2p_problem_dim(problem), P2P_F64 }, &accuracy));
    ck_ok(p2p_model_new(&made, problem, x));
    read = written_and_read(made);
    ck_ok(p2p_model_predict(made, rows, &a));
    ck_ok(p2p_model_predict(read, rows, &b));
    ck_assert_double_eq_tol(a->accuracy, accuracy, 1e-12);
    ck_assert_mem_eq(a->scores, b->scores, a->rows * a->score_count * sizeof *a->scores);
    p2p_prediction_destroy(&a);
    p2p_prediction_destroy(&b);
    p2p_model_destroy(&made);
    p2p_model_destroy(&read);
}
END_TEST

START_TEST(the_file_records_the_run)
{
    p2p_absence absence = { .rank = 2, .from = 5, .until = P2P_STILL_ABSENT };
    const p2p_training training = { .size = sizeof training,
                                    .nodes = 3,
                                    .absences = &absence,
                                    .absence_count = 1,
                                    .missing = &absence.rank,
                                    .missing_count = 1,
                                    .tolerance = 1e-9,
                                    .outcome = P2P_NOT_CONVERGED };
    p2p_model *made, *read;

    open_problem("ridge");
    ck_ok(p2p_model_of_run(&made, problem, x, &training));
    read = written_and_read(made);
    ck_assert_int_eq(p2p_model_describe(read)->outcome, P2P_NOT_CONVERGED);
    ck_assert_uint_eq(p2p_model_describe(read)->failed_sites, 1);
    ck_assert_str_eq(p2p_model_describe(read)->feature_names[12], "x13");
    p2p_model_destroy(&made);
    p2p_model_destroy(&read);
    absence.rank = 3;
    ck_fails(p2p_model_of_run(&made, problem, x, &training), P2P_EINVAL, "node 3: expected a rank below 3");
    ck_assert_ptr_null(made);
}
END_TEST

/* Coefficients can reveal facts about the rows. */
START_TEST(the_files_follow_the_umask)
{
    const mode_t before = umask(077);
    struct stat about;
    p2p_model *model;

    open_problem("mlp");
    ck_ok(p2p_model_new(&model, problem, x));
    ck_ok(p2p_model_write(model, "m.json"));
    umask(before);
    ck_assert(stat("m.json", &about) == 0 && (about.st_mode & 0777) == 0600);
    ck_assert(stat("m.npz", &about) == 0 && (about.st_mode & 0777) == 0600);
    p2p_model_destroy(&model);
}
END_TEST

START_TEST(a_model_without_a_problem_predicts_nothing)
{
    p2p_model *model, *read;
    p2p_prediction *p;

    open_problem("ridge");
    ck_ok(p2p_model_new(&model, NULL, NULL));
    ck_fails(p2p_model_predict(model, rows, &p), P2P_ENOTSUP, "makes no predictions");
    ck_ok(p2p_model_write(model, "m.json"));
    ck_fails(p2p_model_read(&read, "m.json"), P2P_ENOTSUP, "makes no predictions");
    p2p_model_destroy(&model);
}
END_TEST

static p2p_status
read_members(p2p_model **out, const char *members)
{
    char text[512];

    snprintf(text, sizeof text,
             "{\"format\": \"p2popt model 1\", \"kind\": \"linear\", \"missing\": \"error\", \"logits\": true, "
             "\"feature_count\": 2, \"columns\": [], \"classes\": [3, 7], \"intercept\": 0.25, %s}",
             members);
    write_text("m.json", text);
    return p2p_model_read(out, "m.json");
}

/* The scores are 0.25 + 0.5 a - 1.5 b, with the intercept of read_members. Each row has two class probabilities. */
START_TEST(rows_in_memory_need_no_labels)
{
    const double a[] = { 1, 2, 2, 0 };
    p2p_model *model;
    p2p_prediction *p;

    ck_ok(read_members(&model, "\"features\": [\"a\", \"b\"], \"coefficients\": {\"a\": 0.5, \"b\": -1.5}"));
    ck_ok(p2p_data_from_dense(&rows, 2, 2, a, NULL));
    ck_ok(p2p_model_predict(model, rows, &p));
    ck_assert(p->scores[0] == -2.25 && p->scores[1] == 1.25 && p->classes[0] == 0 && p->classes[1] == 1);
    ck_assert_double_eq_tol(p->probabilities[3], 1 / (1 + exp(-1.25)), 1e-15);
    ck_assert(p->labelled == 0 && isnan(p->accuracy) && isnan(p->auc));
    p2p_prediction_destroy(&p);
    p2p_data_destroy(&rows);
    ck_ok(p2p_data_from_dense(&rows, 1, 4, a, NULL));
    ck_fails(p2p_model_predict(model, rows, &p), P2P_EINVAL, "4 features");
    p2p_model_destroy(&model);
}
END_TEST

static const struct {
    const char *members, *message;
} damaged[] = { { "\"features\": [\"a\"]", "as many names as feature_count" },
                { "\"features\": [\"a\", 1]", "a list of strings" },
                { "\"features\": [\"a\", \"a\"], \"coefficients\": {\"a\": 1}", "distinct names" },
                { "\"features\": [\"a\", \"b\"], \"coefficients\": {\"a\": 1}", "\"b\": expected a number" },
                { "\"layers\": \"../m.npz\"", "in the same folder" },
                { "\"kind\": \"relu\"", "duplicate" } };

START_TEST(damaged_files_are_refused)
{
    p2p_model *model;

    ck_fails(read_members(&model, damaged[_i].members), P2P_EPARSE, damaged[_i].message);
    ck_assert_ptr_null(model);
}
END_TEST

START_TEST(arrays_that_do_not_fit_are_refused)
{
    p2p_model *made, *read;

    open_problem("mlp");
    ck_ok(p2p_model_new(&made, problem, x));
    ck_ok(p2p_model_write(made, "m.json"));
    p2p_model_destroy(&made);
    ck_fails(read_members(&read, "\"layers\": \"m.npz\""), P2P_EPARSE,
             "are inconsistent with each other or with 2 features");
}
END_TEST

/* max(NaN, 0) is 0, so the scores of such a network would look valid. */
START_TEST(arrays_with_a_nan_are_refused)
{
    p2p_model *made, *read;

    open_problem("mlp");
    x[0] = NAN;
    ck_ok(p2p_model_new(&made, problem, x));
    ck_ok(p2p_model_write(made, "m.json"));
    p2p_model_destroy(&made);
    ck_fails(p2p_model_read(&read, "m.json"), P2P_EPARSE, "array 1 of the model has a NaN");
}
END_TEST

static TCase *
add_case(Suite *suite, const char *name)
{
    TCase *tc = tcase_create(name);

    tcase_set_timeout(tc, 60);
    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, NULL, close_problem);
    tcase_add_loop_test(tc, a_model_predicts_like_its_problem, 0, sizeof classifiers / sizeof *classifiers);
    tcase_add_test(tc, rows_in_memory_need_no_labels);
    suite_add_tcase(suite, tc);
    return tc;
}

Suite *model_point_suite(void);

int
main(void)
{
    Suite *suite = suite_create("model_file");
    TCase *tc = add_case(suite, "files");

    tcase_add_test(tc, the_file_records_the_run);
    tcase_add_test(tc, the_files_follow_the_umask);
    tcase_add_test(tc, a_model_without_a_problem_predicts_nothing);
    tcase_add_loop_test(tc, damaged_files_are_refused, 0, sizeof damaged / sizeof *damaged);
    tcase_add_test(tc, arrays_that_do_not_fit_are_refused);
    tcase_add_test(tc, arrays_with_a_nan_are_refused);
    tcase_add_checked_fixture(add_case(suite, "locale"), take_decimal_comma, leave_decimal_comma);
    return run_suites(2, (Suite *[]){ suite, model_point_suite() });
}
