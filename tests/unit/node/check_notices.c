/*
 * Notices of stops, missing nodes and withdrawals, on a simulated network that loses them or their acknowledgements.
 *
 * A notice is flooded, and retransmitted on each edge until it is acknowledged. A node withdraws if it leaves during
 * start-up. A message takes 10 ms, so an end within 0.1 s shows that no retransmission was awaited.
 */
#include "core/node/membership/notice_queue.h"
#include "core/node/protocol/components.h"
#include "swarms.h"

#include <limits.h>
#include <stdio.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define WITHDRAWN "node 0 has withdrawn until it is restarted: it was interrupted"

typedef enum { LOSE_NOTICES, LOSE_ACKNOWLEDGEMENTS, FALSIFY_SESSIONS } notice_fault;

static p2p_swarm *swarm;
static p2pi_sim_run *run;
static outcome out;
static const char *name_of_node_4; /* NULL: none */

/* The fault hits the first messages in each direction of each edge. */
static struct {
    notice_fault fault;
    unsigned count;
    unsigned notices[SWARM_NODES_MAX][SWARM_NODES_MAX], acknowledgements[SWARM_NODES_MAX][SWARM_NODES_MAX];
} network;

static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    uint8_t *payload = packet->bytes + P2PI_HEADER_BYTES;
    p2pi_notice notice;
    p2pi_header h;

    (void)user, (void)delay;
    if (p2pi_header_read(&h, packet->bytes, packet->len) != P2P_OK || h.kind != P2PI_NOTICE)
        return 1;
    ck_ok(p2pi_notice_read(payload, h.payload, SWARM_NODES_MAX, &notice));
    if (!notice.is_acknowledgement)
        return ++network.notices[from][to] > network.count || network.fault != LOSE_NOTICES;
    if (++network.acknowledgements[from][to] > network.count)
        return 1;
    if (network.fault == FALSIFY_SESSIONS) {
        notice.session++;
        p2pi_notice_write(payload, &notice);
    }
    return network.fault != LOSE_ACKNOWLEDGEMENTS;
}

typedef struct {
    size_t nodes;
    double compute; /* seconds per gradient */
} setup;

static void
start(setup given, const char *const *keys)
{
    const p2p_sim_links links = { .size = sizeof links, .latency = 0.01, .compute = given.compute };
    p2p_node_config config;

    swarm = swarm_of(given.nodes, keys);
    ck_ok(p2p_swarm_set(swarm, "connect-timeout", "14d"));
    if (name_of_node_4 != NULL)
        ck_ok(p2p_swarm_set_node_name(swarm, 4, name_of_node_4));
    config = config_of(swarm, &out);
    ck_ok(p2pi_sim_run_new(&run, &config, &links, quadratic_of, NULL));
    p2pi_sim_set_fate(p2pi_sim_run_network(run), fate, NULL);
}

/*
 * The first `count` notices or acknowledgements in each direction of each edge suffer this fault; 0 means no fault.
 */
static void
set_fault(notice_fault fault, unsigned count)
{
    memset(&network, 0, sizeof network);
    network.fault = fault;
    network.count = count;
}

static void
clean_up(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
    name_of_node_4 = NULL;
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

static void
run_until(double time)
{
    while (now() < time && p2pi_sim_run_step(run))
        continue;
}

static void
run_to_round(size_t rank, uint32_t round)
{
    while (machine(rank)->node.round < round)
        ck_assert(p2pi_sim_run_step(run));
}

static size_t
count_lines(size_t rank, const char *text)
{
    char line[200];
    size_t count = 0;

    snprintf(line, sizeof line, "node %zu: %s", rank, text);
    for (const char *at = out.log; (at = strstr(at, line)) != NULL; at++)
        count++;
    return count;
}

/* ---- withdrawals */

/* Node 3 is down, so the other nodes cannot begin. */
static void
start_without_node_3(void)
{
    start((setup){ .nodes = 4, .compute = 0.01 }, KEYS("topology=path", "method=cold", "rounds=20", "tolerance=0"));
    p2pi_sim_run_kill(run, 3);
    run_until(2);
}

/* A site that has started is no longer named. */
START_TEST(each_node_names_the_missing_site)
{
    set_fault(LOSE_NOTICES, 0);
    name_of_node_4 = "hof";
    start((setup){ .nodes = 6, .compute = 0.01 }, KEYS("topology=path", "method=cold", "rounds=20", "tolerance=0"));
    p2pi_sim_run_kill(run, 4);
    p2pi_sim_run_kill(run, 5);
    run_until(130);
    ck_log(&out, "node 2: waiting for node 4 (hof), as node 3 reports");
    ck_log(&out, "node 0: waiting for node 4 (hof), as node 1 reports");
    ck_log(&out, "node 0: this node has been waiting for 2 min for node 4 (hof), as node 1 reports");
    ck_ok(p2pi_sim_run_revive(run, 4));
    run_until(400);
    ck_log(&out, "node 0: waiting for node 5, as node 1 reports");
    ck_ok(p2pi_sim_run_revive(run, 5));
    run_to_round(0, 20);
}
END_TEST

/* Returns the seconds until the end of node 0. */
static double
await_end(void)
{
    const double began = now();

    while (!p2pi_machine_look(machine(0)).has_ended)
        ck_assert(p2pi_sim_run_step(run) && now() < began + 100);
    ck_assert_int_eq(p2pi_machine_look(machine(0)).end, P2P_END_LEFT);
    return now() - began;
}

/* The first three attempts fail on each edge, so there are four. At two per second, they take 1.5 s. */
START_TEST(a_withdrawal_is_repeated_until_it_is_acknowledged)
{
    set_fault((notice_fault)_i, 3);
    start_without_node_3();
    p2pi_machine_leave(machine(0), now());
    ck_assert_double_lt(await_end(), 3);
    run_until(30);
    ck_assert_uint_eq(network.notices[0][1], 4);
    ck_assert_uint_eq(network.notices[1][2], 4);
    ck_assert_uint_eq(count_lines(1, WITHDRAWN), 1);
    ck_assert_uint_eq(count_lines(2, WITHDRAWN), 1);
}
END_TEST

/*
 * No acknowledgement arrives, so each sender tries at most twice per second for P2PI_NOTICE_SECONDS, and then stops.
 */
START_TEST(the_repetitions_have_a_time_limit)
{
    unsigned forwarded;

    set_fault(LOSE_ACKNOWLEDGEMENTS, UINT_MAX);
    start_without_node_3();
    p2pi_machine_leave(machine(0), now());
    ck_assert_double_eq_tol(await_end(), P2PI_NOTICE_SECONDS, 1);
    run_until(15);
    forwarded = network.notices[1][2];
    ck_assert(forwarded >= 5 && forwarded <= 2 * P2PI_NOTICE_SECONDS);
    run_until(60);
    ck_assert_uint_eq(network.notices[1][2], forwarded);
}
END_TEST

START_TEST(a_node_that_starts_later_gets_the_withdrawal)
{
    set_fault(LOSE_NOTICES, 1);
    start_without_node_3();
    p2pi_machine_leave(machine(0), now());
    run_until(60);
    ck_ok(p2pi_sim_run_revive(run, 3));
    run_until(65);
    ck_assert_uint_eq(count_lines(3, WITHDRAWN), 1);
}
END_TEST

/* Node 1 has both of its neighbours, which wait for node 3: neither is lost, however long that takes. */
START_TEST(who_waits_for_another_is_not_lost)
{
    set_fault(LOSE_NOTICES, 0);
    start((setup){ .nodes = 4, .compute = 0.01 }, KEYS("rounds=300", "topology=ring", "round-timeout=2"));
    p2pi_sim_run_kill(run, 3);
    run_until(100);
    ck_log(&out, "node 0: waiting for node 3");
    ck_log(&out, "node 2: waiting for node 3");
    ck_ok(p2pi_sim_run_revive(run, 3));
    run_until(200);
    ck_with_log(&out, strstr(out.log, "is absent") == NULL, "%s", "a node was lost");
    for (size_t rank = 0; rank < 4; rank++) {
        ck_with_log(&out, out.end[rank] == P2P_END_ROUNDS && out.round[rank] == 300, "node %zu has not ended", rank);
        ck_assert_double_le(distance_of(&out, rank, 4, NULL), 1e-3);
    }
}
END_TEST

/* The last node arrives while node 0 waits for an acknowledgement. */
START_TEST(a_node_that_withdraws_begins_no_round)
{
    set_fault(LOSE_ACKNOWLEDGEMENTS, UINT_MAX);
    start_without_node_3();
    p2pi_machine_leave(machine(0), now());
    ck_ok(p2pi_sim_run_revive(run, 3));
    await_end();
    for (size_t rank = 1; rank < 4; rank++)
        ck_assert(!p2pi_machine_look(machine(rank)).started);
    p2pi_sim_run_kill(run, 0);
    ck_ok(p2pi_sim_run_revive(run, 0));
    run_until(200);
    for (size_t rank = 0; rank < 4; rank++)
        ck_with_log(&out, out.end[rank] == P2P_END_ROUNDS, "node %zu has not completed the run", rank);
}
END_TEST

/* Node 0 starts again, so that it has no hello of node 2. */
START_TEST(an_interrupt_waits_for_no_node_that_has_yet_to_start)
{
    set_fault(LOSE_NOTICES, 0);
    start((setup){ .nodes = 3, .compute = 0.01 }, KEYS("topology=complete", "method=cold"));
    p2pi_sim_run_kill(run, 2);
    run_until(1);
    p2pi_sim_run_kill(run, 0);
    ck_ok(p2pi_sim_run_revive(run, 0));
    run_until(3);
    p2pi_machine_leave(machine(0), now());
    ck_assert_double_lt(await_end(), 0.1);
    ck_assert_uint_eq(count_lines(1, WITHDRAWN), 1);
}
END_TEST

/* Each learns that the other withdraws, and so stops waiting for its acknowledgement. */
START_TEST(two_neighbours_withdraw_without_acknowledgements)
{
    set_fault(LOSE_ACKNOWLEDGEMENTS, UINT_MAX);
    start_without_node_3();
    p2pi_machine_leave(machine(0), now());
    p2pi_machine_leave(machine(1), now());
    ck_assert_double_lt(await_end(), 0.1);
}
END_TEST

/* ---- stops */

/* The rounds are slow, so the repetitions come before the last round. One attempt fails, which makes two. */
START_TEST(all_logs_name_the_node_that_was_asked_to_stop)
{
    set_fault((notice_fault)_i, 1);
    start((setup){ .nodes = 3, .compute = 2 },
          KEYS("topology=path", "method=dgd", "rounds=1000", "round-timeout=4", "max-round-timeout=8"));
    run_to_round(0, 3);
    p2pi_machine_stop(machine(0), now());
    run_until(100);
    ck_assert_uint_eq(network.notices[0][1], 2);
    for (size_t rank = 0; rank < 3; rank++) {
        ck_assert_int_eq(out.end[rank], P2P_END_STOPPED);
        ck_assert_uint_eq(count_lines(rank, "node 0 has asked the swarm to stop"), 1);
    }
    ck_log(&out, "node 2: node 0 has asked the swarm to stop, as node 1 reports\n");
}
END_TEST

/* ---- robust swarms */

#define ROBUST "method=robust-gossip", "compressor=identity", "aggregator=trimmed-mean:f=1", "rounds=200"

static void
forge(size_t sender, p2pi_notice notice)
{
    uint8_t bytes[P2PI_CONTROL_MAX];

    p2pi_outbox_flood(machine(sender)->outbox, P2PI_NOBODY, P2PI_NOTICE, bytes, p2pi_notice_write(bytes, &notice));
}

/*
 * Node 4 forges notices in the names of others. A robust node believes only the one about the sender, and forwards
 * none.
 */
START_TEST(a_member_stops_and_withdraws_no_other_node)
{
    set_fault(LOSE_NOTICES, 0);
    start((setup){ .nodes = 5, .compute = 0.01 }, KEYS("topology=complete", ROBUST));
    forge(4, (p2pi_notice){ .topic = P2PI_TOPIC_WITHDRAWAL, .rank = 0, .cause = P2PI_CAUSE_INTERRUPT });
    run_to_round(4, 10);
    for (uint32_t rank = 0; rank < 5; rank++)
        forge(4, (p2pi_notice){ .topic = P2PI_TOPIC_STOP, .rank = rank });
    run_until(100);
    for (size_t rank = 0; rank < 4; rank++) {
        ck_assert(out.end[rank] == P2P_END_ROUNDS && out.round[rank] == 200);
        ck_assert_uint_eq(count_lines(rank, "node 4 has asked the swarm to stop"), 1);
        ck_assert_uint_eq(count_lines(rank, "node 0 has"), 0);
        ck_assert_uint_eq(network.notices[rank][(rank + 1) % 4], 0);
    }
}
END_TEST

/*
 * Two attempts fail, so an edge that carries the notice does so three times. Distant nodes lack a quorum to confirm
 * it.
 */
START_TEST(all_nodes_learn_of_a_missing_node)
{
    enum { NODES = 14, KILLED = 5 };
    size_t unconfirmed = 0;

    set_fault((notice_fault)_i, 2);
    start((setup){ .nodes = NODES, .compute = 0.1 },
          KEYS("topology=random-regular:degree=3", ROBUST, "round-timeout=1", "max-round-timeout=2"));
    run_to_round(KILLED, 10);
    p2pi_sim_run_kill(run, KILLED);
    run_until(1000);
    for (size_t rank = 0; rank < NODES; rank++) {
        const unsigned named = out.failed[rank] | out.unconfirmed[rank];

        ck_with_log(&out, rank == KILLED || named == 1 << KILLED, "node %zu names %#x", rank, named);
        unconfirmed += out.unconfirmed[rank] != 0;
        for (size_t to = 0; to < NODES; to++)
            ck_assert(network.notices[rank][to] == 0 || network.notices[rank][to] == 3);
    }
    ck_assert_uint_gt(unconfirmed, 0);
}
END_TEST

static bool
is_for_all(const void *user, const p2pi_notice *notice, size_t i)
{
    (void)user, (void)notice, (void)i;
    return true;
}

/* A large swarm can have hundreds of open notices. The rate limit allows 256 messages in a second. */
START_TEST(many_notices_are_repeated_within_the_rate_limit)
{
    enum { NOTICES = 700 };
    p2pi_notice_queue *queue;

    set_fault(LOSE_NOTICES, UINT_MAX);
    start((setup){ .nodes = 2, .compute = 0.1 }, KEYS("topology=path"));
    run_to_round(0, 2);
    queue = p2pi_notice_queue_new(&machine(0)->node, machine(0)->outbox, is_for_all, NULL);
    for (int k = 0; k < NOTICES; k++)
        p2pi_notice_queue_add(queue, (p2pi_notice){ .topic = P2PI_TOPIC_STRAGGLER });
    p2pi_notice_queue_send(queue);
    run_until(now() + 1);
    p2pi_notice_queue_send(queue);
    ck_assert_uint_gt(network.notices[0][1], NOTICES);
    ck_assert_double_lt(network.notices[0][1], p2pi_outbox_burst(&machine(0)->node) + P2PI_TOKENS_PER_SECOND);
}
END_TEST

Suite *
notices_suite(void)
{
    Suite *suite = suite_create("notices");
    TCase *tc = tcase_create("notices");

    tcase_add_checked_fixture(tc, NULL, clean_up);
    tcase_add_loop_test(tc, a_withdrawal_is_repeated_until_it_is_acknowledged, LOSE_NOTICES, FALSIFY_SESSIONS + 1);
    tcase_add_test(tc, each_node_names_the_missing_site);
    tcase_add_test(tc, the_repetitions_have_a_time_limit);
    tcase_add_test(tc, a_node_that_starts_later_gets_the_withdrawal);
    tcase_add_test(tc, who_waits_for_another_is_not_lost);
    tcase_add_test(tc, a_node_that_withdraws_begins_no_round);
    tcase_add_test(tc, an_interrupt_waits_for_no_node_that_has_yet_to_start);
    tcase_add_test(tc, two_neighbours_withdraw_without_acknowledgements);
    tcase_add_loop_test(tc, all_logs_name_the_node_that_was_asked_to_stop, LOSE_NOTICES, FALSIFY_SESSIONS + 1);
    tcase_add_test(tc, a_member_stops_and_withdraws_no_other_node);
    tcase_add_loop_test(tc, all_nodes_learn_of_a_missing_node, LOSE_NOTICES, FALSIFY_SESSIONS + 1);
    tcase_add_test(tc, many_notices_are_repeated_within_the_rate_limit);
    suite_add_tcase(suite, tc);
    return suite;
}
