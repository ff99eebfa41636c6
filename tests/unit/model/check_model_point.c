/*
 * p2pi_model_point converts a trained model (`before`) into a parameter vector for a problem on another table
 * (`after`). The predictions must not change, even if the columns have another order, other levels or another
 * scaling.
 */
#include "runner.h"

#include "tables/model/model_point.h"

#include <math.h>
#include <p2popt/random.h>
#include <p2popt/unstable/oracle.h>
#include <stdlib.h>

#define COUNT(array) ((int)(sizeof array / sizeof *array))

static const char old_table[] = "age,town,dose,sex,kind\n"
                                "30,Hof,1.5,f,1\n50,Ulm,2,m,2\n41,Hof,7,m,2\n62,Ulm,0.5,f,1\n";
/*
 * This table reorders the columns and adds one. Bonn sorts before the old levels, so it becomes the reference level.
 */
static const char new_table[] = "kind,sex,size,dose,town,age\n"
                                "1,m,3,10,Ulm,20\n2,f,9,40,Bonn,90\n1,f,4,-3,Hof,35\n2,m,5,8,Bonn,77\n";
static const char new_rows[] = "age,town,dose,sex,size\n25,Hof,3,m,100\n70,Ulm,-1,f,-7\n44,Ulm,12,m,0\n";

typedef struct {
    p2p_data *data;
    p2p_problem *problem;
    p2p_vec x;
    p2p_model *model;
} fit;

static fit before, after;

static void
open_fit(fit *self, const char *problem, const char *data, const char *table)
{
    write_text("t.csv", table);
    ck_ok(p2p_data_read(&self->data, data, NULL));
    ck_ok(p2p_problem_new_builtin(&self->problem, problem, self->data, P2P_F64, 0, 1, 1));
    self->x =
        (p2p_vec){ calloc(p2p_problem_dim(self->problem), sizeof(double)), p2p_problem_dim(self->problem), P2P_F64 };
}

static void
close_fits(void)
{
    fit *const fits[] = { &before, &after };

    for (int i = 0; i < COUNT(fits); i++) {
        p2p_model_destroy(&fits[i]->model);
        p2p_problem_destroy(&fits[i]->problem);
        p2p_data_destroy(&fits[i]->data);
        free(fits[i]->x.data);
        fits[i]->x.data = NULL;
    }
}

static void
train(const char *problem)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_INIT);

    open_fit(&before, problem, "csv:label=kind,scale=standard:t.csv", old_table);
    p2p_random_normal(&random, before.x.dim, before.x.data);
    ck_ok(p2p_model_new(&before.model, before.problem, before.x.data));
}

static p2p_status
move(const char *problem, const char *table, size_t *matched)
{
    p2p_status st;

    open_fit(&after, problem, "csv:label=kind,scale=range:t.csv", table);
    st = p2pi_model_point(before.model, after.problem, after.x, matched);
    return st == P2P_OK ? p2p_model_new(&after.model, after.problem, after.x.data) : st;
}

/* The score of a regression, or the score of the class `plus` minus the score of the class before it. */
static double
margin(const p2p_model *model, const char *table, size_t row, size_t plus)
{
    p2p_data *rows;
    p2p_prediction *p;
    const double *scores;
    double result;

    write_text("rows.csv", table);
    ck_ok(p2p_model_read_rows(model, "rows.csv", &rows));
    ck_ok(p2p_model_predict(model, rows, &p));
    scores = p->scores + row * p->score_count;
    result = p->score_count == 1 ? scores[0] : scores[plus] - scores[plus - 1];
    p2p_prediction_destroy(&p);
    p2p_data_destroy(&rows);
    return result;
}

static const char *const pairs[][2] = {
    { "logistic:lambda=0.1", "logistic:lambda=0.1" },
    { "logistic:lambda=0", "logistic:lambda=0" },
    { "logistic:lambda=0.1", "logistic:lambda=0,intercept=no" },
    { "ridge:lambda=1", "least-squares" },
    { "softmax", "logistic:lambda=0" },
    { "logistic:lambda=0.1", "softmax" },
    { "mlp:hidden=3", "mlp:hidden=3" },
};

/* The six features that both tables have are age, dose, and the indicators of Hof, Ulm, f and m. */
START_TEST(the_point_predicts_like_the_model)
{
    size_t matched;

    train(pairs[_i][0]);
    ck_ok(move(pairs[_i][1], new_table, &matched));
    ck_assert_uint_eq(matched, 6);
    for (size_t row = 0; row < 3; row++)
        ck_assert_double_eq_tol(margin(after.model, new_rows, row, 1), margin(before.model, new_rows, row, 1), 1e-12);
}
END_TEST

/* A network standardises the unscaled ages itself, so the two tables give its x different meanings. */
START_TEST(a_point_is_carried_between_scalings)
{
    static const char *const specs[] = { "csv:label=kind:t.csv", "csv:label=kind,scale=standard:t.csv" };
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_INIT);

    open_fit(&before, "mlp:hidden=3,act=tanh", specs[_i], old_table);
    p2p_random_normal(&random, before.x.dim, before.x.data);
    open_fit(&after, "mlp:hidden=3,act=tanh", specs[_i], new_table);
    ck_ok(p2pi_model_carry(before.problem, before.x.data, after.problem, after.x));
    ck_ok(p2p_model_new(&before.model, before.problem, before.x.data));
    ck_ok(p2p_model_new(&after.model, after.problem, after.x.data));
    for (size_t row = 0; row < 3; row++)
        ck_assert_double_eq_tol(margin(after.model, new_rows, row, 1), margin(before.model, new_rows, row, 1), 1e-12);
}
END_TEST

/* The new label 0 sorts first, so the index of each old class rises by one. */
START_TEST(a_new_class_moves_the_old_ones)
{
    size_t matched;

    train("logistic:lambda=0.1");
    ck_ok(move("softmax", "age,town,dose,sex,kind\n1,Hof,1,f,0\n2,Ulm,4,m,1\n4,Ulm,3,m,2\n", &matched));
    ck_assert_double_eq_tol(margin(after.model, new_rows, 0, 2), margin(before.model, new_rows, 0, 1), 1e-12);
}
END_TEST

/* The new table lacks `dose`. The models must agree on a row whose dose is 2.75, the mean in old_table. */
START_TEST(a_column_that_is_gone_counts_as_its_mean)
{
    static const char row[] = "age,town,dose,sex\n33,Ulm,2.75,f\n";
    size_t matched;

    train("ridge:lambda=1");
    ck_ok(move("ridge:lambda=1", "age,town,sex,kind\n1,Hof,f,0\n2,Ulm,m,1\n", &matched));
    ck_assert_double_eq_tol(margin(after.model, row, 0, 1), margin(before.model, row, 0, 1), 1e-12);
}
END_TEST

static const struct {
    const char *trained, *problem, *table, *message;
} misfits[] = {
    { "mlp:hidden=3", "softmax", new_table, "its kind is relu: expected linear" },
    { "mlp:hidden=3", "mlp:hidden=4", new_table, "its hidden layer 1 has 3 units: expected 4" },
    { "ridge", "logistic", new_table, "it is a regression: expected a classifier" },
    { "logistic", "logistic", "a,kind\n1,1\n2,2\n", "none of the columns" },
    { "logistic", "logistic", "age,kind\n1,no\n2,yes\n", "none of the classes" },
    { "rvfl", "rvfl", new_table, "different random features" },
};

START_TEST(a_model_that_does_not_fit_is_refused)
{
    train(misfits[_i].trained);
    ck_fails(move(misfits[_i].problem, misfits[_i].table, &(size_t){ 0 }), P2P_EINVAL, misfits[_i].message);
}
END_TEST

Suite *model_point_suite(void);

Suite *
model_point_suite(void)
{
    Suite *suite = suite_create("model_point");
    TCase *tc = tcase_create("point");

    tcase_set_timeout(tc, 60);
    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, NULL, close_fits);
    tcase_add_loop_test(tc, the_point_predicts_like_the_model, 0, COUNT(pairs));
    tcase_add_loop_test(tc, a_point_is_carried_between_scalings, 0, 2);
    tcase_add_test(tc, a_new_class_moves_the_old_ones);
    tcase_add_test(tc, a_column_that_is_gone_counts_as_its_mean);
    tcase_add_loop_test(tc, a_model_that_does_not_fit_is_refused, 0, COUNT(misfits));
    suite_add_tcase(suite, tc);
    return suite;
}
