/*
 * tree-lbfgs and its route in simulated swarms: trips, failures, verdicts and wrong messages.
 *
 * A trip is one iteration: the gradients travel up a spanning tree and their sum comes back, one level per round.
 * With mu = 0.01, a tolerance t implies an error of at most sqrt(2 t / mu), which gives the limits 2e-7 for t = 1e-16
 * and 2e-5 for t = 1e-12.
 */
#include "swarms.h"

#include "core/node/protocol/components.h"

#include <math.h>
#include <p2popt.h>
#include <p2popt/internal/node_details.h>

#define KEYS(...) ((const char *const[]){ "method=tree-lbfgs", "compressor=auto", __VA_ARGS__, NULL })

/* The root of the first tree is node 0 on a ring, and node 3 on a path. */
enum { NODES = 7, LONG_DIM = 300 };

static outcome out;
static p2p_swarm *swarm;
static p2pi_sim_run *run;

static struct {
    p2p_dtype type;
    double unit;  /* of the gradients */
    double noise; /* of the gradients */
    int hides_mu, is_long;
    uint32_t cut[2];  /* the ends of an edge that loses all messages */
    uint32_t spoils;  /* a byte of each longer message of node 1 is changed with this mask */
    size_t gradients; /* of all nodes so far */
} scene;

/* ---- f_i(x) = sum_k a_ik (x_k - c_ik)^2 / 2, plus exp(x_k - c_ik), which overflows after a long step */

static double
curvature_of(size_t rank, size_t k)
{
    return 0.01 + 100.0 * (double)(1 + rank % 3) / (double)((1 + k) * (1 + k));
}

static double
slope_of(size_t rank, size_t k, double x)
{
    const double distance = x - 3 * sin((double)(1 + rank + 7 * k));

    return curvature_of(rank, k) * distance + exp(distance);
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    static unsigned calls;

    (void)idx, (void)count;
    scene.gradients++;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, scene.unit * slope_of((size_t)user, k, p2p_vec_get(x, k)) + scene.noise * sin(calls++));
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **problem)
{
    const p2p_layer layer = {
        .name = "x", .rows = scene.is_long ? LONG_DIM : SWARM_DIM, .cols = 1, .offset = 0, .flags = 0
    };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .strong_convexity = scene.hides_mu ? 0 : 0.01 * scene.unit };

    (void)user;
    return p2p_problem_new_custom(problem, &table, (void *)rank, scene.type);
}

/* Returns entry k of the optimum of the first nodes, by bisection. */
static double
optimum_at(size_t nodes, size_t k)
{
    double low = -1000, high = 10;

    for (int i = 0; i < 100; i++) {
        const double middle = (low + high) / 2;
        double sum = 0;

        for (size_t rank = 0; rank < nodes; rank++)
            sum += slope_of(rank, k, middle);
        *(sum > 0 ? &high : &low) = middle;
    }
    return low;
}

/* ---- runs */

static int
fate_of(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user, (void)delay;
    if (from == 1 && scene.spoils != 0 && packet->len > 24 && packet->len < 60)
        packet->bytes[packet->len - 1 - scene.spoils % 12] ^= (uint8_t)scene.spoils;
    return !((from == scene.cut[0] && to == scene.cut[1]) || (from == scene.cut[1] && to == scene.cut[0]));
}

static void
set_scene(void)
{
    memset(&scene, 0, sizeof scene);
    scene.type = P2P_F64;
    scene.unit = 1;
}

static void
end(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

static void
begin(const char *const *keys)
{
    const p2p_sim_links links = { .size = sizeof links, .latency = 0.001 };
    p2p_node_config config;

    end();
    swarm = swarm_of(NODES, keys);
    ck_ok(p2p_swarm_set(swarm, "round-timeout", "0.02"));
    ck_ok(p2p_swarm_set(swarm, "dtype", p2p_dtype_name(scene.type)));
    config = config_of(swarm, &out);
    if (scene.is_long || scene.type != P2P_F64)
        config.on_report = NULL;
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
    p2pi_sim_set_fate(p2pi_sim_run_network(run), fate_of, NULL);
}

static p2pi_machine_state
look(size_t rank)
{
    return p2pi_machine_look(p2pi_sim_run_machine(run, rank));
}

static void
run_to(size_t rank, uint32_t round)
{
    while (look(rank).round < round)
        ck_with_log(&out, p2pi_sim_run_step(run), "no round %u", round);
}

static void
finish(void)
{
    while (p2pi_sim_run_step(run))
        continue;
}

static p2p_outcome
outcome_at(size_t rank)
{
    return p2pi_machine_verdict(p2pi_sim_run_machine(run, rank)).outcome;
}

static double
error_at(size_t rank, size_t nodes)
{
    const p2p_view x = p2pi_machine_solution(p2pi_sim_run_machine(run, rank));
    double error = 0;

    for (size_t k = 0; k < x.dim; k++)
        error = fmax(error, fabs(p2p_vec_get(x, k) - optimum_at(nodes, k)));
    return error;
}

static void
expect_optimum(size_t nodes, double error)
{
    finish();
    for (size_t rank = 0; rank < nodes; rank++) {
        ck_with_log(&out, outcome_at(rank) == (nodes < p2p_swarm_size(swarm) ? P2P_PARTIAL : P2P_CONVERGED),
                    "node %zu has not converged", rank);
        ck_with_log(&out, error_at(rank, nodes) < error, "node %zu has the error %g", rank, error_at(rank, nodes));
    }
}

/* ---- without failures */

/*
 * The radius is 3 on the path and the ring, and otherwise 1. The runs take about 20 trips, and the limit of 30 is
 * empirical.
 */
START_TEST(a_trip_takes_twice_the_radius)
{
    static const struct {
        const char *topology;
        uint32_t rounds;
    } cases[] = {
        { "topology=path", 6 }, { "topology=ring", 6 }, { "topology=star", 2 }, { "topology=complete", 2 }
    };

    scene.hides_mu = 1; /* so that the method has a verdict of its own */
    begin(KEYS(cases[_i].topology, "tolerance=auto", "rounds=1000"));
    expect_optimum(NODES, 2e-7);
    ck_assert_uint_eq(look(0).round % cases[_i].rounds, 0);
    ck_assert_uint_le(look(0).round, 30 * cases[_i].rounds);
}
END_TEST

/* The checks use the declared mu. On the complete graph, the hand-over and the first check take a few rounds. */
START_TEST(the_run_ends_soon_after_the_last_trip)
{
    uint32_t round = 1;

    scene.is_long = 1;
    begin(KEYS("tolerance=auto"));
    do
        run_to(0, ++round);
    while (p2pi_engine_conclusion(p2pi_sim_run_machine(run, 0)->engine).defers_checks);
    round = look(0).round;
    ck_assert_int_eq(p2pi_checker_verdict(p2pi_sim_run_machine(run, 0)->periodic_checks).found.measure,
                     P2P_MEASURE_NONE);
    while (p2pi_checker_verdict(p2pi_sim_run_machine(run, 0)->periodic_checks).found.measure == P2P_MEASURE_NONE)
        ck_assert(p2pi_sim_run_step(run));
    ck_assert_uint_le(look(0).round, round + 8);
}
END_TEST

/* mu is unknown, and the objective is scaled by 1e-9 or 1e9. The limit on the error is loose enough for floats. */
START_TEST(it_needs_no_constant_and_no_unit)
{
    scene.hides_mu = 1;
    scene.type = _i % 2 ? P2P_F32 : P2P_F64;
    scene.unit = _i / 2 ? 1e9 : 1e-9;
    begin(KEYS("topology=ring", "tolerance=auto", "rounds=1000"));
    expect_optimum(NODES, 1e-2);
}
END_TEST

static p2p_status
count_bytes(void *user, const char *name, void *data, size_t bytes)
{
    (void)name, (void)data;
    *(size_t *)user += bytes;
    return P2P_OK;
}

/* Apart from its budget, the method needs about 60 vectors. */
START_TEST(a_budget_limits_the_memory)
{
    static const size_t budgets[] = { 0, 100000 };
    size_t bytes = 0;
    char method[64];

    snprintf(method, sizeof method, "method=tree-lbfgs:memory=%zu", budgets[_i]);
    scene.is_long = 1;
    begin(KEYS(method, "topology=star", "tolerance=1e-12", "rounds=5000"));
    run_to(1, 1);
    ck_ok(p2pi_engine_memory(p2pi_sim_run_machine(run, 1)->engine, count_bytes, &bytes));
    ck_assert_uint_le(bytes, budgets[_i] + 64 * LONG_DIM * sizeof(double));
    expect_optimum(NODES, 2e-5);
}
END_TEST

/* Noisy gradients defeat a quasi-Newton method, and the log says why. */
START_TEST(noisy_gradients_give_no_success)
{
    scene.noise = 1;
    begin(KEYS("topology=star", "tolerance=1e-12", "rounds=2000"));
    finish();
    ck_log(&out, "two gradients at the same point differ");
    ck_assert_int_eq(outcome_at(0), P2P_NOT_CONVERGED);
}
END_TEST

/* ---- sums of powers with the minimum 0. Source: More, Garbow, Hillstrom, ACM TOMS 7(1), 1981 */

enum { TERM_NODES = 4, VARDIM = 200 };

static int is_on_walk; /* the walk test is meant to go far */

/* Each node has one term of Powell's singular function, so it is flat in three directions. */
static p2p_status
powell(void *farthest, size_t rank, const double *x, double *g)
{
    static const double rows[4][4] = { { 1, 10, 0, 0 }, { 0, 0, 1, -1 }, { 0, 1, -2, 0 }, { 1, 0, 0, -1 } };
    static const double factors[] = { 2, 10, 4, 40 };
    double sum = 0;

    for (size_t k = 0; k < 4; k++) {
        sum += rows[rank][k] * x[k];
        if (!is_on_walk)
            *(double *)farthest = fmax(*(double *)farthest, fabs(x[k]));
    }
    for (size_t k = 0; k < 4; k++)
        g[k] = factors[rank] * pow(sum, rank < 2 ? 1 : 3) * rows[rank][k];
    return P2P_OK;
}

static p2p_status
vardim(void *user, size_t rank, const double *x, double *g)
{
    double sum = 0;

    (void)user;
    for (size_t k = 0; k < VARDIM; k++)
        sum += (double)(k + 1) * (x[k] - 1);
    const double slopes[TERM_NODES] = { 2 * sum, 4 * sum * sum * sum };

    for (size_t k = 0; k < VARDIM; k++)
        g[k] = slopes[rank] * (double)(k + 1) + (k % TERM_NODES == rank ? 2 * (x[k] - 1) : 0);
    return P2P_OK;
}

static void
expect_minimum(p2p_solve_config problem, double *x, double entry)
{
    p2p_verdict verdict = { .size = sizeof verdict };

    problem.size = sizeof problem;
    problem.settings = "method=tree-lbfgs rounds=2000";
    ck_ok(p2p_solve_in_process_detailed(&problem, &(p2p_solve_details){ .is_on_walk = &is_on_walk }, TERM_NODES, x,
                                        &verdict));
    for (size_t k = 0; k < problem.dim; k++)
        ck_assert_double_eq_tol(x[k], entry, 1e-4);
}

/* A node finds no curvature in its flat directions, but must not probe far beyond the largest initial entry, 3. */
START_TEST(probes_stay_near_the_point)
{
    double x[] = { 3, -1, 0, 1 }, farthest = 0;

    expect_minimum((p2p_solve_config){ .dim = 4, .gradient = powell, .user = &farthest }, x, 0);
    ck_assert_double_lt(farthest, 20);
}
END_TEST

/*
 * The "variably dimensioned" function has gradients above 1e15 at its standard initial point, and its minimum at 1.
 */
START_TEST(a_steep_start_does_not_throw_the_point_away)
{
    double x[VARDIM];

    for (size_t k = 0; k < VARDIM; k++)
        x[k] = 1 - (double)(k + 1) / VARDIM;
    expect_minimum((p2p_solve_config){ .dim = VARDIM, .gradient = vardim }, x, 1);
}
END_TEST

/* ---- failures, in each round of a trip */

/* The edge 0-1 is cut in round _i of the third trip, and repaired in round 40. */
START_TEST(an_edge_fails_and_returns)
{
    begin(KEYS("topology=ring", "tolerance=1e-16", "rounds=5000", "return-timeout=10"));
    run_to(3, 12 + (uint32_t)_i);
    scene.cut[1] = 1;
    run_to(3, 40);
    scene.cut[1] = 0;
    expect_optimum(NODES, 2e-7);
    ck_log(&out, "is absent");
}
END_TEST

/*
 * Without the edge 0-1, node 4 is the centre. A first trip without a sketch has one gradient at each node. Over the
 * next ten trips of 6 rounds, the error must stay within an order of magnitude of its value before the cut, and end
 * lower.
 */
START_TEST(a_new_tree_keeps_the_point_and_the_curvature)
{
    size_t gradients;
    double error;

    scene.is_long = 1;
    begin(KEYS("topology=ring", "tolerance=0", "rounds=5000"));
    run_to(0, 1);
    for (uint32_t round = 6; (error = error_at(0, NODES)) > 1e-6; round += 6)
        run_to(0, round);
    scene.cut[1] = 1;
    run_to(0, look(0).round + 8);
    gradients = scene.gradients;
    while (scene.gradients == gradients)
        run_to(0, look(0).round + 1);
    run_to(0, look(0).round + 4);
    ck_assert_uint_eq(scene.gradients - gradients, NODES);
    for (int i = 0; i < 10; i++) {
        ck_assert_double_le(error_at(0, NODES), 10 * error);
        run_to(0, look(0).round + 6);
    }
    ck_assert_double_lt(error_at(0, NODES), error);
    ck_with_log(&out, strstr(out.log, "acold") == NULL, "%s", "one failure is no reason for a hand-over");
}
END_TEST

/* The edge 0-1 is cut at half-time. The run must reach the same accuracy, and takes 1.8 times as many rounds. */
START_TEST(a_new_tree_keeps_the_goal_of_precision)
{
    const char *const *keys = KEYS("topology=ring", "tolerance=auto", "rounds=5000", "return-timeout=10");
    uint32_t undisturbed;

    begin(keys);
    finish();
    undisturbed = look(0).round;
    begin(keys);
    run_to(3, undisturbed / 2);
    scene.cut[1] = 1;
    expect_optimum(NODES, 2e-7);
    /* The bound stalls at its rounding errors. If these lower it once more, the run needs two further checks. */
    ck_assert_uint_le(look(0).round, 3 * undisturbed);
}
END_TEST

/* Node 0 is the root. */
START_TEST(a_node_fails_and_returns)
{
    const size_t victim = _i % 2 ? 0 : 2;

    begin(KEYS("topology=ring", "tolerance=1e-16", "rounds=5000", "return-timeout=10"));
    run_to(4, 12 + (uint32_t)_i / 2);
    p2pi_sim_run_kill(run, victim);
    run_to(4, 60);
    ck_ok(p2pi_sim_run_revive(run, victim));
    expect_optimum(NODES, 2e-7);
}
END_TEST

/* Without any setting, the others wait through an absence of 2 s, in which they could finish many times. */
START_TEST(the_others_wait_for_a_failed_node)
{
    const size_t victim = _i % 2 ? 0 : 2;

    begin(KEYS("tolerance=auto"));
    run_to(4, 6 + (uint32_t)_i / 2);
    p2pi_sim_run_kill(run, victim);
    while (p2pi_sim_now(p2pi_sim_run_network(run)) < 2)
        ck_with_log(&out, p2pi_sim_run_step(run), "%s", "the others have ended");
    ck_ok(p2pi_sim_run_revive(run, victim));
    expect_optimum(NODES, 2e-7);
}
END_TEST

START_TEST(the_rest_finds_its_own_optimum)
{
    begin(KEYS("topology=ring", "tolerance=1e-16", "rounds=5000"));
    run_to(0, 20);
    p2pi_sim_run_kill(run, NODES - 1);
    expect_optimum(NODES - 1, 2e-7);
}
END_TEST

/*
 * Node 0 is cut off in each of the last rounds. Any node that still claims convergence for all sites must be right.
 */
START_TEST(a_cut_in_the_last_trip_gives_no_wrong_verdict)
{
    const char *const *keys = KEYS("topology=path", "tolerance=1e-16", "rounds=2000", "return-timeout=10");
    uint32_t last;

    begin(keys);
    finish();
    last = look(0).round;
    begin(keys);
    run_to(1, last - 1 - (uint32_t)_i);
    scene.cut[1] = 1;
    finish();
    for (size_t rank = 0; rank < NODES; rank++)
        if (outcome_at(rank) == P2P_CONVERGED && out.failed[rank] == 0)
            ck_with_log(&out, error_at(rank, NODES) < 2e-7, "node %zu has the error %g", rank, error_at(rank, NODES));
}
END_TEST

/* A member is trusted with the result, but its bytes must not harm the process. */
START_TEST(spoiled_messages_end_no_other_node)
{
    begin(KEYS("topology=ring", "tolerance=0", "rounds=150"));
    run_to(4, 1);
    scene.spoils = 1 + 21 * (uint32_t)_i;
    finish();
    ck_with_log(&out, look(4).end == P2P_END_ROUNDS, "node 4 has ended with \"%s\"", look(4).message);
}
END_TEST

Suite *
tree_suite(void)
{
    Suite *suite = suite_create("tree");
    TCase *tc = tcase_create("tree");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, set_scene, end);
    tcase_add_loop_test(tc, a_trip_takes_twice_the_radius, 0, 4);
    tcase_add_test(tc, the_run_ends_soon_after_the_last_trip);
    tcase_add_loop_test(tc, it_needs_no_constant_and_no_unit, 0, 4);
    tcase_add_loop_test(tc, a_budget_limits_the_memory, 0, 2);
    tcase_add_test(tc, noisy_gradients_give_no_success);
    tcase_add_test(tc, probes_stay_near_the_point);
    tcase_add_test(tc, a_steep_start_does_not_throw_the_point_away);
    tcase_add_loop_test(tc, an_edge_fails_and_returns, 0, 6);
    tcase_add_test(tc, a_new_tree_keeps_the_point_and_the_curvature);
    tcase_add_test(tc, a_new_tree_keeps_the_goal_of_precision);
    tcase_add_loop_test(tc, a_node_fails_and_returns, 0, 12);
    tcase_add_loop_test(tc, the_others_wait_for_a_failed_node, 0, 4);
    tcase_add_test(tc, the_rest_finds_its_own_optimum);
    tcase_add_loop_test(tc, a_cut_in_the_last_trip_gives_no_wrong_verdict, 0, 7);
    tcase_add_loop_test(tc, spoiled_messages_end_no_other_node, 0, 12);
    suite_add_tcase(suite, tc);
    return suite;
}
