/*
 * The refusals, warnings and divergence reports of the methods, and the values of automatic parameters.
 *
 * The fixture is a ring of 8 quadratics with L just below 10. Its mixing matrix W has the weights 1/3 and the
 * smallest eigenvalue -1/3, so beta = |I - W| = 4/3. "/L" in a spec divides a number by L.
 */
#include "trial.h"

#include <math.h>

static trial t;

static void
open_ring(void)
{
    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
}

static void
close_ring(void)
{
    trial_close(&t);
}

START_TEST(bad_settings_are_refused)
{
    static const struct {
        const char *method, *compressor, *message;
        p2p_status status;
    } rows[] = {
        { "gold", "identity", "method \"gold\": unknown; did you mean cold?", P2P_EPARSE },
        { "cold:stp=1", "identity", "unknown option \"stp\"; allowed: step, schedule, warmup,", P2P_EPARSE },
        { "cold:step=0", "identity", "step=0: expected a number of at least 0 (0 excluded), auto, or a multiple",
          P2P_EINVAL },
        { "cold:step=-1", "identity", "step=-1: expected", P2P_EINVAL },
        { "cold:step=nan", "identity", "step=nan: expected", P2P_EINVAL },
        { "cold:step=inf", "identity", "step=inf: expected", P2P_EINVAL },
        { "cold:gossip=0", "identity", "gossip=0: expected", P2P_EINVAL },
        { "cold:gossip=0.8", "identity", "gossip=0.8: expected a number above 0 and at most 1/beta = 0.75",
          P2P_EINVAL },
        { "cold:gossip=0.3,dual=0.4", "identity", "dual=0.4: expected a number above 0 and at most gossip = 0.3",
          P2P_EINVAL },
        { "cold", "no-such", "compressor \"no-such\"", P2P_EPARSE },
        { "cold", "binary", "compressor \"binary\" needs a scale from the method", P2P_ENOTSUP },
        { "choco", "binary", "compressor \"binary\" needs a scale from the method", P2P_ENOTSUP },
        { "cold", "ef21(topk:k=2)", "keeps a reference vector at its receivers", P2P_ENOTSUP },
        { "cold:prox=l2", "identity",
          "regulariser \"l2\": unknown; expected one of: none, l1, box, orthant, ball, l1-ball, simplex",
          P2P_EPARSE },
        { "cold:prox=l1:lambda=-1", "identity", "lambda=-1: expected", P2P_EINVAL },
        { "dyna-cold", "sign", "compressor \"sign\" sends its own scale", P2P_ENOTSUP },
        { "dyna-cold", "identity", "sends its own scale", P2P_ENOTSUP },
        { "dyna-cold:decay=0.5", "binary", "decay=0.5: expected a number from 1/2 to 1 (1/2 excluded) (1 excluded)",
          P2P_EINVAL },
        { "dyna-cold:decay=1", "binary", "decay=1: expected", P2P_EINVAL },
        { "dyna-cold:scale=0", "binary", "scale=0: expected", P2P_EINVAL },
        { "dyna-cold:gossip=0.2,dual=0.3", "binary", "dual=0.3: expected", P2P_EINVAL },
        { "lead:gossip=1.5", "qinf", "gossip=1.5: expected a number from 0 to 1 (0 excluded)", P2P_EINVAL },
        { "lead:alpha=0", "qinf", "alpha=0: expected", P2P_EINVAL },
        { "lead", "topk:k=2", "gossip=auto requires an unbiased compressor", P2P_ENOTSUP },
        { "dgd", "topk:k=2", "method \"dgd\" needs uncompressed vectors, but compressor \"topk:k=2\"", P2P_ENOTSUP },
        { "nids", "sign", "method \"nids\" needs uncompressed vectors", P2P_ENOTSUP },
        { "extra", "qinf", "method \"extra\" needs uncompressed vectors", P2P_ENOTSUP },
        { "gt", "qinf", "method \"gt\" needs uncompressed vectors", P2P_ENOTSUP },
        { "d2", "identity", "the smallest eigenvalue of (1 - lazy) I + lazy W is -0.3333, expected above -1/3",
          P2P_ENOTSUP },
        { "dgd:local=0", "identity", "local=0: expected", P2P_EINVAL },
        { "dgd:order=abc", "identity", "order=abc: expected one of cta|atc", P2P_EINVAL },
        { "squarm:momentum=1", "identity", "momentum=1: expected", P2P_EINVAL },
        { "choco-gossip:gossip=1", "identity", "gossip=1: expected a number above 0 and at most 1/beta", P2P_EINVAL },
    };

    ck_fails(trial_start(&t, rows[_i].method, rows[_i].compressor), rows[_i].status, rows[_i].message);
}
END_TEST
enum { BAD_SETTINGS = 33 };

/*
 * A robust aggregator can replace the mean in choco, but not in push-sum (sgp), and it makes cold inexact. One that
 * remembers its last result cannot serve gt, which mixes two different vectors.
 */
START_TEST(rules_are_for_methods_that_mix)
{
    t.aggregator = "median";
    ck_fails(trial_start(&t, "sgp", "identity"), P2P_ENOTSUP,
             "method \"sgp\" supports only the mean, and not aggregator \"median\"");
    ck_ok(trial_start(&t, "choco", "identity"));
    ck_assert_ptr_null(p2pi_engine_warning(t.swarm.engines[0]));
    ck_ok(trial_start(&t, "cold", "identity"));
    ck_assert_ptr_nonnull(strstr(p2pi_engine_warning(t.swarm.engines[0]),
                                 "method \"cold\" is not exact with aggregator \"median\", and accumulates"));
    t.aggregator = "centered-clip";
    ck_ok(trial_start(&t, "choco", "identity"));
    ck_fails(trial_start(&t, "gt:step=0.01", "identity"), P2P_ENOTSUP,
             "starts from its previous result: method \"gt\" combines");
}
END_TEST

/* Hides mu, then L, then the spectral gap. Only an automatic parameter that needs the constant is refused. */
START_TEST(unknown_constants_are_asked_for)
{
    t.convexity = 0;
    ck_ok(trial_start(&t, "cold", "topk:k=2"));
    ck_assert_double_eq_tol(1 / t.smoothness, 0.1001, 1e-3);
    ck_ok(trial_start(&t, "dyna-cold:decay=0.99", "binary"));
    t.smoothness = 0;
    ck_fails(trial_start(&t, "nids", "identity"), P2P_EINVAL,
             "method \"nids\": step=auto needs the smoothness constant L");
    ck_ok(trial_start(&t, "cold:step=0.1", "topk:k=2"));
    memset(&t.metrics, 0, sizeof t.metrics);
    ck_fails(trial_start(&t, "cold:step=0.1", "topk:k=2"), P2P_EINVAL, "gossip=auto needs the spectral gap of W");
    ck_ok(trial_start(&t, "cold:step=0.1,gossip=0.2", "topk:k=2"));
}
END_TEST

/*
 * Repeats the rules of cold_parameters.c, whose factors are empirical. Top-10 % has delta = 0.1, which gives gossip =
 * 2 delta / beta and dual = delta gossip. The range of dyna-cold decays at 0.7 times the slowest rate of convergence,
 * and begins at twice the largest entry of any node's first step, |l_ik| / L.
 */
START_TEST(automatic_values_are_those_of_the_rules)
{
    const double L = t.smoothness, mu = t.convexity, g = t.metrics.gap, beta = t.metrics.beta;
    double gossip = 0.2 / beta, dual = 0.1 * gossip;

    ck_assert_double_eq_tol(beta, 4.0 / 3, 1e-12);
    ck_ok(trial_start(&t, "cold", "topk:k=10%"));
    double step, shown_gossip, shown_dual;
    ck_assert_int_eq(sscanf(p2pi_engine_parameters(t.swarm.engines[0]), "cold:step=%lf,gossip=%lf,dual=%lf", &step,
                            &shown_gossip, &shown_dual),
                     3);
    ck_assert_double_eq_tol(step, fmin(1, fmax(0.1, sqrt(dual * g * L / mu))) / L, 1e-15);
    ck_assert_double_eq_tol(shown_gossip, gossip, 1e-15);
    ck_assert_double_eq_tol(shown_dual, dual, 1e-15);

    ck_ok(trial_start(&t, "dyna-cold:scale=1", "binary"));
    double decay, scale, largest = 0;
    ck_assert_int_eq(sscanf(p2pi_engine_parameters(t.swarm.engines[5]),
                            "dyna-cold:step=%lf,gossip=%lf,dual=%lf,decay=%lf", &step, &shown_gossip, &shown_dual,
                            &decay),
                     4);
    ck_assert_double_eq_tol(step, 1 / L, 1e-15);
    ck_assert(shown_gossip == 0.2 && shown_dual == 0.1);
    ck_assert_double_eq_tol(decay, 1 - 0.7 * fmin(fmin(mu / L, 0.1 * g), 0.1), 1e-15);
    ck_ok(trial_start(&t, "dyna-cold:decay=0.99", "binary"));
    ck_assert_int_eq(sscanf(strstr(p2pi_engine_parameters(t.swarm.engines[5]), "scale="), "scale=%lf", &scale), 1);
    for (size_t i = 0; i < t.n; i++)
        for (size_t k = 0; k < t.d; k++)
            largest = fmax(largest, fabs(t.linear[i][k]) / L);
    ck_assert_double_eq_tol(scale, 2 * largest, 1e-14);
}
END_TEST

/* Three rows exceed the stable step size 2 / L, and one has gains that are far too large for top-1. */
START_TEST(divergence_is_reported_with_the_parameters)
{
    static const struct {
        const char *method, *compressor;
        const char *names[3];
    } rows[] = {
        { "cold:step=3/L", "identity", { "step=", "gossip=0.5", "dual=0.5" } },
        { "cold:step=1/L,gossip=0.7,dual=0.7", "topk:k=1", { "step=", "gossip=0.7", "dual=0.7" } },
        { "nids:step=3/L", "identity", { "step=", "nids", "round" } },
        { "dgd:step=2.5/L", "identity", { "step=", "dgd", "round" } },
    };
    p2p_status st;

    ck_ok(trial_start(&t, rows[_i].method, rows[_i].compressor));
    st = lockstep_rounds(&t.swarm, 0, 20000);
    ck_assert_msg(st == P2P_EDIVERGED, "%s", p2p_status_text(st));
    for (size_t k = 0; k < 3; k++)
        ck_assert_msg(strstr(p2p_last_error(), rows[_i].names[k]) != NULL, "%s", p2p_last_error());
}
END_TEST

static p2p_status
sick_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)x;
    (void)idx;
    (void)count;
    p2p_vec_fill(g, ++*(int *)user > 3 ? NAN : 1);
    return P2P_OK;
}

static p2p_status
failing_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)x;
    (void)idx;
    (void)count;
    p2p_vec_zero(g);
    return ++*(int *)user > 3 ? p2p_fail(P2P_EUSER, "the disk is on fire") : P2P_OK;
}

/* The fourth gradient is NaN (_i = 0) or returns an error (_i = 1). Neither is the method's fault. */
START_TEST(gradients_that_fail_end_the_round)
{
    const p2p_layer layer = { .name = "x", .rows = 4, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = _i ? failing_gradient : sick_gradient
    };
    p2p_topology *alone;
    p2p_problem *problem;
    lockstep swarm;
    int calls = 0;
    p2p_status st;

    ck_ok(p2p_topology_new(&alone, "complete", NULL, 1, 0));
    ck_ok(p2p_problem_new_custom(&problem, &table, &calls, P2P_F64));
    const p2pi_engine_config config = { .topology = alone, .method = "nids:step=0.1" };
    ck_ok(lockstep_new(&swarm, &config, &problem, NULL));
    st = lockstep_rounds(&swarm, 0, 10);
    ck_assert_int_eq(st, P2P_EUSER);
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), _i ? "the disk is on fire" : "is not finite at a point of norm"));
    lockstep_clear(&swarm);
    p2p_problem_destroy(&problem);
    p2p_topology_destroy(&alone);
}
END_TEST

/* Gradient descent is stable below 2 / L. Reading a warning clears it. */
START_TEST(bold_steps_get_a_warning)
{
    const char *warning;

    ck_ok(trial_start(&t, "cold:step=2.5/L", "identity"));
    warning = p2pi_engine_warning(t.swarm.engines[0]);
    ck_assert_ptr_nonnull(warning);
    ck_assert_ptr_nonnull(strstr(warning, "is not below 2/L = 0.2"));
    ck_assert_ptr_null(p2pi_engine_warning(t.swarm.engines[0]));
    ck_ok(trial_start(&t, "cold:step=1.9/L", "identity"));
    ck_assert_ptr_null(p2pi_engine_warning(t.swarm.engines[0]));
}
END_TEST

/* The extragradient method is stable below 1 / L, which also applies to its second step size. */
START_TEST(a_bold_second_step_gets_a_warning)
{
    static trial star;
    const char *warning;

    trial_open(&star, (trial_setup){ .topology = "star", .nodes = 3, .problem = "quadratic-game", .seed = 1 });
    ck_ok(trial_start(&star, "seg-ra:step2=1.1/L", "identity"));
    warning = p2pi_engine_warning(star.swarm.engines[0]);
    ck_assert_ptr_nonnull(warning);
    ck_assert_msg(strstr(warning, "step2=") != NULL && strstr(warning, "is not below 1/L") != NULL, "%s", warning);
    ck_ok(trial_start(&star, "seg-ra:step2=0.9/L", "identity"));
    ck_assert_ptr_null(p2pi_engine_warning(star.swarm.engines[0]));
    trial_close(&star);
}
END_TEST

/*
 * The quantiser's range is scale * decay^round, and an entry outside it is an overload. With a suitable decay, fewer
 * than a tenth of the 192 * 20 entries overload. If the decay is too fast, dyna-cold widens the range and converges,
 * whereas dyna-cold-vi warns.
 */
START_TEST(a_range_that_is_too_small_widens_or_gets_a_warning)
{
    uint64_t overloads;

    ck_ok(trial_start(&t, "dyna-cold:step=1/L,gossip=0.3,dual=0.3,scale=1,decay=0.93", "binary"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 192));
    ck_assert_ptr_null(p2pi_engine_warning(t.swarm.engines[0]));
    overloads = p2pi_engine_counts(t.swarm.engines[0]).overloads;
    ck_assert_uint_lt(overloads, 192 * 20 / 10);

    ck_ok(trial_start(&t, "dyna-cold:step=1/L,gossip=0.3,dual=0.3,scale=1,decay=0.7", "binary"));
    trial_reach(&t, 1e-9, 3000);
    ck_assert_ptr_null(p2pi_engine_warning(t.swarm.engines[0]));

    ck_ok(trial_start(&t, "dyna-cold-vi:step=0.1/L,scale=1,decay=0.7", "binary"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 192));
    ck_assert_ptr_nonnull(strstr(p2pi_engine_warning(t.swarm.engines[0]), "raise decay (now 0.7) or scale"));
}
END_TEST

START_TEST(starting_points_are_checked)
{
    double x[20] = { 0 };
    p2pi_engine_config config = { .topology = t.topology,
                                  .metrics = &t.metrics,
                                  .problem = t.problems[0],
                                  .method = "dgd:step=0.1",
                                  .start = { x, 19, P2P_F64 } };
    p2pi_engine *engine;

    ck_fails(lockstep_engine(&engine, &config), P2P_EINVAL, "initial point: 19 entries, expected 20");
    ck_assert_ptr_null(engine);
    config.start.dim = 20;
    x[3] = INFINITY;
    ck_fails(lockstep_engine(&engine, &config), P2P_EINVAL, "initial point: entry 3 is not finite");
    x[3] = 5;
    ck_ok(lockstep_engine(&engine, &config));
    ck_assert_double_eq(p2p_vec_get(p2pi_engine_iterate(engine), 3), 5);
    p2pi_engine_destroy(&engine);
}
END_TEST

/*
 * Automatic parameters must keep these very lossy pairs stable. Not all are exact, so the mean of the five iterates
 * need only halve its initial error of 1.
 */
START_TEST(large_compression_errors_do_not_diverge)
{
    static const struct {
        const char *topology, *method, *compressor;
    } rows[] = {
        { "ring", "choco", "jl:m=3" },
        { "ring", "deepsqueeze", "randk:k=10%" },
        { "star", "def-a", "auto" },
        { "star", "local-sgd", "randk:k=10%,shared=1,scale=0" },
        { "star", "natural-sgd", "bernoulli" },
        { "star", "fedcomgate", "topk:k=10%" },
    };
    static trial heart;
    double mean[TRIAL_DIM] = { 0 };

    trial_open_logistic(&heart, rows[_i].topology, 5, "logistic:lambda=1e-2", "sample:heart");
    ck_ok(trial_start(&heart, rows[_i].method, rows[_i].compressor));
    ck_ok(lockstep_rounds(&heart.swarm, 0, 500));
    for (size_t i = 0; i < heart.n; i++)
        p2p_vec_axpy((p2p_vec){ mean, heart.d, P2P_F64 }, 0.2, p2pi_engine_iterate(heart.swarm.engines[i]));
    ck_assert_double_lt(relative_error(heart.d, mean, heart.optimum), 0.5);
    trial_close(&heart);
}
END_TEST

/* The parameter search must not choose a gossip step that is stable only while fastsgd sends many entries. */
START_TEST(fastsgd_does_not_stall_at_a_power_of_its_base)
{
    static trial cube;

    trial_open(&cube, (trial_setup){ .topology = "hypercube", .nodes = 8, .problem = "quadratic:dim=64", .seed = 1 });
    cube.searches = 1;
    ck_ok(trial_start(&cube, "cold", _i ? "layers(fastsgd:base=3)" : "fastsgd:base=3"));
    trial_reach(&cube, 1e-6, 5000);
    trial_close(&cube);
}
END_TEST

/* Error feedback needs a contraction. Unbiased rand-10 % has the relative variance 9, until it is scaled down. */
START_TEST(error_feedback_refuses_a_large_variance)
{
    static const char *const methods[] = { "gmc", "3lc", "onebit-adam", "fedcomgate" };
    static trial star;

    trial_open(&star, (trial_setup){ .topology = "star", .nodes = 3, .problem = "quadratic:dim=20", .seed = 1 });
    ck_fails(trial_start(&star, methods[_i], "randk:k=10%"), P2P_ENOTSUP, "error feedback diverges");
    ck_ok(trial_start(&star, methods[_i], "scaled(randk:k=10%)"));
    trial_close(&star);
}
END_TEST

/* These compressors keep their own error memory, so the error would be added twice. The last two specs do not. */
START_TEST(error_feedback_refuses_a_second_one)
{
    static const char *const specs[] = { "ef14(topk)", "clt", "adacomp", "vgc", "powersgd:rank=1" };
    static trial star;

    trial_open(&star, (trial_setup){ .topology = "star", .nodes = 3, .problem = "quadratic:dim=20", .seed = 1 });
    ck_fails(trial_start(&star, "sgd:ef=yes", specs[_i]), P2P_ENOTSUP, "would both correct the compression error");
    ck_fails(trial_start(&star, "choco:gossip=0.1", specs[_i]), P2P_ENOTSUP, "would both correct");
    ck_ok(trial_start(&star, "sgd:ef=yes", "powersgd:rank=1,memory=none"));
    ck_ok(trial_start(&star, "sgd:ef=yes", "sidco"));
    trial_close(&star);
}
END_TEST

Suite *
parameters_suite(void)
{
    Suite *suite = suite_create("parameters");
    TCase *tc = tcase_create("parameters");

    tcase_set_timeout(tc, 60);
    tcase_add_checked_fixture(tc, open_ring, close_ring);
    tcase_add_loop_test(tc, bad_settings_are_refused, 0, BAD_SETTINGS);
    tcase_add_test(tc, rules_are_for_methods_that_mix);
    tcase_add_test(tc, unknown_constants_are_asked_for);
    tcase_add_test(tc, automatic_values_are_those_of_the_rules);
    tcase_add_loop_test(tc, divergence_is_reported_with_the_parameters, 0, 4);
    tcase_add_loop_test(tc, gradients_that_fail_end_the_round, 0, 2);
    tcase_add_test(tc, bold_steps_get_a_warning);
    tcase_add_test(tc, a_bold_second_step_gets_a_warning);
    tcase_add_test(tc, a_range_that_is_too_small_widens_or_gets_a_warning);
    tcase_add_test(tc, starting_points_are_checked);
    tcase_add_loop_test(tc, large_compression_errors_do_not_diverge, 0, 6);
    tcase_add_loop_test(tc, error_feedback_refuses_a_large_variance, 0, 4);
    tcase_add_loop_test(tc, error_feedback_refuses_a_second_one, 0, 5);
    suite_add_tcase(suite, tc);
    tc = tcase_create("long runs");
    tcase_set_tags(tc, "native");
    tcase_add_checked_fixture(tc, open_ring, close_ring);
    tcase_add_loop_test(tc, fastsgd_does_not_stall_at_a_power_of_its_base, 0, 2);
    suite_add_tcase(suite, tc);
    return suite;
}
