/* The default method in simulated swarms: its relays, its checkpoints, and its hand-over to acold. */
#include "swarms.h"

#include "core/node/protocol/machine.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define KEYS(...) ((const char *const[]){ "tolerance=auto", "round-timeout=0.05", __VA_ARGS__, NULL })

enum { NODES = 6 };

static outcome out;
static p2p_swarm *swarm;
static p2pi_sim_run *run;
static char folder[32];

static struct {
    bool declares_mu; /* then only the checks may end the run, so it hands over */
    bool spoils;      /* the entries of node 1 are invalid */
    uint32_t loses_one_in, packets;
    double slow_link;
} scene;

/* ---- f_i(x) = sum_k a_ik (x_k - c_ik)^2 / 2 + log cosh(x_k - c_ik) */

static double
slope_of(size_t rank, size_t k, double x)
{
    const double distance = x - 3 * sin((double)(1 + rank + 7 * k));

    return (0.1 + (double)((1 + rank % 3) * k)) * distance + tanh(distance);
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)idx, (void)count;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, slope_of((size_t)user, k, p2p_vec_get(x, k)));
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **problem)
{
    static const p2p_layer layer = { .name = "x", .rows = SWARM_DIM, .cols = 1 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .strong_convexity = scene.declares_mu ? 0.1 : 0 };

    (void)user;
    return p2p_problem_new_custom(problem, &table, (void *)rank, P2P_F64);
}

/* ---- runs */

/* The last byte of a short message belongs to the value of its entry, which becomes infinite instead of NaN. */
static int
fate_of(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user, (void)to, (void)delay;
    if (scene.spoils && from == 1 && carries(packet, P2PI_DATA) && packet->len > 40)
        packet->bytes[packet->len - 2] = 0xf0;
    return scene.loses_one_in == 0 || !carries(packet, P2PI_DATA) || ++scene.packets % scene.loses_one_in != 0;
}

static void
end(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

static void
begin_from(const char *const *keys, const char *checkpoints, int resume)
{
    const p2p_sim_links links = { .size = sizeof links, .latency = 0.001, .slow_link = scene.slow_link };

    end();
    swarm = swarm_of(NODES, keys);
    p2p_node_config config = config_of(swarm, &out);

    config.checkpoint = checkpoints;
    if (checkpoints != NULL)
        config.checkpoint_every = resume ? UINT16_MAX : 1; /* each one waits for the disk */
    config.resume = resume;
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
    p2pi_sim_set_fate(p2pi_sim_run_network(run), fate_of, NULL);
}

static void
begin(const char *const *keys)
{
    begin_from(keys, NULL, 0);
}

static void
run_to(size_t rank, uint32_t round)
{
    while (p2pi_machine_look(p2pi_sim_run_machine(run, rank)).round < round)
        ck_with_log(&out, p2pi_sim_run_step(run), "no round %u", round);
}

static void
wait_for(double seconds)
{
    const double until = p2pi_sim_now(p2pi_sim_run_network(run)) + seconds;

    while (p2pi_sim_now(p2pi_sim_run_network(run)) < until)
        ck_with_log(&out, p2pi_sim_run_step(run), "%s", "the nodes have ended");
}

/* The first nodes must end with the same bits, at which the sum of their gradients vanishes. */
static void
expect_optimum(size_t nodes, bool hands_over)
{
    while (p2pi_sim_run_step(run))
        continue;
    for (size_t rank = 0; rank < nodes; rank++) {
        const p2p_outcome found = p2pi_machine_verdict(p2pi_sim_run_machine(run, rank)).outcome;

        ck_with_log(&out, found == (nodes < NODES ? P2P_PARTIAL : P2P_CONVERGED), "node %zu has not converged", rank);
    }
    ck_assert_double_eq(spread_of(&out, nodes), 0);
    for (size_t k = 0; k < SWARM_DIM; k++) {
        double sum = 0;

        for (size_t rank = 0; rank < nodes; rank++)
            sum += slope_of(rank, k, out.x[0][k]);
        ck_assert_double_eq_tol(sum, 0, 1e-6);
    }
    ck_with_log(&out, (strstr(out.log, "acold takes over") != NULL) == hands_over, "%s",
                "the wrong method has ended");
}

static void
set_scene(void)
{
    memset(&scene, 0, sizeof scene);
}

/* ---- relays */

START_TEST(a_trip_takes_the_diameter_and_gives_the_same_bits_on_any_graph)
{
    static const struct {
        const char *topology;
        uint32_t diameter;
    } graphs[] = { { "topology=star", 2 }, { "topology=ring", 3 }, { "topology=path", 5 } };

    begin(KEYS("seed=1"));
    expect_optimum(NODES, false);
    const outcome complete = out;

    ck_assert_str_eq(p2p_swarm_get(swarm, "topology"), "complete");
    ck_assert_uint_le(complete.round[0], 25);
    begin(KEYS(graphs[_i].topology));
    expect_optimum(NODES, false);
    for (size_t rank = 0; rank < NODES; rank++)
        ck_assert_uint_eq(out.round[rank], graphs[_i].diameter * complete.round[0]);
    ck_assert_mem_eq(out.x[0], complete.x[0], sizeof out.x[0]);
}
END_TEST

START_TEST(lost_messages_cost_rounds_but_change_no_bit)
{
    const char *const *keys = KEYS(_i % 2 ? "topology=ring" : "topology=complete");

    begin(keys);
    expect_optimum(NODES, false);
    const outcome undisturbed = out;

    scene.loses_one_in = 41 + 30 * (uint32_t)(_i / 2);
    begin(keys);
    expect_optimum(NODES, false);
    ck_assert_uint_gt(out.round[0], undisturbed.round[0]);
    ck_assert_mem_eq(out.x[0], undisturbed.x[0], sizeof out.x[0]);
}
END_TEST

START_TEST(a_slow_link_goes_on_standby)
{
    scene.slow_link = 1000;
    begin((const char *const[]){ "tolerance=auto", NULL });
    expect_optimum(NODES, false);
    ck_log(&out, "goes on standby");
}
END_TEST

START_TEST(an_invalid_entry_is_charged_to_its_origin)
{
    begin(KEYS("topology=complete"));
    run_to(0, 3);
    scene.spoils = true;
    run_to(0, 5);
    scene.spoils = false;
    ck_log(&out, "node 1 is absent");
    for (size_t rank = 2; rank < NODES; rank++) {
        char text[64];

        snprintf(text, sizeof text, "node 0: node %zu is absent", rank);
        ck_with_log(&out, strstr(out.log, text) == NULL, "node %zu is blamed", rank);
    }
    expect_optimum(NODES, false);
}
END_TEST

/* ---- failures */

START_TEST(one_restart_needs_no_hand_over)
{
    begin(KEYS(_i % 2 ? "topology=ring" : "topology=complete"));
    run_to(0, 1 + (uint32_t)_i);
    p2pi_sim_run_kill(run, 2);
    wait_for(0.1);
    ck_ok(p2pi_sim_run_revive(run, 2));
    expect_optimum(NODES, false);
}
END_TEST

START_TEST(a_node_that_returns_after_the_hand_over_follows_it)
{
    begin(KEYS(_i ? "topology=ring" : "topology=complete"));
    run_to(0, 5);
    p2pi_sim_run_kill(run, 2);
    wait_for(10);
    ck_log(&out, "acold takes over");
    ck_ok(p2pi_sim_run_revive(run, 2));
    expect_optimum(NODES, true);
}
END_TEST

/* A single site would be awaited for 512 rounds. */
START_TEST(two_absent_sites_are_not_awaited)
{
    begin(KEYS("topology=complete"));
    run_to(0, 5);
    p2pi_sim_run_kill(run, 1);
    p2pi_sim_run_kill(run, 2);
    run_to(0, 40);
    ck_log(&out, "acold takes over");
    ck_ok(p2pi_sim_run_revive(run, 1));
    ck_ok(p2pi_sim_run_revive(run, 2));
    expect_optimum(NODES, true);
}
END_TEST

/*
 * One absent site stalls the first method, and two stall the first check of the second. A round takes 1 ms and a tick
 * 12.5 ms, so a second costs 80 rounds instead of 1000. The rest of the limit is for finding out that nothing moves.
 */
START_TEST(a_stalled_method_saves_its_rounds)
{
    const size_t absent = 1 + (size_t)_i;

    begin(KEYS("topology=complete"));
    run_to(0, 5);
    for (size_t rank = 1; rank <= absent; rank++)
        p2pi_sim_run_kill(run, rank);
    wait_for(1);
    ck_assert_uint_lt(p2pi_machine_look(p2pi_sim_run_machine(run, 0)).round, 80 + 30);
    for (size_t rank = 1; rank <= absent; rank++)
        ck_ok(p2pi_sim_run_revive(run, rank));
    expect_optimum(NODES, absent > 1);
}
END_TEST

START_TEST(the_others_finish_without_a_lost_site)
{
    begin(KEYS("return-timeout=0", "rounds=200"));
    run_to(0, 5);
    p2pi_sim_run_kill(run, NODES - 1);
    expect_optimum(NODES - 1, true);
}
END_TEST

START_TEST(the_counts_continue_through_the_hand_over)
{
    uint64_t gradients = 0, bytes = 0;

    scene.declares_mu = true;
    begin(KEYS("topology=ring"));
    while (p2pi_sim_run_step(run)) {
        const p2p_verdict_record now = p2pi_machine_verdict(p2pi_sim_run_machine(run, 0));

        ck_assert(now.gradients >= gradients && now.bytes_sent >= bytes);
        gradients = now.gradients;
        bytes = now.bytes_sent;
    }
    expect_optimum(NODES, true);
    ck_assert(gradients > 0 && bytes > 0);
}
END_TEST

/* ---- checkpoints */

static void
remove_checkpoints(void)
{
    static const char *const endings[] = { "", ".previous", ".partial", ".partial.previous" };
    char path[96];

    for (size_t rank = 0; rank < NODES; rank++)
        for (size_t k = 0; k < sizeof endings / sizeof *endings; k++) {
            snprintf(path, sizeof path, "%s/node-%zu.checkpoint%s", folder, rank, endings[k]);
            unlink(path);
        }
    ck_assert_int_eq(rmdir(folder), 0);
}

/* The whole swarm dies in each round in turn: within a trip, with a verdict, and before and after a hand-over. */
START_TEST(a_swarm_resumes_from_any_round)
{
    const char *const *keys = KEYS("topology=star");

    scene.declares_mu = _i;
    begin(keys);
    expect_optimum(NODES, _i);
    const outcome undisturbed = out;

    for (uint32_t round = 2; round < undisturbed.round[0]; round++) {
        ck_assert_ptr_nonnull(mkdtemp(strcpy(folder, "lbfgs.XXXXXX")));
        begin_from(keys, folder, 0);
        run_to(0, round);
        const bool had_handed_over = strstr(out.log, "acold takes over") != NULL;

        begin_from(keys, folder, 1);
        while (p2pi_sim_run_step(run))
            continue;
        expect_optimum(NODES, _i && (!had_handed_over || strstr(out.log, "acold takes over") != NULL));
        if (!_i && round + 3 < undisturbed.round[0]) /* a verdict is not saved, so it must be found again */
            ck_assert_mem_eq(out.x[0], undisturbed.x[0], sizeof out.x[0]);
        end();
        remove_checkpoints();
    }
}
END_TEST

Suite *
gossip_lbfgs_suite(void)
{
    Suite *suite = suite_create("gossip_lbfgs");
    TCase *tc = tcase_create("gossip_lbfgs");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, set_scene, end);
    tcase_add_loop_test(tc, a_trip_takes_the_diameter_and_gives_the_same_bits_on_any_graph, 0, 3);
    tcase_add_loop_test(tc, lost_messages_cost_rounds_but_change_no_bit, 0, 4);
    tcase_add_test(tc, a_slow_link_goes_on_standby);
    tcase_add_test(tc, an_invalid_entry_is_charged_to_its_origin);
    tcase_add_loop_test(tc, one_restart_needs_no_hand_over, 0, 12);
    tcase_add_loop_test(tc, a_node_that_returns_after_the_hand_over_follows_it, 0, 2);
    tcase_add_test(tc, two_absent_sites_are_not_awaited);
    tcase_add_loop_test(tc, a_stalled_method_saves_its_rounds, 0, 2);
    tcase_add_test(tc, the_others_finish_without_a_lost_site);
    tcase_add_test(tc, the_counts_continue_through_the_hand_over);
    tcase_add_loop_test(tc, a_swarm_resumes_from_any_round, 0, 2);
    suite_add_tcase(suite, tc);
    return suite;
}
