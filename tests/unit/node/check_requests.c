/*
 * The first model of a node, means and kept data: in the simulator and on sockets.
 *
 * Node i has the initial point i + 1 in every entry, and the optimum is 100. Kept data are bytes that an application
 * stores with the model, and that a restarted node gets back from its neighbours.
 */
#include "swarms.h"

#include "core/node/protocol/components.h"

#include <math.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define ROBUST "method=robust-gossip", "topology=complete", "aggregator=trimmed-mean:f=1"

enum { N = 6 };

static outcome out;
static p2p_swarm *swarm;
static p2pi_sim_run *run;
static p2p_node_config config;
static double starts[N], first[N]; /* entries of x_0; first entry of the iterate when the rounds began */
static double loss;

static const char *const kinds[][4] = {
    { "method=gt", "topology=ring" },
    { "method=diana", "topology=star" },
    { "method=scaffnew:p=0.3", "topology=complete" },
    { ROBUST },
};
enum { TOLERANT = 3, KINDS };

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    (void)user;
    (void)samples;
    (void)count;
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i, p2p_vec_get(x, i) - 100);
    return P2P_OK;
}

static p2p_status
start(void *user, p2p_vec x)
{
    p2p_vec_fill(x, *(double *)user);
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
                                           .start = start,
                                           .smoothness = 2,
                                           .strong_convexity = 1 };

    (void)user;
    return p2p_problem_new_custom(problem, &table, &starts[rank], P2P_F64);
}

static p2pi_machine *
node(size_t rank)
{
    return p2pi_sim_run_machine(run, rank);
}

static void
note_first(void *user, uint32_t round)
{
    (void)user;
    (void)round;
    for (size_t i = 0; i < N; i++)
        if (isnan(first[i]) && node(i) != NULL && p2pi_machine_look(node(i)).started)
            first[i] = p2p_vec_get(p2pi_engine_iterate(node(i)->engine), 0);
}

static void
describe(size_t n, const char *const *keys)
{
    swarm = swarm_of(n, keys);
    ck_ok(p2p_swarm_set(swarm, "compressor", "identity"));
    ck_ok(p2p_swarm_set(swarm, "rounds", "20000"));
    ck_ok(p2p_swarm_set(swarm, "tolerance", "0"));
    ck_ok(p2p_swarm_set(swarm, "round-timeout", n > 0 ? "0.2" : "10"));
    config = config_of(swarm, &out);
    loss = 0;
    for (size_t i = 0; i < N; i++) {
        starts[i] = 1 + (double)i;
        first[i] = NAN;
    }
}

static void
open_run(void)
{
    const p2p_sim_links links = { .latency = 0.001, .compute = 0.0005, .loss = loss };

    ck_ok(p2pi_sim_run_new_detailed(&run, &config, &(p2p_node_details){ .on_round = note_first }, &links, problem_of,
                                    NULL));
}

static void
step(void)
{
    if (!p2pi_sim_run_step(run))
        ck_with_log(&out, 0, "%s", "the run has ended");
}

static void
until(size_t rank, uint32_t round)
{
    while (p2pi_machine_look(node(rank)).round < round)
        step();
}

static void
begin(const char *const *keys)
{
    describe(N, keys);
    open_run();
    until(0, 20);
}

static void
restart(size_t rank)
{
    p2pi_sim_run_kill(run, rank);
    first[rank] = NAN;
    ck_ok(p2pi_sim_run_revive(run, rank));
}

static void
clean_up(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

/* ---- models */

/*
 * All adopt the point of node 0 or, in a robust run, the middle of 1 to 6. The later cases lose 15 % of the messages.
 */
START_TEST(different_starts_become_one)
{
    describe(N, kinds[_i % KINDS]);
    loss = _i < KINDS ? 0 : 0.15;
    open_run();
    for (size_t i = 0; i < N; i++) {
        while (isnan(first[i]))
            step();
        ck_with_log(&out, first[i] == (_i == TOLERANT ? 3.5 : 1), "node %zu starts at %g", i, first[i]);
        if (loss > 0 && i == 1)
            break; /* the other nodes may miss the start, and join later */
    }
}
END_TEST

START_TEST(one_node_cannot_choose_the_start)
{
    describe(N, KEYS(ROBUST));
    for (size_t i = 0; i < N; i++)
        starts[i] = i == 0 ? 1e9 : 2;
    open_run();
    until(0, 3);
    for (size_t i = 0; i < N; i++)
        ck_assert_double_eq(first[i], 2);
}
END_TEST

/* An averaging method has the initial points as its input, so they must not be made equal, even after a restart. */
START_TEST(consensus_keeps_the_starts)
{
    begin(KEYS("method=choco-gossip", "topology=ring"));
    restart(2);
    until(2, 40);
    for (size_t i = 0; i < N; i++)
        ck_assert_double_eq(first[i], starts[i]);
}
END_TEST

/*
 * Node 3 resumes near the optimum instead of at 4. A buffer of 3 bytes gets the start of the data and their full
 * length.
 */
START_TEST(a_restarted_node_gets_model_and_data)
{
    char kept[8] = "";

    begin(kinds[_i]);
    for (size_t i = 0; i < N; i++) {
        until(i, 20);
        ck_ok(p2pi_machine_keep(node(i), i == 0 && _i == TOLERANT ? "false" : "state", 6));
    }
    until(0, 600);
    restart(3);
    ck_assert_uint_eq(p2pi_machine_kept(node(3), kept, sizeof kept), 0);
    until(3, 900);
    ck_assert_double_eq_tol(first[3], 100, 1);
    ck_assert_uint_eq(p2pi_machine_kept(node(3), kept, 3), 6);
    ck_assert_str_eq(kept, "sta");
}
END_TEST

/* A huge model is valid but outvoted in a robust run (case 0), and NaN is an invalid message (case 1). */
START_TEST(a_false_model_is_not_taken)
{
    const double model[SWARM_DIM] = { _i == 0 ? 1e9 : NAN };

    begin(kinds[_i == 0 ? TOLERANT : 0]);
    until(0, 600);
    restart(3);
    while (node(3)->node.phase != P2PI_JOINING)
        step();
    p2pi_outbox_control(node(2)->outbox, p2pi_neighbour_of(&node(2)->node, 3), P2PI_MODEL, 0, model, sizeof model);
    until(3, 700);
    ck_assert_double_eq_tol(first[3], 100, 1);
    ck_assert_uint_eq(p2pi_quarantine_intake(node(3)->quarantine, P2PI_NOBODY).invalid, _i);
}
END_TEST

/* ---- requests */

/* Requests in every round exceed the rate limit for unneeded messages. */
START_TEST(requests_in_every_round_are_no_offence)
{
    begin(kinds[0]);
    for (uint32_t round = 21; round < 3000; round++) {
        for (size_t i = 0; i < N; i++)
            p2pi_machine_mean(node(i), &(double){ 1 }, 1);
        until(0, round);
    }
    until(0, 3020);
    for (size_t i = 0; i < N; i++)
        ck_assert_uint_eq(p2pi_quarantine_intake(node(i)->quarantine, P2PI_NOBODY).invalid, 0);
}
END_TEST

/*
 * The calls have too much data, a NaN and too many values. The malformed message names rank N, which does not exist.
 */
START_TEST(invalid_requests_are_refused)
{
    static const uint8_t no_node[20] = { N, [4] = 1, [8] = 1 };

    describe(N, kinds[0]);
    open_run();
    until(0, 5);
    ck_assert_int_eq(p2pi_machine_keep(node(0), "", 1 << 20), P2P_EINVAL);
    ck_assert_int_eq(p2pi_machine_mean(node(0), &(double){ NAN }, 1), P2P_EINVAL);
    ck_assert_int_eq(p2pi_machine_mean(node(0), starts, P2P_MEAN_MAX + 1), P2P_EINVAL);
    p2pi_outbox_control(node(0)->outbox, 0, P2PI_MEAN, 5, no_node, sizeof no_node);
    until(0, 20);
    ck_assert_uint_eq(p2pi_quarantine_intake(node(1)->quarantine, P2PI_NOBODY).invalid, 1);
}
END_TEST

START_TEST(checkpoints_have_the_kept_data)
{
    char folder[] = "/tmp/p2popt-requests-XXXXXX", text[64];
    double x;

    describe(N, kinds[0]);
    config.checkpoint = mkdtemp(folder);
    config.checkpoint_every = 20;
    open_run();
    until(0, 2);
    ck_ok(p2pi_machine_keep(node(1), "state", 6));
    until(3, 35);
    x = p2p_vec_get(p2pi_machine_solution(node(3)), 0);
    p2pi_sim_run_destroy(&run);
    out.log[0] = '\0';
    config.resume = P2P_RESUME;
    open_run();
    until(3, 35);
    ck_assert_double_eq(p2p_vec_get(p2pi_machine_solution(node(3)), 0), x);
    ck_assert_uint_eq(p2pi_machine_kept(node(0), NULL, 0), 0);
    ck_assert_uint_eq(p2pi_machine_kept(node(1), text, sizeof text), 6);
    ck_assert_str_eq(text, "state");
    for (int i = 0; i < N; i++) {
        snprintf(text, sizeof text, "%s/node-%d.checkpoint", folder, i);
        unlink(text);
    }
    rmdir(folder);
}
END_TEST

/* ---- means */

/* The first n nodes give the square of their rank plus an offset. */
static void
expect_mean(size_t n, size_t count, double offset, double expected)
{
    static double values[P2P_MEAN_MAX];
    int done[N] = { 0 };

    for (size_t left = n; left > 0; step())
        for (size_t i = 0; i < n; i++) {
            values[count - 1] = (double)(i * i) + offset;
            if (done[i] || p2pi_machine_mean(node(i), values, count) != P2P_OK)
                continue;
            done[i] = 1;
            left--;
            ck_assert_double_eq_tol(values[count - 1], expected + offset, 1e-12);
        }
}

/*
 * The squares 0, 1, 4, 9, 16 and 25 have the mean 55 / 6, or 30 / 4 once the extremes are trimmed. Without the last
 * node, these become 30 / 5 and 14 / 3.
 */
START_TEST(means_reach_all_nodes)
{
    const double all = _i == TOLERANT ? 7.5 : 55.0 / 6;

    begin(kinds[_i]);
    for (int k = 0; k < 4; k++)
        expect_mean(N, k == 2 ? P2P_MEAN_MAX : 2, k, all);
    p2pi_sim_run_kill(run, N - 1);
    expect_mean(N - 1, 2, 5, _i == TOLERANT ? 14.0 / 3 : 6);
    ck_ok(p2pi_sim_run_revive(run, N - 1));
    until(N - 1, p2pi_machine_look(node(0)).round + 300);
    for (int k = 6; k < 9; k++)
        expect_mean(N, 2, k, all);
}
END_TEST

/* The last node never contributes, which leaves the trimmed mean (1 + 4 + 9) / 3. */
START_TEST(a_mean_does_not_wait_for_one_silent_node)
{
    begin(KEYS(ROBUST));
    expect_mean(N - 1, 1, 0, 14.0 / 3);
}
END_TEST

/* A trimmed mean needs 2 f + 1 = 3 values. */
START_TEST(a_mean_of_too_few_nodes_fails)
{
    double values[] = { 3, 4 };
    p2p_status st;

    begin(KEYS(ROBUST));
    for (size_t i = 2; i < N; i++)
        p2pi_sim_run_kill(run, i);
    ck_assert_int_eq(p2pi_machine_mean(node(1), &values[1], 1), P2P_EAGAIN);
    while ((st = p2pi_machine_mean(node(0), &values[0], 1)) == P2P_EAGAIN)
        step();
    ck_assert_int_eq(st, P2P_ETIMEDOUT);
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "only 2 of the 3 required contributions"));
    ck_assert_double_eq(values[0], 3);
}
END_TEST

static int
lose_every_third_mean(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    unsigned *count = user;

    (void)from, (void)to, (void)delay;
    return !carries(packet, P2PI_MEAN) || ++*count % 3 != 0;
}

START_TEST(lost_contributions_are_repeated)
{
    static unsigned count;

    begin(KEYS(_i ? "straggler-timeout=auto" : "straggler-timeout=none", "topology=ring"));
    p2pi_sim_set_fate(p2pi_sim_run_network(run), lose_every_third_mean, &count);
    for (int k = 0; k < 10; k++)
        expect_mean(N, 1, k, 55.0 / 6);
}
END_TEST

/* ---- the public functions, on sockets */

static p2p_node *nodes[3];
static p2p_problem *problems[3];
static p2p_event events[3];

static void
open_node(size_t i)
{
    config.rank = i;
    config.problem = problems[i];
    ck_ok(p2p_node_new(&nodes[i], &config));
    events[i] = (p2p_event){ .size = sizeof *events };
}

static void
step_nodes(void)
{
    int idle = 1;

    for (size_t i = 0; i < 3; i++) {
        if (p2p_node_step(nodes[i], &events[i]) != P2P_OK || events[i].kind == P2P_EVENT_END)
            ck_abort_msg("node %zu has ended: %s", i, events[i].message);
        idle &= events[i].kind == P2P_EVENT_WAIT;
        if (isnan(first[i]) && events[i].x.data != NULL)
            first[i] = p2p_vec_get(events[i].x, 0);
    }
    poll(NULL, 0, idle);
}

/*
 * The mean of 1, 2 and 6 is 3. Node 2 gives up its initial point of -1000, and after a restart gets a model near 100.
 */
START_TEST(all_of_it_works_on_sockets)
{
    static char data[65536], back[sizeof data];
    double values[3] = { 1, 2, 6 };

    describe(0, KEYS(_i ? "method=cold:step=0.125" : "method=gt:step=0.125",
                     _i ? "straggler-timeout=auto" : "straggler-timeout=none", "topology=path", "security=none"));
    ck_ok(p2p_swarm_set(swarm, "rounds", "100000000"));
    ck_ok(p2p_swarm_set(swarm, "tolerance", "0"));
    for (size_t i = 0; i < 3; i++) {
        snprintf(data, sizeof data, "ipc://@p2popt-requests-%d-%zu", (int)getpid(), i);
        ck_ok(p2p_swarm_add(swarm, data, NULL));
        ck_ok(problem_of(NULL, i, &problems[i]));
    }
    starts[2] = -1000;
    for (size_t i = 0; i < 3; i++) {
        open_node(i);
        ck_assert_int_eq(p2p_node_mean(nodes[i], &values[i], 1), P2P_EAGAIN);
    }
    for (size_t i = 0; i < 3; i++) {
        while (p2p_node_mean(nodes[i], &values[i], 1) == P2P_EAGAIN)
            step_nodes();
        ck_assert_double_eq(values[i], 3);
    }
    ck_ok(p2p_node_set_app_state(nodes[1], data, sizeof data));
    while (events[2].round < 200)
        step_nodes();
    ck_assert_double_gt(first[2], 0);
    p2p_node_leave(nodes[2], P2P_LEAVE_TO_REJOIN);
    p2p_node_destroy(&nodes[2]);
    out.log[0] = '\0';
    first[2] = NAN;
    open_node(2);
    while (isnan(first[2]))
        step_nodes();
    ck_assert_double_gt(first[2], 50);
    ck_assert_uint_eq(p2p_node_get_app_state(nodes[2], back, sizeof back), sizeof data);
    ck_assert_str_eq(back, data);
    for (size_t i = 0; i < 3; i++) {
        p2p_node_destroy(&nodes[i]);
        p2p_problem_destroy(&problems[i]);
    }
}
END_TEST

Suite *
requests_suite(void)
{
    Suite *suite = suite_create("requests");
    TCase *tc = tcase_create("requests");

    tcase_add_checked_fixture(tc, NULL, clean_up);
    tcase_add_loop_test(tc, different_starts_become_one, 0, KINDS + 1);
    tcase_add_test(tc, one_node_cannot_choose_the_start);
    tcase_add_test(tc, consensus_keeps_the_starts);
    tcase_add_loop_test(tc, a_restarted_node_gets_model_and_data, 0, KINDS);
    tcase_add_loop_test(tc, a_false_model_is_not_taken, 0, 2);
    tcase_add_test(tc, requests_in_every_round_are_no_offence);
    tcase_add_test(tc, invalid_requests_are_refused);
    tcase_add_test(tc, checkpoints_have_the_kept_data);
    tcase_add_loop_test(tc, means_reach_all_nodes, 0, KINDS);
    tcase_add_test(tc, a_mean_does_not_wait_for_one_silent_node);
    tcase_add_test(tc, a_mean_of_too_few_nodes_fails);
    tcase_add_loop_test(tc, lost_contributions_are_repeated, 0, 2);
    tcase_add_loop_test(tc, all_of_it_works_on_sockets, 0, 2);
    suite_add_tcase(suite, tc);
    return suite;
}
