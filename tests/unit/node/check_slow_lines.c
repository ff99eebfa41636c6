/*
 * Messages that need far longer than all timeouts. No line fails, and the timeouts have their defaults.
 *
 * These are 10 s for round-timeout and 60 s for max-round-timeout. A model has 800 kB, and takes 114 s at the speed
 * MODEM. It travels in pieces of 16 KiB, each of which is a sign of life.
 */
#include "swarms.h"

#include "core/node/protocol/components.h"
#include "core/transport/traffic.h"

#include <math.h>
#include <stdio.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

enum { DIM = 100000, MODEL = DIM * sizeof(double), MODEM = 7000 /* bytes per second */ };

static outcome out;
static p2p_swarm *swarm;
static p2pi_sim_run *run;
static size_t nodes;

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)idx, (void)count;
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i, p2p_vec_get(x, i) - (double)(size_t)user);
    return P2P_OK;
}

static p2p_status
start(void *user, p2p_vec x)
{
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(x, i, sin((double)(i + (size_t)user)));
    return P2P_OK;
}

/* Each node has another x_0. */
static p2p_status
problem_of(void *user, size_t rank, p2p_problem **problem)
{
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .start = start,
                                           .smoothness = 2,
                                           .strong_convexity = 1 };

    (void)user;
    return p2p_problem_new_custom(problem, &table, (void *)rank, P2P_F64);
}

static void
begin(size_t count, p2p_sim_links links, const char *const *keys)
{
    p2p_node_config config;

    nodes = count;
    swarm = swarm_of(nodes, keys);
    ck_ok(p2p_swarm_set(swarm, "tolerance", "0"));
    config = config_of(swarm, &out);
    links.latency = 0.03;
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
}

static void
end(void)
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

static void
run_to(uint32_t round)
{
    while (p2pi_machine_look(machine(0)).round < round)
        ck_with_log(&out, p2pi_sim_run_step(run), "no round %u", round);
}

static void
finish(void)
{
    while (p2pi_sim_run_step(run))
        continue;
    for (size_t rank = 0; rank < nodes; rank++)
        ck_with_log(&out, out.end[rank] == P2P_END_ROUNDS && out.absent[rank] == 0, "node %zu", rank);
    ck_with_log(&out, strstr(out.log, "starts from its local model") == NULL, "%s", "a model is missing");
}

static double
models_sent(size_t rank)
{
    return (double)p2pi_outbox_totals(machine(rank)->outbox).bytes / MODEL;
}

static const struct {
    const char *method, *topology, *aggregator;
    double first_models; /* that node 0 sends before the rounds */
} swarms[] = {
    { "method=cold", "topology=ring", "aggregator=mean", 2 },
    { "method=sgd", "topology=complete", "aggregator=mean", 3 },
    { "method=robust-gossip", "topology=complete", "aggregator=trimmed-mean:f=1", 3 },
};

/*
 * The links are slow, or the lines that they share. Nothing may be sent twice, so the limit adds only 10 % for
 * headers and heartbeats.
 */
START_TEST(slow_neighbours_are_not_dead)
{
    const p2p_sim_links links = { .bandwidth = _i % 2 ? 0 : MODEM, .line = _i % 2 ? MODEM : 0 };
    const double neighbours = swarms[_i / 2].first_models;

    begin(4, links,
          KEYS(swarms[_i / 2].method, swarms[_i / 2].topology, swarms[_i / 2].aggregator, "compressor=identity",
               "rounds=3"));
    run_to(2);
    ck_assert_double_lt(models_sent(0), 1.1 * neighbours * 4); /* the initial point and three rounds */
    finish();
    ck_with_log(&out, out.failed[0] == 0 && strstr(out.log, "held up") == NULL, "%s", "a node has failed");
}
END_TEST

static const struct {
    size_t nodes;
    const char *topology;
    size_t returning;
} returns[] = { { 2, "topology=complete", 1 }, { 4, "topology=ring", 3 }, { 4, "topology=complete", 3 } };

START_TEST(a_node_returns_over_a_slow_line)
{
    const size_t rank = returns[_i].returning;

    begin(returns[_i].nodes, (p2p_sim_links){ .line = MODEM },
          KEYS("method=cold", returns[_i].topology, "compressor=topk:k=1000", "rounds=300"));
    run_to(5);
    p2pi_sim_run_kill(run, rank);
    ck_ok(p2pi_sim_run_revive(run, rank));
    finish();
}
END_TEST

/* Each second, the last node sends one more piece of a message that has no end. */
static void
drip(void)
{
    const size_t received = (size_t)now() * P2PI_PIECE_BYTES;

    for (size_t rank = 0; rank + 1 < nodes; rank++) {
        const p2pi_link_client client = p2pi_machine_client(machine(rank));

        client.arriving(client.user, (uint32_t)nodes - 1, received, SIZE_MAX);
    }
}

/*
 * The frozen node 3 could stall the swarm for ever in this way. It is dropped after about 45 s; the limit is
 * empirical.
 */
START_TEST(pieces_do_not_hold_a_robust_swarm)
{
    double began;

    begin(4, (p2p_sim_links){ .line = 100 * MODEM },
          KEYS("method=robust-gossip", "aggregator=trimmed-mean:f=1", "topology=complete", "compressor=identity",
               "rounds=20"));
    run_to(5);
    began = now();
    p2pi_sim_freeze(p2pi_sim_run_network(run), 3, INFINITY);
    while (p2pi_machine_look(machine(0)).round < 8 && now() - began < 1000 && p2pi_sim_run_step(run))
        drip();
    ck_assert_double_lt(now() - began, 100);
    ck_log(&out, "with a long message; if its uplink is slow, raise round-timeout");
}
END_TEST

/* Even one TCP segment needs 1.5 s. The nodes have the same x_0, so that the first long message is in the rounds. */
START_TEST(a_timeout_between_two_pieces_names_the_remedy)
{
    swarm = swarm_of(3, KEYS("problem=quadratic:dim=5000", "method=cold", "topology=complete", "compressor=identity",
                             "rounds=3", "round-timeout=1s", "max-round-timeout=1s"));
    const p2p_node_config config = config_of(swarm, &out);

    ck_ok(p2pi_sim_run_new(&run, &config, &(p2p_sim_links){ .bandwidth = 1000, .latency = 0.03 }, NULL, NULL));
    while (now() < 60 && p2pi_sim_run_step(run))
        continue;
    ck_log(&out, "bytes of a message; if its uplink is slow, raise max-round-timeout");
}
END_TEST

/* A segment needs 12 s, which exceeds round-timeout. Within a message, max-round-timeout applies instead. */
START_TEST(a_connection_may_stand_still_within_a_message)
{
    begin(3, (p2p_sim_links){ .bandwidth = 130 },
          KEYS("method=cold", "topology=complete", "compressor=identity", "rounds=2"));
    finish();
    ck_with_log(&out, strstr(out.log, "is absent") == NULL, "%s", "a node has failed");
}
END_TEST

/* Node 2 announces a long message and then stays frozen. */
START_TEST(a_link_that_breaks_within_a_message_gets_the_longest_timeout)
{
    p2pi_link_client client;

    begin(3, (p2p_sim_links){ .bandwidth = 1e8 },
          KEYS("method=cold", "topology=complete", "compressor=identity", "rounds=9"));
    run_to(1);
    p2pi_sim_freeze(p2pi_sim_run_network(run), 2, INFINITY);
    for (const double began = now(); now() < began + 2;)
        ck_assert(p2pi_sim_run_step(run));
    client = p2pi_machine_client(machine(0));
    client.arriving(client.user, 2, 0, MODEL);
    run_to(5);
    ck_log(&out, "silent for 60 s after 0 of");
}
END_TEST

/* A round needs 114 s. The next message of node 2 begins 25 s after that of node 1, as if its packets were lost. */
START_TEST(a_connection_may_stand_still_while_others_fill_the_line)
{
    double began;

    begin(3, (p2p_sim_links){ .bandwidth = MODEM },
          KEYS("method=cold", "topology=complete", "compressor=identity", "rounds=6"));
    run_to(3);
    began = now();
    while (now() < began + 100)
        ck_assert(p2pi_sim_run_step(run));
    p2pi_sim_freeze(p2pi_sim_run_network(run), 2, now() + 40);
    finish();
    ck_with_log(&out, strstr(out.log, "is absent") == NULL, "%s", "a node has failed");
}
END_TEST

/* The frozen node costs one round-timeout. The limit adds 3 s for the ticks and the five rounds. */
START_TEST(long_messages_on_a_fast_line_do_not_delay_the_timeout)
{
    double began;

    begin(3, (p2p_sim_links){ .bandwidth = 1e8 },
          KEYS("method=cold", "topology=complete", "compressor=identity", "rounds=20"));
    run_to(3);
    began = now();
    p2pi_sim_freeze(p2pi_sim_run_network(run), 2, INFINITY);
    run_to(8);
    ck_assert_double_lt(now() - began, 13);
}
END_TEST

START_TEST(a_stop_waits_for_a_slow_round)
{
    begin(3, (p2p_sim_links){ .line = MODEM },
          KEYS("method=cold", "topology=complete", "compressor=identity", "rounds=20"));
    run_to(2);
    p2pi_machine_stop(machine(0), now());
    while (p2pi_sim_run_step(run))
        continue;
    for (size_t rank = 0; rank < nodes; rank++)
        ck_with_log(&out, out.end[rank] == P2P_END_STOPPED && out.round[rank] == out.round[0], "node %zu", rank);
    ck_assert_uint_gt(out.round[0], 2);
}
END_TEST

/* The sums of the columns need about a minute. They are repeated after a second, unless they are still on their way. */
START_TEST(the_columns_cross_a_slow_line_once)
{
    enum { COLUMNS = 3000 };
    FILE *table = fopen("wide.csv", "w");
    p2p_node_config config;

    for (int row = 0; row <= 12; row++)
        for (int k = 0; k < COLUMNS; k++)
            fprintf(table, "%s%d%c", row == 0 ? "c" : "", row == 0 ? k : row * (k + 1) % 101,
                    k + 1 < COLUMNS ? ',' : '\n');
    fclose(table);
    nodes = 2;
    swarm = swarm_of(nodes, KEYS("method=dgd:step=1e-8", "problem=ridge", "shard=own", "data=csv:label=c0:wide.csv",
                                 "topology=complete", "compressor=identity", "rounds=2", "connect-timeout=1h"));
    config = config_of(swarm, &out);
    ck_ok(p2pi_sim_run_new(&run, &config, &(p2p_sim_links){ .bandwidth = MODEM / 4, .latency = 0.03 }, NULL, NULL));
    finish();
    /* The sums have 150 kB, and the rounds 50 kB. Node 1 also returns the result, so that node 0 can compare it. */
    ck_assert_uint_lt(p2pi_outbox_totals(machine(0)->outbox).bytes, 250000);
    ck_assert_uint_lt(p2pi_outbox_totals(machine(1)->outbox).bytes, 400000);
}
END_TEST

static size_t unsent[3];

static size_t
count_unsent(p2pi_link *link, size_t neighbour)
{
    (void)link;
    return unsent[neighbour];
}

/* Returns the seconds for which node 0 waits at its end. Some neighbours are slow, and lack 1000 bytes. */
static double
seconds_to_drain(size_t slow, size_t bytes_per_second)
{
    static const p2pi_link_vt vt = { .unsent = count_unsent };
    p2pi_link *const real = machine(0)->node.link;
    p2pi_link link = { &vt };
    p2pi_drain drain = { 0 };
    size_t seconds = 0;

    machine(0)->node.link = &link;
    for (;; seconds++) {
        for (size_t i = 0; i < 3; i++)
            unsent[i] = i < slow ? 1000 - seconds * bytes_per_second : 0;
        if (!p2pi_machine_drain(machine(0), &drain, (double)seconds) || (double)seconds >= drain.until)
            break;
    }
    machine(0)->node.link = real;
    return (double)seconds;
}

/*
 * At 1 byte per second, the backlog takes 1000 s. The node gives up after max-round-timeout if nothing moves, or if
 * only f = 1 neighbour, which could be an attacker, is slow.
 */
START_TEST(the_end_waits_while_bytes_leave_but_not_for_f_neighbours_alone)
{
    const bool is_robust = _i == 1;

    begin(4, (p2p_sim_links){ 0 },
          KEYS("method=dgd", is_robust ? "aggregator=trimmed-mean:f=1" : "aggregator=mean", "topology=complete",
               "compressor=identity", "rounds=5"));
    run_to(1);
    ck_assert_double_eq(seconds_to_drain(0, 1), 0);
    ck_assert_double_eq(seconds_to_drain(1, 1), is_robust ? 60 : 1000);
    ck_assert_double_eq(seconds_to_drain(2, 1), 1000);
    ck_assert_double_eq(seconds_to_drain(2, 0), 60);
}
END_TEST

Suite *
slow_lines_suite(void)
{
    Suite *suite = suite_create("slow_lines");
    TCase *tc = tcase_create("pieces");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, NULL, end);
    tcase_add_loop_test(tc, slow_neighbours_are_not_dead, 0, 2 * (int)(sizeof swarms / sizeof *swarms));
    tcase_add_loop_test(tc, a_node_returns_over_a_slow_line, 0, (int)(sizeof returns / sizeof *returns));
    tcase_add_test(tc, pieces_do_not_hold_a_robust_swarm);
    tcase_add_test(tc, a_timeout_between_two_pieces_names_the_remedy);
    tcase_add_test(tc, a_connection_may_stand_still_within_a_message);
    tcase_add_test(tc, a_connection_may_stand_still_while_others_fill_the_line);
    tcase_add_test(tc, long_messages_on_a_fast_line_do_not_delay_the_timeout);
    tcase_add_test(tc, a_link_that_breaks_within_a_message_gets_the_longest_timeout);
    tcase_add_test(tc, a_stop_waits_for_a_slow_round);
    tcase_add_loop_test(tc, the_end_waits_while_bytes_leave_but_not_for_f_neighbours_alone, 0, 2);
    tcase_add_test(tc, the_columns_cross_a_slow_line_once);
    suite_add_tcase(suite, tc);
    return suite;
}
