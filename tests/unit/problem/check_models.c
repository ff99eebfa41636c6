/*
 * Properties of every built-in problem: gradients match finite differences, minibatches average to the full gradient,
 * and L and mu are valid bounds. Tolerances of 1e-12 or less allow only for rounding.
 */
#include "runner.h"

#include "core/problem/bound.h"
#include "tables/data/dataset.h"
#include "tables/problems/built_in.h"

#include <math.h>
#include <p2popt/internal/all.h>
#include <stdlib.h>

enum { ROWS = 23, FEATURES = 7, DIM_MAX = 64 };
enum { RANK = 0, NODES = 3, SEED = 7 }; /* of every problem */

/* Reproducible entries; labels of two classes. */
static p2p_data *
sample_data(void)
{
    double a[ROWS * FEATURES], labels[ROWS];
    p2p_random r = p2p_random_open(5, 0, 0, P2P_STREAM_DATA);
    p2p_data *data;

    p2p_random_normal(&r, ROWS * FEATURES, a);
    p2p_random_uniform(&r, ROWS, labels);
    for (size_t j = 0; j < ROWS; j++)
        labels[j] = labels[j] < 0.5 ? 0 : 1;
    ck_ok(p2p_data_from_dense(&data, ROWS, FEATURES, a, labels));
    return data;
}

/* Cells of a 5 x 4 matrix, some of them twice. */
static p2p_data *
sample_cells(void)
{
    double a[2 * ROWS], labels[ROWS];
    p2p_random r = p2p_random_open(6, 0, 0, P2P_STREAM_DATA);
    p2p_data *cells_data;

    p2p_random_normal(&r, ROWS, labels);
    for (size_t j = 0; j < ROWS; j++) {
        a[2 * j] = (double)(j % 5);
        a[2 * j + 1] = (double)(j % 4);
    }
    ck_ok(p2p_data_from_dense(&cells_data, ROWS, 2, a, labels));
    return cells_data;
}

/* A site's local rows, with offsets and with weights that start at 0. */
static p2p_data *
sample_weighted_data(void)
{
    p2p_data *weighted = sample_data();

    weighted->own = 1;
    ck_ok(p2pi_data_add_auxiliary(weighted, P2PI_WEIGHTS));
    ck_ok(p2pi_data_add_auxiliary(weighted, P2PI_OFFSETS));
    for (size_t j = 0; j < ROWS; j++) {
        weighted->auxiliary[P2PI_WEIGHTS][j] = (double)(j % 4) / 2;
        weighted->auxiliary[P2PI_OFFSETS][j] = (double)(j % 3) / 5;
    }
    return weighted;
}

static p2p_data *data, *cells, *counts;

static void
open_data(void)
{
    data = sample_data();
    cells = sample_cells();
    counts = sample_weighted_data();
}

static void
close_data(void)
{
    p2p_data_destroy(&data);
    p2p_data_destroy(&cells);
    p2p_data_destroy(&counts);
}

static const char *const specs[] = {
    "least-squares",
    "ridge:lambda=0.1",
    "ridge:lam=0.1,intercept=yes",
    "lasso:lambda=0.3,intercept=yes",
    "elastic-net:l1=0.2,l2=0.1",
    "huber:delta=0.4,lambda=0.01",
    "logistic",
    "logistic:lambda=0.05,intercept=yes",
    "logistic-nc:lambda=0.2",
    "poisson:lambda=0.05,intercept=yes",
    "svm:gamma=0.5",
    "softmax:lambda=0.01",
    "softmax:lambda=0.01,intercept=yes",
    "rvfl:hidden=9,kappa=2,lambda=0.3",
    "rvfl:hidden=30,ridge=var",
    "mlp:hidden=4,lambda=0.01",
    "mlp:hidden=3/4/2,act=tanh",
    "mlp:hidden=5,act=tanh,loss=squares",
    "matfac:rows=5,cols=4,rank=2,lambda=0.1",
    "sensing:rows=7,rank=1,lambda=0.1",
    "sensing:rows=7,form=full,lambda=0.1",
    "quadratic:dim=9",
    "consensus:dim=4",
    "quadratic-game:dim=8",
    "bilinear-game:dim=8",
    "matrix-game:rows=4,cols=5",
    "lagrangian:dim=7,constraints=3",
    "robust-ls:rho=3",
    "tiny-gan:p=3,samples=8,lambda=0.1",
};
enum { SPECS = sizeof specs / sizeof *specs };

static p2p_problem *
open_problem(const char *spec, p2p_dtype type)
{
    p2p_problem *problem;
    const p2p_data *rows = data;
    int generates_data = strncmp(spec, "quadratic", 9) == 0 || strncmp(spec, "consensus", 9) == 0 ||
                         strstr(spec, "-game") != NULL || strncmp(spec, "lagrangian", 10) == 0 ||
                         strncmp(spec, "tiny-gan", 8) == 0;

    if (strncmp(spec, "matfac", 6) == 0)
        rows = cells;
    else if (strncmp(spec, "poisson", 7) == 0)
        rows = counts;
    ck_ok(p2p_problem_new_builtin(&problem, spec, generates_data ? NULL : rows, type, RANK, NODES, SEED));
    ck_assert_uint_le(p2p_problem_dim(problem), DIM_MAX);
    return problem;
}

/* Fills x with random point number k, and returns a view of it. */
static p2p_view
point(const p2p_problem *problem, uint32_t k, double *x)
{
    p2p_random r = p2p_random_open(3, k, 0, P2P_STREAM_INIT);

    p2p_random_normal(&r, p2p_problem_dim(problem), x);
    return (p2p_view){ x, p2p_problem_dim(problem), P2P_F64 };
}

static p2p_vec
vector(const p2p_problem *problem, double *g)
{
    return (p2p_vec){ g, p2p_problem_dim(problem), P2P_F64 };
}

/* With a step of 1e-6, rounding leaves a correct gradient an error of up to about 1e-8 (p2p_problem_check). */
START_TEST(gradient_equals_finite_differences)
{
    p2p_problem *problem = open_problem(specs[_i], P2P_F64);
    double x[DIM_MAX], worst = 1;

    ck_ok(p2p_problem_check(problem, point(problem, 0, x), 1e-6, &worst));
    ck_assert_msg(worst < 2e-8, "%s: error %g", specs[_i], worst);
    p2p_problem_destroy(&problem);
}
END_TEST

/* f is the mean over its m samples, and so is its gradient. A problem without samples has nothing to compare. */
START_TEST(batches_add_up_to_the_full_gradient)
{
    p2p_problem *problem = open_problem(specs[_i], P2P_F64);
    double x[DIM_MAX], full[DIM_MAX], sum[DIM_MAX] = { 0 }, one[DIM_MAX], value, part, total = 0;
    size_t m = p2p_problem_samples(problem), d = p2p_problem_dim(problem);
    p2p_view at = point(problem, 1, x);

    ck_ok(p2p_problem_grad(problem, at, NULL, 0, vector(problem, full)));
    ck_ok(p2p_problem_value(problem, at, NULL, 0, &value));
    for (size_t j = 0; j < m; j++) {
        ck_ok(p2p_problem_grad(problem, at, &j, 1, vector(problem, one)));
        ck_ok(p2p_problem_value(problem, at, &j, 1, &part));
        total += part / (double)m;
        for (size_t i = 0; i < d; i++)
            sum[i] += one[i] / (double)m;
    }
    if (m > 0) {
        ck_assert_double_lt(relative_error(d, sum, full), 1e-13);
        ck_assert_double_lt(fabs(total - value), 1e-13 * fabs(value));
    }
    p2p_problem_destroy(&problem);
}
END_TEST

/*
 * The Hessian-vector product must equal the explicit Hessian times v, and the central difference of the gradient
 * along v, which loses about six digits to its step of 1e-6. Only a game may have an asymmetric matrix, and only
 * consensus and mlp may lack the product.
 */
START_TEST(hessian_hvp_and_gradient_agree)
{
    p2p_problem *problem = open_problem(specs[_i], P2P_F64);
    size_t d = p2p_problem_dim(problem);
    double x[DIM_MAX], v[DIM_MAX], near[DIM_MAX], ahead[DIM_MAX], behind[DIM_MAX], hv[DIM_MAX], product[DIM_MAX],
        h[DIM_MAX * DIM_MAX], step = 1e-6;
    p2p_view at = point(problem, 2, x), along = point(problem, 3, v);

    if (p2p_problem_hvp(problem, at, along, vector(problem, hv)) != P2P_ENOTSUP) {
        ck_ok(p2p_problem_hessian(problem, at, h));
        for (size_t i = 0; i < d; i++) {
            product[i] = 0;
            for (size_t k = 0; k < d; k++) {
                product[i] += h[i * d + k] * v[k];
                if (!(p2p_problem_flags(problem) & P2P_PROBLEM_VI))
                    ck_assert_double_lt(fabs(h[i * d + k] - h[k * d + i]), 1e-14);
            }
        }
        ck_assert_double_lt(relative_error(d, hv, product), 1e-13);
        for (size_t i = 0; i < d; i++)
            near[i] = x[i] + step * v[i];
        ck_ok(p2p_problem_grad(problem, (p2p_view){ near, d, P2P_F64 }, NULL, 0, vector(problem, ahead)));
        for (size_t i = 0; i < d; i++)
            near[i] = x[i] - step * v[i];
        ck_ok(p2p_problem_grad(problem, (p2p_view){ near, d, P2P_F64 }, NULL, 0, vector(problem, behind)));
        for (size_t i = 0; i < d; i++)
            product[i] = (ahead[i] - behind[i]) / (2 * step);
        ck_assert_msg(relative_error(d, hv, product) < 1e-7, "%s: %g", specs[_i], relative_error(d, hv, product));
    } else
        ck_assert(strcmp(specs[_i], "consensus:dim=4") == 0 || strncmp(specs[_i], "mlp", 3) == 0);
    p2p_problem_destroy(&problem);
}
END_TEST

/* |grad f(x) - grad f(y)| <= L |x - y|, and >= mu |x - y| (strong monotonicity). */
START_TEST(constants_bound_the_gradient)
{
    p2p_problem *problem = open_problem(specs[_i], P2P_F64);
    size_t d = p2p_problem_dim(problem);
    double smoothness, convexity;

    ck_ok(p2p_problem_constants(problem, &smoothness, &convexity));
    ck_assert_double_le(convexity, smoothness);
    for (uint32_t k = 0; k < 20 && smoothness > 0; k++) { /* 0: unknown */
        double x[DIM_MAX], y[DIM_MAX], gx[DIM_MAX], gy[DIM_MAX], inner = 0;
        p2p_view a = point(problem, 100 + k, x), b = point(problem, 200 + k, y);
        double distance = p2p_vec_distance(a, b);

        ck_ok(p2p_problem_grad(problem, a, NULL, 0, vector(problem, gx)));
        ck_ok(p2p_problem_grad(problem, b, NULL, 0, vector(problem, gy)));
        for (size_t i = 0; i < d; i++)
            inner += (gx[i] - gy[i]) * (x[i] - y[i]);
        ck_assert_double_le(p2p_vec_distance((p2p_view){ gx, d, P2P_F64 }, (p2p_view){ gy, d, P2P_F64 }),
                            smoothness * distance * (1 + 1e-12));
        ck_assert_double_ge(inner + 1e-12 * smoothness * distance * distance, convexity * distance * distance);
    }
    p2p_problem_destroy(&problem);
}
END_TEST

static const char *const with_samples[] = { "softmax:lambda=0.01", "softmax:lambda=0.3,intercept=yes",
                                            "logistic:lambda=0.05,intercept=yes", "ridge:lambda=0.1" };

/*
 * With two classes, the function of a sample has its largest curvature at 0, in the direction of its gradient. The
 * constant includes lambda, at most 0.3 here. An intercept is not regularised, so the curvature may then be lower by
 * that much.
 */
START_TEST(constants_of_samples_are_their_largest_curvatures)
{
    p2p_problem *problem = open_problem(with_samples[_i], P2P_F64);
    const double h = 1e-5;
    double each[ROWS], zero[DIM_MAX] = { 0 }, x[DIM_MAX], g[DIM_MAX], moved[DIM_MAX];
    const p2p_vec at = vector(problem, x), first = vector(problem, g), second = vector(problem, moved);
    const double slack = strstr(with_samples[_i], "intercept") != NULL ? 0.3 : 1e-6;

    ck_ok(p2p_problem_sample_smoothness(problem, each));
    for (size_t j = 0; j < ROWS; j++) {
        double curvature;

        ck_ok(p2p_problem_grad(problem, p2p_view_of(vector(problem, zero)), &j, 1, first));
        p2p_vec_copy(at, p2p_view_of(first));
        p2p_vec_scale(at, h);
        ck_ok(p2p_problem_grad(problem, p2p_view_of(at), &j, 1, second));
        if (p2p_vec_norm2(p2p_view_of(at)) == 0) /* a label of 0 in a regression */
            continue;
        curvature = p2p_vec_distance(p2p_view_of(first), p2p_view_of(second)) / p2p_vec_norm2(p2p_view_of(at));
        ck_assert_double_le(curvature, each[j] + 1e-6);
        ck_assert_double_ge(curvature, each[j] - slack);
    }
    p2p_problem_destroy(&problem);
}
END_TEST

/*
 * A problem in single precision computes in doubles and rounds the result once. The exception is mlp, which
 * multiplies matrices of floats, and may differ by a few times FLT_EPSILON.
 */
START_TEST(floats_are_doubles_rounded_once)
{
    p2p_problem *exact = open_problem(specs[_i], P2P_F64), *rounded = open_problem(specs[_i], P2P_F32);
    size_t d = p2p_problem_dim(exact);
    double x[DIM_MAX], g[DIM_MAX], value, value32;
    float x32[DIM_MAX], g32[DIM_MAX];

    point(exact, 4, x);
    for (size_t i = 0; i < d; i++)
        x[i] = x32[i] = (float)x[i];
    ck_ok(p2p_problem_grad(exact, (p2p_view){ x, d, P2P_F64 }, NULL, 0, vector(exact, g)));
    ck_ok(p2p_problem_grad(rounded, (p2p_view){ x32, d, P2P_F32 }, NULL, 0, (p2p_vec){ g32, d, P2P_F32 }));
    ck_ok(p2p_problem_value(exact, (p2p_view){ x, d, P2P_F64 }, NULL, 0, &value));
    ck_ok(p2p_problem_value(rounded, (p2p_view){ x32, d, P2P_F32 }, NULL, 0, &value32));
    ck_assert(value == value32);
    for (size_t i = 0; i < d; i++)
        if (strncmp(specs[_i], "mlp", 3) == 0)
            ck_assert_double_lt(fabs(g32[i] - g[i]), 1e-6);
        else
            ck_assert(g32[i] == (float)g[i]);
    p2p_problem_destroy(&exact);
    p2p_problem_destroy(&rounded);
}
END_TEST

/*
 * Two data sets share their first row. One is otherwise zero, so it is stored as sparse, and the other as dense. The
 * gradient of that row must be the same in both, and in single precision up to rounding. It must not be trivially
 * zero.
 */
START_TEST(networks_take_sparse_rows)
{
    enum { FEW = 4 };
    double thin[FEW * FEATURES] = { 0 }, thick[FEW * FEATURES], x[DIM_MAX], from_thin[DIM_MAX], from_thick[DIM_MAX];
    const double labels[FEW] = { 0, 1, 0, 1 };
    const size_t first = 0;
    float x32[DIM_MAX], g32[DIM_MAX];
    p2p_data *sets[2];
    p2p_problem *problems[2], *floats;
    size_t d;

    thin[1] = thick[1] = 0.5;
    thin[6] = thick[6] = -2;
    for (size_t i = 0; i < FEW * FEATURES; i++)
        thick[i] = i < FEATURES ? thin[i] : 1;
    ck_ok(p2p_data_from_dense(&sets[0], FEW, FEATURES, thin, labels));
    ck_ok(p2p_data_from_dense(&sets[1], FEW, FEATURES, thick, labels));
    for (int i = 0; i < 2; i++)
        ck_ok(p2p_problem_new_builtin(&problems[i], "mlp:hidden=4,weights=samples", sets[i], P2P_F64, RANK, NODES,
                                      SEED));
    ck_ok(p2p_problem_new_builtin(&floats, "mlp:hidden=4,weights=samples", sets[0], P2P_F32, RANK, NODES, SEED));
    d = p2p_problem_dim(floats);
    point(problems[0], 5, x);
    for (size_t i = 0; i < d; i++)
        x[i] = x32[i] = (float)x[i];
    ck_ok(p2p_problem_grad(problems[0], (p2p_view){ x, d, P2P_F64 }, &first, 1, vector(problems[0], from_thin)));
    ck_ok(p2p_problem_grad(problems[1], (p2p_view){ x, d, P2P_F64 }, &first, 1, vector(problems[1], from_thick)));
    ck_ok(p2p_problem_grad(floats, (p2p_view){ x32, d, P2P_F32 }, &first, 1, (p2p_vec){ g32, d, P2P_F32 }));
    ck_assert_double_gt(p2p_vec_norm2((p2p_view){ from_thin, d, P2P_F64 }), 0.1);
    for (size_t i = 0; i < d; i++) {
        ck_assert(from_thin[i] == from_thick[i]);
        ck_assert_double_le(fabs(g32[i] - from_thin[i]), 1e-5);
    }
    p2p_problem_destroy(&floats);
    for (int i = 0; i < 2; i++) {
        p2p_problem_destroy(&problems[i]);
        p2p_data_destroy(&sets[i]);
    }
}
END_TEST

/* A network with a score that is NaN has diverged, whichever class the score belongs to. */
START_TEST(a_nan_score_is_divergence)
{
    p2p_problem *problem = open_problem("mlp:hidden=4", P2P_F64);
    const size_t d = p2p_problem_dim(problem), classes = data->classes.count;
    double x[DIM_MAX], g[DIM_MAX];

    ck_assert_uint_ge(classes, 2);
    for (size_t i = d - classes; i < d; i++) { /* the last entries are the biases of the scores */
        point(problem, 6, x);
        x[i] = NAN;
        ck_fails(p2p_problem_grad(problem, (p2p_view){ x, d, P2P_F64 }, NULL, 0, vector(problem, g)), P2P_EDIVERGED,
                 "is not finite: the iterates diverge");
    }
    p2p_problem_destroy(&problem);
}
END_TEST

/* A new problem must be added to `specs`, unless it has no function value, which the tests above need. */
START_TEST(every_problem_is_listed)
{
    const char *name = p2p_family_entry(P2P_FAMILY_PROBLEM, (size_t)_i)->name;
    size_t i;

    for (i = 0; i < SPECS && strncmp(specs[i], name, strlen(name)) != 0; i++)
        continue;
    ck_assert_msg(i < SPECS ||
                      ((const p2pi_problem_vt *)p2p_family_entry(P2P_FAMILY_PROBLEM, (size_t)_i))->value == NULL,
                  "%s is not tested", name);
}
END_TEST

/* A site's privacy limits need the model's link function to find a row that its offset singles out. */
START_TEST(a_problem_has_a_link_exactly_if_it_takes_offsets)
{
    const p2pi_problem_vt *row = (const p2pi_problem_vt *)p2p_family_entry(P2P_FAMILY_PROBLEM, (size_t)_i);

    ck_assert_msg((row->link != P2PI_NO_LINK) == (row->auxiliaries >> P2PI_OFFSETS & 1), "%s", row->entry.name);
}
END_TEST

enum { TALL_ROWS = 600, WIDE = 45, WIDE_DIM = 3 * (WIDE + 1) }; /* enough entries for centres */

/* Three classes. The last column is `spread` times a normal number, plus `mean`. */
static p2p_data *
tall_data(double spread, double mean)
{
    static double a[TALL_ROWS * WIDE], labels[TALL_ROWS];
    p2p_random r = p2p_random_open(8, 0, 0, P2P_STREAM_DATA);
    p2p_data *tall;

    p2p_random_normal(&r, (size_t)TALL_ROWS * WIDE, a);
    for (size_t j = 0; j < TALL_ROWS; j++) {
        a[j * WIDE + WIDE - 1] = spread * a[j * WIDE + WIDE - 1] + mean;
        labels[j] = (double)(j % 3);
    }
    ck_ok(p2p_data_from_dense(&tall, TALL_ROWS, WIDE, a, labels));
    return tall;
}

static const struct {
    double spread, mean, intercept;
    bool has_shortcut;
} softmax_cases[] = {
    { 1, 0, 1, true },
    { 0, 0, 1, true },    /* a column of zeros */
    { 1, 2000, 1, true }, /* only the centred column is far from that of the intercept */
    { 1, 0, -12, false }, /* the intercept of an improbable class has less curvature than the penalty */
};

START_TEST(the_shortcut_of_softmax_finds_the_mu_of_the_whole_hessian)
{
    p2p_data *tall = tall_data(softmax_cases[_i].spread, softmax_cases[_i].mean);
    const double x[WIDE_DIM] = { 0.3, [WIDE_DIM - 1] = softmax_cases[_i].intercept };
    const p2p_view at = { x, WIDE_DIM, P2P_F64 };
    p2pi_evidence fast, slow;
    p2p_problem *problem;
    double radius, trace;

    ck_ok(p2p_problem_new_builtin(&problem, "softmax:intercept=yes", tall, P2P_F64, 0, 1, SEED));
    p2pi_problem_vt without = *problem->vt;

    ck_assert((problem->vt->least_eigenvalue(problem, x, &radius, &trace) > 0) == softmax_cases[_i].has_shortcut);
    ck_ok(p2pi_evidence_of(problem, at, at, at, &fast));
    without.least_eigenvalue = NULL;
    problem->vt = &without;
    ck_ok(p2pi_evidence_of(problem, at, at, at, &slow));
    ck_assert_double_gt(slow.convexity, 0);
    ck_assert_double_eq_tol(fast.convexity / slow.convexity, 1, 1e-6);
    ck_assert(fast.radius == slow.radius);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&tall);
}
END_TEST

START_TEST(a_stored_hessian_gets_the_penalty_once)
{
    static double first[(WIDE + 1) * (WIDE + 1)], second[(WIDE + 1) * (WIDE + 1)];
    p2p_data *tall = tall_data(1, 0);
    p2p_problem *problem;
    double x[WIDE + 1];

    ck_ok(p2p_problem_new_builtin(&problem, "ridge:lambda=0.1,intercept=yes", tall, P2P_F64, 0, 1, SEED));
    ck_ok(p2p_problem_hessian(problem, point(problem, 1, x), first));
    ck_ok(p2p_problem_hessian(problem, point(problem, 2, x), second));
    ck_assert_mem_eq(first, second, sizeof first);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&tall);
}
END_TEST

Suite *
models_suite(void)
{
    Suite *suite = suite_create("models");
    TCase *tc = tcase_create("every");
    int count = 0;

    while (p2p_family_entry(P2P_FAMILY_PROBLEM, (size_t)count) != NULL)
        count++;

    tcase_add_checked_fixture(tc, open_data, close_data);
    tcase_add_loop_test(tc, gradient_equals_finite_differences, 0, SPECS);
    tcase_add_loop_test(tc, batches_add_up_to_the_full_gradient, 0, SPECS);
    tcase_add_loop_test(tc, hessian_hvp_and_gradient_agree, 0, SPECS);
    tcase_add_loop_test(tc, constants_bound_the_gradient, 0, SPECS);
    tcase_add_loop_test(tc, constants_of_samples_are_their_largest_curvatures, 0, 4);
    tcase_add_loop_test(tc, the_shortcut_of_softmax_finds_the_mu_of_the_whole_hessian, 0,
                        sizeof softmax_cases / sizeof *softmax_cases);
    tcase_add_test(tc, a_stored_hessian_gets_the_penalty_once);
    tcase_add_test(tc, networks_take_sparse_rows);
    tcase_add_test(tc, a_nan_score_is_divergence);
    tcase_add_loop_test(tc, every_problem_is_listed, 0, count);
    tcase_add_loop_test(tc, a_problem_has_a_link_exactly_if_it_takes_offsets, 0, count);
    tcase_add_loop_test(tc, floats_are_doubles_rounded_once, 0, SPECS);
    suite_add_tcase(suite, tc);
    return suite;
}
