/*
 * Runs that are bound by their gradients, on the virtual clock. All nodes compute the probes of a check at the same
 * time (check_gradients.c), so such a run takes about as long as the gradients of one node.
 */
#include "swarms.h"

#include <math.h>
#include <p2popt/random.h>
#include <string.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define COUNT(array) (sizeof(array) / sizeof *(array))

/* The Hessian or Jacobian of this many variables takes more gradients than the rounds between two checks. */
enum { NODES = 8, DIM = 40 };
typedef enum { MINIMISATION, VI, SGD, CLASSES } problem_class;

typedef struct {
    double m[DIM][DIM], q[DIM];
    p2p_random random;
    size_t calls;
} site;

static site sites[NODES];
static problem_class current;
static outcome out;

/* The minimisation has the objective |M x - q|^2 / 2, to whose gradient SGD adds noise. The VI is (M - M' + I/10) x + q. */
static p2p_status
evaluate(void *user, p2p_view at, const size_t *rows, size_t count, p2p_vec result)
{
    const double *x = at.data;
    double *g = result.data;
    site *s = user;

    (void)rows, (void)count;
    s->calls++;
    p2p_vec_zero(result);
    if (current == SGD)
        p2p_random_uniform(&s->random, DIM, g);
    for (size_t i = 0; i < DIM; i++) {
        double residual = -s->q[i];

        for (size_t k = 0; k < DIM; k++)
            residual += s->m[i][k] * x[k];
        for (size_t k = 0; k < DIM; k++)
            g[k] += current == VI ? (s->m[k][i] - s->m[i][k]) * x[i] : s->m[i][k] * residual;
        g[i] += current == VI ? x[i] / 10 + s->q[i] : 0;
    }
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **problem)
{
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .kind = current == VI ? P2P_VARIATIONAL_INEQUALITY : P2P_MINIMISATION,
                                           .gradient = evaluate };
    site *s = &sites[rank];

    (void)user;
    *s = (site){ .random = p2p_random_open(1, (uint32_t)rank, 0, P2P_STREAM_CHANNEL) };
    p2p_random_uniform(&s->random, DIM, s->q);
    for (size_t i = 0; i < DIM; i++) {
        p2p_random_uniform(&s->random, DIM, s->m[i]);
        for (size_t k = 0; k < DIM; k++)
            s->m[i][k] -= 0.4;
    }
    return p2p_problem_new_custom(problem, &table, s, P2P_F64);
}

typedef struct {
    double duration; /* from the start of the nodes to their end, in gradients */
    double calls;    /* of the busiest node */
} run_cost;

/* All nodes must finish, and none may time out. */
static run_cost
measure_with(int kind, p2p_sim_links links, const char *const *keys)
{
    p2p_swarm *swarm = swarm_of(NODES, keys);
    const p2p_node_config config = config_of(swarm, &out);
    run_cost cost = { 0 };
    p2pi_sim_run *run;

    current = (problem_class)kind;
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
    while (p2pi_sim_run_step(run))
        continue;
    ck_ok(p2pi_sim_run_status(run));
    cost.duration = p2pi_sim_now(p2pi_sim_run_network(run)) / links.compute;
    for (size_t i = 0; i < NODES; i++) {
        ck_with_log(&out, out.end[i] == (current == SGD ? P2P_END_ROUNDS : P2P_END_TOLERANCE) && out.failed[i] == 0,
                    "node %zu has ended by %d, and missed %#x", i, (int)out.end[i], out.failed[i]);
        cost.calls = fmax(cost.calls, (double)sites[i].calls);
    }
    ck_with_log(&out, strstr(out.log, "is absent") == NULL, "%s", "an edge has failed");
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
    return cost;
}

/* A gradient takes `compute` seconds, and a link a hundredth of that. */
static run_cost
measure(int kind, double compute, const char *const *keys)
{
    const p2p_sim_links links = { .size = sizeof links, .latency = compute / 100, .compute = compute };

    return measure_with(kind, links, keys);
}

/* The trees have five, four and two levels. Some leaves of the hypercube's tree have deeper neighbours. */
static const char *const topologies[] = { "topology=ring", "topology=hypercube", "topology=star" };

static run_cost
measure_on(int test, double compute, const char *setting)
{
    static const char *const methods[CLASSES] = { [MINIMISATION] = "method=acold", [SGD] = "method=acold:local=1" };
    const int kind = test % CLASSES;

    return measure(kind, compute,
                   KEYS(topologies[test / CLASSES], setting, kind == SGD ? "rounds=10" : "rounds=3000",
                        "tolerance=auto", methods[kind]));
}

/*
 * The lower limit shows that the simulator charges for every gradient, including those of the start-up and the checks.
 * The upper one leaves a margin for probes of the step size, which nodes take in different rounds. If the levels took
 * turns, the ring would exceed a factor of 2. The short SGD run consists mainly of its final check.
 */
START_TEST(a_run_takes_as_long_as_the_gradients_of_one_node)
{
    const run_cost cost = measure_on(_i, 0.001, "straggler-timeout=none");

    ck_assert_double_ge(cost.duration, cost.calls);
    ck_assert_double_lt(cost.duration, 1.3 * cost.calls);
}
END_TEST

/*
 * No node is a straggler, so the timeout should hardly ever expire, even if it is much shorter than a gradient. The
 * margin of 10 % is empirical.
 */
START_TEST(a_straggler_timeout_does_not_slow_down_equal_nodes)
{
    const run_cost waiting = measure_on(_i / 2, 0.001, "straggler-timeout=none");
    const run_cost cost = measure_on(_i / 2, 0.001, _i % 2 ? "straggler-timeout=auto" : "straggler-timeout=100us");

    ck_assert_double_le(cost.calls, 1.1 * waiting.calls);
    ck_assert_double_le(cost.duration, 1.1 * waiting.duration);
}
END_TEST

/* One gradient fits into the timeout, but neither the search for a first step size nor a check does. */
START_TEST(a_series_of_gradients_is_no_failure)
{
    measure(_i, 0.25,
            KEYS("topology=ring", "rounds=3000", "tolerance=auto", "round-timeout=1", "max-round-timeout=1"));
}
END_TEST

/*
 * The probes of the slow node outlast the timeout, while the others continue without it. The packets that it sends
 * afterwards must not hold up those that its neighbours receive from each other meanwhile.
 */
START_TEST(a_busy_node_does_not_block_the_downlinks_of_its_neighbours)
{
    const p2p_sim_links links = { .size = sizeof links, .latency = 0.05, .line = 1e6, .compute = 0.01, .slow = 50 };

    measure_with(MINIMISATION, links,
                 KEYS("topology=hypercube", "rounds=3000", "tolerance=auto", "straggler-timeout=auto"));
}
END_TEST

Suite *
parallel_probes_suite(void)
{
    Suite *suite = suite_create("parallel_probes");
    TCase *tc = tcase_create("parallel_probes");

    tcase_set_timeout(tc, 60);
    tcase_add_loop_test(tc, a_run_takes_as_long_as_the_gradients_of_one_node, 0, CLASSES * COUNT(topologies));
    tcase_add_loop_test(tc, a_straggler_timeout_does_not_slow_down_equal_nodes, 0, 2 * CLASSES * 2);
    tcase_add_loop_test(tc, a_series_of_gradients_is_no_failure, MINIMISATION, SGD);
    tcase_add_test(tc, a_busy_node_does_not_block_the_downlinks_of_its_neighbours);
    suite_add_tcase(suite, tc);
    return suite;
}
