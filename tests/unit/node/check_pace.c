/*
 * Rounds of a fixed time, on the virtual clock. The last of four nodes is four times slower.
 *
 * A round lasts 1 s and a gradient 10 ms, so the fast nodes take 100 local steps and the slow one 25. Several tests
 * allow a tenth of the bias that weighting the nodes by their steps would cause.
 */
#include "swarms.h"

#include <math.h>

#define KEYS(...) ((const char *const[]){ "round-duration=1s", __VA_ARGS__, NULL })

enum { NODES = 4, FAST_STEPS = 100, SLOW_STEPS = 25 };

static const p2p_sim_links unequal = { .size = sizeof unequal, .compute = 0.01, .slow = 4 };
static outcome out;

static void
run(const p2p_sim_links *links, const char *const *keys)
{
    p2p_swarm *s = swarm_of(NODES, keys);

    ck_ok(simulate(s, links, &out));
    p2p_swarm_destroy(&s);
}

/*
 * Returns how far the optimum would move if each node had the weight of its steps, as with a plain mean of the
 * models.
 */
static double
pull_of_the_fast_nodes(void)
{
    static outcome pulled;
    double all[SWARM_DIM], fast[SWARM_DIM];
    const double curvature_all = 1 + 1.25 + 1.5 + 1.75, curvature_fast = 1 + 1.25 + 1.5;
    const double a = SLOW_STEPS * curvature_all, b = (FAST_STEPS - SLOW_STEPS) * curvature_fast;

    optimum_of(NODES, NULL, all);
    optimum_of(NODES - 1, NULL, fast);
    for (size_t i = 0; i < SWARM_DIM; i++)
        pulled.x[0][i] = (a * all[i] + b * fast[i]) / (a + b);
    return distance_of(&pulled, 0, NODES, NULL);
}

/* Ten rounds are 10 s of computing at every node, so that hardly any time is idle. */
START_TEST(each_node_fills_its_rounds)
{
    run(&unequal, KEYS("rounds=10"));
    for (size_t i = 0; i < NODES; i++) {
        ck_assert_uint_eq(out.local_steps[i], 10 * (i + 1 < NODES ? FAST_STEPS : SLOW_STEPS));
        ck_assert_double_eq_tol(out.busy[i], 10 / out.seconds[i], 1e-9);
        ck_assert_double_gt(out.busy[i], 0.95);
    }
}
END_TEST

/*
 * A step of the slow node takes 2 s, so it does one per round. The others do ten in 1 s, and are idle for the rest.
 */
START_TEST(a_step_that_is_longer_than_a_round_makes_the_others_wait)
{
    run(&(p2p_sim_links){ .compute = 0.1, .slow = 20 }, KEYS("rounds=10"));
    ck_assert_uint_eq(out.local_steps[0], 100);
    ck_assert_uint_eq(out.local_steps[NODES - 1], 10);
    ck_assert_double_lt(out.busy[0], 0.5);
}
END_TEST

static const char *const inexact[][2] = {
    { "method=local-sgd:step=5e-4", "topology=complete" },
    { "method=local-sgd:step=5e-4", "topology=star" },
    { "method=local-sgd:step=5e-4", "topology=ring" },
    { "method=qsparse-local:step=5e-4,up=topk:k=50%", "topology=complete" },
    { "method=diloco:step=1e-4", "topology=star" },
    { "method=diloco:step=5e-5,inner=heavy-ball,outer=sgd,outer-step=1", "topology=complete" },
    { "method=sparseloco:step=5e-4,up=topk:k=50%,error-decay=1", "topology=star" },
};

START_TEST(the_fast_nodes_do_not_pull_the_result)
{
    run(&unequal, KEYS(inexact[_i][0], inexact[_i][1], "rounds=150"));
    ck_assert_double_gt(pull_of_the_fast_nodes(), 0.1);
    ck_assert_double_lt(distance_of(&out, 0, NODES, NULL), 0.1 * pull_of_the_fast_nodes());
    ck_assert_double_eq(spread_of(&out, NODES), 0);
}
END_TEST

/* Adam has its own bias. It must be that of equal nodes. */
START_TEST(adam_ends_where_it_ends_with_equal_nodes)
{
    static const char method[] = "method=diloco:step=2e-4,inner=adam,outer=sgd,outer-step=1";
    double equal[SWARM_DIM];

    run(&(p2p_sim_links){ .compute = 0.02 }, KEYS(method, "rounds=400"));
    memcpy(equal, out.x[0], sizeof equal);
    run(&unequal, KEYS(method, "rounds=400"));
    for (size_t i = 0; i < SWARM_DIM; i++)
        ck_assert_double_eq_tol(out.x[0][i], equal[i], 0.1 * pull_of_the_fast_nodes());
}
END_TEST

/*
 * Each node reaches its own optimum in each round. The arithmetic mean of the steps would diverge. The optima lie
 * within about 2 of each other.
 */
START_TEST(long_steps_stay_between_the_optima)
{
    run(&(p2p_sim_links){ .compute = 0.005, .slow = 40 }, KEYS("method=local-sgd:step=0.5", "rounds=20"));
    ck_assert_double_lt(distance_of(&out, 0, NODES, NULL), 2);
}
END_TEST

/* Tau is the method's usual number of local steps. Many more, shorter ones must have about the same effect. */
START_TEST(automatic_steps_are_shortened_to_tau_steps)
{
    double fixed[SWARM_DIM];

    run(NULL, (const char *const[]){ "method=local-sgd", "topology=complete", "rounds=20", NULL });
    memcpy(fixed, out.x[0], sizeof fixed);
    run(&unequal, KEYS("method=local-sgd", "rounds=20"));
    for (size_t i = 0; i < SWARM_DIM; i++)
        ck_assert_double_eq_tol(out.x[0][i], fixed[i], 0.1 * pull_of_the_fast_nodes());
}
END_TEST

static const char *const exact[][3] = {
    { "method=scaffold", "topology=complete", "compressor=identity" },
    { "method=scaffold:step=0.01", "topology=star", "compressor=identity" },
    { "method=fedcomgate", "topology=star", "compressor=qinf:bits=4" },
    { "method=fedcomgate:step=0.01", "topology=ring", "compressor=identity" },
};

/* These methods correct the drift of the local steps, so they are exact even with unequal speeds. */
START_TEST(corrected_steps_reach_the_checked_tolerance)
{
    run(&unequal, KEYS(exact[_i][0], exact[_i][1], exact[_i][2], "tolerance=1e-14"));
    for (size_t i = 0; i < NODES; i++) {
        ck_assert_int_eq(out.end[i], P2P_END_TOLERANCE);
        ck_assert_double_le(excess_of(&out, i, NODES) / NODES, 1e-14);
    }
}
END_TEST

START_TEST(the_default_method_reaches_the_optimum)
{
    run(&unequal, KEYS(_i == 0 ? "topology=complete" : "compressor=qinf"));
    for (size_t i = 0; i < NODES; i++) {
        ck_assert_int_eq(out.end[i], P2P_END_TOLERANCE);
        ck_assert_double_lt(distance_of(&out, i, NODES, NULL), 1e-6);
    }
}
END_TEST

/* Local SGD has no such correction, and stays above this tolerance. */
START_TEST(an_error_floor_is_not_called_reached)
{
    run(&unequal, KEYS("method=local-sgd", "tolerance=1e-8", "rounds=60"));
    ck_assert_double_gt(excess_of(&out, 0, NODES) / NODES, 1e-8);
    ck_assert_int_eq(out.end[0], P2P_END_ROUNDS);
}
END_TEST

/* A round is longer than all timeouts. */
START_TEST(a_node_fails_and_rejoins)
{
    p2p_swarm *s =
        swarm_of(NODES, KEYS("round-duration=100s", exact[_i][0], exact[_i][1], exact[_i][2], "rounds=120"));
    const p2p_node_config config = config_of(s, &out);
    const p2p_sim_links links = { .compute = 2, .slow = 2 };
    p2pi_sim_run *sim;

    ck_ok(p2pi_sim_run_new(&sim, &config, &links, quadratic_of, NULL));
    while (p2pi_sim_now(p2pi_sim_run_network(sim)) < 350)
        ck_assert(p2pi_sim_run_step(sim));
    ck_with_log(&out, strstr(out.log, "silent") == NULL, "%s", "a node that computes counts as failed");
    p2pi_sim_run_kill(sim, 2);
    while (p2pi_sim_now(p2pi_sim_run_network(sim)) < 830)
        ck_assert(p2pi_sim_run_step(sim));
    ck_ok(p2pi_sim_run_revive(sim, 2));
    while (p2pi_sim_run_step(sim))
        continue;
    ck_ok(p2pi_sim_run_status(sim));
    ck_log(&out, "joining a swarm that is already running");
    for (size_t i = 0; i < NODES; i++)
        ck_with_log(&out, out.absent[i] == 0 && distance_of(&out, i, NODES, NULL) < 1e-6, "node %zu: distance %g", i,
                    distance_of(&out, i, NODES, NULL));
    p2pi_sim_run_destroy(&sim);
    p2p_swarm_destroy(&s);
}
END_TEST

/* The stop comes 5 s into a round of an hour, and must take effect within 3 s. */
START_TEST(a_stop_does_not_wait_for_the_end_of_the_round)
{
    p2p_swarm *s = swarm_of(NODES, KEYS("round-duration=1h"));
    const p2p_node_config config = config_of(s, &out);
    p2pi_sim_run *sim;

    ck_ok(p2pi_sim_run_new(&sim, &config, &unequal, quadratic_of, NULL));
    while (p2pi_sim_now(p2pi_sim_run_network(sim)) < 5)
        ck_assert(p2pi_sim_run_step(sim));
    p2pi_machine_stop(p2pi_sim_run_machine(sim, 1), p2pi_sim_now(p2pi_sim_run_network(sim)));
    while (p2pi_sim_run_step(sim))
        ck_assert_double_lt(p2pi_sim_now(p2pi_sim_run_network(sim)), 8);
    for (size_t i = 0; i < NODES; i++)
        ck_assert_int_eq(out.end[i], P2P_END_STOPPED);
    p2pi_sim_run_destroy(&sim);
    p2p_swarm_destroy(&s);
}
END_TEST

START_TEST(settings_that_cannot_work_are_refused)
{
    static const struct {
        const char *key;
        double compute;
        const char *message;
    } cases[] = { { "method=cold", 1, "cannot fill rounds of a fixed duration" },
                  { "method=streaming-diloco", 1, "cannot fill rounds of a fixed duration" },
                  { "rounds=1", 0, "`round-duration` needs local steps that take time" } };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        p2p_swarm *s = swarm_of(NODES, KEYS(cases[i].key));

        ck_assert_int_ne(simulate(s, &(p2p_sim_links){ .compute = cases[i].compute }, &out), P2P_OK);
        ck_assert_msg(strstr(p2p_last_error(), cases[i].message) != NULL, "%s", p2p_last_error());
        p2p_swarm_destroy(&s);
    }
}
END_TEST

Suite *
pace_suite(void)
{
    Suite *suite = suite_create("pace");
    TCase *tc = tcase_create("pace");

    tcase_add_test(tc, each_node_fills_its_rounds);
    tcase_add_test(tc, a_step_that_is_longer_than_a_round_makes_the_others_wait);
    tcase_add_loop_test(tc, the_fast_nodes_do_not_pull_the_result, 0, sizeof inexact / sizeof *inexact);
    tcase_add_test(tc, adam_ends_where_it_ends_with_equal_nodes);
    tcase_add_test(tc, long_steps_stay_between_the_optima);
    tcase_add_test(tc, automatic_steps_are_shortened_to_tau_steps);
    tcase_add_loop_test(tc, corrected_steps_reach_the_checked_tolerance, 0, sizeof exact / sizeof *exact);
    tcase_add_loop_test(tc, the_default_method_reaches_the_optimum, 0, 2);
    tcase_add_test(tc, an_error_floor_is_not_called_reached);
    tcase_add_loop_test(tc, a_node_fails_and_rejoins, 0, 3);
    tcase_add_test(tc, a_stop_does_not_wait_for_the_end_of_the_round);
    tcase_add_test(tc, settings_that_cannot_work_are_refused);
    suite_add_tcase(suite, tc);
    return suite;
}
