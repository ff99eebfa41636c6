/*
 * Convergence of opapc, msda and newton-tracking. tests/golden/accelerated has their iterates.
 *
 * trial_reach(&t, error, rounds) fails unless the relative error is reached in time. Limits on the rounds that a test
 * does not explain are empirical, and separate convergence from a stall.
 */
#include "trial.h"

Suite *accelerated_suite(void);

enum { N = 16, ROUNDS = 20 };

static trial t;
static const char *const methods[] = { "opapc", "msda", "newton-tracking" };

/* The unaccelerated nids must not reach the same error in three times the rounds. The factor is empirical. */
START_TEST(it_needs_fewer_rounds_than_nids)
{
    uint32_t rounds;

    trial_open_logistic(&t, "ring", 8, "logistic:lambda=0.01", "sample:breast-cancer");
    ck_ok(trial_start(&t, methods[_i], "identity"));
    rounds = trial_reach(&t, 1e-4, 500);
    ck_ok(trial_start(&t, "nids", "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 3 * rounds));
    ck_assert_double_gt(lockstep_error(&t.swarm, t.optimum), 1e-4);
    trial_close(&t);
}
END_TEST

START_TEST(it_is_exact_after_an_edge_has_failed)
{
    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = N, .problem = "quadratic:dim=4", .seed = 1 });
    ck_ok(trial_start(&t, methods[_i], "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, ROUNDS));
    lockstep_drop(&t.swarm, 2, 3);
    ck_ok(lockstep_rounds(&t.swarm, ROUNDS, 600));
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 1e-10);
    trial_close(&t);
}
END_TEST

START_TEST(it_needs_mu)
{
    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = N, .problem = "quadratic:dim=4", .seed = 1 });
    t.convexity = 0;
    ck_fails(trial_start(&t, "opapc", "identity"), P2P_EINVAL, "set mu explicitly");
    ck_ok(trial_start(&t, "opapc:mu=0.1", "identity"));
    trial_close(&t);
}
END_TEST

START_TEST(minibatches_are_refused)
{
    trial_open_logistic(&t, "ring", 3, "logistic", "sample:heart");
    t.batch.samples = 4;
    ck_fails(trial_start(&t, methods[_i], "identity"), P2P_ENOTSUP, "batch 4: expected 0");
    trial_close(&t);
}
END_TEST

/*
 * While node 3 is cut off, the other seven must reach the point where their own gradients sum to 0. After its return,
 * all must reach the optimum of the eight.
 */
START_TEST(newton_follows_the_nodes_that_take_part)
{
    trial_open_logistic(&t, "ring", 8, "logistic:lambda=1e-4", "sample:heart");
    ck_ok(trial_start(&t, "newton-tracking", _i ? "qinf:bits=4" : "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 3));
    lockstep_drop(&t.swarm, 2, 3);
    lockstep_drop(&t.swarm, 3, 4);
    ck_ok(lockstep_rounds(&t.swarm, 3, 80));
    for (size_t k = 0; k < t.d; k++) {
        double g[TRIAL_DIM], sum = 0;

        for (size_t i = 0; i < t.n; i++) {
            ck_ok(p2p_problem_grad(t.problems[i], p2pi_engine_iterate(t.swarm.engines[0]), NULL, 0,
                                   (p2p_vec){ g, t.d, P2P_F64 }));
            sum += i != 3 ? g[k] : 0;
        }
        ck_assert_double_eq_tol(sum, 0, 1e-9);
    }
    ck_ok(lockstep_restore(&t.swarm, 2, 3));
    ck_ok(lockstep_restore(&t.swarm, 3, 4));
    ck_ok(lockstep_rounds(&t.swarm, 80, 180));
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 1e-9);
    trial_close(&t);
}
END_TEST

Suite *
accelerated_suite(void)
{
    Suite *suite = suite_create("accelerated");
    TCase *tc = tcase_create("accelerated");

    tcase_set_timeout(tc, 60);
    tcase_add_loop_test(tc, it_is_exact_after_an_edge_has_failed, 0, 3);
    tcase_add_loop_test(tc, minibatches_are_refused, 1, 3);
    tcase_add_loop_test(tc, newton_follows_the_nodes_that_take_part, 0, 2);
    tcase_add_test(tc, it_needs_mu);
    suite_add_tcase(suite, tc);
    tc = tcase_create("long runs");
    tcase_set_tags(tc, "native");
    tcase_add_loop_test(tc, it_needs_fewer_rounds_than_nids, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
