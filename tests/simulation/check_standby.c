/*
 * Slow links go on standby, where they carry no vectors but have not failed, and return when they are needed
 * (core/node/protocol/recovery/standby.h). The nodes find them by a survey of round-trip times.
 *
 * net.entered, net.left and net.lost count how often an end of a link enters standby, leaves it or declares a
 * failure, so each link counts twice. In most loop tests, _i selects minimisation, a variational inequality or SGD.
 */
#include "core/node/protocol/components.h"
#include "runner.h"
#include "scratch_folder.h"
#include "slow_network.h"

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define DEFAULTS ((const char *const[]){ NULL })

static slow_network net;

/* A ring of six sites, whose link 2-3 has this additional delay. */
static void
prepare(int problem, double delay)
{
    net = (slow_network){ .count = 6, .problem = (slow_problem)problem, .links.latency = 0.01 };
    slow_network_delay(&net, 2, 3, delay);
}

static void
run_into_standby(const char *const *keys)
{
    ck_ok(slow_network_open(&net, keys));
    ck_assert(slow_network_run_to_standby(&net) && slow_network_run_for(&net, 10 * net.links.latency));
    ck_assert_uint_eq(net.entered, 2);
}

/* Returns the duration of the whole run. */
static double
expect_success(void)
{
    ck_ok(slow_network_finish(&net));
    const double seconds = slow_network_now(&net);

    ck_assert_uint_eq(slow_network_successes(&net), net.count);
    slow_network_close(&net);
    return seconds;
}

static double
solve(const char *const *keys)
{
    ck_ok(slow_network_open(&net, keys));
    return expect_success();
}

static const p2pi_node_state *
node_at(size_t rank)
{
    return &p2pi_sim_run_machine(net.run, rank)->node;
}

static p2pi_edge_state
state_of_slow_link(void)
{
    return node_at(2)->edges[p2pi_neighbour_of(node_at(2), 3)].state;
}

START_TEST(a_slow_link_goes_on_standby_without_failing)
{
    prepare(_i, 1);
    const double fixed = solve(KEYS("standby", "no"));

    ck_assert(net.entered == 0 && !net.sites[0].had_standby);
    ck_assert_double_lt(solve(DEFAULTS), fixed / 2);
    ck_assert(net.entered == 2 && net.left == 0 && net.lost == 0);
    for (size_t i = 0; i < net.count; i++)
        ck_assert(net.sites[i].had_standby && net.sites[i].failures == 0);
}
END_TEST

/*
 * A round trip takes 2 ms on the other links, so 256 rounds should take little more than a second. The slow link needs
 * much longer for its pings, which a new survey must not erase. It turns slow either before or during the run.
 */
START_TEST(a_slow_link_among_fast_ones_goes_on_standby)
{
    static const double delays[] = { 0.15, 0.3, 2 };

    prepare(SLOW_SGD, _i % 2 ? delays[_i / 2] : 0);
    net.links.latency = 0.001;
    ck_ok(slow_network_open(&net, KEYS("rounds", "200")));
    while (node_at(2)->round < 10)
        ck_assert(p2pi_sim_run_step(net.run));
    slow_network_delay(&net, 2, 3, delays[_i / 2]);
    ck_assert(slow_network_run_to_standby(&net));
    ck_assert_uint_lt(node_at(2)->round, 10 + 2 * P2PI_PINGS_MAX);
    slow_network_close(&net);
}
END_TEST

enum { EQUAL_LINKS, JITTER, SLOW_NODE, DISTANT_NODE, EVEN_NETWORKS };

/* No link has a faster detour in these networks, so the result must equal that with standby switched off. */
START_TEST(other_delays_change_no_bit)
{
    const int network = _i / SLOW_PROBLEMS;

    prepare(_i % SLOW_PROBLEMS, network == DISTANT_NODE ? 0.5 : 0);
    slow_network_delay(&net, 3, 4, net.delay[2][3]);
    net.jitter = network == JITTER ? 0.1 : 0;
    if (network == SLOW_NODE)
        net.links = (p2p_sim_links){ .latency = 0.01, .compute = 0.01, .slow = 50 };
    solve(KEYS("standby", "no"));
    const slow_site fixed = net.sites[0];

    solve(DEFAULTS);
    ck_assert_uint_eq(net.entered, 0);
    ck_assert_mem_eq(net.sites[0].x, fixed.x, sizeof fixed.x);
}
END_TEST

static const char *const fixed_graphs[][7] = {
    { "tolerance", "0", "rounds", "100" },
    { "straggler-timeout", "auto" },
    { "method", "dgd:step=0.01" },
    { "topology", "one-peer" },
    { "topology", "complete", "max-byzantine", "1", "method", "byz-ef21" },
};

START_TEST(some_runs_keep_all_links)
{
    prepare(SLOW_MINIMISATION, 0.5);
    ck_ok(slow_network_open(&net, fixed_graphs[_i]));
    slow_network_run_for(&net, 30);
    ck_assert_uint_gt(node_at(2)->round, P2PI_PINGS_MAX);
    ck_assert_uint_eq(net.entered, 0);
    slow_network_close(&net);
}
END_TEST

START_TEST(the_link_returns_if_its_detour_is_cut)
{
    prepare(_i, 2);
    run_into_standby(DEFAULTS);
    slow_network_delay(&net, 5, 0, INFINITY);
    ck_assert(slow_network_run_for(&net, 1.5 * node_at(2)->values->round_timeout));
    ck_assert_uint_eq(net.left, 2);
    expect_success();
    ck_assert_uint_eq(net.lost, 2); /* the ends of the cut */
    ck_assert_uint_eq(net.sites[5].round, net.sites[0].round);
}
END_TEST

/*
 * Without site 5, the ring stays connected only if the slow link returns. The result lacks a site, and is no success.
 */
START_TEST(a_lost_site_cuts_off_no_other)
{
    prepare(_i, 0.5);
    run_into_standby(KEYS("return-timeout", "20"));
    p2pi_sim_run_kill(net.run, 5);
    ck_ok(slow_network_finish(&net));
    ck_assert_uint_eq(slow_network_successes(&net), 0);
    ck_assert_uint_eq(node_at(0)->graph.reached, net.count - 1);
    ck_assert_mem_eq(net.sites[0].x, net.sites[4].x, sizeof net.sites[0].x);
    slow_network_close(&net);
}
END_TEST

/* The first standby lasts 60 s and the second 120 s, so the second is still in force after 179 s. */
START_TEST(a_standby_expires_and_then_lasts_twice_as_long)
{
    prepare(SLOW_SGD, 0.4);
    net.links.latency = 0.04;
    run_into_standby(KEYS("rounds", "10000"));
    slow_network_run_for(&net, 59);
    ck_assert_uint_eq(net.left, 0);
    slow_network_run_for(&net, 120);
    ck_assert(net.entered == 4 && net.left == 2);
    slow_network_delay(&net, 2, 3, 0);
    slow_network_run_for(&net, 30);
    ck_assert(net.entered == 4 && net.lost == 0 && state_of_slow_link() == P2PI_LIVE);
    slow_network_close(&net);
}
END_TEST

/* Only a path of the complete graph is fast. */
START_TEST(links_return_if_the_detours_are_too_long)
{
    prepare(SLOW_SGD, 0);
    for (size_t a = 0; a < net.count; a++)
        for (size_t b = a + 2; b < net.count; b++)
            slow_network_delay(&net, a, b, 0.5);
    solve(KEYS("topology", "complete", "rounds", "100"));
    ck_assert(net.entered > 0 && net.left == net.entered);
}
END_TEST

/* While these links are cut, the only detour from 0 to 3 is the path through 1 and 2. */
static void
delay_shortcuts(double seconds)
{
    slow_network_delay(&net, 0, 2, seconds);
    slow_network_delay(&net, 1, 3, seconds);
}

START_TEST(a_past_outage_does_not_prevent_a_standby)
{
    prepare(SLOW_SGD, 0);
    net.count = 4;
    net.links.latency = 0.04;
    slow_network_delay(&net, 0, 3, 0.5);
    run_into_standby(KEYS("topology", "complete", "rounds", "10000", "round-timeout", "5"));
    delay_shortcuts(INFINITY);
    slow_network_run_for(&net, 50);
    ck_assert_uint_eq(net.left, 2);
    delay_shortcuts(0);
    slow_network_run_for(&net, 200);
    ck_assert_uint_ge(net.entered, 4);
    slow_network_close(&net);
}
END_TEST

/*
 * The run is cut short while link 2-3 is on standby, and resumes from a checkpoint of that period with standby
 * switched off. Both ends must then take the link back without counting a failure. The link cannot go on standby
 * again, so had_standby shows that the nodes remember the first run.
 */
START_TEST(a_checkpoint_from_a_standby_is_complete)
{
    char folder[FOLDER_MAX];

    prepare(_i, 0.5);
    ck_ok(scratch_folder_make(folder));
    net.checkpoint = folder;
    run_into_standby(DEFAULTS);
    const uint32_t round = node_at(2)->round;

    ck_assert(slow_network_run_for(&net, 0.25));
    slow_network_close(&net);
    solve(KEYS("standby", "no"));
    scratch_folder_remove(folder);
    ck_assert(net.sites[2].resumed > round && net.left == 2 && net.lost == 0);
    for (size_t i = 0; i < net.count; i++)
        ck_assert(net.sites[i].had_standby);
}
END_TEST

/*
 * The root of the checks crashes, which removes the detour and so ends the standby. When it has restarted, no link
 * state shows the standby any more, so it must hear of it from the others.
 */
START_TEST(a_restarted_root_still_reports_the_standby)
{
    prepare(_i, 0.5);
    run_into_standby(DEFAULTS);
    slow_network_delay(&net, 2, 3, 0);
    p2pi_sim_run_kill(net.run, 0);
    while (net.left < 2)
        ck_assert(p2pi_sim_run_step(net.run));
    ck_ok(p2pi_sim_run_revive(net.run, 0));
    expect_success();
    for (size_t i = 0; i < net.count; i++)
        ck_assert(net.sites[i].had_standby);
}
END_TEST

START_TEST(a_malformed_survey_is_rejected)
{
    static const uint8_t too_short[] = { 1, P2PI_SURVEY_DISTANCES, 0 };

    prepare(SLOW_SGD, 0);
    ck_ok(slow_network_open(&net, KEYS("standby", _i ? "auto" : "no")));
    slow_network_run_for(&net, 1);
    p2pi_outbox_control(p2pi_sim_run_machine(net.run, 0)->outbox, 0, P2PI_SURVEY, node_at(0)->round, too_short,
                        sizeof too_short);
    slow_network_run_for(&net, 0.1);
    ck_assert_uint_eq(p2pi_quarantine_intake(p2pi_sim_run_machine(net.run, 1)->quarantine, 0).invalid, 1);
    expect_success();
}
END_TEST

/*
 * After the crash, node 2 uses a shortened timeout. Its maximum must be unchanged, because the link then turns slow.
 */
START_TEST(the_timeout_of_a_slow_link_can_grow_after_a_fault)
{
    prepare(SLOW_MINIMISATION, 0);
    ck_ok(slow_network_open(&net, KEYS("topology", "path")));
    while (node_at(2)->round < 20)
        ck_assert(p2pi_sim_run_step(net.run));
    p2pi_sim_run_kill(net.run, 0);
    slow_network_run_for(&net, 10);
    ck_assert_double_lt(node_at(2)->values->round_timeout, net.swarm->values.round_timeout);
    ck_assert_double_eq(p2pi_longest_timeout(node_at(2)->values), net.swarm->values.max_round_timeout);
    slow_network_delay(&net, 2, 3, 4);
    ck_ok(p2pi_sim_run_revive(net.run, 0));
    expect_success();
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("standby");
    TCase *tc = tcase_create("standby");

    tcase_add_loop_test(tc, a_slow_link_goes_on_standby_without_failing, 0, SLOW_PROBLEMS);
    tcase_add_loop_test(tc, a_slow_link_among_fast_ones_goes_on_standby, 0, 6);
    tcase_add_loop_test(tc, other_delays_change_no_bit, 0, EVEN_NETWORKS * SLOW_PROBLEMS);
    tcase_add_loop_test(tc, some_runs_keep_all_links, 0, sizeof fixed_graphs / sizeof *fixed_graphs);
    tcase_add_loop_test(tc, the_link_returns_if_its_detour_is_cut, 0, SLOW_PROBLEMS);
    tcase_add_loop_test(tc, a_lost_site_cuts_off_no_other, 0, SLOW_PROBLEMS);
    tcase_add_test(tc, a_standby_expires_and_then_lasts_twice_as_long);
    tcase_add_test(tc, links_return_if_the_detours_are_too_long);
    tcase_add_test(tc, a_past_outage_does_not_prevent_a_standby);
    tcase_add_loop_test(tc, a_checkpoint_from_a_standby_is_complete, 0, SLOW_PROBLEMS);
    tcase_add_loop_test(tc, a_restarted_root_still_reports_the_standby, 0, SLOW_PROBLEMS);
    tcase_add_loop_test(tc, a_malformed_survey_is_rejected, 0, 2);
    tcase_add_test(tc, the_timeout_of_a_slow_link_can_grow_after_a_fault);
    tcase_set_timeout(tc, 60);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
