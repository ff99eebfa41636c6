/*
 * The `straggler-timeout` setting, on the virtual clock.
 *
 * STRAGGLER_SETTINGS=N runs N random settings instead of a sample, from number STRAGGLER_FIRST on. It prints their
 * seconds without and with a straggler timeout.
 *
 * With this timeout, a hop closes without the vectors of slow ("late") neighbours. A round normally takes 10 ms.
 */
#include "core/node/protocol/components.h"
#include "swarms.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define COUNT(array) (sizeof(array) / sizeof *(array))

static const p2p_sim_links even = { .latency = 0.005, .compute = 0.005 };

static outcome out;
static p2p_swarm *swarm;
static p2pi_sim_run *run;
static p2p_node_config config;

/* The links, beyond those of the simulator. They keep the order of their messages, as TCP does. */
static struct {
    p2p_random random;
    double delay[SWARM_NODES_MAX][SWARM_NODES_MAX], last[SWARM_NODES_MAX][SWARM_NODES_MAX];
    double jitter, loss;         /* mean seconds; probability */
    double flaps_every, ends_at; /* the link from node 0 to its first neighbour is cut for a third of each period */
    size_t sent[SWARM_NODES_MAX][SWARM_NODES_MAX];
    double check_lost_at; /* 0: no message of a check was lost */
} net;

static double
uniform(void)
{
    double u;

    p2p_random_uniform(&net.random, 1, &u);
    return u;
}

static size_t
below(size_t count)
{
    return (size_t)(uniform() * (double)count);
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

static int
is_lost(uint32_t from, uint32_t to)
{
    if (now() > net.ends_at || machine(from)->node.round < 3)
        return 0;
    return uniform() < net.loss || (net.flaps_every > 0 && from == 0 && to == machine(0)->node.near.peers[0] &&
                                    fmod(now(), net.flaps_every) < net.flaps_every / 3);
}

static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    const double sent = p2pi_processor_time(p2pi_sim_processor(p2pi_sim_run_network(run), from), now());

    (void)user;
    net.sent[from][to]++;
    net.last[from][to] =
        fmax(net.last[from][to] + 1e-9, sent + net.delay[from][to] - net.jitter * log(1 - uniform()));
    *delay = net.last[from][to] - sent;
    if (!is_lost(from, to))
        return 1;
    if (carries(packet, P2PI_CHECK))
        net.check_lost_at = now();
    return 0;
}

static void
describe(size_t nodes, const char *const *keys)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
    swarm = swarm_of(nodes, keys);
    config = config_of(swarm, &out);
    memset(&net, 0, sizeof net);
    net.random = p2p_random_open(1, 0, 0, P2P_STREAM_CHANNEL);
}

static void
start(p2pi_problem_of *problem_of)
{
    ck_ok(p2pi_sim_run_new(&run, &config, &even, problem_of, NULL));
    p2pi_sim_set_fate(p2pi_sim_run_network(run), fate, NULL);
}

static void
teardown(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

static void
run_until(double seconds)
{
    while (now() < seconds && p2pi_sim_run_step(run))
        continue;
    ck_with_log(&out, p2pi_sim_run_status(run) == P2P_OK, "%s", p2p_last_error());
}

/* All nodes have ended in this way, and none has missed another one. */
static void
expect_end(p2p_end end)
{
    for (size_t i = 0; i < p2p_swarm_size(swarm); i++)
        ck_with_log(&out, out.end[i] == end && out.failed[i] == 0,
                    "node %zu has ended by %d in round %u, and missed %#x", i, (int)out.end[i], out.round[i],
                    out.failed[i]);
}

static void
expect_optimum(double distance)
{
    for (size_t i = 0; i < p2p_swarm_size(swarm); i++)
        ck_assert_double_lt(distance_of(&out, i, p2p_swarm_size(swarm), NULL), distance);
}

/* ---- problems: f_i(x) = sum_k a_ik (x_k - c_ik)^2 / 2 */

static struct {
    double a[SWARM_NODES_MAX][SWARM_DIM], c[SWARM_NODES_MAX][SWARM_DIM];
    int hides; /* 1: the nodes do not know mu; 2: nor L */
} quadratic;

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    (void)samples, (void)count;
    for (size_t k = 0; k < SWARM_DIM; k++)
        p2p_vec_set(g, k, quadratic.a[(size_t)user][k] * (p2p_vec_get(x, k) - quadratic.c[(size_t)user][k]));
    return P2P_OK;
}

static p2p_status
drawn_problem(void *user, size_t rank, p2p_problem **problem)
{
    static const p2p_layer layer = { .name = "x", .rows = SWARM_DIM, .cols = 1, .offset = 0, .flags = 0 };
    p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient, .strong_convexity = INFINITY
    };

    (void)user;
    for (size_t k = 0; k < SWARM_DIM; k++) {
        table.smoothness = fmax(table.smoothness, quadratic.a[rank][k]);
        table.strong_convexity = fmin(table.strong_convexity, quadratic.a[rank][k]);
    }
    table.strong_convexity *= quadratic.hides < 1;
    table.smoothness *= quadratic.hides < 2;
    return p2p_problem_new_custom(problem, &table, (void *)rank, P2P_F64);
}

/* The mean of the f_i at the result of a node, minus its minimum. */
static double
suboptimality(size_t rank, size_t nodes)
{
    double sum = 0;

    for (size_t k = 0; k < SWARM_DIM; k++) {
        double a = 0, ac = 0;

        for (size_t i = 0; i < nodes; i++) {
            a += quadratic.a[i][k];
            ac += quadratic.a[i][k] * quadratic.c[i][k];
        }
        sum += a / (double)nodes / 2 * pow(out.x[rank][k] - ac / a, 2);
    }
    return sum;
}

/* L / mu is about twice the condition. */
static void
draw_problem(double condition, int hides)
{
    quadratic.hides = hides;
    for (size_t i = 0; i < SWARM_NODES_MAX; i++)
        for (size_t k = 0; k < SWARM_DIM; k++) {
            quadratic.a[i][k] = (1 + uniform()) / pow(condition, (double)k / (SWARM_DIM - 1));
            quadratic.c[i][k] = 10 * uniform() - 3;
        }
}

/* ---- without late neighbours */

static const char *const variants[][4] = {
    { "method=cold", "problem=quadratic:dim=40" },
    { "method=cold", "problem=quadratic:dim=40", "compressor=randk:k=20", "dtype=f32" },
    { "method=cold", "problem=quadratic:dim=40", "compressor=identity" },
    { "method=cold:schedule=inv,slope=0.1", "problem=logistic", "data=sample:heart", "batch=4" },
    { "method=dyna-cold", "problem=quadratic:dim=40" },
    { "method=acold:prox=l1:lambda=0.1", "problem=quadratic:dim=40" },
    { "method=acold", "problem=quadratic:dim=5000", "rounds=8" },
    { "method=acold:mu=0", "problem=quadratic:dim=40" },
    { "method=cold", "problem=mlp:hidden=4", "data=sample:heart", "chunk-size=8" },
};

/* Jitter makes the messages arrive in any order. `auto` must not expire if all links are even. */
START_TEST(the_iterates_are_those_of_waiting)
{
    const char *const *v = variants[_i];
    static outcome waiting;

    for (int k = 0; k < 3; k++) {
        describe(6, KEYS(((const char *[]){ "straggler-timeout=none", "straggler-timeout=1h",
                                            "straggler-timeout=auto" })[k],
                         "topology=grid", "rounds=100", v[0], v[1], v[2], v[3]));
        net.jitter = k == 1 ? 0.02 : 0;
        start(NULL);
        run_until(INFINITY);
        if (k == 0)
            waiting = out;
        ck_assert_mem_eq(out.x, waiting.x, sizeof out.x);
        ck_assert_mem_eq(out.round, waiting.round, sizeof out.round);
        ck_assert_mem_eq(out.end, waiting.end, sizeof out.end);
    }
}
END_TEST

/* ---- a slow node or link */

static const char *const methods[] = { "method=cold", "method=dyna-cold", "method=acold" };

static double
seconds_with_a_slow_part(const char *straggler_timeout, size_t method, int link, int hides)
{
    describe(16, KEYS(straggler_timeout, methods[method], "topology=ring", "tolerance=1e-8", "rounds=10000",
                      "standby=no"));
    draw_problem(30, hides);
    start(drawn_problem);
    if (link)
        net.delay[0][1] = net.delay[1][0] = 0.1;
    else
        slow_down_node(run, 4, 20);
    run_until(INFINITY);
    expect_end(P2P_END_TOLERANCE);
    ck_assert_double_le(suboptimality(0, 16), 1e-8);
    ck_assert(spread_of(&out, 16) == 0);
    return now();
}

/*
 * If L is unknown, a slow node must still compute its own estimate and probes, which no timeout can skip. Bit 0 of _i
 * selects a slow link, and bit 1 hides L. The required shares of the time without a timeout are empirical: dyna-cold
 * needs 0.31 to 0.54, depending on which node is slow.
 */
START_TEST(a_slow_node_or_link_does_not_set_the_pace)
{
    const size_t method = (size_t)_i / 4;
    const double waiting = seconds_with_a_slow_part("straggler-timeout=none", method, _i & 1, _i & 2);
    const double share = (const double[]){ 0.6, 0.5, 0.75, 0.5 }[_i & 3];

    ck_assert_double_lt(seconds_with_a_slow_part("straggler-timeout=auto", method, _i & 1, _i & 2), share * waiting);
}
END_TEST

START_TEST(a_game_with_a_given_step_size_needs_no_common_rounds)
{
    describe(6, KEYS("straggler-timeout=auto", "method=cold-vi:step=0.02,restart=0", "problem=quadratic-game",
                     "tolerance=1e-8", "rounds=20000"));
    start(NULL);
    slow_down_node(run, 2, 20);
    run_until(INFINITY);
    expect_end(P2P_END_TOLERANCE);
}
END_TEST

/*
 * The node is silent for less than the timeout. Its neighbours send it one vector, and then only heartbeats. The 2.9
 * s allow 290 rounds at full speed. Each of the 6 nodes still makes all 700 / 10 reports.
 */
START_TEST(a_stalled_node_gets_no_backlog)
{
    size_t sent;
    uint32_t round;

    describe(6, KEYS("straggler-timeout=auto", "rounds=700", "report-every=10"));
    start(quadratic_of);
    run_until(1);
    p2pi_sim_freeze(p2pi_sim_run_network(run), 3, 4);
    sent = net.sent[2][3];
    round = machine(2)->node.round;
    run_until(3.9);
    ck_assert_uint_gt(machine(2)->node.round, round + 250);
    ck_assert_uint_le(net.sent[2][3], sent + 5);
    run_until(INFINITY);
    expect_end(P2P_END_ROUNDS);
    expect_optimum(1e-9);
    ck_assert_uint_eq(out.reports, 6 * 70);
}
END_TEST

/* Node 3 is frozen from 1 s to 4 s, which is three timeouts. */
START_TEST(a_silent_neighbour_still_times_out)
{
    describe(6, KEYS("straggler-timeout=auto", "rounds=1000", "round-timeout=1", "max-round-timeout=1"));
    start(quadratic_of);
    run_until(1);
    p2pi_sim_freeze(p2pi_sim_run_network(run), 3, 4);
    run_until(3.9);
    ck_log(&out, "node 3 is absent from round");
    run_until(INFINITY);
    ck_log(&out, "node 3 is back");
    expect_optimum(1e-9);
}
END_TEST

/* A round trip takes longer than the timeout. The heartbeats show that both ends are running. */
START_TEST(a_late_neighbour_is_not_silent)
{
    describe(6, KEYS("straggler-timeout=auto", "rounds=2000", "round-timeout=1", "max-round-timeout=1"));
    start(quadratic_of);
    for (double t = 1; t < 10; t++) {
        run_until(t);
        net.delay[0][1] = net.delay[1][0] = t / 4;
    }
    run_until(INFINITY);
    expect_end(P2P_END_ROUNDS);
}
END_TEST

#define HEART "data=sample:heart", "shard=by-label", "problem=logistic:lambda=0.1"

/* Returns the mean squared distance of a node from the optimum, in the second half of the run. */
static double
floor_with_minibatches(const char *straggler_timeout)
{
    enum { ROUNDS = 3000 };
    double optimum[SWARM_DIM], squares = 0;

    describe(4, KEYS("method=acold", HEART, "rounds=200"));
    start(NULL);
    run_until(INFINITY);
    memcpy(optimum, out.x[0], sizeof optimum);
    describe(4, KEYS(straggler_timeout, "method=cold:step=0.1", HEART, "batch=4", "rounds=3001"));
    start(NULL);
    slow_down_node(run, 0, 10);
    for (uint32_t round = ROUNDS / 2; round < ROUNDS; round++) {
        while (machine(2)->node.round < round)
            p2pi_sim_run_step(run);
        for (size_t k = 0; k < SWARM_DIM; k++)
            squares += pow(p2p_vec_get(p2pi_machine_solution(machine(2)), k) - optimum[k], 2);
    }
    return squares / (ROUNDS / 2.0);
}

/*
 * The shards differ, so a slow node that lost weight would move the result. The factor 2 is an empirical margin for
 * the noise.
 */
START_TEST(minibatches_reach_about_the_same_floor)
{
    const double waiting = floor_with_minibatches("straggler-timeout=none");

    ck_assert_double_gt(waiting, 0);
    ck_assert_double_lt(floor_with_minibatches("straggler-timeout=auto"), 2 * waiting);
}
END_TEST

/* ---- requests, checkpoints and the end */

static void
start_with_a_slow_node(void)
{
    start(quadratic_of);
    slow_down_node(run, 2, 30);
    net.delay[4][5] = 0.1;
}

START_TEST(all_nodes_end_after_the_last_round)
{
    describe(6, KEYS("straggler-timeout=auto", "rounds=100"));
    start_with_a_slow_node();
    net.jitter = 0.002 * _i;
    run_until(INFINITY);
    expect_end(P2P_END_ROUNDS);
    for (size_t i = 0; i < 6; i++)
        ck_assert_uint_eq(out.round[i], 100);
    ck_with_log(&out, strstr(out.log, "is gone") == NULL, "%s", "a regular end is logged as a failure");
}
END_TEST

/* The node has a late neighbour when its gradient begins to take longer than the timeout and the rest of the run. */
START_TEST(a_neighbour_that_has_finished_does_not_time_out)
{
    describe(6, KEYS("straggler-timeout=auto", "rounds=100", "round-timeout=1", "max-round-timeout=1"));
    start(quadratic_of);
    net.delay[3][2] = 0.1;
    while (machine(2)->node.round < 20 || !p2pi_inbox_is_straggler(machine(2)->inbox, 1))
        ck_assert(p2pi_sim_run_step(run));
    slow_down_node(run, 2, 1000);
    run_until(INFINITY);
    expect_end(P2P_END_ROUNDS);
    ck_with_log(&out, strstr(out.log, "is gone") == NULL, "%s", "a regular end is logged as a failure");
}
END_TEST

START_TEST(a_request_stops_all_nodes)
{
    describe(6, KEYS("straggler-timeout=auto", "rounds=1000000"));
    start_with_a_slow_node();
    run_until(2);
    p2pi_machine_stop(machine((size_t)_i), now());
    run_until(4);
    expect_end(P2P_END_STOPPED);
}
END_TEST

/* The checkpoints are written while exchanges are open, and far from the optimum. */
START_TEST(a_swarm_resumes_from_its_checkpoints)
{
    enter_folder();
    for (int resumes = 0; resumes < 2; resumes++) {
        describe(6, KEYS("straggler-timeout=auto", methods[_i], "rounds=10000", "tolerance=1e-14"));
        config.checkpoint = ".";
        config.checkpoint_every = 10;
        config.resume = resumes;
        start_with_a_slow_node();
        while (!resumes && machine(2)->node.round < 15)
            p2pi_sim_run_step(run);
        for (size_t i = 0; !resumes && i < 6; i++)
            p2pi_sim_run_kill(run, i);
    }
    run_until(INFINITY);
    leave_folder();
    ck_log(&out, "resuming from round");
    expect_end(P2P_END_TOLERANCE);
    expect_optimum(1e-6);
}
END_TEST

START_TEST(settings_that_need_common_rounds_are_refused)
{
    static const char *const refused[][3] = { { "the method", "method=choco" },
                                              { "the method", "method=gd", "topology=star" },
                                              { "robust aggregator", "aggregator=trimmed-mean:f=1",
                                                "topology=complete" },
                                              { "restart", "method=cold-vi:restart=100" } };

    describe(4, KEYS("straggler-timeout=10ms", "method=cold", refused[_i][1], refused[_i][2]));
    ck_fails(p2pi_sim_run_new(&run, &config, &even, quadratic_of, NULL), P2P_ENOTSUP, refused[_i][0]);
    ck_assert_msg(strstr(p2p_last_error(), "straggler-timeout") != NULL, "%s", p2p_last_error());
}
END_TEST

/* ---- random settings */

static const char *const graphs[] = { "topology=ring", "topology=path",    "topology=star",       "topology=complete",
                                      "topology=grid", "topology=barbell", "topology=exponential" };
static const char *const codes[][2] = {
    { "method=cold", "compressor=qinf:bits=4" },  { "method=cold", "compressor=topk:k=3" },
    { "method=cold", "compressor=qinf:bits=2" },  { "method=dyna-cold", "compressor=binary" },
    { "method=acold", "compressor=qinf:bits=4" }, { "method=acold", "compressor=identity" }
};
static const char *const straggler_timeouts[] = { "straggler-timeout=auto", "straggler-timeout=auto",
                                                  "straggler-timeout=0", "straggler-timeout=30ms" };
static const char *const known_constants[] = { "L,mu", "L", "none" };
enum { SLOW_NODE, SLOW_LINK, ALL_SPEEDS, JITTER, STALLS, LOSS, FLAPS, CRASHES, FAULTS };
static const char *const fault_names[] = { "slow-node", "slow-link", "all-speeds", "jitter",
                                           "stalls",    "loss",      "flaps",      "crashes" };

static void
begin_fault(size_t fault, size_t nodes)
{
    const size_t i = below(nodes), j = machine(i)->node.near.peers[below(machine(i)->node.near.degree)];
    const double factor = 3 * pow(10, uniform());

    if (fault == SLOW_NODE)
        slow_down_node(run, i, 2 * factor);
    if (fault == SLOW_LINK)
        net.delay[i][j] = net.delay[j][i] = 0.01 * factor;
    for (size_t k = 0; fault == ALL_SPEEDS && k < nodes; k++)
        slow_down_node(run, k, pow(10, uniform()));
    net.jitter += fault == JITTER ? 0.001 * factor : 0;
    net.loss += fault == LOSS ? 0.0003 * factor : 0;
    net.flaps_every += fault == FLAPS ? factor / 5 : 0;
}

/* Once a second. A crashed node returns without its state. */
static void
disturb(size_t fault, size_t nodes)
{
    const size_t i = below(nodes);
    const double u = uniform();

    if (fault == STALLS)
        p2pi_sim_freeze(p2pi_sim_run_network(run), (uint32_t)i, now() + u);
    if (fault == CRASHES && u < 0.5 && out.ended == 0 && machine(i)->node.graph.down == 0 &&
        machine(i)->node.round > 10) {
        p2pi_sim_run_kill(run, i);
        run_until(now() + u);
        if (out.ended == 0)
            ck_ok(p2pi_sim_run_revive(run, i));
    }
}

/* Returns the seconds of the run. `name` gets its description. */
static double
run_setting(uint64_t seed, int waits, char name[200])
{
    p2p_random random = p2p_random_open(seed, 0, 0, P2P_STREAM_CHANNEL);
    uint32_t words[6];
    size_t nodes, faults[2];
    double condition;

    p2p_random_words(&random, COUNT(words), words);
    nodes = 6 + 2 * (words[0] % 4);
    faults[0] = words[4] % FAULTS;
    faults[1] = words[5] % 2 ? faults[0] : words[5] / 2 % FAULTS;
    describe(nodes, KEYS(graphs[words[1] % COUNT(graphs)], codes[words[2] % COUNT(codes)][0],
                         codes[words[2] % COUNT(codes)][1],
                         waits ? "straggler-timeout=none" : straggler_timeouts[words[3] % COUNT(straggler_timeouts)],
                         "tolerance=1e-8", "rounds=50000", "round-timeout=2", "return-timeout=1h"));
    net.random = random;
    net.ends_at = 10;
    condition = pow(10, 2 * uniform());
    draw_problem(condition, (int)(seed % 3));
    snprintf(name, 200, "%d %zu %s %s %s %s %.0f %s %s+%s", (int)seed, nodes, p2p_swarm_get(swarm, "topology"),
             p2p_swarm_get(swarm, "method"), p2p_swarm_get(swarm, "compressor"),
             p2p_swarm_get(swarm, "straggler-timeout"), condition, known_constants[quadratic.hides],
             fault_names[faults[0]], fault_names[faults[1]]);
    start(drawn_problem);
    for (int k = 0; k < 1 + (faults[1] != faults[0]); k++)
        begin_fault(faults[k], nodes);
    for (double t = 1; t < net.ends_at; t++) {
        run_until(t);
        disturb(faults[(int)t % 2], nodes);
    }
    run_until(INFINITY);
    return now();
}

/*
 * _i seeds the graph, method, problem and one or two kinds of fault. Each result is compared with the true optimum.
 */
START_TEST(random_settings_reach_their_tolerance)
{
    char name[200];
    const double waiting = getenv("STRAGGLER_SETTINGS") != NULL ? run_setting((uint64_t)_i, 1, name) : NAN;
    const double seconds = run_setting((uint64_t)_i, 0, name);

    if (!isnan(waiting))
        printf("setting %s %.1f %.1f\n", name, waiting, seconds);
    for (size_t i = 0; i < p2p_swarm_size(swarm); i++) {
        if (machine(i) == NULL)
            continue; /* it has crashed after its part in the last check */
        if (out.end[i] == P2P_END_STOPPED && net.check_lost_at > 0 && net.check_lost_at > seconds - 1)
            continue; /* the others have ended, and their result was lost on its way to this node */
        ck_with_log(&out, out.end[i] == P2P_END_TOLERANCE, "%s: node %zu has ended by %d in round %u", name, i,
                    (int)out.end[i], out.round[i]);
        ck_assert_msg(suboptimality(i, p2p_swarm_size(swarm)) <= 1e-8, "%s: node %zu is not at its tolerance", name,
                      i);
    }
    ck_with_log(&out, strstr(out.log, "bad message") == NULL, "%s: an honest node is blamed", name);
}
END_TEST

Suite *
stragglers_suite(void)
{
    const char *settings = getenv("STRAGGLER_SETTINGS"), *first = getenv("STRAGGLER_FIRST");
    const int from = first != NULL ? atoi(first) : 0;
    Suite *suite = suite_create("stragglers");
    TCase *tc = tcase_create("stragglers"), *drawn = tcase_create("settings");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, NULL, teardown);
    tcase_add_loop_test(tc, the_iterates_are_those_of_waiting, 0, COUNT(variants));
    tcase_add_loop_test(tc, a_slow_node_or_link_does_not_set_the_pace, 0, 4 * COUNT(methods));
    tcase_add_test(tc, a_game_with_a_given_step_size_needs_no_common_rounds);
    tcase_add_test(tc, a_stalled_node_gets_no_backlog);
    tcase_add_test(tc, a_silent_neighbour_still_times_out);
    tcase_add_test(tc, a_late_neighbour_is_not_silent);
    tcase_add_test(tc, minibatches_reach_about_the_same_floor);
    tcase_add_loop_test(tc, all_nodes_end_after_the_last_round, 0, 4);
    tcase_add_test(tc, a_neighbour_that_has_finished_does_not_time_out);
    tcase_add_loop_test(tc, a_request_stops_all_nodes, 0, 6);
    tcase_add_loop_test(tc, a_swarm_resumes_from_its_checkpoints, 0, COUNT(methods));
    tcase_add_loop_test(tc, settings_that_need_common_rounds_are_refused, 0, 4);
    suite_add_tcase(suite, tc);
    tcase_set_timeout(drawn, 300);
    tcase_add_checked_fixture(drawn, NULL, teardown);
    tcase_add_loop_test(drawn, random_settings_reach_their_tolerance, from,
                        from + (settings != NULL ? atoi(settings) : 24));
    if (settings == NULL) /* nodes in different rounds restore edges, and wait for each other in a circle */
        tcase_add_loop_test(drawn, random_settings_reach_their_tolerance, 124, 125);
    suite_add_tcase(suite, drawn);
    return suite;
}
