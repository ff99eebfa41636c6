/*
 * Link-state updates: the higher version wins, and the log names the unreachable nodes.
 *
 * The eight nodes form a ring.
 */
#include "core/node/membership/link_state.h"
#include "swarms.h"

#include <stdio.h>

enum { NODES = 8 };

static p2p_swarm *swarm;
static p2pi_arena *arena;
static p2pi_node_state nodes[NODES];
static p2pi_link_state *states[NODES];
static char lost_by[NODES][64];

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    const char *lost = strstr(line, "failed: ");

    (void)user, (void)level;
    snprintf(lost_by[rank], sizeof *lost_by, "%s", lost != NULL ? lost + 8 : "");
}

/* No neighbour takes part, so nothing is sent. */
static void
setup(void)
{
    static const p2pi_node_edge absent[2];

    swarm = swarm_of(NODES, (const char *const[]){ "topology=ring", "rounds=1000", NULL });
    ck_ok(p2pi_swarm_layout(swarm));
    ck_ok(p2pi_arena_new(&arena));
    for (uint32_t i = 0; i < NODES; i++) {
        nodes[i] = (p2pi_node_state){ .swarm = swarm,
                                      .values = &swarm->values,
                                      .layout = swarm->layout,
                                      .near = p2p_topology_at(swarm->layout->topology, i),
                                      .rank = i,
                                      .arena = arena,
                                      .on_log = on_log,
                                      .edges = absent };
        states[i] = p2pi_link_state_new(&nodes[i], p2pi_outbox_new(&nodes[i]), &nodes[i].graph, &nodes[i].tree);
        lost_by[i][0] = '\0';
    }
}

static void
teardown(void)
{
    for (size_t i = 0; i < NODES; i++)
        p2pi_link_state_free(states[i]);
    p2pi_arena_destroy(&arena);
    p2p_swarm_destroy(&swarm);
}

/* All nodes receive the update. Returns the change at node 0. */
static p2pi_change
take_edge(p2pi_edge edge)
{
    uint8_t bytes[P2PI_CONTROL_MAX];
    const p2pi_node_message message = { .header.payload = p2pi_edge_write(bytes, &edge), .payload = bytes };

    for (size_t i = 1; i < NODES; i++)
        p2pi_link_state_take(states[i], &message);
    return p2pi_link_state_take(states[0], &message);
}

/* Node `from` reaches `count` nodes, and its last log line lists those in `lost` as failed. */
static void
expect_reach(uint32_t from, size_t count, const char *lost)
{
    ck_assert_uint_eq(nodes[from].graph.reached, count);
    ck_assert_str_eq(lost_by[from], lost);
}

/* Node 0 reports that its edge to node 1 is down, with exactly this version. */
static void
expect_version(uint32_t version)
{
    p2pi_link_state_spread(states[0], 0, 0);
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 0, .high = 1, .version = version, .up = 0 }), P2PI_NO_CHANGE);
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 0, .high = 1, .version = version + 1, .up = 0 }), P2PI_ACCEPTED);
}

/*
 * One cut leaves the ring connected, the second isolates node 3, and the third nodes 4 to 6. Two edges then return.
 */
START_TEST(reach_follows_the_updates)
{
    expect_reach(0, 8, "");
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 2, .high = 3, .version = 1, .up = 0 }), P2PI_ACCEPTED);
    expect_reach(0, 8, "");
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 3, .high = 4, .version = 1, .up = 0 }), P2PI_ACCEPTED);
    expect_reach(0, 7, "3");
    expect_reach(3, 1, "0-2, 4-7");
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 6, .high = 7, .version = 1, .up = 0 }), P2PI_ACCEPTED);
    ck_assert_uint_eq(nodes[0].graph.down, 3);
    expect_reach(0, 4, "3-6");
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 3, .high = 4, .version = 2, .up = 1 }), P2PI_ACCEPTED);
    ck_assert_uint_eq(nodes[0].graph.down, 2);
    expect_reach(0, 4, "3-6");
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 2, .high = 3, .version = 2, .up = 1 }), P2PI_ACCEPTED);
    expect_reach(0, 8, "");
    ck_assert_uint_eq(nodes[0].graph.down, 1);
}
END_TEST

START_TEST(old_updates_are_ignored)
{
    expect_version(1);
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 0, .high = 1, .version = 4, .up = 0 }), P2PI_ACCEPTED);
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 0, .high = 1, .version = 4, .up = 0 }), P2PI_NO_CHANGE);
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 0, .high = 1, .version = 3, .up = 1 }), P2PI_NO_CHANGE);
    ck_assert_uint_eq(nodes[0].graph.down, 1);
    expect_version(5);
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 0, .high = 7, .version = 1, .up = 1 }), P2PI_ACCEPTED);
    ck_assert_uint_eq(nodes[0].graph.down, 1);
}
END_TEST

START_TEST(edges_that_are_not_there_are_refused)
{
    ck_assert_int_eq(take_edge((p2pi_edge){ .low = 0, .high = 4, .version = 1, .up = 0 }), P2PI_INVALID);
    ck_assert_str_eq(p2p_last_error(), "edge 0-4: not in the topology");
}
END_TEST

/* The two ends of an edge have chosen the same version. */
START_TEST(a_failure_wins_among_equal_versions)
{
    take_edge((p2pi_edge){ .low = 2, .high = 3, .version = 1, .up = _i });
    take_edge((p2pi_edge){ .low = 2, .high = 3, .version = 1, .up = !_i });
    ck_assert_uint_eq(nodes[0].graph.down, 1);
}
END_TEST

/*
 * Node 3 leaves. It returns with only one edge, and then fails. `left` is 1 if the low end has left, and 2 for the
 * high end. Only the failure is logged as one.
 */
START_TEST(a_node_that_has_left_and_returned_can_fail)
{
    take_edge((p2pi_edge){ .low = 2, .high = 3, .version = 1, .left = 2 });
    take_edge((p2pi_edge){ .low = 3, .high = 4, .version = 1, .left = 1 });
    expect_reach(0, 7, "");
    take_edge((p2pi_edge){ .low = 2, .high = 3, .version = 2, .up = 1 });
    take_edge((p2pi_edge){ .low = 2, .high = 3, .version = 3, .up = 0 });
    expect_reach(0, 7, "3");
}
END_TEST

static uint64_t
tree_in_round(uint32_t round)
{
    nodes[0].round = round;
    ck_assert(p2pi_link_state_renew_tree(states[0]));
    return nodes[0].tree.digest;
}

/* The spanning tree ignores a failure for some rounds, more than 3 and at most 20 here, in case the edge returns. */
START_TEST(a_short_failure_keeps_the_tree)
{
    const uint64_t whole = tree_in_round(0);

    take_edge((p2pi_edge){ .low = 1, .high = 2, .version = 1, .up = 0 });
    ck_assert_uint_eq(tree_in_round(3), whole);
    ck_assert_uint_ne(tree_in_round(20), whole);
}
END_TEST

Suite *
link_state_suite(void)
{
    Suite *suite = suite_create("link_state");
    TCase *tc = tcase_create("updates");

    tcase_add_checked_fixture(tc, setup, teardown);
    tcase_add_test(tc, reach_follows_the_updates);
    tcase_add_test(tc, old_updates_are_ignored);
    tcase_add_test(tc, edges_that_are_not_there_are_refused);
    tcase_add_loop_test(tc, a_failure_wins_among_equal_versions, 0, 2);
    tcase_add_test(tc, a_node_that_has_left_and_returned_can_fail);
    tcase_add_test(tc, a_short_failure_keeps_the_tree);
    suite_add_tcase(suite, tc);
    return suite;
}
