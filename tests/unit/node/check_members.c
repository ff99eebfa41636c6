/* Swarms in which nodes fail, leave or join later: the numbers must refer to the nodes that take part. */
#include "core/node/protocol/components.h"
#include "swarms.h"

#include <math.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define COUNT(array) (sizeof(array) / sizeof *(array))

static outcome out;
static p2p_swarm *swarm;
static p2pi_sim_run *run;

static void
start(size_t nodes, p2pi_problem_of *problem_of, const char *const *keys)
{
    static const p2p_sim_links links = { .latency = 0.001 };
    p2p_node_config config;

    swarm = swarm_of(nodes, keys);
    ck_ok(p2p_swarm_set(swarm, "round-timeout", "1"));
    ck_ok(p2p_swarm_set(swarm, "max-round-timeout", "2"));
    ck_ok(p2p_swarm_set(swarm, "search", "no"));
    config = config_of(swarm, &out);
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
}

static void
teardown(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

static p2pi_machine *
machine(size_t rank)
{
    return p2pi_sim_run_machine(run, rank);
}

static double
now(void)
{
    return p2pi_sim_now(p2pi_sim_run_network(run));
}

/* Run until this time of the virtual clock, or until all nodes have ended. */
static void
run_until(double seconds)
{
    while (now() < seconds && p2pi_sim_run_step(run))
        continue;
}

/* ---- reachable nodes */

/* Four of five nodes crash. Node 1 returns without knowing that, and must not make the others count as reachable. */
START_TEST(a_restarted_node_revives_no_other_node)
{
    start(5, quadratic_of, KEYS("rounds=1000000", _i ? "straggler-timeout=auto" : "straggler-timeout=none"));
    run_until(0.5);
    for (size_t rank = 1; rank < 5; rank++)
        p2pi_sim_run_kill(run, rank);
    run_until(3);
    ck_ok(p2pi_sim_run_revive(run, 1));
    run_until(5);
    ck_assert_uint_eq(machine(0)->node.graph.reached, 2);
    ck_assert_uint_eq(machine(1)->node.graph.reached, 2);
    ck_log(&out, "2 of 5 nodes are reachable");
    ck_with_log(&out, strstr(out.log, "all 5 nodes") == NULL, "%s", "a node has counted failed nodes");
}
END_TEST

/* ---- offers for an edge that must stay down */

/* Node 0 asks node 1, which is its neighbour number 0 too, to restart their edge soon. */
static void
offer_restart(void)
{
    const p2pi_node_state *target = &machine(1)->node;
    const p2pi_edge_message offer = { .session = target->session,
                                      .attempt = (uint16_t)(target->edges[0].attempt + 1) };
    uint8_t bytes[P2PI_CONTROL_MAX];

    p2pi_outbox_control(machine(0)->outbox, 0, P2PI_RESTORE, target->round + 5, bytes,
                        p2pi_edge_message_write(bytes, &offer));
}

/* The last offer ends the edge once too often. It must not also give the edge a restore round. */
START_TEST(an_offer_does_not_end_a_quarantine)
{
    start(4, quadratic_of, KEYS("topology=complete", "rounds=1000000"));
    run_until(0.5);
    const p2pi_node_edge *edge = &machine(1)->node.edges[0];

    while (edge->state != P2PI_QUARANTINED) {
        ck_with_log(&out, now() < 60, "%s", "node 0 is never quarantined");
        while (edge->state != P2PI_LIVE && edge->state != P2PI_QUARANTINED)
            ck_assert_int_eq(p2pi_sim_run_step(run), 1);
        offer_restart();
        run_until(now() + 0.002);
    }
    ck_assert_uint_eq(edge->restore, P2PI_NEVER);
    run_until(now() + 1);
    ck_assert_int_eq(edge->state, P2PI_QUARANTINED);
}
END_TEST

/* ---- too few vectors */

static const char *const robust[][2] = { { "topology=complete", "method=robust-gossip" },
                                         { "topology=complete", "method=gd" },
                                         { "topology=star", "method=gd" } };

/* The trimmed mean needs 2 f + 1 = 3 vectors, and only two nodes remain. */
static void
lose_two_of_four(size_t i, const char *rounds, const char *timeout)
{
    start(4, quadratic_of, KEYS(robust[i][0], robust[i][1], "aggregator=trimmed-mean:f=1", rounds, timeout));
    run_until(0.1);
    p2pi_sim_run_kill(run, 2);
    p2pi_sim_run_kill(run, 3);
}

START_TEST(too_few_vectors_fail_the_run)
{
    lose_two_of_four(_i / 2, _i % 2 ? "rounds=300" : "rounds=1000000", "return-timeout=0");
    run_until(20);
    ck_fails(p2pi_sim_run_status(run), P2P_ETIMEDOUT, "too few vectors since round");
    ck_log(&out, "2 of the 3 required");
    ck_assert_int_eq(out.end[0], P2P_END_FAILED);
    ck_assert_int_eq(out.end[1], P2P_END_FAILED);
}
END_TEST

START_TEST(too_few_vectors_wait_for_a_return)
{
    lose_two_of_four(_i, "rounds=1000", "return-timeout=60");
    run_until(20);
    ck_assert_int_eq(out.end[0], P2P_END_NONE);
    ck_ok(p2pi_sim_run_revive(run, 2));
    run_until(100);
    ck_ok(p2pi_sim_run_status(run));
    ck_assert_int_eq(out.end[0], P2P_END_ROUNDS);
    ck_assert_int_eq(out.end[2], P2P_END_ROUNDS);
}
END_TEST

/* ---- a gradient that is not finite */

static int calls; /* of the gradient of node 2 */

static p2p_status
sensor_gradient(void *rank, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const int fails = (size_t)rank == 2 && ++calls == 100;

    (void)idx, (void)count;
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i, fails ? NAN : p2p_vec_get(x, i) - (double)(size_t)rank);
    return P2P_OK;
}

static p2p_status
sensor_of(void *user, size_t rank, p2p_problem **problem)
{
    static const p2p_layer layers[] = { { "a", 1, 1, 0, 0 }, { "b", SWARM_DIM - 1, 1, 1, 0 } };
    const p2p_problem_definition f = { .size = sizeof f,
                                       .layers = layers,
                                       .layer_count = 2,
                                       .gradient = sensor_gradient,
                                       .smoothness = 1,
                                       .strong_convexity = 1 };

    (void)user;
    return p2p_problem_new_custom(problem, &f, (void *)rank, P2P_F64);
}

/*
 * Node i has its optimum at i, and the 100th gradient of node 2 is NaN. The others converge to the mean of their
 * ranks.
 */
START_TEST(a_bad_gradient_fails_only_its_node)
{
    calls = 0;
    start(4, sensor_of, KEYS("rounds=600", _i ? "chunk-size=8" : "chunk-size=0"));
    run_until(100);
    ck_fails(p2pi_sim_run_status(run), P2P_EUSER, "node 2: problem \"callback\": the gradient in layer a");
    ck_assert_ptr_null(strstr(p2p_last_error(), "smaller steps"));
    ck_assert_int_eq(out.end[2], P2P_END_FAILED);
    ck_assert_int_eq(out.end[0], P2P_END_ROUNDS);
    ck_assert_uint_eq(out.failed[0], 1 << 2);
    ck_assert_double_eq_tol(out.x[0][0], (0 + 1 + 3) / 3.0, 1e-6);
}
END_TEST

/* ---- a start without all nodes */

static const struct {
    const char *topology, *method;
    size_t latecomer;
} starts[] = { { "topology=ring", "method=cold", 0 },      { "topology=ring", "method=cold", 2 },
               { "topology=star", "method=diana", 3 },     { "topology=complete", "method=cold", 0 },
               { "topology=complete", "method=diana", 0 }, { "topology=ring", "straggler-timeout=auto", 1 } };

/* Four nodes start without the fifth, which arrives after 6 s and must end at the optimum of all five. */
START_TEST(a_latecomer_joins)
{
    const size_t latecomer = starts[_i].latecomer, other = 4;
    int present[5] = { 1, 1, 1, 1, 1 };

    start(5, quadratic_of, KEYS(starts[_i].topology, starts[_i].method, "min-nodes=4", "rounds=1000000"));
    p2pi_sim_run_kill(run, latecomer);
    run_until(6);
    ck_log(&out, "begins with 4 of 5 nodes");
    ck_assert_uint_eq(machine(other)->node.graph.reached, 4);
    ck_ok(p2pi_sim_run_revive(run, latecomer));
    run_until(12);
    p2pi_machine_stop(machine(other), now());
    run_until(30);
    ck_ok(p2pi_sim_run_status(run));
    ck_assert_uint_eq(out.absent[latecomer], 0);
    ck_assert_double_lt(distance_of(&out, latecomer, 5, present), 1e-6);
}
END_TEST

/* Node 0 leads until it fails. The path 2, 3, 4 of a ring then waits until node 1 makes it large enough. */
START_TEST(a_roster_has_enough_present_nodes)
{
    start(6, quadratic_of, KEYS("min-nodes=4", "rounds=200"));
    p2pi_sim_run_kill(run, 1);
    p2pi_sim_run_kill(run, 2);
    run_until(0.5);
    p2pi_sim_run_kill(run, 0);
    p2pi_sim_run_kill(run, 5);
    run_until(0.6);
    ck_ok(p2pi_sim_run_revive(run, 2));
    run_until(10);
    ck_assert_int_eq(machine(3)->node.phase, P2PI_OPENING);
    ck_ok(p2pi_sim_run_revive(run, 1));
    run_until(30);
    ck_ok(p2pi_sim_run_status(run));
    ck_assert_int_eq(out.end[3], P2P_END_ROUNDS);
    ck_assert_uint_eq(out.failed[3], 1 << 0 | 1 << 5);
}
END_TEST

/* The last node arrives at an arbitrary moment during start-up. */
START_TEST(a_node_may_arrive_during_the_start)
{
    start(4, quadratic_of, KEYS(_i % 2 ? "topology=ring" : "topology=complete", "min-nodes=3", "rounds=2000"));
    p2pi_sim_run_kill(run, 0);
    while (machine(1)->node.roster[1] == P2PI_CUT_OFF && now() < 1 && p2pi_sim_run_step(run))
        continue;
    for (int events = 0; events < _i / 2 * 3; events++)
        p2pi_sim_run_step(run);
    ck_ok(p2pi_sim_run_revive(run, 0));
    run_until(60);
    ck_ok(p2pi_sim_run_status(run));
    ck_with_log(&out, out.end[0] == P2P_END_ROUNDS && out.absent[0] == 0, "%s", "node 0 has not joined");
    ck_assert_double_lt(distance_of(&out, 0, 4, NULL), 1e-6);
}
END_TEST

/*
 * If everybody is present, min-nodes must not add a wait for latecomers, so 20 rounds of 1 ms end well within a
 * second.
 */
START_TEST(all_nodes_begin_at_once)
{
    start(5, quadratic_of, KEYS("min-nodes=3", "rounds=20"));
    run_until(0.9);
    ck_assert_uint_eq(out.ended, 5);
    ck_assert_uint_eq(out.failed[0], 0);
}
END_TEST

static const struct {
    const char *setting;
    double seconds;
} robust_waits[] = { { "min-nodes=0", 10 },
                     { "min-nodes=3", 10 },
                     { "return-timeout=0", 10 },
                     { "return-timeout=4", 4 },
                     { "return-timeout=30", 30 } };

/*
 * Start-up waits for the last node for return-timeout or, if that is unset or 0, for five times max-round-timeout (2
 * s).
 */
START_TEST(a_robust_swarm_waits_as_described)
{
    start(4, quadratic_of,
          KEYS("topology=complete", "method=robust-gossip", "aggregator=trimmed-mean", "rounds=50",
               "connect-timeout=100", robust_waits[_i].setting));
    p2pi_sim_run_kill(run, 3);
    run_until(robust_waits[_i].seconds - 1);
    ck_assert_uint_eq(machine(0)->node.round, 0);
    ck_log(&out, "waiting for node 3");
    ck_log(&out, "to wait for everybody, set `min-nodes` to 4");
    run_until(robust_waits[_i].seconds + 1);
    ck_assert_uint_gt(machine(0)->node.round, 0);
    run_until(90);
    ck_assert_int_eq(out.end[0], P2P_END_ROUNDS);
    ck_ok(p2pi_sim_run_revive(run, 3));
    run_until(now() + 3);
    ck_log(&out, "node 3: if this node has started late or was restarted, the others may have finished");
}
END_TEST

/* min-nodes must be a majority of the 8 nodes, and at least n - f in a robust run. */
START_TEST(an_unsafe_minimum_is_refused)
{
    static const char *const rows[][4] = {
        { "topology=ring", "aggregator=mean", "min-nodes=4", "min-nodes 4: expected 5 to 8" },
        { "topology=ring", "aggregator=mean", "min-nodes=9", "min-nodes 9: expected 5 to 8" },
        { "topology=star", "aggregator=trimmed-mean:f=2", "min-nodes=5", "expected 6 to 8" },
        { "topology=hypercube", "aggregator=trimmed-mean", "min-nodes=7", "expected topology complete or star" },
    };

    swarm = swarm_of(8, KEYS(rows[_i][0], rows[_i][1], rows[_i][2]));
    ck_fails(p2pi_swarm_layout(swarm), P2P_EINVAL, rows[_i][3]);
}
END_TEST

Suite *
members_suite(void)
{
    Suite *suite = suite_create("members");
    TCase *tc = tcase_create("members");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, NULL, teardown);
    tcase_add_loop_test(tc, a_restarted_node_revives_no_other_node, 0, 2);
    tcase_add_test(tc, an_offer_does_not_end_a_quarantine);
    tcase_add_loop_test(tc, too_few_vectors_fail_the_run, 0, 2 * COUNT(robust));
    tcase_add_loop_test(tc, too_few_vectors_wait_for_a_return, 0, COUNT(robust));
    tcase_add_loop_test(tc, a_bad_gradient_fails_only_its_node, 0, 2);
    tcase_add_loop_test(tc, a_latecomer_joins, 0, COUNT(starts));
    tcase_add_test(tc, a_roster_has_enough_present_nodes);
    tcase_add_loop_test(tc, a_node_may_arrive_during_the_start, 0, 60);
    tcase_add_test(tc, all_nodes_begin_at_once);
    tcase_add_loop_test(tc, a_robust_swarm_waits_as_described, 0, COUNT(robust_waits));
    tcase_add_loop_test(tc, an_unsafe_minimum_is_refused, 0, 4);
    suite_add_tcase(suite, tc);
    return suite;
}
