/* The content of the web page: rates, times, states, the length of curves, and replies of other machines. */
#include "common/json_number.h"
#include "operate/node_health.h"
#include "runner.h"
#include "web/dashboard.h"

static p2p_swarm *swarm;
static swarm_view *view;
static dashboard *board;
static json_t *result;

/* The graph is the path 0 - 1 - 2. */
static void
setup(void)
{
    dashboard_subject subject = { .command = "run", .rank = NO_RANK, .transport = "tcp" };
    const p2p_topology *topology;

    ck_assert_int_eq(p2p_swarm_new(&swarm), P2P_OK);
    ck_assert_int_eq(p2p_swarm_set(swarm, "topology", "path"), P2P_OK);
    for (int i = 0; i < 3; i++)
        ck_assert_int_eq(p2p_swarm_add(swarm, NULL, NULL), P2P_OK);
    ck_assert_int_eq(p2p_swarm_topology(swarm, &topology), P2P_OK);
    subject.swarm = swarm;
    ck_assert_int_eq(dashboard_new(&board, &subject), P2P_OK);
    view = swarm_view_new(topology, false);
}

/* The value lives until the next call. */
static json_t *
keep(json_t *value)
{
    json_decref(result);
    return result = value;
}

static void
teardown(void)
{
    keep(NULL);
    dashboard_destroy(&board);
    swarm_view_destroy(&view);
    p2p_swarm_destroy(&swarm);
}

/*
 * Adds a node's health record at t seconds, in which all its neighbours have the given state. In each second, the
 * node runs 10 rounds, and sends 1000 bytes and receives 500 on each edge.
 */
static void
record(size_t rank, uint32_t t, p2p_neighbour_state state)
{
    const p2p_health health = {
        .rank = rank, .neighbours = rank == 1 ? 2 : 1, .round = 10 * t, .running = 1, .uptime = t
    };
    const p2p_statistics statistics = { .compute = 0.5 * t, .encode = 0.125 * t, .decode = 0.25 * t };
    const p2p_neighbour n = { .state = state, .bytes_sent = 1000 * t, .bytes_received = 500 * t };

    swarm_view_take(view, &health, &statistics, (p2p_neighbour[]){ n, n }, t);
}

static const json_t *
node(size_t rank)
{
    return json_array_get(keep(swarm_view_nodes(view)), rank);
}

/* Returns a member of an edge's array [i, j, state, bit/s from i to j, bit/s from j to i, reason], where i < j. */
static const json_t *
edge(size_t which, size_t member)
{
    return json_array_get(json_array_get(keep(swarm_view_edges(view)), which), member);
}

#define ck_state(rank, name) ck_assert_str_eq(json_string_value(json_object_get(node(rank), "state")), name)

/* A round takes 0.1 s, of which 1/2 is spent on the gradient, 3/8 on encoding and decoding, and the rest waiting. */
START_TEST(rates_and_times_are_differences)
{
    record(1, 5, P2P_NEIGHBOUR_LIVE);
    record(1, 7, P2P_NEIGHBOUR_LIVE);
    ck_assert_double_eq_tol(json_number_at(node(1), "gradient"), 0.05, 1e-12);
    ck_assert_double_eq_tol(json_number_at(node(1), "encoding"), 0.0375, 1e-12);
    ck_assert_double_eq_tol(json_number_at(node(1), "waiting"), 0.0125, 1e-12);
    ck_assert_double_eq(json_number_value(edge(0, 3)), 4000);
    ck_assert_double_eq(json_number_value(edge(0, 4)), 8000);
    ck_assert_double_eq(json_number_value(edge(1, 3)), 8000);
    record(1, 1, P2P_NEIGHBOUR_LIVE); /* the node has restarted */
    ck_assert(json_is_null(edge(0, 3)));
}
END_TEST

/* If a node has no record, or an older one than its neighbour, the neighbour's view determines its state. */
START_TEST(neighbours_correct_an_outdated_record)
{
    record(0, 1, P2P_NEIGHBOUR_LIVE);
    ck_state(1, "running");
    ck_state(2, "unknown");
    record(1, 2, P2P_NEIGHBOUR_ABSENT);
    ck_state(0, "failed");
    ck_assert_str_eq(json_string_value(edge(0, 2)), "absent");
    record(0, 3, P2P_NEIGHBOUR_ABSENT); /* only the edge has failed */
    ck_state(0, "running");
    ck_state(1, "running");
}
END_TEST

START_TEST(rounds_of_a_neighbour_end_the_state_connecting)
{
    swarm_view_take(view, &(p2p_health){ .neighbours = 1 }, &(p2p_statistics){ 0 },
                    &(p2p_neighbour){ .state = P2P_NEIGHBOUR_ABSENT }, 0);
    record(1, 0, P2P_NEIGHBOUR_LIVE);
    ck_state(0, "connecting");
    record(1, 1, P2P_NEIGHBOUR_LIVE);
    ck_state(0, "running");
}
END_TEST

/* Node 0 has run for 10 s and sent 1000 bytes. It fails, and its next process runs for 1 s and then 3 s. */
START_TEST(totals_continue_after_a_restart)
{
    static const struct {
        double uptime, bytes, seconds_shown, bytes_shown;
    } steps[] = { { 10, 1000, 10, 1000 }, { 1, 100, 10, 1000 }, { 3, 300, 12, 1200 } };

    for (size_t k = 0; k < sizeof steps / sizeof *steps; k++) {
        swarm_view_lose(view, 0, NODE_SILENT);
        swarm_view_take(view, &(p2p_health){ .neighbours = 1, .running = 1, .uptime = steps[k].uptime },
                        &(p2p_statistics){ .bytes_sent = (uint64_t)steps[k].bytes }, &(p2p_neighbour){ 0 }, 0);
        ck_assert_double_eq(json_number_at(keep(swarm_view_means(view)), "seconds"), steps[k].seconds_shown);
        ck_assert_double_eq(json_number_at(result, "bytes_per_node"), steps[k].bytes_shown);
    }
}
END_TEST

#define SUMMARY(word) "{\"status\":\"" word "\",\"tone\":\"plain\",\"fields\":[[\"Status\",\"" word "\"]]}"

static void
record_end(size_t rank, const char *summary)
{
    const p2p_health health = { .rank = rank, .neighbours = rank == 1 ? 2 : 1, .end = P2P_END_STOPPED };
    const p2p_neighbour n = { .state = P2P_NEIGHBOUR_LIVE };

    swarm_view_take(view, &health, &(p2p_statistics){ 0 }, (p2p_neighbour[]){ n, n }, 0);
    swarm_view_end(view, rank, keep(json_loads(summary, 0, NULL)));
}

/* Returns the status that the page of node 0 shows for the swarm, or "". */
static const char *
swarm_status(void)
{
    json_t *labels = json_pack("[s, s, s]", "a", "b", "c");
    const json_t *status = json_object_get(keep(swarm_view_summary(view, 0, labels)), "status");

    json_decref(labels);
    return status != NULL ? json_string_value(status) : "";
}

/* Node 2 never replies, like one behind NAT. The failure of node 0 is listed after the result of node 1. */
START_TEST(the_swarm_ends_with_its_last_node)
{
    record(1, 1, P2P_NEIGHBOUR_LIVE);
    record_end(0, SUMMARY("failed"));
    ck_assert_str_eq(swarm_status(), "");
    record_end(1, SUMMARY("converged"));
    ck_state(0, "failed");
    ck_state(2, "ended");
    ck_assert_str_eq(swarm_status(), "converged");
    ck_assert_str_eq(json_string_value(json_array_get(json_array_get(json_object_get(result, "fields"), 2), 0)), "a");
}
END_TEST

START_TEST(an_early_end_does_not_hide_a_later_crash)
{
    record(1, 1, P2P_NEIGHBOUR_LIVE);
    record_end(0, SUMMARY("stopped"));
    record(1, 2, P2P_NEIGHBOUR_LIVE);
    swarm_view_lose(view, 1, NODE_SILENT);
    ck_assert_str_eq(swarm_status(), "");
    ck_state(1, "silent");
}
END_TEST

START_TEST(a_malformed_summary_is_ignored)
{
    static const char *const invalid[] = { "", "[]", "{\"status\":1}",
                                           "{\"status\":\"a\",\"tone\":\"b\",\"fields\":[[\"Status\",{}]]}" };

    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        record_end(0, invalid[i]);
        ck_assert_str_eq(swarm_status(), "");
    }
}
END_TEST

/*
 * The board keeps at most 1024 points and 4000 log lines. The smallest power of two that thins 5000 points enough is
 * 8, which leaves 625. A second read returns only what is new.
 */
START_TEST(long_runs_keep_evenly_spaced_points)
{
    dashboard_cursor cursor = { 0 };
    const json_t *points;

    for (int k = 0; k < 5000; k++) {
        dashboard_point(board, json_integer(k));
        dashboard_log(board, 2, 0, "not UTF-8: \xff");
    }
    points = json_object_get(keep(dashboard_read(board, &cursor)), "points");
    ck_assert_uint_eq(json_array_size(points), 625);
    for (size_t i = 0; i < 625; i++)
        ck_assert_int_eq(json_integer_value(json_array_get(points, i)), 8 * i);
    ck_assert_int_eq(json_integer_value(json_object_get(result, "latest")), 4999);
    ck_assert_uint_eq(json_array_size(json_object_get(result, "log")), 4000);
    dashboard_point(board, json_integer(5000));
    dashboard_log(board, 2, 0, "one more");
    ck_assert_uint_eq(json_array_size(json_object_get(keep(dashboard_read(board, &cursor)), "points")), 1);
    ck_assert_uint_eq(json_array_size(json_object_get(result, "log")), 1);
}
END_TEST

#define REPLY(neighbours) "{\"state\":\"running\",\"rank\":99,\"neighbours\":[" neighbours "]}"
#define NEIGHBOUR(state) "{\"state\":\"" state "\",\"reason\":\"\",\"bytes_sent\":1,\"bytes_received\":2}"

/*
 * A reply must list exactly the expected number of neighbours, with known states. The rank that it claims is ignored.
 */
START_TEST(replies_are_checked)
{
    static const char *const invalid[] = {
        "", "[]", REPLY(""), REPLY("1"), REPLY(NEIGHBOUR("<b>")), REPLY(NEIGHBOUR("live") "," NEIGHBOUR("live"))
    };
    p2p_health health = { .rank = 2, .neighbours = 1 };
    p2p_statistics statistics;
    p2p_neighbour n;

    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        ck_assert_int_eq(node_health_parse(invalid[i], &health, &statistics, &n, (p2p_share[2]){ 0 }), P2P_EPROTO);
    ck_assert_int_eq(node_health_parse(REPLY(NEIGHBOUR("absent")), &health, &statistics, &n, (p2p_share[2]){ 0 }),
                     P2P_OK);
    ck_assert(health.rank == 2 && health.running && n.state == P2P_NEIGHBOUR_ABSENT && n.bytes_received == 2);
}
END_TEST

Suite *
dashboard_suite(void)
{
    Suite *suite = suite_create("dashboard");
    TCase *all = tcase_create("dashboard");

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_add_test(all, rates_and_times_are_differences);
    tcase_add_test(all, neighbours_correct_an_outdated_record);
    tcase_add_test(all, rounds_of_a_neighbour_end_the_state_connecting);
    tcase_add_test(all, totals_continue_after_a_restart);
    tcase_add_test(all, the_swarm_ends_with_its_last_node);
    tcase_add_test(all, an_early_end_does_not_hide_a_later_crash);
    tcase_add_test(all, a_malformed_summary_is_ignored);
    tcase_add_test(all, long_runs_keep_evenly_spaced_points);
    tcase_add_test(all, replies_are_checked);
    suite_add_tcase(suite, all);
    return suite;
}
