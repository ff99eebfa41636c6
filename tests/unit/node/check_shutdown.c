/*
 * Requests to stop and to leave, in every order with the failures of other nodes, on the virtual clock.
 *
 * A stop ends the whole swarm, and a leave only one node. Moments are counted in simulator events, and after 200 of
 * them the rounds are under way.
 */
#include "core/node/protocol/components.h"
#include "swarms.h"

#include <stdio.h>

typedef enum { NOTHING, KILL, LEAVE, STOP, ACTIONS } action;

static const char *const action_names[] = { "nothing", "kill", "leave", "stop" };

enum { PAIR, PATH_OF_FOUR }; /* the first two swarms */

static const struct {
    size_t nodes;
    const char *keys[4];
} swarms[] = {
    { 2, { "method=cold", "topology=path" } },
    { 4, { "method=cold", "topology=path" } },
    { 3, { "method=fedcomgate", "topology=star" } },
    { 3, { "method=scaffnew", "topology=complete" } },
    { 3, { "straggler-timeout=auto", "topology=ring" } },
    { 4, { "method=robust-gossip", "topology=complete", "aggregator=trimmed-mean:f=1" } },
};

/* Numbers of events before the first action, from the handshakes to the rounds, and between two actions. */
static const unsigned starts[] = { 0, 3, 6, 9, 12, 16, 20, 25, 30, 40, 55, 70, 200, 201, 202, 203 };
static const unsigned gaps[] = { 0, 1, 3, 10, 80 };

#define COUNT(array) (sizeof(array) / sizeof *(array))

static p2p_swarm *swarm;
static p2pi_sim_run *run;
static outcome out;

/* Nodes wait for each other for much longer than a test. */
static void
describe(size_t which)
{
    swarm = swarm_of(swarms[which].nodes, swarms[which].keys);
    ck_ok(p2p_swarm_set(swarm, "rounds", "4000000000"));
    ck_ok(p2p_swarm_set(swarm, "tolerance", "0"));
    ck_ok(p2p_swarm_set(swarm, "connect-timeout", "14d"));
    ck_ok(p2p_swarm_set(swarm, "round-timeout", "1"));
    ck_ok(p2p_swarm_set(swarm, "max-round-timeout", "2"));
}

static void
start_described(void)
{
    const p2p_sim_links links = { .size = sizeof links, .latency = 0.05, .compute = 0.01 };
    const p2p_node_config config = config_of(swarm, &out);

    ck_ok(p2pi_sim_run_new(&run, &config, &links, quadratic_of, NULL));
}

static void
start(size_t which)
{
    describe(which);
    start_described();
}

static void
finish(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

static double
now(void)
{
    return p2pi_sim_now(p2pi_sim_run_network(run));
}

static p2pi_machine_state
state_of(size_t rank)
{
    return p2pi_machine_look(p2pi_sim_run_machine(run, rank));
}

static void
pass_events(unsigned count)
{
    while (count-- > 0 && p2pi_sim_run_step(run))
        continue;
}

static void
pass_seconds(double seconds)
{
    const double until = now() + seconds;

    while (now() < until && p2pi_sim_run_step(run))
        continue;
}

static void
act(action what, size_t rank)
{
    if (what == KILL)
        p2pi_sim_run_kill(run, rank);
    else if (what == LEAVE)
        p2pi_machine_leave(p2pi_sim_run_machine(run, rank), now());
    else if (what == STOP)
        p2pi_machine_stop(p2pi_sim_run_machine(run, rank), now());
}

static void
act_at_others(action what, size_t rank)
{
    for (size_t i = 0; i < p2p_swarm_size(swarm); i++)
        if (i != rank)
            act(what, i);
}

static void
wait_for_end(size_t rank)
{
    const double until = now() + 30;

    while (state_of(rank).end == P2P_END_NONE && now() < until && p2pi_sim_run_step(run))
        continue;
}

typedef struct {
    action own, others;
    int others_first;
    size_t rank;
} order;

static void
try_order(size_t which, order o, unsigned first, unsigned gap)
{
    p2p_end end;

    start(which);
    pass_events(first);
    act_at_others(o.others_first ? o.others : NOTHING, o.rank);
    pass_events(o.others_first ? gap : 0);
    act(o.own, o.rank);
    pass_events(o.others_first ? 0 : gap);
    act_at_others(o.others_first ? NOTHING : o.others, o.rank);
    wait_for_end(o.rank);
    end = state_of(o.rank).end;
    ck_with_log(&out, end == P2P_END_STOPPED || (o.own == LEAVE && end == P2P_END_LEFT),
                "%s at node %zu, %s at the others %s, after %u and %u events: end %d", action_names[o.own], o.rank,
                action_names[o.others], o.others_first ? "before" : "afterwards", first, gap, (int)end);
    finish();
}

/*
 * Node 0 or 1 is asked to leave or stop, before or after something happens to all the others. It must end within 30
 * s.
 */
START_TEST(a_node_that_is_asked_ends_in_every_order)
{
    for (action own = LEAVE; own <= STOP; own++)
        for (action others = KILL; others < ACTIONS; others++)
            for (size_t k = 0; k < 4 * COUNT(starts) * COUNT(gaps); k++)
                try_order((size_t)_i,
                          (order){ .own = own, .others = others, .others_first = k % 2, .rank = k / 2 % 2 },
                          starts[k / 4 % COUNT(starts)], gaps[k / 4 / COUNT(starts)]);
}
END_TEST

/* Node 0 is the root of the star, and the only neighbour of node 1 in the pair. */
START_TEST(a_node_that_leaves_ends_no_other_and_can_return)
{
    for (size_t k = 0; k < COUNT(starts); k++) {
        start((size_t)_i);
        pass_events(starts[k]);
        act(LEAVE, 0);
        pass_seconds(8);
        ck_assert_int_eq(state_of(0).end, P2P_END_LEFT);
        act(KILL, 0);
        ck_ok(p2pi_sim_run_revive(run, 0));
        pass_seconds(15);
        for (size_t i = 0; i < p2p_swarm_size(swarm); i++)
            ck_with_log(&out, state_of(i).end == P2P_END_NONE && state_of(i).round > 20,
                        "after %u events: node %zu has end %d in round %u", starts[k], i, (int)state_of(i).end,
                        state_of(i).round);
        finish();
    }
}
END_TEST

/* The request survives its sender. The last swarm is robust, so it does not follow one node. */
START_TEST(all_nodes_follow_a_stop_and_name_its_sender)
{
    for (size_t k = 0; k < COUNT(starts) * ACTIONS; k++) {
        const action then = (action)(k % ACTIONS);
        const char *line = out.log;

        start((size_t)_i);
        pass_events(200 + starts[k / ACTIONS]);
        act(STOP, 1);
        pass_seconds(0.1);
        act(then, 1);
        for (size_t i = then == KILL ? 2 : 0; i < p2p_swarm_size(swarm); i++) {
            wait_for_end(i);
            ck_with_log(&out, state_of(i).end == P2P_END_STOPPED, "%s: node %zu goes on", action_names[then], i);
        }
        for (size_t i = 0; i < p2p_swarm_size(swarm); i++) {
            line = strstr(line + 1, "node 1 has asked the swarm to stop");
            ck_with_log(&out, line != NULL, "only %zu nodes name the sender", i);
        }
        finish();
    }
}
END_TEST

/* ---- failed sends */

static p2pi_link_client
client_of(size_t rank)
{
    return p2pi_machine_client(p2pi_sim_run_machine(run, rank));
}

/* Node 0 is the first neighbour of node 1 in all swarms. */
static const p2pi_node_edge *
edge_to_first(void)
{
    return &p2pi_sim_run_machine(run, 1)->node.edges[0];
}

/* Sends to node 0 fail from now on, while its bye is still in transit. */
static void
destroy_first(void)
{
    p2pi_machine_abandon(p2pi_sim_run_machine(run, 0), P2P_OK);
    act(KILL, 0);
}

/* A fast node 1 sends before it reads the bye, and a slow one afterwards. */
START_TEST(a_failed_send_does_not_turn_a_bye_into_a_failure)
{
    for (unsigned k = 0; k < 80; k++) {
        start((size_t)_i);
        slow_down_node(run, 1, k % 2 ? 20 : 1);
        pass_events(300 + k / 2);
        destroy_first();
        pass_seconds(3);
        ck_assert_int_eq(edge_to_first()->state, P2PI_DEPARTED);
        ck_assert_str_eq(edge_to_first()->why, "it has left");
        ck_with_log(&out, strstr(out.log, "node 0 is absent") == NULL && strstr(out.log, "failed: 0") == NULL,
                    "order %u", k);
        finish();
    }
}
END_TEST

/* A forwarder of the port or a relay outlives the node. */
START_TEST(trouble_with_a_connection_does_not_replace_a_bye)
{
    start(PAIR);
    pass_events(200);
    destroy_first();
    pass_seconds(3);
    client_of(1).changed(client_of(1).user, 0, P2PI_LINK_NO_HANDSHAKE);
    client_of(1).hindered(client_of(1).user, 0, "the relay does not answer");
    ck_assert_str_eq(edge_to_first()->why, "it has left");
    finish();
}
END_TEST

/* Each connection that has more bytes in transit than an honest one could have counts as a strike. */
START_TEST(overflowing_connections_lead_to_a_quarantine)
{
    start(PAIR);
    pass_events(200);
    for (int i = 0; i < P2PI_STRIKES; i++) {
        ck_assert_int_ne(edge_to_first()->state, P2PI_QUARANTINED);
        client_of(1).changed(client_of(1).user, 0, P2PI_LINK_OVERFLOW);
    }
    ck_assert_int_eq(edge_to_first()->state, P2PI_QUARANTINED);
    finish();
}
END_TEST

/* The link reports no lost connection, and the timeout is far away. Node 1 is slow, so its next step is a send. */
START_TEST(a_failed_send_without_a_bye_is_a_failure)
{
    describe(PAIR);
    ck_ok(p2p_swarm_set(swarm, "max-round-timeout", "3600"));
    ck_ok(p2p_swarm_set(swarm, "round-timeout", "3600"));
    start_described();
    pass_events(200);
    slow_down_node(run, 1, 300);
    pass_seconds(10);
    act(KILL, 0);
    client_of(1).changed(client_of(1).user, 0, P2PI_LINK_UP);
    pass_seconds(30);
    ck_log(&out, ": it is not accepting messages");
    finish();
}
END_TEST

/* ---- waits */

/*
 * Whenever its only neighbour fails, the node names it and the end of the wait. That is return-timeout, about 5 min,
 * in the rounds, and connect-timeout before them.
 */
START_TEST(no_wait_for_a_failed_neighbour_is_silent)
{
    const char *line;

    start(PAIR);
    pass_events((unsigned)_i);
    act(KILL, 1);
    pass_seconds(20);
    const bool has_started = state_of(0).started;
    const char *limit = has_started ? "for up to 5" : "for up to 14 d";

    line = strstr(out.log, has_started ? "node 0: no neighbour is connected; waiting" : "node 0: waiting");
    ck_with_log(&out, line != NULL && strstr(line, "node 1") != NULL && strstr(line, limit) != NULL,
                "after %d events", _i);
    finish();
}
END_TEST

/* The node waits for return-timeout, by default 300 s, and another 10 s, so 15 s later it has failed. */
START_TEST(a_node_without_neighbours_gives_up_after_the_return_timeout)
{
    static const struct {
        const char *key, *value;
        double seconds;
    } cases[] = { { "return-timeout", "auto", 300 },
                  { "return-timeout", "20", 20 },
                  { "return-timeout", "1h", 3600 },
                  { "tolerance", "1e-30", 300 } };

    describe(PAIR);
    ck_ok(p2p_swarm_set(swarm, cases[_i].key, cases[_i].value));
    start_described();
    pass_events(200);
    act(KILL, 1);
    pass_seconds(cases[_i].seconds);
    ck_assert_int_eq(state_of(0).end, P2P_END_NONE);
    pass_seconds(15);
    ck_assert_int_eq(state_of(0).end, P2P_END_FAILED);
    ck_assert_ptr_nonnull(strstr(state_of(0).message, "the others may have finished"));
    finish();
}
END_TEST

/* The node is still waiting long after the 300 s of an ordinary run. */
START_TEST(continuous_mode_waits_for_the_connect_timeout)
{
    describe(PAIR);
    ck_ok(p2p_swarm_set(swarm, "rounds", "unlimited"));
    start_described();
    pass_events(200);
    act(KILL, 1);
    pass_seconds(1000);
    ck_assert_int_eq(state_of(0).end, P2P_END_NONE);
    ck_log(&out, "waiting for a neighbour for up to 14 d");
    finish();
}
END_TEST

START_TEST(a_restarted_node_that_finds_nobody_says_that_the_others_may_have_finished)
{
    start(PAIR);
    pass_events(200);
    act(KILL, 0);
    act(KILL, 1);
    ck_ok(p2pi_sim_run_revive(run, 0));
    pass_seconds(5);
    ck_log(&out, "node 0: if this node was restarted, the others may have finished");
    finish();
}
END_TEST

/* Node 3 leaves. Its neighbour logs the wait at once, and the distant node 0 by the end of the grace period. */
START_TEST(all_nodes_log_the_wait_for_a_return)
{
    describe(PATH_OF_FOUR);
    ck_ok(p2p_swarm_set(swarm, "tolerance", "1e-9"));
    ck_ok(p2p_swarm_set(swarm, "return-timeout", "600"));
    start_described();
    pass_events(200);
    act(LEAVE, 3);
    pass_seconds(20);
    ck_log(&out, "node 2: waiting for the return of node 3 before the tolerance can end the run, for up to");
    pass_seconds(300); /* the grace */
    ck_log(&out, "node 0: waiting for the return of node 3 before the tolerance can end the run, for up to");
    finish();
}
END_TEST

/* The neighbour needs an hour for a gradient, and sends heartbeats meanwhile. */
START_TEST(a_slow_neighbour_is_named_and_holds_up_no_stop)
{
    start(PAIR);
    pass_events(200);
    slow_down_node(run, 1, 360000);
    pass_seconds(3);
    ck_log(&out, " for node 1, until it has been silent for");
    act(STOP, 0);
    wait_for_end(0);
    ck_assert_int_eq(state_of(0).end, P2P_END_STOPPED);
    finish();
}
END_TEST

Suite *
shutdown_suite(void)
{
    Suite *suite = suite_create("shutdown");
    TCase *tc = tcase_create("orders");

    tcase_set_timeout(tc, 300);
    tcase_add_loop_test(tc, a_node_that_is_asked_ends_in_every_order, 0, 2);
    tcase_add_loop_test(tc, a_node_that_leaves_ends_no_other_and_can_return, 0, COUNT(swarms));
    tcase_add_loop_test(tc, all_nodes_follow_a_stop_and_name_its_sender, 0, COUNT(swarms) - 1);
    tcase_add_loop_test(tc, a_failed_send_does_not_turn_a_bye_into_a_failure, 0, COUNT(swarms));
    tcase_add_test(tc, overflowing_connections_lead_to_a_quarantine);
    tcase_add_test(tc, trouble_with_a_connection_does_not_replace_a_bye);
    tcase_add_test(tc, a_failed_send_without_a_bye_is_a_failure);
    tcase_add_loop_test(tc, no_wait_for_a_failed_neighbour_is_silent, 0, 30);
    tcase_add_loop_test(tc, a_node_without_neighbours_gives_up_after_the_return_timeout, 0, 4);
    tcase_add_test(tc, continuous_mode_waits_for_the_connect_timeout);
    tcase_add_test(tc, a_restarted_node_that_finds_nobody_says_that_the_others_may_have_finished);
    tcase_add_test(tc, all_nodes_log_the_wait_for_a_return);
    tcase_add_test(tc, a_slow_neighbour_is_named_and_holds_up_no_stop);
    suite_add_tcase(suite, tc);
    tc = tcase_create("orders in the other swarms");
    tcase_set_tags(tc, "once");
    tcase_set_timeout(tc, 300);
    tcase_add_loop_test(tc, a_node_that_is_asked_ends_in_every_order, 2, COUNT(swarms));
    suite_add_tcase(suite, tc);
    return suite;
}
