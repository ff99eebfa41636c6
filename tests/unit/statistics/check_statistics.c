/*
 * Plain (unpenalised) regressions on ill-conditioned or separable tables. tests/swarm/models.sh compares the fits of
 * ordinary tables with R.
 */
#include "failing_memory.h"
#include "runner.h"

#include <math.h>
#include <p2popt/internal/all.h>
#include <stdio.h>

/* ---- tables with the columns a, b, c, the text g, and the label y */

/* The coefficients are those of a, b, c, the three levels of g, and the intercept. C and G are indices into them. */
enum { ROWS = 300, NODES = 3, DIM = 7, C = 2, G = 3 };

static struct row {
    double a, b, c, y;
    char g;
} rows[ROWS];
static p2p_objective *objective;
static double x[2 * DIM];   /* softmax has a score for each class */
static const char *warning; /* of the last solution */

/* The values are multiples of 1/1024, so that the tests can shift and combine columns without rounding errors. */
static void
draw_rows(void)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);

    enter_folder();
    for (struct row *r = rows; r < rows + ROWS; r++) {
        double z[4];

        p2p_random_normal(&random, 4, z);
        for (size_t k = 0; k < 4; k++)
            z[k] = round(1024 * z[k]) / 1024;
        *r = (struct row){
            .a = z[0], .b = 50 + 8 * z[1], .c = z[2], .y = z[0] + 1.5 * z[3] > 0, .g = "uvw"[(r - rows) * 3 / ROWS]
        };
    }
}

static void
clear(void)
{
    p2p_objective_destroy(&objective);
    leave_folder();
}

/* Each node has one level of g. */
static void
open_table(const char *problem, const char *scale)
{
    FILE *file = fopen("t.csv", "w");
    char path[64];
    p2p_data *data;

    ck_assert_ptr_nonnull(file);
    fputs("a,b,c,g,y\n", file);
    for (const struct row *r = rows; r < rows + ROWS; r++)
        fprintf(file, "%.17g,%.17g,%.17g,%c,%.17g\n", r->a, r->b, r->c, r->g, r->y);
    fclose(file);
    snprintf(path, sizeof path, "csv:label=y,scale=%s:t.csv", scale);
    ck_ok(p2p_data_read(&data, path, NULL));
    p2p_objective_destroy(&objective);
    ck_ok(p2p_objective_new(&objective, problem, data, NULL, NODES, 1));
    p2p_data_destroy(&data);
    memset(x, 0, sizeof x);
}

static p2p_status
solve(void)
{
    p2p_solver_result result = { .size = sizeof result };
    const p2p_status st = p2p_objective_solve(objective, NULL, x, &result);

    ck_assert(st != P2P_OK || result.converged);
    warning = p2p_problem_fit_warning(p2p_objective_problems(objective, NULL)[0],
                                      (p2p_view){ x, p2p_objective_dim(objective), P2P_F64 },
                                      &(p2p_fit_facts){ .objective = objective });
    return st;
}

static p2p_status
make_model(p2p_model **out)
{
    return p2p_model_new(out, p2p_objective_problems(objective, NULL)[0], x);
}

static p2p_term
term_of_c(const char *problem, const char *scale)
{
    p2p_model *model;
    p2p_term term;

    open_table(problem, scale);
    ck_ok(solve());
    ck_ok(make_model(&model));
    term = p2p_model_statistics(model)->terms[1 + C];
    p2p_model_destroy(&model);
    return term;
}

static const char *const scales[] = { "none", "standard" }, *const problems[] = { "logistic", "least-squares" };

/* The column shift + slope a + factor c spans the same space as c, so its coefficient is that of c over the factor. */
START_TEST(hard_columns_keep_eight_digits)
{
    static const struct {
        double shift, slope, factor;
    } changes[] = { { 0, 0, 0x1p40 }, { 0, 0, 0x1p-40 }, { 2000, 0, 1 }, { 0x1p30, 0, 0x1p12 }, { 0, 1, 0x1p-17 } };
    const char *scale = scales[_i % 2], *problem = problems[_i / 2 % 2];
    const p2p_term easy = term_of_c(problem, "standard");
    const double factor = changes[_i / 4].factor;
    p2p_term hard;

    for (struct row *r = rows; r < rows + ROWS; r++)
        r->c = changes[_i / 4].shift + changes[_i / 4].slope * r->a + factor * r->c;
    hard = term_of_c(problem, scale);
    ck_assert_double_eq_tol(hard.estimate * factor / easy.estimate, 1, 1e-8);
}
END_TEST

typedef enum { ONE_CLASS, COMPLETE, OBLIQUE, QUASI, LEVEL, REFERENCE, DEFECTS } defect;

/*
 * Relabels a row so that the likelihood has no maximum. The labels are all 0 (ONE_CLASS), determined by one column
 * (COMPLETE) or by two (OBLIQUE), determined except where c = 0 (QUASI), or all 0 within one level of g, which is
 * either an ordinary level (LEVEL) or the reference level (REFERENCE).
 */
static void
separate(struct row *r, defect kind)
{
    const double y[DEFECTS] = { [COMPLETE] = r->a > 0.2,
                                [OBLIQUE] = r->a + r->c > 0,
                                [QUASI] = round(r->c) + r->y > 0.5,
                                [LEVEL] = r->y && r->g != 'v',
                                [REFERENCE] = r->y && r->g != 'u' };

    r->c = kind == QUASI ? round(r->c) : r->c;
    r->y = y[kind];
}

START_TEST(the_solver_warns_of_a_separation)
{
    for (struct row *r = rows; r < rows + ROWS; r++)
        separate(r, (defect)(_i / 2));
    open_table("logistic", scales[_i % 2]);
    ck_ok(solve());
    ck_assert_ptr_nonnull(warning);
    ck_assert_ptr_nonnull(strstr(warning, "the fit does not exist"));
}
END_TEST

START_TEST(only_a_separation_without_a_penalty_gives_a_warning)
{
    static const char *const models[][2] = { { "logistic", "logistic:lambda=1e-12" },
                                             { "poisson", "poisson:lambda=1e-12" },
                                             { "softmax:lambda=0", "softmax:lambda=1e-12" } };

    open_table(models[_i][0], "standard");
    ck_ok(solve());
    ck_assert_ptr_null(warning);
    for (struct row *r = rows; r < rows + ROWS; r++)
        separate(r, LEVEL);
    open_table(models[_i][0], "standard");
    ck_ok(solve());
    ck_assert_ptr_nonnull(warning);
    open_table(models[_i][1], "standard");
    ck_ok(solve());
    ck_assert_ptr_null(warning);
}
END_TEST

/*
 * The indicators of g sum to the intercept's column, so a plain fit holds the first level's coefficient at 0 to make
 * the solution unique. That is unnecessary with a penalty or without an intercept. The gradient must match finite
 * differences even where that coefficient is not 0.
 */
START_TEST(only_plain_fits_have_a_reference_level)
{
    p2p_problem *problem;
    double worst;

    open_table("logistic:lambda=0.01", "standard");
    ck_ok(solve());
    ck_assert_double_ne(x[G], 0);
    open_table("logistic:intercept=no", "standard");
    ck_ok(solve());
    ck_assert_double_ne(x[G], 0);
    open_table("logistic", "standard");
    ck_ok(solve());
    ck_assert_double_eq(x[G], 0);
    x[G] = 1;
    problem = p2p_objective_problems(objective, NULL)[0];
    ck_ok(p2p_problem_check(problem, (p2p_view){ x, DIM, P2P_F64 }, 1e-6, &worst));
    ck_assert_double_lt(worst, 1e-7);
}
END_TEST

START_TEST(memory_can_fail_anywhere)
{
    p2p_status st = P2P_ENOMEM;
    p2p_model *model = NULL;
    long allowed = 0;

    open_table("logistic", "standard");
    for (; st == P2P_ENOMEM; allowed++) {
        failing_memory_after(allowed);
        if ((st = p2p_objective_solve(objective, NULL, x, NULL)) == P2P_OK)
            st = make_model(&model);
        failing_memory_after(-1);
    }
    ck_ok(st);
    ck_assert(allowed > 3 && p2p_model_statistics(model)->term_count == DIM);
    p2p_model_destroy(&model);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("statistics");
    TCase *tc = tcase_create("all");

    tcase_add_checked_fixture(tc, draw_rows, clear);
    tcase_add_loop_test(tc, hard_columns_keep_eight_digits, 0, 20);
    tcase_add_loop_test(tc, the_solver_warns_of_a_separation, 0, 2 * DEFECTS);
    tcase_add_loop_test(tc, only_a_separation_without_a_penalty_gives_a_warning, 0, 3);
    tcase_add_test(tc, only_plain_fits_have_a_reference_level);
    tcase_add_test(tc, memory_can_fail_anywhere);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
