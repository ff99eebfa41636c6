/* Application-driven loops on the virtual clock. */
#include "applications.h"

Suite *simulator_suite(void);

static p2p_simulator *simulator;

static p2p_status
open_simulated(application *self)
{
    self->config.loop = &self->own;
    return p2p_simulator_node(simulator, &self->node, &self->config);
}

static void
close_all(void)
{
    close_apps();
    p2p_simulator_destroy(&simulator);
}

/* Returns 1 if the node has ended. It is then destroyed, while its last messages still travel. */
static int
work(application *self)
{
    p2p_status st;

    while ((st = p2p_node_next(self->node, INFINITY, &self->event)) == P2P_OK && self->event.end == P2P_END_NONE)
        compute(self);
    if (st == P2P_EAGAIN)
        return 0;
    ck_ok(st);
    ck_assert_double_lt(error_of(self->x), 1e-6);
    p2p_node_destroy(&self->node);
    return 1;
}

/*
 * With a latency of 2 s, 200 trips to the hub and back take 800 s. Up to 40 s are allowed for start-up and shutdown.
 */
START_TEST(a_round_of_a_star_takes_two_latencies)
{
    size_t rank;

    DESCRIBE("method", "gd", "topology", "star", "rounds", "200");
    ck_ok(p2p_simulator_new(&simulator, NODES, 2, 0));
    open_all(open_simulated);
    for (int ended = 0; ended < NODES; ended += apps[rank].node != NULL && work(&apps[rank]))
        ck_ok(p2p_simulator_step(simulator, &rank));
    ck_assert_double_eq_tol(p2p_simulator_now(simulator), 820, 20);
    while (p2p_simulator_step(simulator, &rank) == P2P_OK)
        continue;
}
END_TEST

START_TEST(wrong_calls_are_refused)
{
    p2p_node *second;

    DESCRIBE("rounds", "1");
    ck_fails(p2p_simulator_new(&simulator, NODES, NAN, 0), P2P_EINVAL, "latency");
    ck_ok(p2p_simulator_new(&simulator, NODES, 0, 0));
    ck_ok(open_simulated(apps));
    ck_assert_int_eq(p2p_node_fd(apps->node), -1);
    ck_fails(p2p_simulator_node(simulator, &second, &apps->config), P2P_EINVAL, "unused");
    ck_fails(p2p_simulator_wake(simulator, NODES, 1), P2P_EINVAL, "rank 3");
    close_apps();
    DESCRIBE("topology", "star");
    ck_fails(open_simulated(apps), P2P_EINVAL, "one topology");
}
END_TEST

Suite *
simulator_suite(void)
{
    Suite *suite = suite_create("simulator");
    TCase *tc = tcase_create("simulator");

    tcase_add_checked_fixture(tc, NULL, close_all);
    tcase_add_test(tc, a_round_of_a_star_takes_two_latencies);
    tcase_add_test(tc, wrong_calls_are_refused);
    suite_add_tcase(suite, tc);
    return suite;
}
