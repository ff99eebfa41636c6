/*
 * Convergence of the gossip methods with explicit and automatic parameters. "/L" divides a number by the smoothness
 * constant. trial_reach(&t, error, rounds) fails unless the relative error is reached in time.
 */
#include "trial.h"

#include <math.h>

/*
 * `rounds` and `bits` (summed over all links) are the cost of a relative error of 1e-6, and `exact` is the number of
 * rounds to 1e-10. The values come from an independent implementation that measured every fourth round, hence the
 * tolerance of 4 rounds.
 */
static const struct {
    const char *method, *compressor;
    double rounds, bits;
    uint32_t exact;
} reference_runs[] = {
    { "dyna-cold:step=1/L,gossip=0.3,dual=0.3,scale=1,decay=0.93", "binary", 189, 60480, 325 },
    { "dyna-cold:step=1/L,gossip=0.4,dual=0.4,scale=1,decay=0.9", "levels:bits=2", 129, 82560, 217 },
    { "cold:step=1/L,gossip=0.6", "qinf:bits=2", 85, 168640, 149 },
    { "cold:step=1/L,gossip=0.6", "qinf:bits=4", 81, 212544, 145 },
    { "cold:step=0.2/L,gossip=0.4,dual=0.04", "sign", 277, 372288, 477 },
    { "cold:step=0.2/L,gossip=0.2,dual=0.04", "topk:k=10%", 269, 593952, 469 },
    { "cold:step=1/L,gossip=0.5", "identity", 101, 2068480, 173 },
    { "lead:step=0.5/L,gossip=1,alpha=0.5", "qinf:bits=2", 93, 203008, 161 },
    { "lead:step=0.5/L,gossip=0.1,alpha=0.5", "topk:k=10%", 437, 983168, 725 },
    { "cgt:step=0.1/L,gossip=0.5", "sign", 313, 841344, 553 },
    { "cgt:step=0.1/L,gossip=0.5", "qinf:bits=2", 313, 1241024, 549 },
    { "cgt:step=0.1/L,gossip=0.3", "topk:k=10%", 609, 2689344, 1065 },
    { "beer:step=0.1/L,gossip=0.5", "sign", 317, 852096, 553 },
    { "beer:step=0.1/L,gossip=0.5", "qinf:bits=2", 313, 1241984, 549 },
    { "beer:step=0.1/L,gossip=0.3", "topk:k=10%", 613, 2707008, 1065 },
    { "nids:step=1/L", "identity", 101, 2048000, 173 },
    { "extra:step=0.7/L", "identity", 73, 1495040, 129 },
    { "gt:step=0.3/L,order=atc", "identity", 145, 5939200, 249 },
};

START_TEST(rounds_and_bits_are_those_of_the_spec)
{
    trial t;
    double rounds;

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, reference_runs[_i].method, reference_runs[_i].compressor));
    rounds = trial_reach(&t, 1e-6, 1000);
    ck_assert_msg(fabs(rounds - reference_runs[_i].rounds) <= 4, "%g rounds to 1e-6, expected %g", rounds,
                  reference_runs[_i].rounds);
    ck_assert_msg(fabs(t.swarm.bits_sent / reference_runs[_i].bits - 1) <= 0.05, "%g bits to 1e-6, expected %g",
                  t.swarm.bits_sent, reference_runs[_i].bits);
    ck_ok(trial_start(&t, reference_runs[_i].method, reference_runs[_i].compressor));
    trial_reach(&t, 1e-10, reference_runs[_i].exact + 4);
    trial_close(&t);
}
END_TEST

/* A changing step size must not move the fixed point, so duals that are stored in units of it must be rescaled. */
START_TEST(steps_that_shrink_keep_the_optimum)
{
    static const char *const rows[][2] = {
        { "cold:schedule=inv,slope=0.01", "qinf:bits=2" },  { "lead:schedule=inv,slope=0.01", "qinf:bits=2" },
        { "nids:schedule=inv,slope=0.01", "identity" },     { "extra:schedule=inv,slope=0.01", "identity" },
        { "gt:schedule=inv,slope=0.01", "identity" },       { "cgt:schedule=inv,slope=0.001", "qinf:bits=4" },
        { "beer:schedule=inv,slope=0.001", "qinf:bits=4" },
    };
    trial t;

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, rows[_i][0], rows[_i][1]));
    trial_reach(&t, 1e-8, 4000);
    trial_close(&t);
}
END_TEST

/* Returns the relative error after 3000 rounds with minibatches of 8 samples. */
static double
noisy_error(trial *t, const char *method)
{
    const int ranged = strncmp(method, "dyna-cold", strlen("dyna-cold")) == 0;

    t->batch = (p2p_batch){ 8, 0 };
    ck_ok(trial_start(t, method, ranged ? "binary" : "identity"));
    ck_ok(lockstep_rounds(&t->swarm, 0, 3000));
    return lockstep_error(&t->swarm, t->optimum);
}

/* With minibatches, a constant step size leaves a noise floor. A decaying one must at least halve that error. */
START_TEST(steps_that_shrink_quiet_minibatches)
{
    static const char *const methods[][2] = {
        { "cold:step=1/L,gossip=0.5", "cold:step=1/L,gossip=0.5,schedule=inv,slope=0.01" },
        { "dyna-cold:step=1/L", "dyna-cold:step=1/L,schedule=inv,slope=0.01" },
        { "nids:step=1/L,lazy=0.5", "nids:step=1/L,lazy=0.5,schedule=inv,slope=0.01" },
        { "extra:step=0.5/L,schedule=const", "extra:step=0.5/L,schedule=inv,slope=0.01" },
        { "gt:step=0.3/L,order=atc", "gt:step=0.3/L,order=atc,schedule=inv,slope=0.01" },
        { "beer:step=0.3/L,gossip=0.3", "beer:step=0.3/L,gossip=0.3,schedule=inv,slope=0.01" },
    };
    double constant, shrinking;
    trial t;

    trial_open_logistic(&t, "ring", 8, "logistic:lambda=0.1", "sample:breast-cancer");
    constant = noisy_error(&t, methods[_i][0]);
    shrinking = noisy_error(&t, methods[_i][1]);
    ck_assert_double_lt(constant, 0.5);
    ck_assert_msg(shrinking < constant / 2, "%s: %g, with a constant step %g", methods[_i][1], shrinking, constant);
    trial_close(&t);
}
END_TEST

START_TEST(cold_without_loss_is_nids)
{
    trial cold, nids;

    trial_open(&cold, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    trial_open(&nids, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&cold, _i ? "cold:step=1/L,gossip=0.5,schedule=inv,slope=0.1" : "cold:step=1/L,gossip=0.5",
                      "identity"));
    ck_ok(trial_start(&nids, _i ? "nids:step=1/L,mixed=yes,schedule=inv,slope=0.1" : "nids:step=1/L,mixed=yes",
                      "identity"));
    for (uint32_t k = 0; k < 50; k++) {
        ck_ok(lockstep_round(&cold.swarm, k));
        ck_ok(lockstep_round(&nids.swarm, k));
        for (size_t i = 0; i < 8; i++)
            ck_assert_double_le(p2p_vec_distance(p2pi_engine_iterate(cold.swarm.engines[i]),
                                                 p2pi_engine_iterate(nids.swarm.engines[i])),
                                1e-12);
    }
    trial_close(&cold);
    trial_close(&nids);
}
END_TEST

/* With the identity, gossip = 1 and beta = 1 the compressed methods are their uncompressed counterparts. */
START_TEST(without_loss_they_are_the_uncompressed_methods)
{
    static const struct {
        const char *with, *without;
    } pairs[] = { { "choco:step=0.3/L,gossip=1,schedule=const", "dgd:step=0.3/L,order=atc" },
                  { "squarm:step=0.3/L,gossip=1,schedule=const,momentum=0", "dgd:step=0.3/L,order=atc" },
                  { "robust-gossip:step=0.3/L", "dgd:step=0.3/L,order=atc" },
                  { "robust-choco:step=0.3/L,gossip=1", "dgd:step=0.3/L,order=atc" },
                  { "robust-choco:step=0.3/L,gossip=1,momentum=0.5", "robust-gossip:step=0.3/L,momentum=0.5" },
                  { "cgt:step=0.3/L,gossip=1", "gt:step=0.3/L,order=diging" } };
    trial a, b;

    trial_open(&a, (trial_setup){ .topology = "complete", .nodes = 5, .problem = "quadratic:dim=7", .seed = 3 });
    trial_open(&b, (trial_setup){ .topology = "complete", .nodes = 5, .problem = "quadratic:dim=7", .seed = 3 });
    ck_ok(trial_start(&a, pairs[_i].with, "identity"));
    ck_ok(trial_start(&b, pairs[_i].without, "identity"));
    for (uint32_t k = 0; k < 40; k++) {
        ck_ok(lockstep_round(&a.swarm, k));
        ck_ok(lockstep_round(&b.swarm, k));
        for (size_t i = 0; i < 5; i++)
            ck_assert_double_le(
                p2p_vec_distance(p2pi_engine_iterate(a.swarm.engines[i]), p2pi_engine_iterate(b.swarm.engines[i])),
                1e-12);
    }
    trial_close(&a);
    trial_close(&b);
}
END_TEST

/* The condition number L / lambda = 300 limits the rate, so different compressors need similar numbers of rounds. */
START_TEST(logistic_regression_in_the_rounds_of_the_spec)
{
    static const struct {
        const char *method, *compressor;
        uint32_t rounds;
    } rows[] = {
        { "cold:step=1/L,gossip=0.3,dual=0.06", "topk:k=10%", 6100 },
        { "cold:step=1/L,gossip=0.4,dual=0.02", "sign", 6100 },
        { "cold:step=1.4/L,gossip=0.4", "qinf:bits=2", 4300 },
        { "dyna-cold:step=1.4/L,gossip=0.2,dual=0.1,scale=1,decay=0.9964", "binary", 5800 },
    };
    trial t;

    trial_open_logistic(&t, "ring", 8, "logistic:lambda=0.01", "sample:breast-cancer");
    ck_assert_double_eq_tol(t.smoothness, 2.995, 1e-3);
    ck_ok(trial_start(&t, rows[_i].method, rows[_i].compressor));
    trial_reach(&t, 1e-10, rows[_i].rounds);
    trial_close(&t);
}
END_TEST

/*
 * The quantiser's range 0.9^round shrinks faster than the error, so entries exceed it (overloads). Unless it widened
 * again, the run would freeze early. The limit on the error is empirical.
 */
START_TEST(a_range_that_shrinks_too_fast_widens_again)
{
    trial t;

    trial_open_logistic(&t, "ring", 8, "logistic:lambda=0.01", "sample:breast-cancer");
    ck_ok(trial_start(&t, "dyna-cold:step=1.4/L,gossip=0.2,dual=0.1,scale=1,decay=0.9", "binary"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 800));
    ck_assert_uint_gt(p2pi_engine_counts(t.swarm.engines[0]).overloads, 0);
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 0.01);
    trial_close(&t);
}
END_TEST

static const char *const graphs[] = { "ring", "star", "path", "complete", "torus:rows=4,cols=4" };

static void
open_on_graph(trial *t, int graph)
{
    trial_open(
        t, (trial_setup){
               .topology = graphs[graph], .nodes = graph == 4 ? 16 : 8, .problem = "quadratic:dim=20", .seed = 1 });
}

/* Each row runs on five graphs. */
START_TEST(automatic_parameters_converge)
{
    static const struct {
        const char *method, *compressor;
        double error;
        uint32_t rounds;
    } rows[] = {
        { "cold", "identity", 1e-10, 2500 },    { "cold", "qinf:bits=2", 1e-10, 2500 },
        { "cold", "topk:k=10%", 1e-10, 12000 }, { "cold", "sign", 1e-10, 12000 },
        { "cold", "qinf:bits=1", 1e-6, 12000 }, { "cold", "randk:k=50%", 1e-6, 12000 },
        { "dyna-cold", "binary", 1e-10, 7000 }, { "lead", "qinf:bits=2", 1e-10, 2500 },
        { "nids", "identity", 1e-10, 2500 },    { "d2", "identity", 1e-10, 2500 },
        { "extra", "identity", 1e-10, 2500 },   { "gt", "identity", 1e-10, 4000 },
        { "cgt", "topk:k=10%", 1e-4, 12000 },   { "beer", "sign", 1e-6, 12000 },
    };
    const int row = _i / 5, graph = _i % 5;
    trial t;

    open_on_graph(&t, graph);
    if (strcmp(rows[row].method, "d2") == 0 && t.metrics.lambda_n <= -1.0 / 3 + 1e-9)
        ck_fails(trial_start(&t, "d2", "identity"), P2P_ENOTSUP, "above -1/3");
    else {
        ck_ok(trial_start(&t, rows[row].method, rows[row].compressor));
        trial_reach(&t, rows[row].error, rows[row].rounds);
    }
    trial_close(&t);
}
END_TEST

/*
 * The nodes of an inexact method keep disagreeing, and may end further from the optimum than they began, so this test
 * measures f - f* at their mean. It may be up to twice the value that was recorded for each of the five graphs.
 */
START_TEST(automatic_parameters_of_inexact_methods_reduce_the_gap)
{
    static const struct {
        const char *method, *compressor;
        uint32_t rounds;
        double gaps[5];
    } rows[] = {
        { "dgd", "identity", 500, { 0.042, 0.23, 0.06, 0.024, 0.0037 } },
        { "choco", "topk:k=10%", 4000, { 0.0012, 0.0063, 0.004, 7.7e-5, 2e-4 } },
        { "squarm", "topk:k=10%", 4000, { 0.036, 0.13, 0.049, 0.0047, 0.0086 } },
        { "deepsqueeze", "qinf:bits=4", 4000, { 0.035, 0.13, 0.048, 0.0032, 0.0083 } },
    };
    const int row = _i / 5, graph = _i % 5;
    const double limit = 2 * rows[row].gaps[graph];
    trial t;

    open_on_graph(&t, graph);
    ck_ok(trial_start(&t, rows[row].method, rows[row].compressor));
    ck_assert_double_gt(trial_gap(&t), limit); /* so that a method that does not move fails */
    ck_ok(lockstep_rounds(&t.swarm, 0, rows[row].rounds));
    ck_assert_double_lt(trial_gap(&t), limit);
    trial_close(&t);
}
END_TEST

START_TEST(consensus_keeps_the_mean)
{
    static const struct {
        const char *method, *compressor;
    } rows[] = { { "choco-gossip", "topk:k=10%" },
                 { "choco-gossip", "qinf:bits=2" },
                 { "choco-gossip", "sign" },
                 { "choco-gossip", "identity" },
                 { "dyna-gossip", "binary" } };
    trial t;

    trial_open(
        &t, (trial_setup){ .topology = "torus:rows=3,cols=3", .nodes = 9, .problem = "consensus:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, rows[_i].method, rows[_i].compressor));
    for (uint32_t k = 0; k <= 1500; k++) {
        for (size_t c = 0; c < t.d; c++) {
            double mean = 0;

            for (size_t i = 0; i < t.n; i++)
                mean += p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[i]), c) / (double)t.n;
            if (k == 0)
                t.optimum[c] = mean;
            ck_assert_double_eq_tol(mean, t.optimum[c], 1e-12);
        }
        ck_ok(lockstep_round(&t.swarm, k));
    }
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 1e-6);
    trial_close(&t);
}
END_TEST

START_TEST(single_precision_runs)
{
    static const struct {
        const char *method, *compressor;
    } rows[] = { { "cold", "qinf:bits=2" }, { "cold", "topk:k=10%" },  { "cold", "sign" },
                 { "dyna-cold", "binary" }, { "lead", "qinf:bits=4" }, { "nids", "identity" },
                 { "extra", "identity" },   { "gt", "identity" },      { "cgt", "sign" } };
    trial t;

    trial_open(&t, (trial_setup){
                       .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .floats = true, .seed = 1 });
    ck_ok(trial_start(&t, rows[_i].method, rows[_i].compressor));
    trial_reach(&t, 1e-5, 4000);
    trial_close(&t);
}
END_TEST

/* A node without neighbours must reach the optimum of its own function. */
START_TEST(a_swarm_of_one)
{
    static const struct {
        const char *method, *compressor;
        double error;
    } rows[] = {
        { "cold", "topk:k=2", 1e-10 }, { "dyna-cold", "binary", 1e-10 }, { "lead", "qinf:bits=2", 1e-10 },
        { "choco", "sign", 1e-4 },     { "squarm", "topk:k=2", 1e-4 },   { "cgt", "topk:k=2", 1e-10 },
        { "beer", "topk:k=2", 1e-10 }, { "nids", "identity", 1e-10 },    { "exact-diffusion", "identity", 1e-10 },
        { "d2", "identity", 1e-10 },   { "extra", "identity", 1e-10 },   { "gt", "identity", 1e-10 },
        { "dgd", "identity", 1e-10 },
    };
    trial t;

    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = 1, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, rows[_i].method, rows[_i].compressor));
    trial_reach(&t, rows[_i].error, 4000);
    trial_close(&t);
}
END_TEST

START_TEST(a_swarm_of_one_agrees_with_itself)
{
    static const char *const rows[][2] = { { "choco-gossip", "topk:k=2" },
                                           { "dyna-gossip", "binary" },
                                           { "deepsqueeze", "sign" } };
    trial t;

    trial_open(&t,
               (trial_setup){
                   .topology = "complete", .nodes = 1, .problem = _i < 2 ? "consensus" : "quadratic", .seed = 1 });
    ck_ok(trial_start(&t, rows[_i][0], rows[_i][1]));
    ck_ok(lockstep_rounds(&t.swarm, 0, 100));
    trial_close(&t);
}
END_TEST

Suite *edges_suite(void);
Suite *games_suite(void);
Suite *rounds_suite(void);

static Suite *
rates_suite(void)
{
    Suite *suite = suite_create("rates");
    TCase *tc = tcase_create("rates");

    tcase_set_tags(tc, "once");
    tcase_set_timeout(tc, 300);
    tcase_add_loop_test(tc, rounds_and_bits_are_those_of_the_spec, 0, sizeof reference_runs / sizeof *reference_runs);
    tcase_add_loop_test(tc, steps_that_shrink_keep_the_optimum, 0, 7);
    tcase_add_loop_test(tc, steps_that_shrink_quiet_minibatches, 0, 6);
    tcase_add_loop_test(tc, logistic_regression_in_the_rounds_of_the_spec, 0, 4);
    tcase_add_test(tc, a_range_that_shrinks_too_fast_widens_again);
    tcase_add_loop_test(tc, cold_without_loss_is_nids, 0, 2);
    tcase_add_loop_test(tc, without_loss_they_are_the_uncompressed_methods, 0, 6);
    tcase_add_loop_test(tc, automatic_parameters_converge, 0, 14 * 5);
    tcase_add_loop_test(tc, automatic_parameters_of_inexact_methods_reduce_the_gap, 0, 4 * 5);
    tcase_add_loop_test(tc, consensus_keeps_the_mean, 0, 5);
    tcase_add_loop_test(tc, single_precision_runs, 0, 9);
    tcase_add_loop_test(tc, a_swarm_of_one, 0, 13);
    tcase_add_loop_test(tc, a_swarm_of_one_agrees_with_itself, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}

int
main(void)
{
    Suite *suites[] = { rates_suite(), edges_suite(), rounds_suite(), games_suite() };

    return run_suites(sizeof suites / sizeof suites[0], suites);
}
