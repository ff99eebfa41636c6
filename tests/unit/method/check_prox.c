/* Proximal steps: values, optimality, and composite problems solved by cold and nids. */
#include "core/problem/prox.h"
#include "trial.h"

#include <p2popt.h>

#include <math.h>
#include <string.h>

static void
apply(const char *text, double step, size_t n, const double *in, double *out, p2p_dtype type)
{
    float single[8];
    p2p_vec x = { type == P2P_F32 ? (void *)single : (void *)out, n, type };
    p2pi_prox prox;

    ck_ok(p2pi_prox_parse(&prox, p2pi_span_of(text)));
    for (size_t i = 0; i < n; i++)
        p2p_vec_set(x, i, in[i]);
    p2pi_prox_apply(&prox, step, x);
    for (size_t i = 0; i < n; i++)
        out[i] = p2p_vec_get(p2p_view_of(x), i);
}

START_TEST(values_are_those_of_the_definition)
{
    static const struct {
        const char *text;
        double step, in[4], out[4];
    } rows[] = {
        { "none", 1, { 1, -2, 3, -4 }, { 1, -2, 3, -4 } },
        { "l1:lambda=2", 0.25, { 1, -2, 0.25, -0.5 }, { 0.5, -1.5, 0, 0 } },
        { "box", 1, { -1, 0.5, 2, 0 }, { 0, 0.5, 1, 0 } },
        { "(box:lo=-2,hi=2)", 1, { -3, 0.5, 2.5, 0 }, { -2, 0.5, 2, 0 } },
        { "ball:r=2.5", 1, { 3, 0, -4, 0 }, { 1.5, 0, -2, 0 } },
        { "ball:r=9", 1, { 3, 0, -4, 0 }, { 3, 0, -4, 0 } },
        { "orthant", 1, { -1, 0.5, 2, 0 }, { 0, 0.5, 2, 0 } },
        { "l1-ball:r=2", 1, { 1, -0.5, 0.25, 0 }, { 1, -0.5, 0.25, 0 } },
        { "l1-ball:r=2", 1, { 3, -2, 0.5, 0 }, { 1.5, -0.5, 0, 0 } },
        { "simplex", 1, { 0.25, 0.25, 0.25, 0.25 }, { 0.25, 0.25, 0.25, 0.25 } },
        { "simplex", 1, { 5, 1, 0, -7 }, { 1, 0, 0, 0 } },
        { "simplex", 1, { 1, 0.5, -1, -1 }, { 0.75, 0.25, 0, 0 } },
        { "simplex:total=2", 1, { 2, 1, -5, -5 }, { 1.5, 0.5, 0, 0 } },
        { "simplex", 1, { 1e30, 0, 1e30, 0 }, { 0.5, 0, 0.5, 0 } },
        { "l1-ball", 1, { 1e30, 0, -1e30, 0 }, { 0.5, 0, -0.5, 0 } },
    };
    double out[4];

    apply(rows[_i].text, rows[_i].step, 4, rows[_i].in, out, P2P_F64);
    for (size_t k = 0; k < 4; k++)
        ck_assert_double_eq_tol(out[k], rows[_i].out[k], 1e-15);
    apply(rows[_i].text, rows[_i].step, 4, rows[_i].in, out, P2P_F32);
    for (size_t k = 0; k < 4; k++)
        ck_assert_double_eq_tol(out[k], rows[_i].out[k], 1e-6);
}
END_TEST

/* z is the projection of x iff (x - z)'(y - z) <= 0 for every vertex y of the simplex. */
START_TEST(simplex_projections_are_optimal)
{
    double x[50], z[50], total = 0, at = 0;
    p2p_random random = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_DATA);
    p2pi_prox prox;

    p2p_random_normal(&random, 50, x);
    memcpy(z, x, sizeof z);
    ck_ok(p2pi_prox_parse(&prox, p2pi_span_of("simplex")));
    p2pi_prox_apply(&prox, 1, (p2p_vec){ z, 50, P2P_F64 });
    for (size_t k = 0; k < 50; k++) {
        ck_assert_double_ge(z[k], 0);
        total += z[k];
        at += (x[k] - z[k]) * z[k];
    }
    ck_assert_double_eq_tol(total, 1, 1e-12);
    for (size_t k = 0; k < 50; k++)
        ck_assert_double_le(x[k] - z[k], at + 1e-12);
}
END_TEST

/* The duality gap needs this value. The corner is (-1, 2, any, -1). */
START_TEST(a_linear_function_is_lowest_in_a_corner_of_a_box)
{
    static const double g[] = { 3, -4, 0, 0.5 };
    p2pi_prox prox;

    ck_ok(p2pi_prox_parse(&prox, p2pi_span_of("box:lo=-1,hi=2")));
    ck_assert_double_eq(p2pi_prox_lowest(&prox, (p2p_view){ g, 4, P2P_F64 }), -11.5);
}
END_TEST

START_TEST(bad_regularisers_are_refused)
{
    static const char *const bad[][2] = {
        { "ridge", "expected one of: none, l1, box, orthant, ball, l1-ball, simplex" },
        { "l1:0.1", "option \"0.1\"" },
        { "l1:lambda=-1", "lambda=-1: expected a number of at least 0" },
        { "(box:lo=2,hi=1)", "lo=2 is above hi=1" },
        { "ball:r=0", "r=0: expected" },
        { "simplex:total=nan", "total=nan: expected" },
    };
    p2pi_prox prox;

    ck_assert_int_ne(p2pi_prox_parse(&prox, p2pi_span_of(bad[_i][0])), P2P_OK);
    ck_assert_msg(strstr(p2p_last_error(), bad[_i][1]) != NULL, "%s", p2p_last_error());
}
END_TEST

/* Diagonal quadratics with the 1-norm: x* is the soft threshold of the unconstrained one, entry by entry. */
START_TEST(composite_problems_are_solved)
{
    static const char *const rows[][2] = { { "cold:prox=l1:lambda=0.5", "identity" },
                                           { "cold:prox=l1:lambda=0.5", "qinf:bits=2" },
                                           { "dyna-cold:prox=l1:lambda=0.5", "binary" },
                                           { "nids:prox=l1:lambda=0.5", "identity" },
                                           { "cold:prox=(box:lo=0,hi=0.1)", "identity" } };
    trial t;

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    for (size_t k = 0; k < t.d; k++) {
        double D = 0, x = t.optimum[k];

        for (size_t i = 0; i < t.n; i++)
            D += t.diagonal[i][k] / (double)t.n;
        if (_i < 4)
            t.optimum[k] = fabs(x) > 0.5 / D ? x - copysign(0.5 / D, x) : 0;
        else
            t.optimum[k] = fmin(0.1, fmax(0, x));
    }
    ck_ok(trial_start(&t, rows[_i][0], rows[_i][1]));
    trial_reach(&t, 1e-9, 3000);
    trial_close(&t);
}
END_TEST

/* dgd is inexact, and must come within an empirical 2 % of the regularised optimum that the exact nids finds. */
START_TEST(approximate_methods_take_proximal_steps)
{
    static const char *const methods[] = { "dgd:schedule=inv,slope=0.01", "dgd:order=atc,schedule=inv,slope=0.01",
                                           "dgd:order=atc,local=3,schedule=inv,slope=0.01" };
    trial t;

    trial_open_logistic(&t, "complete", 8, "elastic-net:l1=0.02,l2=0.05", "sample:heart");
    ck_ok(trial_start(&t, "nids", "identity"));
    for (uint32_t k = 0; k < 1000; k++)
        ck_ok(lockstep_round(&t.swarm, k));
    for (size_t i = 0; i < t.d; i++)
        t.optimum[i] = p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[0]), i);
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 1e-9);
    ck_ok(trial_start(&t, methods[_i], "identity"));
    trial_reach(&t, 0.02, 2000);
    trial_close(&t);
}
END_TEST

/* ---- proximal-newton on f(x) = sum of (unit_k x_k - 1)^2 / 2, whose Hessian is diagonal */

static const double units[] = { 1e3, 1, 1e-3 };

static p2p_status
value_in_units(void *user, p2p_view x, const size_t *idx, size_t count, double *value)
{
    (void)user, (void)idx, (void)count;
    *value = 0;
    for (size_t k = 0; k < x.dim; k++)
        *value += pow(units[k] * p2p_vec_get(x, k) - 1, 2) / 2;
    return P2P_OK;
}

static p2p_status
gradient_in_units(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)idx, (void)count;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, units[k] * (units[k] * p2p_vec_get(x, k) - 1));
    return P2P_OK;
}

static p2p_status
hvp_in_units(void *user, p2p_view x, p2p_view v, p2p_vec h)
{
    (void)user;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(h, k, units[k] * units[k] * p2p_vec_get(v, k));
    return P2P_OK;
}

/*
 * The unconstrained optimum is x_k = 1 / unit_k. Bounds clip it, and the 1-norm lowers it by lambda / unit_k^2. The
 * simplex does the same with a multiplier near 1e-3. It couples the entries, so they must share one step size.
 */
START_TEST(proximal_newton_keeps_to_sets_and_bounds)
{
    static const double upper[] = { INFINITY, 0.25, INFINITY };
    static const struct {
        const char *set;
        const double *upper;
        double optimum[3];
    } rows[] = {
        { "(box:lo=0.01,hi=500)", NULL, { 0.01, 1, 500 } },
        { "l1:lambda=5e-4", upper, { 1e-3 - 5e-10, 0.25, 500 } },
        { "simplex:total=2", NULL, { 1e-3 - 1e-9, 0.999001, 0.999999 } },
    };
    const p2p_layer layer = { .name = "x", .rows = 3, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient_in_units,
                                           .objective = value_in_units,
                                           .hvp = hvp_in_units,
                                           .set = rows[_i].set,
                                           .upper = rows[_i].upper };
    trial t;

    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = 2, .problem = "quadratic:dim=3", .seed = 1 });
    for (size_t i = 0; i < t.n; i++) {
        p2p_problem_destroy(&t.problems[i]);
        ck_ok(p2p_problem_new_custom(&t.problems[i], &table, NULL, P2P_F64));
    }
    memcpy(t.optimum, rows[_i].optimum, sizeof rows[_i].optimum);
    ck_ok(trial_start(&t, "proximal-newton", "identity"));
    trial_reach(&t, 1e-5, 20);
    trial_close(&t);
}
END_TEST

Suite *
prox_suite(void)
{
    Suite *suite = suite_create("prox");
    TCase *tc = tcase_create("prox");

    tcase_add_loop_test(tc, values_are_those_of_the_definition, 0, 15);
    tcase_add_loop_test(tc, simplex_projections_are_optimal, 0, 5);
    tcase_add_test(tc, a_linear_function_is_lowest_in_a_corner_of_a_box);
    tcase_add_loop_test(tc, bad_regularisers_are_refused, 0, 6);
    tcase_add_loop_test(tc, composite_problems_are_solved, 0, 5);
    tcase_add_loop_test(tc, approximate_methods_take_proximal_steps, 0, 3);
    tcase_add_loop_test(tc, proximal_newton_keeps_to_sets_and_bounds, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
