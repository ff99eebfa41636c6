/*
 * acold (cold with momentum) and its safeguard. The friction, or damping, ranges from 0 to 1, where no momentum is
 * left. The safeguard raises it when a node's iterates grow or oscillate, and that node then counts as alarmed.
 * tests/golden/accelerated checks the exact iterates, and check_edges.c covers failing edges.
 *
 * trial_reach(&t, error, rounds) fails unless the relative error is reached in time. Limits on the rounds that a test
 * does not explain are empirical, and separate convergence from a stall.
 */
#include "trial.h"

#include <math.h>

Suite *acold_suite(void);

static trial t;

static void
close_trial(void)
{
    trial_close(&t);
}

static double *
damping_of(size_t node)
{
    return lockstep_state_named(t.swarm.engines[node], "friction");
}

static size_t
alarmed_nodes(void)
{
    size_t count = 0;

    for (size_t i = 0; i < t.n; i++)
        count += *damping_of(i) > 0;
    return count;
}

/* The quadratics are diagonal, so the 1-norm shrinks each entry of the optimum. */
static void
add_l1_to_optimum(double lambda)
{
    for (size_t k = 0; k < t.d; k++) {
        double curvature = 0;

        for (size_t i = 0; i < t.n; i++)
            curvature += t.diagonal[i][k] / (double)t.n;
        t.optimum[k] = copysign(fmax(0, fabs(t.optimum[k]) - lambda / curvature), t.optimum[k]);
    }
}

/* ---- automatic parameters */

/*
 * On an ill-conditioned problem, cold lacks the momentum, and opapc sends 64 bits per entry instead of about 4. The
 * factors of 2 in rounds and 10 in bits are empirical.
 */
START_TEST(it_needs_fewer_rounds_than_cold_and_fewer_bits_than_opapc)
{
    uint32_t rounds;
    double bits;

    trial_open_logistic(&t, "ring", 8, "logistic:lambda=1e-3", "sample:breast-cancer");
    ck_ok(trial_start(&t, "acold", "qinf:bits=4"));
    rounds = trial_reach(&t, 1e-5, 800);
    bits = t.swarm.bits_sent;
    ck_assert_uint_eq(alarmed_nodes(), 0);
    ck_ok(trial_start(&t, "cold", "qinf:bits=4"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 2 * rounds));
    ck_assert_double_gt(lockstep_error(&t.swarm, t.optimum), 1e-2);
    ck_ok(trial_start(&t, "opapc", "identity"));
    trial_reach(&t, 1e-5, 3000);
    ck_assert_double_gt(t.swarm.bits_sent, 10 * bits);
}
END_TEST

START_TEST(it_is_exact_with_each_kind_of_compressor_and_graph)
{
    static const char *const compressors[] = { "identity", "qinf:bits=4", "qinf:bits=2", "topk:k=25%" };
    static const char *const topologies[] = { "ring", "star", "complete" };

    trial_open(&t,
               (trial_setup){ .topology = topologies[_i / 4], .nodes = 6, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, "acold", compressors[_i % 4]));
    trial_reach(&t, 1e-10, 4000);
    ck_assert_uint_eq(alarmed_nodes(), 0);
}
END_TEST

/* The problem is separable, so soft thresholding (_i = 0) or clipping (_i = 1) gives the exact optimum. */
START_TEST(it_takes_proximal_steps)
{
    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    add_l1_to_optimum(_i ? 0 : 0.5);
    for (size_t k = 0; k < t.d && _i; k++)
        t.optimum[k] = fmin(0.1, fmax(0, t.optimum[k]));
    ck_ok(trial_start(&t, _i ? "acold:prox=(box:lo=0,hi=0.1)" : "acold:prox=l1:lambda=0.5", "qinf:bits=4"));
    trial_reach(&t, 1e-10, 1500);
}
END_TEST

/* All curvatures are large, so the duals limit the rate. They need a friction that decreases slowly enough. */
START_TEST(it_needs_no_mu)
{
    trial_open(
        &t, (trial_setup){ .topology = _i ? "star" : "ring", .nodes = 12, .problem = "quadratic:dim=4", .seed = 1 });
    t.convexity = 0;
    ck_ok(trial_start(&t, "acold", "qinf:bits=4"));
    trial_reach(&t, 1e-6, 1500);
}
END_TEST

/* A step of mu / L times the error is below the precision of x long before the error is. */
START_TEST(floats_keep_small_steps)
{
    trial_open(&t,
               (trial_setup){
                   .topology = "complete", .nodes = 4, .problem = "quadratic:dim=20", .floats = true, .seed = 1 });
    ck_ok(trial_start(&t, "acold:step=1e-5", "qinf:bits=4"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 8000));
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 2e-5);
}
END_TEST

/*
 * acold applies a random rotation before a biased compressor, unless its error is negligible or the user has rotated
 * it already. The second column is the replacement that the parameters report after " over ", or NULL for none.
 */
static const char *const coarse[][2] = {
    { "sign", "rotated(sign)" },
    { "binary", "rotated(binary)" },
    { "topk:k=25%", "rotated(topk:k=25%)" },
    { "fp:type=e4m3", "rotated(fp:type=e4m3)" },
    { "rotated(sign)", NULL },
    { "fp", NULL },
    { "terngrad", NULL },
    { "randk:k=25%", NULL },
};

START_TEST(any_compressor_reaches_the_optimum)
{
    const char *over;

    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = 4, .problem = "quadratic:dim=40", .seed = 1 });
    ck_ok(trial_start(&t, "acold", coarse[_i][0]));
    over = strstr(p2pi_engine_parameters(t.swarm.engines[0]), " over ");
    ck_assert_pstr_eq(over != NULL ? over + strlen(" over ") : NULL, coarse[_i][1]);
    trial_reach(&t, 1e-6, 2000);
}
END_TEST

START_TEST(given_gains_leave_the_compressor_as_it_is)
{
    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 4, .problem = "quadratic:dim=40", .seed = 1 });
    ck_ok(trial_start(&t, "acold:gossip=0.2,dual=0.02", "sign"));
    ck_assert_ptr_null(strstr(p2pi_engine_parameters(t.swarm.engines[0]), " over "));
}
END_TEST

START_TEST(a_rotated_compressor_works_with_floats)
{
    trial_open(&t, (trial_setup){
                       .topology = "ring", .nodes = 4, .problem = "quadratic:dim=40", .floats = true, .seed = 1 });
    ck_ok(trial_start(&t, "acold", "sign"));
    trial_reach(&t, 1e-5, 500);
}
END_TEST

/* 64 entries in chunks of 16 make four messages per hop. */
START_TEST(chunks_reach_the_optimum)
{
    p2pi_engine_config config = { .method = "acold", .compressor = "topk:k=50%", .chunk = 16 * sizeof(double) };

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=64", .seed = 1 });
    config.topology = t.topology;
    config.metrics = &t.metrics;
    config.smoothness = t.smoothness;
    config.convexity = t.convexity;
    ck_ok(lockstep_new(&t.swarm, &config, t.problems, NULL));
    ck_assert_uint_eq(p2pi_engine_traits_of(t.swarm.engines[0])->messages, 4);
    ck_assert_ptr_nonnull(strstr(p2pi_engine_parameters(t.swarm.engines[0]), "rotated(topk:k=50%)"));
    trial_reach(&t, 1e-10, 1000);
}
END_TEST

START_TEST(unfit_settings_are_refused_with_a_remedy)
{
    static const struct {
        const char *topology, *compressor, *aggregator, *remedy;
        size_t batch;
    } rows[] = {
        { "ring", "qinf:bits=4", NULL, "batch 4: expected 0", .batch = 4 },
        { "complete", "qinf:bits=4", "trimmed-mean:f=1", "supports only the mean", .batch = 0 },
        { "ring", "ef14(sign)", NULL, "compressor \"ef14(sign)\" and method", .batch = 0 },
        { "ring", "ef21(sign)", NULL, "use its inner compressor", .batch = 0 },
    };

    trial_open_logistic(&t, rows[_i].topology, 6, "logistic", "sample:heart");
    t.aggregator = rows[_i].aggregator;
    t.batch.samples = rows[_i].batch;
    ck_fails(trial_start(&t, "acold", rows[_i].compressor), P2P_ENOTSUP, rows[_i].remedy);
}
END_TEST

/* ---- the safeguard */

/*
 * Topology, method and compressor of two unstable runs. The first has a step size that is stable only without
 * momentum. In the second, the gains are so large that the compression error grows.
 */
static const char *const unstable[][3] = { { "ring", "acold:step=1.9/L,mu=0.01", "qinf:bits=4" },
                                           { "complete", "acold:step=0.1/L,gossip=1,dual=1,mu=0.01",
                                             "qinf:bits=2" } };

/* Resetting the damping before each round disables the safeguard. */
START_TEST(an_unstable_run_diverges_without_the_safeguard)
{
    p2p_status st = P2P_OK;

    trial_open(&t,
               (trial_setup){ .topology = unstable[_i][0], .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, unstable[_i][1], unstable[_i][2]));
    for (uint32_t k = 0; k < 3000 && st == P2P_OK; k++) {
        for (size_t i = 0; i < t.n; i++)
            *damping_of(i) = 0;
        st = lockstep_round(&t.swarm, k);
    }
    ck_assert_int_eq(st, P2P_EDIVERGED);
}
END_TEST

START_TEST(an_unstable_run_converges_with_the_safeguard)
{
    size_t warnings = 0;

    trial_open(&t,
               (trial_setup){ .topology = unstable[_i][0], .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, unstable[_i][1], unstable[_i][2]));
    for (size_t i = 0; i < t.n; i++)
        p2pi_engine_warning(t.swarm.engines[i]);
    trial_reach(&t, 1e-9, 6000);
    for (size_t i = 0; i < t.n; i++) {
        const char *warning = p2pi_engine_warning(t.swarm.engines[i]);

        warnings += warning != NULL && strstr(warning, _i ? "iterates grow" : "iterates oscillate") != NULL;
    }
    ck_assert_uint_gt(warnings, 0);
}
END_TEST

/*
 * Two nodes have extra friction, as after an alarm. The extrapolation factor theta of their messages must not follow
 * it, because with the 1-norm, the points before and after the proximal step differ even at the optimum. Row 2 of "d"
 * is a node's total dual vector, and these must still sum to 0.
 */
START_TEST(nodes_with_different_frictions_find_the_optimum)
{
    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    add_l1_to_optimum(0.5);
    ck_ok(trial_start(&t, "acold:mu=0.05,prox=l1:lambda=0.5", "qinf:bits=4"));
    *damping_of(1) = 1;
    *damping_of(2) = 0.4;
    trial_reach(&t, 1e-10, 6000);
    for (size_t k = 0; k < t.d; k++) {
        double sum = 0;

        for (size_t i = 0; i < t.n; i++)
            sum += trial_state(&t, i, "d", 2)[k];
        ck_assert_double_eq_tol(sum, 0, 1e-12);
    }
}
END_TEST

/* step mu = 1 makes the friction 1. With a lossy compressor, the references of acold would move more slowly. */
START_TEST(without_momentum_it_is_cold)
{
    double expected[TRIAL_DIM];

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, "cold:step=0.1,gossip=0.5,dual=0.25", "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 30));
    memcpy(expected, p2pi_engine_iterate(t.swarm.engines[3]).data, t.d * sizeof *expected);
    ck_ok(trial_start(&t, "acold:step=0.1,gossip=0.5,dual=0.25,mu=10", "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 30));
    for (size_t k = 0; k < t.d; k++)
        ck_assert_double_eq_tol(p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[3]), k), expected[k], 1e-12);
}
END_TEST

/* The iterates jump by many orders of magnitude when a node fails near the optimum, and again when it returns. */
START_TEST(a_failure_is_no_instability)
{
    trial_open_logistic(&t, "ring", 8, "logistic:lambda=1e-2", "sample:heart");
    ck_ok(trial_start(&t, "acold", "qinf:bits=4"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 400));
    lockstep_drop(&t.swarm, 2, 3);
    lockstep_drop(&t.swarm, 3, 4);
    ck_ok(lockstep_rounds(&t.swarm, 400, 600));
    ck_ok(lockstep_restore(&t.swarm, 2, 3));
    ck_ok(lockstep_restore(&t.swarm, 3, 4));
    ck_ok(lockstep_rounds(&t.swarm, 600, 1200));
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 1e-9);
    ck_assert_uint_eq(alarmed_nodes(), 0);
}
END_TEST

/*
 * On a complete graph, the local gradients cancel from the first round. The safeguard then sees only rounding errors,
 * whose fluctuations it must not take for growth.
 */
START_TEST(a_start_at_the_optimum_is_no_instability)
{
    p2pi_engine_config config = { .method = "acold", .compressor = "identity" };
    double start[6 * TRIAL_DIM];

    trial_open(&t, (trial_setup){
                       .topology = "complete", .nodes = 6, .problem = "quadratic:dim=2", .seed = 1 + (uint64_t)_i });
    for (size_t i = 0; i < t.n; i++)
        memcpy(start + i * t.d, t.optimum, t.d * sizeof *start);
    config.topology = t.topology;
    config.metrics = &t.metrics;
    config.smoothness = t.smoothness;
    config.convexity = t.convexity;
    ck_ok(lockstep_new(&t.swarm, &config, t.problems, start));
    ck_ok(lockstep_rounds(&t.swarm, 0, 500));
    ck_assert_uint_eq(alarmed_nodes(), 0);
}
END_TEST

Suite *
acold_suite(void)
{
    Suite *suite = suite_create("acold");
    TCase *tc = tcase_create("acold");

    tcase_set_timeout(tc, 60);
    tcase_add_checked_fixture(tc, NULL, close_trial);
    tcase_add_test(tc, it_needs_fewer_rounds_than_cold_and_fewer_bits_than_opapc);
    tcase_add_loop_test(tc, it_is_exact_with_each_kind_of_compressor_and_graph, 0, 12);
    tcase_add_loop_test(tc, it_takes_proximal_steps, 0, 2);
    tcase_add_loop_test(tc, it_needs_no_mu, 0, 2);
    tcase_add_test(tc, floats_keep_small_steps);
    tcase_add_loop_test(tc, any_compressor_reaches_the_optimum, 0, sizeof coarse / sizeof *coarse);
    tcase_add_test(tc, given_gains_leave_the_compressor_as_it_is);
    tcase_add_test(tc, a_rotated_compressor_works_with_floats);
    tcase_add_test(tc, chunks_reach_the_optimum);
    tcase_add_loop_test(tc, unfit_settings_are_refused_with_a_remedy, 0, 4);
    tcase_add_loop_test(tc, an_unstable_run_diverges_without_the_safeguard, 0, 2);
    tcase_add_loop_test(tc, an_unstable_run_converges_with_the_safeguard, 0, 2);
    tcase_add_test(tc, nodes_with_different_frictions_find_the_optimum);
    tcase_add_test(tc, without_momentum_it_is_cold);
    tcase_add_test(tc, a_failure_is_no_instability);
    tcase_add_loop_test(tc, a_start_at_the_optimum_is_no_instability, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
