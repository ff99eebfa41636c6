/*
 * Swarms of real processes over sockets: equality with the simulator, and failures.
 *
 * The topology is a ring unless a test sets it. With rounds=4000000000, a run lasts until SIGTERM asks a node to stop
 * the swarm. The limits on the distance from the optimum are empirical, and only confirm that the right problem was
 * solved.
 */
#include "processes.h"

#include <math.h>
#include <signal.h>
#include <unistd.h>

static crowd c;

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static void
expect_ok(size_t rank)
{
    ck_with_log(&c.seen, c.status[rank] == P2P_OK, "node %zu: %s", rank, c.message[rank]);
}

typedef struct {
    p2p_end end;
    double distance;    /* the largest error of an entry */
    const int *present; /* marks the surviving nodes; NULL: all */
} expectation;

/* The surviving nodes must have ended for this reason, in the same round, and near the optimum of their own data. */
static void
expect(expectation wanted)
{
    const int *present = wanted.present;
    size_t first = present && !present[0];

    for (size_t i = 0; i < c.n; i++) {
        if (present != NULL && !present[i])
            continue;
        expect_ok(i);
        ck_with_log(&c.seen, c.seen.end[i] == wanted.end, "node %zu ended by %d", i, (int)c.seen.end[i]);
        ck_with_log(&c.seen, c.seen.round[i] == c.seen.round[first], "node %zu after %u rounds", i, c.seen.round[i]);
        ck_with_log(&c.seen, distance_of(&c.seen, i, c.n, present) <= wanted.distance,
                    "node %zu is %g from the optimum", i, distance_of(&c.seen, i, c.n, present));
    }
}

/* Without faults a run is deterministic, so models, rounds and bits equal the simulator's on every transport. */
START_TEST(processes_do_what_the_simulator_does)
{
    static const struct {
        const char *scheme;
        int secure;
    } cases[] = { { "tcp", 1 }, { "tcp", 0 }, { "ipc", 1 }, { "ipc", 0 } };
    const char *const *keys = KEYS("rounds=400", "tolerance=1e-12", "compressor=qinf:bits=2", "seed=5", "standby=no");
    p2p_swarm *s = swarm_of(8, keys);
    static const p2p_sim_links ideal;
    static outcome simulated;

    ck_ok(simulate(s, &ideal, &simulated));
    crowd_prepare(&c, (crowd_setup){ .nodes = 8, .scheme = cases[_i].scheme, .secure = cases[_i].secure }, keys);
    crowd_start_all(&c);
    crowd_until_over(&c);
    expect((expectation){ .end = P2P_END_TOLERANCE, .distance = 1e-4 });
    ck_assert_mem_eq(c.seen.x, simulated.x, sizeof simulated.x);
    ck_assert_mem_eq(c.seen.round, simulated.round, sizeof simulated.round);
    ck_assert_mem_eq(c.seen.bits, simulated.bits, sizeof simulated.bits);
    crowd_finish(&c);
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * On a time-varying graph, each process derives the edges of a round by itself, and must match the simulator. The
 * last two methods are inexact with a constant step size, hence their loose limit.
 */
START_TEST(processes_find_the_rounds_of_a_schedule)
{
    static const char *const cases[][3] = {
        { "topology=one-peer", "method=gt", "compressor=identity" },
        { "topology=matchings:exponential", "method=beer", "compressor=qinf:bits=2" },
        { "topology=erdos-renyi:p=0.4,redraw=yes", "method=dgd:order=atc", "compressor=identity" },
        { "topology=directed-exponential", "method=sgp", "compressor=identity" },
    };
    const char *const *keys = KEYS("rounds=1000", cases[_i][0], cases[_i][1], cases[_i][2]);
    p2p_swarm *s = swarm_of(8, keys);
    static const p2p_sim_links ideal;
    static outcome simulated;

    ck_ok(simulate(s, &ideal, &simulated));
    crowd_prepare(&c, (crowd_setup){ .nodes = 8, .scheme = "tcp", .secure = 1 }, keys);
    crowd_start_all(&c);
    crowd_until_over(&c);
    expect((expectation){ .end = P2P_END_ROUNDS, .distance = _i < 2 ? 1e-4 : 1 });
    ck_assert_mem_eq(c.seen.x, simulated.x, sizeof simulated.x);
    ck_assert_mem_eq(c.seen.bits, simulated.bits, sizeof simulated.bits);
    crowd_finish(&c);
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * Node 2 computes a gradient only when each other node has computed ten. If they waited for it, none would finish.
 * The tolerance applies to the mean of the N functions, and excess_of to their sum.
 */
START_TEST(no_node_waits_for_a_slow_process)
{
    enum { N = 6 };

    crowd_prepare(&c, (crowd_setup){ .nodes = N, .scheme = "tcp", .secure = 1 },
                  KEYS("straggler-timeout=auto", "method=cold:step=0.01", "tolerance=1e-12", "rounds=1000000",
                       "report-every=10", "topology=exponential", "round-timeout=60"));
    for (size_t i = 0; i < N; i++)
        c.pause[i] = 0.0001;
    crowd_start_all(&c);
    crowd_until_round(&c, 2, 10);
    crowd_slow(&c, 2, 10);
    crowd_until_round(&c, 0, c.round[0] + 300);
    crowd_slow(&c, 2, 0);
    crowd_until_over(&c);
    for (size_t i = 0; i < N; i++) {
        expect_ok(i);
        ck_with_log(&c.seen, c.seen.end[i] == P2P_END_TOLERANCE, "node %zu ended by %d", i, (int)c.seen.end[i]);
        ck_assert_double_le(excess_of(&c.seen, i, N), N * 1e-12);
    }
    ck_assert(spread_of(&c.seen, N) == 0);
    crowd_finish(&c);
}
END_TEST

/* The pauses make the run last over a second, so that node 3 is killed in the middle. The others do all rounds. */
START_TEST(processes_that_skip_stragglers_go_on_without_a_killed_one)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = 5, .scheme = "tcp", .secure = 1 },
                  KEYS("rounds=400", "straggler-timeout=auto", "topology=complete", "round-timeout=60"));
    for (size_t i = 0; i < 5; i++)
        c.pause[i] = 0.003;
    crowd_start_all(&c);
    crowd_until_round(&c, 3, 20);
    crowd_signal(&c, 3, SIGKILL);
    crowd_until_over(&c);
    for (size_t i = 0; i < 5; i++)
        if (i != 3) {
            expect_ok(i);
            ck_with_log(&c.seen, c.seen.round[i] == 400, "node %zu after %u rounds", i, c.seen.round[i]);
        }
    crowd_finish(&c);
}
END_TEST

/* These nodes are not in lockstep, so they all stop, but not necessarily in the same round. */
START_TEST(a_request_stops_a_swarm_that_skips_stragglers)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = 4, .scheme = "ipc", .secure = 0 },
                  KEYS("rounds=4000000000", "straggler-timeout=auto", "topology=ring"));
    for (size_t i = 0; i < 4; i++)
        c.pause[i] = 0.001;
    crowd_start_all(&c);
    crowd_until_round(&c, 1, 20);
    crowd_signal(&c, 1, SIGTERM);
    crowd_until_over(&c);
    for (size_t i = 0; i < 4; i++) {
        expect_ok(i);
        ck_with_log(&c.seen, c.seen.end[i] == P2P_END_STOPPED, "node %zu ended by %d", i, (int)c.seen.end[i]);
    }
    crowd_finish(&c);
}
END_TEST

/* After return-timeout, the seven survivors give up on node 3 and converge to the optimum without its data. */
START_TEST(a_killed_process_leaves_the_others_running)
{
    const int present[8] = { 1, 1, 1, 0, 1, 1, 1, 1 };

    crowd_prepare(
        &c, (crowd_setup){ .nodes = 8, .scheme = "tcp", .secure = 1 },
        KEYS("rounds=1000000", "tolerance=1e-13", "method=cold:step=0.02", "round-timeout=8", "return-timeout=1"));
    crowd_start_all(&c);
    crowd_until_round(&c, 3, 20);
    crowd_signal(&c, 3, SIGKILL);
    crowd_until_over(&c);
    expect((expectation){ .end = P2P_END_TOLERANCE, .distance = 1e-3, .present = present });
    ck_log(&c.seen, "node 3 is absent from round");
    ck_log(&c.seen, "7 of 8 nodes are reachable");
    crowd_finish(&c);
}
END_TEST

/* Lets node `rank` do this many more rounds, and then asks it to stop the swarm. */
static void
run_on(size_t rank, uint32_t rounds)
{
    crowd_until_round(&c, rank, c.round[rank] + rounds);
    crowd_signal(&c, rank, SIGTERM);
    crowd_until_over(&c);
}

START_TEST(processes_gather_in_any_order)
{
    static const size_t orders[][6] = { { 5, 4, 3, 2, 1, 0 }, { 2, 0, 4, 1, 5, 3 }, { 3, 1, 5, 0, 2, 4 } };

    crowd_prepare(&c, (crowd_setup){ .nodes = 6, .scheme = "tcp", .secure = 1 }, KEYS("rounds=400"));
    for (size_t i = 0; i < 6; i++)
        crowd_start(&c, orders[_i][i], NULL);
    crowd_until_over(&c);
    expect((expectation){ .end = P2P_END_ROUNDS, .distance = 1e-6 });
    crowd_finish(&c);
}
END_TEST

/*
 * Node 3 is killed, and restarted once both neighbours have noticed. The swarm must reach the optimum of all eight.
 * With _i = 1, acold rotates sign, so the node that returns must derive the same rotations as its neighbours.
 */
START_TEST(a_process_that_is_started_again_joins)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = 8, .scheme = "tcp", .secure = 1 },
                  _i == 0 ? KEYS("rounds=4000000000", "round-timeout=8")
                          : KEYS("rounds=4000000000", "round-timeout=8", "method=acold", "compressor=sign"));
    crowd_start_all(&c);
    crowd_until_round(&c, 3, 20);
    crowd_signal(&c, 3, SIGKILL);
    crowd_until_log(&c, "node 2: node 3 is absent");
    crowd_until_log(&c, "node 4: node 3 is absent");
    crowd_start(&c, 3, NULL);
    crowd_until_log(&c, "node 2: node 3 is back from round");
    crowd_until_log(&c, "node 4: node 3 is back from round");
    run_on(2, 500);
    expect((expectation){ .end = P2P_END_STOPPED, .distance = 1e-6 });
    ck_log(&c.seen, "node 3: joining a swarm that is already running");
    crowd_finish(&c);
}
END_TEST

/*
 * A suspended process keeps its connections, so only round-timeout reveals it. After its return, 500 rounds with all
 * neighbours must bring every node within 1e-6 of the optimum.
 */
START_TEST(a_stopped_process_is_dropped_and_comes_back)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = 6, .scheme = "tcp", .secure = 0 },
                  KEYS("rounds=4000000000", "round-timeout=1"));
    crowd_start_all(&c);
    crowd_until_round(&c, 2, 20);
    crowd_signal(&c, 2, SIGSTOP);
    crowd_until_log(&c, "node 1: node 2 is absent");
    crowd_until_log(&c, "node 3: node 2 is absent");
    crowd_signal(&c, 2, SIGCONT);
    crowd_until_log(&c, "node 1: node 2 is back from round");
    crowd_until_log(&c, "node 3: node 2 is back from round");
    crowd_stop_at_optimum(&c, 2, 500, 1e-6);
    ck_log(&c.seen, "silent for 1 s");
    crowd_finish(&c);
}
END_TEST

/* A signal to one node stops all in the same round. It comes early, so any finite distance will do. */
START_TEST(a_request_stops_all_after_one_round)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = 8, .scheme = "tcp", .secure = 1 }, KEYS("rounds=4000000000"));
    crowd_start_all(&c);
    crowd_until_round(&c, 5, 10);
    crowd_signal(&c, 5, SIGTERM);
    crowd_until_over(&c);
    expect((expectation){ .end = P2P_END_STOPPED, .distance = 1e300 });
    crowd_finish(&c);
}
END_TEST

/* Node 3 never starts, so the rounds cannot begin. Node 1 must still stop cleanly on request. */
START_TEST(a_request_before_the_first_round_stops_all)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = 4, .scheme = "ipc", .secure = 0 }, KEYS("rounds=10"));
    for (size_t i = 0; i < 3; i++)
        crowd_start(&c, i, NULL);
    crowd_until_log(&c, "waiting for");
    crowd_signal(&c, 1, SIGTERM);
    while (!c.over[1])
        crowd_listen(&c);
    expect_ok(1);
    ck_assert_int_eq(c.seen.end[1], P2P_END_STOPPED);
    ck_assert_uint_eq(c.seen.round[1], 0);
    crowd_signal(&c, 0, SIGKILL);
    crowd_signal(&c, 2, SIGKILL);
    crowd_finish(&c);
}
END_TEST

/*
 * A stranger takes node 2's place with its own key, and is refused. Anyone could forge the refusals, so it only logs
 * them, and waits until it is stopped. The real node 2 then completes the swarm.
 */
START_TEST(a_key_that_is_not_in_the_swarm_is_refused)
{
    p2p_identity own;
    oddity stranger = { .identity = &own };

    ck_ok(p2p_identity_new(&own));
    crowd_prepare(&c, (crowd_setup){ .nodes = 8, .scheme = "tcp", .secure = 1 }, KEYS("rounds=300"));
    for (size_t i = 0; i < 8; i++)
        if (i != 2)
            crowd_start(&c, i, NULL);
    crowd_start(&c, 2, &stranger);
    crowd_until_log(&c, "node 1 refuses this node: its swarm configuration does not contain this node's key");
    crowd_until_log(&c, "node 3 refuses this node: its swarm configuration does not contain this node's key");
    crowd_signal(&c, 2, SIGTERM);
    while (!c.over[2])
        crowd_listen(&c);
    ck_with_log(&c.seen, c.status[2] != P2P_EREFUSED, "%s", c.message[2]);
    crowd_start(&c, 2, NULL);
    crowd_until_over(&c);
    expect((expectation){ .end = P2P_END_ROUNDS, .distance = 1e-3 });
    ck_log(&c.seen, "an unknown peer at 127.1.0.2 was refused");
    ck_log(&c.seen, own.public_key);
    crowd_finish(&c);
}
END_TEST

/* Node 2 has another compressor. Its error names both values, and the swarm waits for it to be corrected. */
START_TEST(another_compressor_is_refused_by_name)
{
    oddity odd = { .keys = KEYS("rounds=300", "compressor=qinf:bits=4") };

    crowd_prepare(&c, (crowd_setup){ .nodes = 8, .scheme = "tcp", .secure = 1 },
                  KEYS("rounds=300", "compressor=qinf:bits=3"));
    for (size_t i = 0; i < 8; i++)
        if (i != 2)
            crowd_start(&c, i, NULL);
    crowd_start(&c, 2, &odd);
    while (!c.over[2])
        crowd_listen(&c);
    ck_assert_int_eq(c.status[2], P2P_EREFUSED);
    ck_with_log(&c.seen, strstr(c.message[2], "node 2: refused by node ") != NULL, "%s", c.message[2]);
    ck_with_log(&c.seen, strstr(c.message[2], "compressor differs: node ") != NULL, "%s", c.message[2]);
    ck_with_log(&c.seen, strstr(c.message[2], "\"qinf:bits=3\"") != NULL, "%s", c.message[2]);
    ck_with_log(&c.seen, strstr(c.message[2], "\"qinf\"") != NULL, "%s", c.message[2]);
    crowd_start(&c, 2, NULL);
    crowd_until_over(&c);
    expect((expectation){ .end = P2P_END_ROUNDS, .distance = 1e-3 });
    crowd_finish(&c);
}
END_TEST

/* Node 3 is killed and returns with another seed. It is refused, and the others converge without it. */
START_TEST(a_running_swarm_refuses_at_once)
{
    const int present[6] = { 1, 1, 1, 0, 1, 1 };
    oddity odd = { .keys = KEYS("rounds=1000000", "tolerance=1e-13", "method=cold:step=0.005", "return-timeout=0",
                                "seed=77") };

    crowd_prepare(&c, (crowd_setup){ .nodes = 6, .scheme = "tcp", .secure = 1 },
                  KEYS("rounds=1000000", "tolerance=1e-13", "method=cold:step=0.005", "return-timeout=0"));
    crowd_start_all(&c);
    crowd_until_round(&c, 3, 5);
    crowd_signal(&c, 3, SIGKILL);
    crowd_until_log(&c, "node 4: node 3 is absent");
    crowd_start(&c, 3, &odd);
    while (!c.over[3])
        crowd_listen(&c);
    ck_assert_int_eq(c.status[3], P2P_EREFUSED);
    ck_with_log(&c.seen, strstr(c.message[3], "seed differs: node ") != NULL, "%s", c.message[3]);
    crowd_until_over(&c);
    expect((expectation){ .end = P2P_END_TOLERANCE, .distance = 1e-2, .present = present });
    crowd_finish(&c);
}
END_TEST

/* Only node 2 starts, so no node races with its timeout. See also each_node_names_the_one_that_never_answers. */
START_TEST(who_is_missing_is_named)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = 5, .scheme = "tcp", .secure = 1 },
                  KEYS("rounds=300", "connect-timeout=1"));
    crowd_start(&c, 2, NULL);
    crowd_until_over(&c);
    ck_assert_int_eq(c.status[2], P2P_ETIMEDOUT);
    ck_with_log(&c.seen, strstr(c.message[2], "the swarm is not complete after 1 s: node ") != NULL, "%s",
                c.message[2]);
    ck_with_log(&c.seen, strstr(c.message[2], c.endpoint[1]) != NULL, "%s", c.message[2]);
    ck_with_log(&c.seen, strstr(c.message[2], c.endpoint[3]) != NULL, "%s", c.message[2]);
    crowd_finish(&c);
}
END_TEST

/* Return false if node 1 was killed before its first round, since connect-timeout also limits start-up. */
static bool
kill_second_in_its_rounds(void)
{
    crowd_start_all(&c);
    while (c.round[1] < 10 && !c.over[0] && !c.over[1])
        crowd_listen(&c);
    crowd_signal(&c, 1, SIGKILL);
    crowd_until_over(&c);
    return c.round[1] >= 10;
}

/* Node 0 loses its only neighbour, and must fail with its name. The test repeats if start-up itself timed out. */
START_TEST(the_last_of_two_nodes_reports_the_failure)
{
    const char *const *keys = KEYS("rounds=4000000000", "topology=path", "connect-timeout=1", "round-timeout=60");

    crowd_prepare(&c, (crowd_setup){ .nodes = 2, .scheme = "tcp", .secure = 1 }, keys);
    while (!kill_second_in_its_rounds()) {
        crowd_finish(&c);
        crowd_prepare(&c, (crowd_setup){ .nodes = 2, .scheme = "tcp", .secure = 1 }, keys);
    }
    ck_assert_int_eq(c.status[0], P2P_ETIMEDOUT);
    ck_with_log(&c.seen, strstr(c.message[0], "node 0: no neighbour is left after round ") != NULL, "%s",
                c.message[0]);
    ck_with_log(&c.seen, strstr(c.message[0], "node 1: ") != NULL, "%s", c.message[0]);
    crowd_finish(&c);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("swarms");
    TCase *tc = tcase_create("swarms"), *stragglers = tcase_create("stragglers");

    tcase_set_timeout(tc, 300);
    tcase_add_loop_test(tc, processes_do_what_the_simulator_does, 0, 4);
    tcase_add_loop_test(tc, processes_find_the_rounds_of_a_schedule, 0, 4);
    tcase_add_test(tc, a_killed_process_leaves_the_others_running);
    tcase_add_loop_test(tc, processes_gather_in_any_order, 0, 3);
    tcase_add_loop_test(tc, a_process_that_is_started_again_joins, 0, 2);
    tcase_add_test(tc, a_stopped_process_is_dropped_and_comes_back);
    tcase_add_test(tc, a_request_stops_all_after_one_round);
    tcase_add_test(tc, a_request_before_the_first_round_stops_all);
    tcase_add_test(tc, a_key_that_is_not_in_the_swarm_is_refused);
    tcase_add_test(tc, another_compressor_is_refused_by_name);
    tcase_add_test(tc, a_running_swarm_refuses_at_once);
    tcase_add_test(tc, who_is_missing_is_named);
    tcase_add_test(tc, the_last_of_two_nodes_reports_the_failure);
    suite_add_tcase(suite, tc);
    tcase_set_timeout(stragglers, 300);
    tcase_add_test(stragglers, no_node_waits_for_a_slow_process);
    tcase_add_test(stragglers, processes_that_skip_stragglers_go_on_without_a_killed_one);
    tcase_add_test(stragglers, a_request_stops_a_swarm_that_skips_stragglers);
    suite_add_tcase(suite, stragglers);
    return run_suites(1, &suite);
}
