/* The interface of a problem: argument checks, extreme points, closed-form solutions, minibatches and callbacks. */
#include "runner.h"

#include "core/problem/problems.h"
#include "core/problem/residual.h"

#include <math.h>
#include <p2popt/internal/all.h>
#include <p2popt/internal/node_details.h>
#include <stdlib.h>

enum { ROWS = 12, FEATURES = 3 };

static p2p_data *
make_data(const double *labels)
{
    double a[ROWS * FEATURES];
    p2p_random r = p2p_random_open(2, 0, 0, P2P_STREAM_DATA);
    p2p_data *data;

    p2p_random_normal(&r, ROWS * FEATURES, a);
    ck_ok(p2p_data_from_dense(&data, ROWS, FEATURES, a, labels));
    return data;
}

static const double signs[ROWS] = { 1, 1, -1, 1, -1, -1, 1, 1, -1, 1, -1, 1 };

/* Creates the problem of a swarm with a single node. */
static p2p_status
new_problem(p2p_problem **out, const char *spec, const p2p_data *data)
{
    enum { RANK = 0, NODES = 1, SEED = 1 };

    return p2p_problem_new_builtin(out, spec, data, P2P_F64, RANK, NODES, SEED);
}

static p2p_problem *
open_problem(const char *spec, const p2p_data *data)
{
    p2p_problem *problem;

    ck_ok(new_problem(&problem, spec, data));
    return problem;
}

START_TEST(bad_specs_are_named)
{
    static const struct {
        const char *spec, *message;
        p2p_status status;
    } bad[] = {
        { "lasso2", "problem \"lasso2\": unknown; did you mean lasso?", P2P_EPARSE },
        { "", "problem \"\": unknown", P2P_EPARSE },
        { "logistic:lam=-1", "problem \"logistic\": lambda=-1: expected a number of at least 0", P2P_EINVAL },
        { "logistic:mu=1", "unknown option \"mu\"; allowed: lambda, l1, positive, intercept, weights", P2P_EPARSE },
        { "logistic:weights=rows", "weights=rows: expected one of auto|nodes|samples", P2P_EINVAL },
        { "huber:delta=0", "delta=0: expected a number of at least 0 (0 excluded)", P2P_EINVAL },
        { "svm:gamma=nan", "gamma=nan: expected a number", P2P_EINVAL },
        { "softmax:classes=1", "classes=1: expected an integer from 2 to 1000", P2P_EINVAL },
        { "mlp:hidden=4/0", "problem \"mlp\": hidden=4/0: expected widths of 1 to 1000000, such as 64 or 128/64",
          P2P_EINVAL },
        { "mlp:hidden=4/", "problem \"mlp\": hidden=4/: expected widths", P2P_EINVAL },
        { "mlp:hidden=1e3", "problem \"mlp\": hidden=1e3: expected widths", P2P_EINVAL },
        { "mlp:hidden=18446744073709551617", "expected widths of 1 to 1000000", P2P_EINVAL },
        { "matfac", "problem \"matfac\": rows=0, cols=0: expected the matrix's numbers of rows and columns",
          P2P_EINVAL },
        { "matfac:rows=2,cols=2", "problem \"matfac\": samples of 3 features: expected two", P2P_EINVAL },
        { "sensing:rows=1,rank=2", "problem \"sensing\": rank=2: above the maximum rank of a 1 x 3 matrix",
          P2P_EINVAL },
        { "quadratic", "problem \"quadratic\": generates its own data: expected no data set", P2P_EINVAL },
    };
    p2p_data *data = make_data(signs);
    p2p_problem *problem;

    ck_fails(new_problem(&problem, bad[_i].spec, data), bad[_i].status, bad[_i].message);
    ck_assert_ptr_null(problem);
    p2p_data_destroy(&data);
}
END_TEST

START_TEST(what_a_problem_needs)
{
    p2p_problem *problem;

    ck_fails(new_problem(&problem, "ridge", NULL), P2P_EINVAL, "problem \"ridge\": needs a data set");
    ck_fails(new_problem(&problem, "quadratic:mu=2,L=1", NULL), P2P_EINVAL,
             "problem \"quadratic\": mu=2, L=1: expected mu of at most L");
    ck_fails(p2p_problem_new_builtin(&problem, "quadratic", NULL, P2P_F64, 3, 3, 1), P2P_EINVAL,
             "node 3 of 3: expected a node below the number of nodes");
    ck_fails(p2p_problem_new_builtin(&problem, "quadratic", NULL, P2P_F64, 0, 0, 1), P2P_EINVAL, "node 0 of 0");
}
END_TEST

/* A sample of matfac is a (row, column) pair. The second sample is not a cell of the 2 x 3 matrix. */
START_TEST(cells_lie_in_the_matrix)
{
    static const struct {
        double cell[2];
        const char *message;
    } bad[] = { { { 2, 0 }, "problem \"matfac\": cell 1: row 2: expected 0 to 1" },
                { { -1, 0 }, "cell 1: row -1: expected 0 to 1" },
                { { 0, 3 }, "cell 1: column 3: expected 0 to 2" },
                { { 0.5, 0 }, "cell 1: row 0.5: expected 0 to 1" } };
    const double a[] = { 1, 2, bad[_i].cell[0], bad[_i].cell[1] }, labels[] = { 1, 2 };
    p2p_data *data;
    p2p_problem *problem;

    ck_ok(p2p_data_from_dense(&data, 2, 2, a, labels));
    ck_fails(new_problem(&problem, "matfac:rows=2,cols=3", data), P2P_EINVAL, bad[_i].message);
    p2p_data_destroy(&data);
}
END_TEST

/*
 * The labels -1 and +1 are replaced by `low` and `high`. The problem must either refuse them with the message, or map
 * them to the same two classes, which shows in the same gradient at 0.
 */
START_TEST(labels_are_mapped)
{
    static const struct {
        double low, high;
        const char *spec, *message;
    } cases[] = {
        { -1, 1, "logistic", NULL },
        { 0, 1, "logistic", NULL },
        { 1, 2, "svm", NULL },
        { -1, 1, "softmax", NULL },
        { 0, 1, "softmax", NULL },
        { 1, 2, "softmax", NULL },
        { 0, 2, "softmax:classes=3", NULL },
        { 1, 1, "logistic", NULL },
        { 0, 2, "logistic", "problem \"logistic\": labels: 2 distinct from 0 to 2: expected two classes: -1 and +1" },
        { 0.5, 1, "logistic", "problem \"logistic\": labels: not integers" },
        { 0, 2, "softmax", "problem \"softmax\": labels: 2 distinct from 0 to 2: expected 0 to K-1 or 1 to K" },
        { -2, 1, "softmax", "labels: 2 distinct from -2 to 1: expected" },
        { 0, 5, "softmax:classes=4", "expected 0 to 3 or 1 to 4, because classes=4" },
        { 0, 0, "softmax", "problem \"softmax\": one class: expected at least two" },
        { 0.5, 1, "softmax", "problem \"softmax\": labels: not integers" },
    };
    double labels[ROWS], x[3 * FEATURES] = { 0 }, g[3 * FEATURES], expected[FEATURES];
    p2p_data *signed_data = make_data(signs), *data;
    p2p_problem *problem = NULL, *reference;

    for (int j = 0; j < ROWS; j++)
        labels[j] = signs[j] > 0 ? cases[_i].high : cases[_i].low;
    data = make_data(labels);
    if (cases[_i].message != NULL)
        ck_fails(new_problem(&problem, cases[_i].spec, data), P2P_EINVAL, cases[_i].message);
    else {
        size_t d;

        problem = open_problem(cases[_i].spec, data);
        d = p2p_problem_dim(problem);
        ck_ok(p2p_problem_grad(problem, (p2p_view){ x, d, P2P_F64 }, NULL, 0, (p2p_vec){ g, d, P2P_F64 }));
        /* At 0, the second class of a two-class softmax has the same gradient as logistic regression. */
        reference = open_problem(d == FEATURES ? cases[_i].spec : "logistic", signed_data);
        ck_ok(p2p_problem_grad(reference, (p2p_view){ x, FEATURES, P2P_F64 }, NULL, 0,
                               (p2p_vec){ expected, FEATURES, P2P_F64 }));
        if (cases[_i].low != cases[_i].high && d < 3 * FEATURES)
            ck_assert_double_lt(relative_error(FEATURES, d == 2 * FEATURES ? g + FEATURES : g, expected), 1e-14);
        p2p_problem_destroy(&reference);
    }
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
    p2p_data_destroy(&signed_data);
}
END_TEST

/*
 * The canonical spec spells out aliases, evaluates fractions and omits defaults. An intercept is a separate layer,
 * without weight decay.
 */
START_TEST(spec_is_canonical)
{
    p2p_data *data = make_data(signs);
    p2p_problem *problem = open_problem("logistic:weights=auto,lam=1/8", data);
    const p2p_layer *layers;
    size_t count;

    ck_assert_str_eq(p2p_problem_spec(problem), "logistic:lambda=0.125");
    ck_assert_uint_eq(p2p_problem_samples(problem), ROWS);
    ck_assert_uint_eq(p2p_problem_flags(problem), 0);
    ck_assert(p2p_problem_type(problem) == P2P_F64);
    p2p_problem_destroy(&problem);
    problem = open_problem("logistic:intercept=yes", data);
    p2p_problem_layers(problem, &count, &layers);
    ck_assert_uint_eq(count, 2);
    ck_assert_str_eq(layers[0].name, "x");
    ck_assert(layers[0].rows == FEATURES && layers[0].cols == 1 && layers[0].flags == P2P_LAYER_DECAY);
    ck_assert_str_eq(layers[1].name, "intercept");
    ck_assert(layers[1].rows == 1 && layers[1].offset == FEATURES && layers[1].flags == 0);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

START_TEST(the_last_owner_frees_a_problem)
{
    p2p_problem *first = open_problem("quadratic:dim=3", NULL), *second = p2p_problem_share(first);
    double x[3] = { 0 }, before, after;

    ck_ok(p2p_problem_value(first, (p2p_view){ x, 3, P2P_F64 }, NULL, 0, &before));
    p2p_problem_destroy(&first);
    ck_assert_ptr_null(first);
    ck_ok(p2p_problem_value(second, (p2p_view){ x, 3, P2P_F64 }, NULL, 0, &after));
    ck_assert_double_eq(after, before);
    p2p_problem_destroy(&second);
}
END_TEST

START_TEST(vectors_and_samples_are_checked)
{
    p2p_data *data = make_data(signs);
    p2p_problem *problem = open_problem("ridge", data);
    double x[FEATURES] = { 0 }, value;
    float f[FEATURES] = { 0 };
    size_t beyond[2] = { 0, ROWS };
    p2p_view good = { x, FEATURES, P2P_F64 };
    p2p_vec g = { x, FEATURES, P2P_F64 };

    ck_fails(p2p_problem_grad(problem, (p2p_view){ x, 2, P2P_F64 }, NULL, 0, g), P2P_EINVAL,
             "problem \"ridge\": x has 2 entries of f64: expected 3 of f64");
    ck_fails(p2p_problem_grad(problem, good, NULL, 0, (p2p_vec){ f, FEATURES, P2P_F32 }), P2P_EINVAL,
             "g has 3 entries of f32: expected 3 of f64");
    ck_fails(p2p_problem_value(problem, good, beyond, 2, &value), P2P_EINVAL, "sample 12: expected 0 to 11");
    ck_fails(p2p_problem_value(problem, good, beyond, 0, &value), P2P_EINVAL, "an empty list of samples");
    ck_fails(p2p_problem_accuracy(problem, good, &value), P2P_ENOTSUP, "problem \"ridge\" offers no classes");
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

/* Naive formulas with exp(z) overflow from z = 710. Entries up to 1e150 still have finite squares. */
START_TEST(extreme_points_stay_finite)
{
    static const char *const specs[] = { "logistic:lambda=0", "logistic-nc", "svm:lambda=0", "softmax:lambda=0",
                                         "huber:lambda=0" };
    p2p_data *data = make_data(signs);
    p2p_problem *problem = open_problem(specs[_i], data);
    size_t d = p2p_problem_dim(problem);
    double x[2 * FEATURES], g[2 * FEATURES], value;

    for (double size = 1e-300; size <= 1e150; size *= 1e30) {
        for (size_t i = 0; i < d; i++)
            x[i] = (i % 2 ? 1 : -1) * size;
        ck_ok(p2p_problem_grad(problem, (p2p_view){ x, d, P2P_F64 }, NULL, 0, (p2p_vec){ g, d, P2P_F64 }));
        ck_ok(p2p_problem_value(problem, (p2p_view){ x, d, P2P_F64 }, NULL, 0, &value));
        ck_assert_msg(isfinite(value), "%s at %g: %g", specs[_i], size, value);
    }
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

/* An intercept that is not finite spoils every prediction, so the first bad entry of the gradient is entry 0. */
START_TEST(divergence_names_layer_and_index)
{
    p2p_data *data = make_data(signs);
    p2p_problem *problem = open_problem("ridge:intercept=yes", data);
    double x[FEATURES + 1] = { 0, 0, 0, INFINITY }, g[FEATURES + 1];
    size_t d = FEATURES + 1;

    ck_fails(p2p_problem_grad(problem, (p2p_view){ x, d, P2P_F64 }, NULL, 0, (p2p_vec){ g, d, P2P_F64 }),
             P2P_EDIVERGED, "the gradient in layer x, index 0, is not finite: the iterates diverge");
    p2p_problem_destroy(&problem);
    problem = open_problem("logistic:intercept=yes", data);
    x[3] = NAN;
    ck_fails(p2p_problem_grad(problem, (p2p_view){ x, d, P2P_F64 }, NULL, 0, (p2p_vec){ g, d, P2P_F64 }),
             P2P_EDIVERGED, "in layer x, index 0,");
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

/*
 * With the probabilities p and q of two classes, the curvature is 2 p q along b_0 - b_1, and 1/2 along their sum.
 * Here b_0 - b_1 = 3, which can grow by sqrt(2) times the radius within which the bound must hold. The bound must not
 * exceed the curvature there. That it reaches 80 % of it is empirical.
 */
START_TEST(softmax_knows_the_least_curvature_of_its_intercepts)
{
    p2p_data *data = make_data(signs);
    p2p_problem *problem = open_problem("softmax:intercept=yes", data);
    const double x[2 * FEATURES + 2] = { [2 * FEATURES] = 3 };
    const double p = 1 / (1 + exp(3 + sqrt(2) * problem->intercept.radius));
    const double share = problem->vt->intercept_curvature(problem, x) / (2 * p * (1 - p));

    ck_assert_double_le(share, 1);
    ck_assert_double_gt(share, 0.8);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

/*
 * With weights=samples, the mean of the nodes' functions is the pooled problem even if the shards are unequal. Each
 * node's L and mu are scaled by N * its share of the rows, and mu is otherwise the default lambda, 1e-3.
 */
START_TEST(weights_by_samples_give_the_pooled_problem)
{
    enum { N = 5 };
    p2p_data *whole = make_data(signs), *parts[N];
    p2p_problem *pooled = open_problem("logistic", whole);
    double x[FEATURES] = { 0.3, -1, 2 }, g[FEATURES], sum[FEATURES] = { 0 }, value, part, total = 0, l, mu, plain;
    p2p_view at = { x, FEATURES, P2P_F64 };
    p2p_vec out = { g, FEATURES, P2P_F64 };

    ck_ok(p2p_data_split(whole, "shuffled", N, parts));
    for (size_t i = 0; i < N; i++) {
        p2p_problem *problem, *unweighted;

        ck_ok(p2p_problem_new_builtin(&problem, "logistic:weights=samples", parts[i], P2P_F64, i, N, 1));
        ck_ok(p2p_problem_grad(problem, at, NULL, 0, out));
        ck_ok(p2p_problem_value(problem, at, NULL, 0, &part));
        total += part / N;
        p2p_vec_axpy((p2p_vec){ sum, FEATURES, P2P_F64 }, 1.0 / N, p2p_view_of(out));
        ck_ok(p2p_problem_new_builtin(&unweighted, "logistic", parts[i], P2P_F64, i, N, 1));
        ck_ok(p2p_problem_constants(problem, &l, &mu));
        ck_ok(p2p_problem_constants(unweighted, &plain, &part));
        ck_assert_double_eq_tol(l, plain * N * (double)p2p_data_rows(parts[i]) / ROWS, 1e-14);
        ck_assert_double_eq_tol(mu, 1e-3 * N * (double)p2p_data_rows(parts[i]) / ROWS, 1e-17);
        p2p_problem_destroy(&problem);
        p2p_problem_destroy(&unweighted);
        p2p_data_destroy(&parts[i]);
    }
    ck_ok(p2p_problem_grad(pooled, at, NULL, 0, out));
    ck_ok(p2p_problem_value(pooled, at, NULL, 0, &value));
    ck_assert_double_lt(relative_error(FEATURES, sum, g), 1e-14);
    ck_assert_double_eq_tol(total, value, 1e-15);
    p2p_problem_destroy(&pooled);
    p2p_data_destroy(&whole);
}
END_TEST

/* With delta above every residual, Huber is ridge. The smoothed hinge is at most gamma / 2 = 0.25 below the hinge. */
START_TEST(limits_of_losses)
{
    p2p_data *data = make_data(signs);
    p2p_problem *huber = open_problem("huber:delta=1e6,lambda=0.1", data),
                *ridge = open_problem("ridge:lambda=0.1", data);
    p2p_problem *wide = open_problem("svm:gamma=0.5,lambda=0", data),
                *narrow = open_problem("svm:gamma=1e-9,lambda=0", data);
    double x[FEATURES] = { 0.4, -0.2, 1.1 }, a, b;
    p2p_view at = { x, FEATURES, P2P_F64 };

    ck_ok(p2p_problem_value(huber, at, NULL, 0, &a));
    ck_ok(p2p_problem_value(ridge, at, NULL, 0, &b));
    ck_assert(a == b);
    ck_ok(p2p_problem_value(wide, at, NULL, 0, &a));
    ck_ok(p2p_problem_value(narrow, at, NULL, 0, &b));
    ck_assert(a <= b && b <= a + 0.25 + 1e-9);
    p2p_problem_destroy(&huber);
    p2p_problem_destroy(&ridge);
    p2p_problem_destroy(&wide);
    p2p_problem_destroy(&narrow);
    p2p_data_destroy(&data);
}
END_TEST

/*
 * Node i has the gradient D_i (x - c_i) with a random diagonal D_i, so the gradients sum to zero at x = sum D_i
 * c_i / sum D_i. The test reads D_i from the Hessian, and -D_i c_i from the gradient at 0.
 */
START_TEST(quadratics_have_their_closed_solution)
{
    enum { N = 4, D = 6 };
    p2p_problem *parts[N];
    double zero[D] = { 0 }, h[D * D], g[D], weight[D] = { 0 }, x[D] = { 0 }, sum[D] = { 0 }, l, mu;

    for (size_t i = 0; i < N; i++) {
        ck_ok(p2p_problem_new_builtin(&parts[i], "quadratic:mu=2,L=50,dim=6", NULL, P2P_F64, i, N, 3));
        ck_ok(p2p_problem_hessian(parts[i], (p2p_view){ zero, D, P2P_F64 }, h));
        ck_ok(p2p_problem_grad(parts[i], (p2p_view){ zero, D, P2P_F64 }, NULL, 0, (p2p_vec){ g, D, P2P_F64 }));
        ck_ok(p2p_problem_constants(parts[i], &l, &mu));
        ck_assert(mu >= 2 && l < 50);
        for (size_t k = 0; k < D; k++) {
            ck_assert(h[k * D + k] >= mu && h[k * D + k] <= l);
            weight[k] += h[k * D + k];
            x[k] -= g[k];
        }
    }
    for (size_t k = 0; k < D; k++)
        x[k] /= weight[k];
    for (size_t i = 0; i < N; i++) {
        ck_ok(p2p_problem_grad(parts[i], (p2p_view){ x, D, P2P_F64 }, NULL, 0, (p2p_vec){ g, D, P2P_F64 }));
        p2p_vec_axpy((p2p_vec){ sum, D, P2P_F64 }, 1, (p2p_view){ g, D, P2P_F64 });
        p2p_problem_destroy(&parts[i]);
    }
    ck_assert_double_lt(p2p_vec_norm2((p2p_view){ sum, D, P2P_F64 }), 1e-12);
}
END_TEST

/* Pins the first curvatures that the reference implementation draws for seed 1, at node 0 of 6. */
START_TEST(quadratics_are_the_documented_draws)
{
    const double expected[3] = { 9.012332320213318, 9.052162051200867, 6.271533131599426 };
    double h[10 * 10], x[10] = { 0 };
    p2p_problem *problem;

    ck_ok(p2p_problem_new_builtin(&problem, "quadratic:dim=10", NULL, P2P_F64, 0, 6, 1));
    ck_ok(p2p_problem_hessian(problem, (p2p_view){ x, 10, P2P_F64 }, h));
    for (size_t k = 0; k < 3; k++)
        ck_assert(h[k * 10 + k] == expected[k]);
    p2p_problem_destroy(&problem);
}
END_TEST

/* Consensus has no objective, so L = mu = 0. Each node starts at its own random point, of 20 entries by default. */
START_TEST(consensus_starts_apart)
{
    p2p_problem *a, *b;
    double x[20], y[20], l, mu;
    float z[20];

    ck_ok(p2p_problem_new_builtin(&a, "consensus", NULL, P2P_F64, 0, 2, 1));
    ck_ok(p2p_problem_new_builtin(&b, "consensus", NULL, P2P_F32, 1, 2, 1));
    ck_ok(p2p_problem_start(a, (p2p_vec){ x, 20, P2P_F64 }));
    ck_ok(p2p_problem_start(b, (p2p_vec){ z, 20, P2P_F32 }));
    p2p_vec_convert((p2p_vec){ y, 20, P2P_F64 }, (p2p_view){ z, 20, P2P_F32 });
    ck_assert_double_gt(relative_error(20, x, y), 0.1);
    ck_ok(p2p_problem_constants(a, &l, &mu));
    ck_assert(l == 0 && mu == 0);
    p2p_problem_destroy(&a);
    p2p_problem_destroy(&b);
}
END_TEST

/* Each node starts at its row of the file, whether dense or sparse. The label counts as the first entry. */
START_TEST(consensus_takes_rows_of_a_file)
{
    static const double labels[2] = { 7, -1 }, dense[6] = { 1, 2, 3, 4, 5, 6 }, sparse[6] = { 0, 0, 3, 0, 5, 0 };
    const double *rows = _i ? sparse : dense;
    p2p_data *whole, *parts[2];
    p2p_problem *problem;
    double x[4];

    ck_ok(p2p_data_from_dense(&whole, 2, 3, rows, labels));
    ck_ok(p2p_data_split(whole, NULL, 2, parts));
    for (size_t i = 0; i < 2; i++) {
        ck_ok(p2p_problem_new_builtin(&problem, "consensus", parts[i], P2P_F64, i, 2, 1));
        ck_assert_uint_eq(p2p_problem_dim(problem), 4);
        ck_ok(p2p_problem_start(problem, (p2p_vec){ x, 4, P2P_F64 }));
        ck_assert(x[0] == labels[i]);
        ck_assert_mem_eq(x + 1, rows + 3 * i, 3 * sizeof *x);
        p2p_problem_destroy(&problem);
    }
    ck_fails(p2p_problem_new_builtin(&problem, "consensus:dim=5", parts[0], P2P_F64, 0, 2, 1), P2P_EINVAL,
             "dim=5: the rows of the data have 4 entries");
    ck_fails(p2p_problem_new_builtin(&problem, "consensus", whole, P2P_F64, 0, 3, 1), P2P_EINVAL,
             "2 rows of data for 3 nodes: expected one row per node");
    p2p_data_destroy(&parts[0]);
    p2p_data_destroy(&parts[1]);
    p2p_data_destroy(&whole);
}
END_TEST

/* ---- minibatches */

enum { BATCH_SEED = 4, BATCH_NODE = 2, DRAW = 9 }; /* arbitrary coordinates of a random stream */

/* The batches of an epoch are consecutive slices of one random permutation. */
START_TEST(shuffled_batches_visit_every_sample_once_an_epoch)
{
    p2p_data *data = make_data(signs);
    p2p_problem *problem = open_problem("ridge", data);
    const p2p_batch batch = { .samples = 5, .shuffle = 1 }; /* two batches of 5, two samples left over */

    for (uint32_t epoch = 0; epoch < 3; epoch++) {
        p2p_random r = p2p_random_open(BATCH_SEED, BATCH_NODE, epoch, P2P_STREAM_BATCH);
        size_t expected[ROWS], idx[5], count;

        p2p_random_permutation(&r, ROWS, expected);
        for (uint32_t t = 0; t < 2; t++) {
            ck_ok(p2p_problem_batch(problem, &batch, BATCH_SEED, BATCH_NODE, 2 * epoch + t, idx, &count));
            ck_assert_uint_eq(count, 5);
            ck_assert_mem_eq(idx, expected + 5 * t, sizeof idx);
        }
    }
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

/* Sample k is floor(u_k * ROWS), for the uniform numbers of the stream of this seed, node and draw. */
START_TEST(batches_with_replacement_are_the_documented_draws)
{
    p2p_data *data = make_data(signs);
    p2p_problem *problem = open_problem("ridge", data);
    const p2p_batch batch = { .samples = 4, .shuffle = 0 };
    p2p_random r = p2p_random_open(BATCH_SEED, BATCH_NODE, DRAW, P2P_STREAM_BATCH);
    double u[4];
    size_t idx[4], count;

    p2p_random_uniform(&r, 4, u);
    ck_ok(p2p_problem_batch(problem, &batch, BATCH_SEED, BATCH_NODE, DRAW, idx, &count));
    ck_assert_uint_eq(count, 4);
    for (int k = 0; k < 4; k++)
        ck_assert_uint_eq(idx[k], (size_t)(u[k] * ROWS));
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

/* A count of 0 means the full gradient. Only shuffling cannot supply more samples than there are. */
START_TEST(batches_of_everything_and_more)
{
    p2p_data *data = make_data(signs);
    p2p_problem *problem = open_problem("ridge", data), *quadratic = open_problem("quadratic", NULL);
    const p2p_batch none = { .samples = 0, .shuffle = 1 }, all = { .samples = ROWS, .shuffle = 1 },
                    more = { .samples = ROWS + 1, .shuffle = 0 }, too_many = { .samples = ROWS + 1, .shuffle = 1 };
    size_t idx[ROWS], count = 9;

    ck_ok(p2p_problem_batch(problem, &none, 1, 0, 0, idx, &count));
    ck_assert_uint_eq(count, 0);
    ck_ok(p2p_problem_batch(problem, &all, 1, 0, 0, idx, &count));
    ck_assert_uint_eq(count, 0);
    ck_ok(p2p_problem_batch(problem, &more, 1, 0, 0, idx, &count));
    ck_assert_uint_eq(count, 0);
    ck_fails(p2p_problem_batch(problem, &too_many, 1, 0, 0, idx, &count), P2P_EINVAL,
             "problem \"ridge\": batch of 13 by shuffle: expected at most the node's 12 samples");
    ck_fails(p2p_problem_batch(quadratic, &all, 1, 0, 0, idx, &count), P2P_EINVAL, "it has no samples to draw from");
    p2p_problem_destroy(&quadratic);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

/* ---- a user-defined problem: f(x) = sum of x_i^4, with 2 * 3 + 2 = 8 entries */

typedef struct {
    int calls;
    int wrong; /* the gradient is 3 x^3 instead of 4 x^3 */
    int fail;  /* the callbacks return an error */
} user_state;

static p2p_status
quartic_grad(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    user_state *s = user;

    (void)idx, (void)count;
    s->calls++;
    if (s->fail)
        return p2p_fail(P2P_EUSER, "the sensor is off");
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i, (s->wrong ? 3 : 4) * pow(p2p_vec_get(x, i), 3));
    return P2P_OK;
}

static p2p_status
quartic_value(void *user, p2p_view x, const size_t *idx, size_t count, double *value)
{
    (void)user, (void)idx, (void)count;
    *value = 0;
    for (size_t i = 0; i < x.dim; i++)
        *value += pow(p2p_vec_get(x, i), 4);
    return P2P_OK;
}

static const p2p_layer user_layers[] = { { .name = "A", .rows = 2, .cols = 3, .offset = 0, .flags = P2P_LAYER_DECAY },
                                         { .name = "b", .rows = 2, .cols = 1, .offset = 6 } };
static const p2p_problem_definition user_table = {
    .size = sizeof(p2p_problem_definition),
    .layers = user_layers,
    .layer_count = 2,
    .samples = 10,
    .gradient = quartic_grad,
    .objective = quartic_value,
    .smoothness = 12,
    .strong_convexity = 0.5,
};

/*
 * At x_i = 0.5, the gradient is 4 * 0.5^3 = 0.5. The wrong one is off by 0.125, which the comparison with finite
 * differences must reveal. Invalid arguments never reach the callback.
 */
START_TEST(a_users_problem_is_called)
{
    const p2p_dtype type = _i == 0 ? P2P_F32 : P2P_F64;
    user_state state = { 0 };
    p2p_problem *problem;
    double memory[8] = { 0 }, gradient[8], l, mu, worst;
    p2p_vec x = { memory, 8, type }, g = { gradient, 8, type };
    const p2p_layer *layers;
    size_t count, beyond = 10;

    ck_ok(p2p_problem_new_custom(&problem, &user_table, &state, type));
    ck_assert_uint_eq(p2p_problem_dim(problem), 8);
    p2p_problem_layers(problem, &count, &layers);
    ck_assert(count == 2 && layers != user_layers);
    ck_assert_str_eq(layers[1].name, "b");
    ck_ok(p2p_problem_start(problem, x));
    p2p_vec_fill(x, 0.5);
    ck_ok(p2p_problem_grad(problem, p2p_view_of(x), NULL, 0, g));
    ck_assert(p2p_vec_get(p2p_view_of(g), 7) == 0.5 && state.calls == 1);
    ck_fails(p2p_problem_grad(problem, p2p_view_of(x), &beyond, 1, g), P2P_EINVAL, "sample 10: expected 0 to 9");
    ck_assert_int_eq(state.calls, 1);
    ck_ok(p2p_problem_constants(problem, &l, &mu));
    ck_assert(l == 12 && mu == 0.5);
    ck_ok(p2p_problem_check(problem, p2p_view_of(x), 1e-3, &worst));
    ck_assert_double_lt(worst, 1e-4);
    state.wrong = 1;
    ck_ok(p2p_problem_check(problem, p2p_view_of(x), 1e-3, &worst));
    ck_assert_double_gt(worst, 0.1);
    state.fail = 1;
    ck_fails(p2p_problem_grad(problem, p2p_view_of(x), NULL, 0, g), P2P_EUSER,
             "problem \"callback\": the user's gradient: the sensor is off");
    ck_fails(p2p_problem_hvp(problem, p2p_view_of(x), p2p_view_of(x), g), P2P_ENOTSUP, "offers no Hessian product");
    ck_fails(p2p_problem_check(problem, p2p_view_of(x), 0, &worst), P2P_EINVAL, "step 0: expected a positive number");
    p2p_problem_destroy(&problem);
}
END_TEST

/* ---- optional callbacks */

static p2p_status
user_hvp(void *user, p2p_view x, p2p_view v, p2p_vec h)
{
    (void)user;
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(h, i, 12 * pow(p2p_vec_get(x, i), 2) * p2p_vec_get(v, i));
    return P2P_OK;
}

static p2p_status
user_prox(void *user, double step, p2p_vec x)
{
    (void)user;
    p2p_vec_scale(x, 1 / (1 + step));
    return P2P_OK;
}

static p2p_status
user_regulariser(void *user, p2p_view x, double *psi)
{
    const user_state *s = user;

    if (s->fail)
        return p2p_fail(P2P_EUSER, "no scales here");
    *psi = 0.5 * p2p_vec_dot(x, x);
    return P2P_OK;
}

/*
 * At x_i = 0.5, the Hessian times x is 12 * 0.5^3 = 1.5, the regulariser |x|^2 / 2 is 8 * 0.25 / 2 = 1, and its prox
 * with step size 1 halves x.
 */
START_TEST(a_user_may_offer_more)
{
    user_state state = { 0 };
    p2p_problem_definition table = user_table;
    p2p_problem *problem;
    double at[8], out[8], psi = 1;
    const p2p_vec x = { at, 8, P2P_F64 }, h = { out, 8, P2P_F64 };

    p2p_vec_fill(x, 0.5);
    ck_ok(p2p_problem_new_custom(&problem, &table, &state, P2P_F64));
    ck_ok(p2p_problem_regulariser(problem, p2p_view_of(x), &psi));
    ck_assert(psi == 0 && !(p2p_problem_flags(problem) & P2P_PROBLEM_PROX));
    p2p_problem_destroy(&problem);

    table.hvp = user_hvp;
    table.prox = user_prox;
    table.regulariser = user_regulariser;
    ck_ok(p2p_problem_new_custom(&problem, &table, &state, P2P_F64));
    ck_assert(p2p_problem_flags(problem) & P2P_PROBLEM_PROX);
    ck_ok(p2p_problem_hvp(problem, p2p_view_of(x), p2p_view_of(x), h));
    ck_assert(out[7] == 1.5);
    ck_ok(p2p_problem_regulariser(problem, p2p_view_of(x), &psi));
    ck_assert(psi == 1);
    ck_ok(p2p_problem_prox(problem, 1, x));
    ck_assert(at[3] == 0.25);
    state.fail = 1;
    ck_fails(p2p_problem_regulariser(problem, p2p_view_of(x), &psi), P2P_EUSER,
             "problem \"callback\": the user's regulariser: no scales here");
    p2p_problem_destroy(&problem);
}
END_TEST

static p2p_status
user_start(void *user, p2p_vec x)
{
    const user_state *s = user;

    if (s->fail)
        return p2p_fail(P2P_EUSER, "no seed here");
    p2p_vec_set(x, 1, 3);
    p2p_vec_set(x, 7, 0.25);
    return P2P_OK;
}

/* The callback sets two entries. The others must be cleared, and the entry 3 is projected onto the bound 1. */
START_TEST(a_user_says_where_to_start)
{
    const p2p_dtype type = _i == 0 ? P2P_F32 : P2P_F64;
    user_state state = { 0 };
    p2p_problem_definition table = user_table;
    p2p_problem *problem;
    double memory[8];
    const p2p_vec x = { memory, 8, type };
    const double wanted[8] = { [1] = 1, [7] = 0.25 };

    table.start = user_start;
    table.set = "box:lo=-1,hi=1";
    ck_ok(p2p_problem_new_custom(&problem, &table, &state, type));
    p2p_vec_fill(x, 0.5);
    ck_ok(p2p_problem_start(problem, x));
    for (size_t i = 0; i < 8; i++)
        ck_assert(p2p_vec_get(p2p_view_of(x), i) == wanted[i]);
    state.fail = 1;
    ck_fails(p2p_problem_start(problem, x), P2P_EUSER, "problem \"callback\": the user's start: no seed here");
    p2p_problem_destroy(&problem);
}
END_TEST

START_TEST(a_users_table_is_checked)
{
    static const p2p_layer gap[] = { { .name = "A", .rows = 2, .cols = 3, .offset = 0 },
                                     { .name = "b", .rows = 2, .cols = 1, .offset = 7 } };
    p2p_problem_definition table = user_table;
    p2p_problem *problem;
    double value, x[8] = { 0 };

    table.size = 8;
    ck_fails(p2p_problem_new_custom(&problem, &table, NULL, P2P_F64), P2P_EINVAL,
             "problem vtable: size 8: expected sizeof");
    table = user_table;
    table.gradient = NULL;
    ck_fails(p2p_problem_new_custom(&problem, &table, NULL, P2P_F64), P2P_EINVAL,
             "gradient and at least one layer are required");
    table = user_table;
    table.layers = gap;
    ck_fails(p2p_problem_new_custom(&problem, &table, NULL, P2P_F64), P2P_EINVAL,
             "problem vtable: layer 1: expected a name, rows and cols, and offset 6");
    table = user_table;
    table.objective = NULL;
    ck_ok(p2p_problem_new_custom(&problem, &table, NULL, P2P_F64));
    ck_fails(p2p_problem_value(problem, (p2p_view){ x, 8, P2P_F64 }, NULL, 0, &value), P2P_ENOTSUP,
             "offers no value");
    p2p_problem_destroy(&problem);
}
END_TEST

static p2p_status
fail_silently(void *user, p2p_vec x)
{
    (void)user;
    (void)x;
    return P2P_EUSER;
}

START_TEST(a_silent_failure_gets_no_stale_message)
{
    p2p_problem_definition table = user_table;
    p2p_problem *problem;
    double x[8];

    table.start = fail_silently;
    ck_ok(p2p_problem_new_custom(&problem, &table, NULL, P2P_F64));
    p2p_fail(P2P_EIO, "an earlier failure");
    ck_fails(p2p_problem_start(problem, (p2p_vec){ x, 8, P2P_F64 }), P2P_EUSER,
             "the user's start: returned -11 (a user callback failed) without calling p2p_fail");
    p2p_problem_destroy(&problem);
}
END_TEST

/* A newer table is accepted while its unknown members are 0. */
START_TEST(a_newer_table_is_accepted)
{
    struct {
        p2p_problem_definition table;
        size_t future;
    } newer = { user_table, 0 };
    p2p_problem *problem;

    newer.table.size = sizeof newer;
    ck_ok(p2p_problem_new_custom(&problem, &newer.table, NULL, P2P_F64));
    p2p_problem_destroy(&problem);
    newer.future = 1;
    ck_fails(p2p_problem_new_custom(&problem, &newer.table, NULL, P2P_F64), P2P_ENOTSUP, "use a newer one");
}
END_TEST

static p2p_status
no_gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    (void)user, (void)x, (void)samples, (void)count;
    p2p_vec_zero(g);
    return P2P_OK;
}

/*
 * f = (w - 1)^2 / 2 + b^2 / 2. A probe changes each gradient by a thousandth of its entry. The block b has the
 * optimum 0, so relative to itself it never converges. It must count as converged at 1e-17, below the rounding error
 * of w = 1, but not at 1e-5.
 */
START_TEST(a_block_of_rounding_noise_has_converged)
{
    static const p2p_layer layers[] = { { .name = "w", .rows = 1, .cols = 1, .offset = 0 },
                                        { .name = "b", .rows = 1, .cols = 1, .offset = 1 } };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = layers, .layer_count = 2, .gradient = no_gradient
    };
    const double b = _i ? 1e-5 : 1e-17, x[] = { 1, b }, g[] = { 0, b };
    const p2pi_block_sums sums[] = { { .gradient = 0, .change = 1e-6 },
                                     { .gradient = b * b, .change = 1e-6 * b * b } };
    double work[2];
    p2p_problem *problem;
    p2pi_residual r;

    ck_ok(p2p_problem_new_custom(&problem, &table, NULL, P2P_F64));
    ck_ok(p2pi_residual_at(problem, (p2p_view){ x, 2, P2P_F64 }, (p2p_view){ g, 2, P2P_F64 }, sums, NULL, 1,
                           (p2p_vec){ work, 2, P2P_F64 }, &r));
    ck_assert((r.of_blocks.value < p2pi_residual_goal(problem)) == (_i == 0));
    p2p_problem_destroy(&problem);
}
END_TEST

Suite *
oracle_suite(void)
{
    Suite *suite = suite_create("oracle");
    TCase *tc = tcase_create("call_checks");

    tcase_add_loop_test(tc, bad_specs_are_named, 0, 16);
    tcase_add_test(tc, what_a_problem_needs);
    tcase_add_loop_test(tc, cells_lie_in_the_matrix, 0, 4);
    tcase_add_loop_test(tc, labels_are_mapped, 0, 15);
    tcase_add_test(tc, spec_is_canonical);
    tcase_add_test(tc, the_last_owner_frees_a_problem);
    tcase_add_test(tc, vectors_and_samples_are_checked);
    tcase_add_loop_test(tc, extreme_points_stay_finite, 0, 5);
    tcase_add_test(tc, divergence_names_layer_and_index);
    tcase_add_test(tc, softmax_knows_the_least_curvature_of_its_intercepts);
    tcase_add_test(tc, weights_by_samples_give_the_pooled_problem);
    tcase_add_test(tc, limits_of_losses);
    tcase_add_loop_test(tc, a_block_of_rounding_noise_has_converged, 0, 2);
    tcase_add_test(tc, quadratics_have_their_closed_solution);
    tcase_add_test(tc, quadratics_are_the_documented_draws);
    tcase_add_test(tc, consensus_starts_apart);
    tcase_add_loop_test(tc, consensus_takes_rows_of_a_file, 0, 2);
    tcase_add_test(tc, shuffled_batches_visit_every_sample_once_an_epoch);
    tcase_add_test(tc, batches_with_replacement_are_the_documented_draws);
    tcase_add_test(tc, batches_of_everything_and_more);
    tcase_add_loop_test(tc, a_users_problem_is_called, 0, 2);
    tcase_add_test(tc, a_user_may_offer_more);
    tcase_add_loop_test(tc, a_user_says_where_to_start, 0, 2);
    tcase_add_test(tc, a_users_table_is_checked);
    tcase_add_test(tc, a_silent_failure_gets_no_stale_message);
    tcase_add_test(tc, a_newer_table_is_accepted);
    suite_add_tcase(suite, tc);
    return suite;
}
