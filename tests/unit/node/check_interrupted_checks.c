/*
 * A convergence check survives the failures of its sites and of its root, which is node 0 at first.
 *
 * The tests watch only the gradients that the nodes evaluate. The iterates differ between nodes, so a point at which
 * two of them evaluate a gradient is the point of a check. A round takes about 1 s, and a failed site keeps its place
 * for a grace period of 300 s.
 */
#include "core/base/crc32.h"
#include "swarms.h"

#include <math.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

enum { CALLS_MAX = 4096 };

static outcome out;
static p2p_swarm *swarm;
static p2pi_sim_run *run;
static size_t nodes;
static bool declares_constants;
static struct {
    size_t count;
    uint32_t points[CALLS_MAX]; /* their digests */
} calls[SWARM_NODES_MAX];

/* f_i(x) = sum_k a_k / 2 (x_k - c_ik)^2 */
static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const size_t rank = (size_t)user;

    (void)samples, (void)count;
    if (calls[rank].count < CALLS_MAX && p2p_vec_norm2(x) > 0)
        calls[rank].points[calls[rank].count++] = p2pi_crc32(0, x.data, x.dim * sizeof(double));
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, (k % 2 ? 0.05 : 1) * (p2p_vec_get(x, k) - sin(1.7 * (double)rank + (double)k)));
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
                                           .smoothness = declares_constants ? 1 : 0,
                                           .strong_convexity = declares_constants ? 0.05 : 0 };

    (void)user;
    return p2p_problem_new_custom(problem, &table, (void *)rank, P2P_F64);
}

static void
begin(size_t n, const char *const *keys)
{
    static const p2p_sim_links links = { .size = sizeof links, .latency = 0.03, .compute = 0.97 };

    nodes = n;
    memset(calls, 0, sizeof calls);
    swarm = swarm_of(n, keys);
    const p2p_node_config config = config_of(swarm, &out);

    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
}

/* With known constants, acold needs no restart cycles, and a check evaluates one gradient at each node. */
static void
begin_acold(size_t n, const char *topology)
{
    declares_constants = true;
    begin(n, KEYS("method=acold", topology, "tolerance=1e-10", "rounds=5000"));
}

static void
end(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
    declares_constants = false;
}

static double
now(void)
{
    return p2pi_sim_now(p2pi_sim_run_network(run));
}

static void
run_for(double seconds)
{
    for (const double until = now() + seconds; now() < until;)
        ck_with_log(&out, p2pi_sim_run_step(run), "%s", "the nodes have ended");
}

static bool
has_evaluated(size_t rank, uint32_t point)
{
    for (size_t k = 0; k < calls[rank].count; k++)
        if (calls[rank].points[k] == point)
            return true;
    return false;
}

/* Returns the latest point, other than x_0, that both nodes have evaluated, or 0. */
static uint32_t
checked_point(size_t rank, size_t other)
{
    for (size_t k = calls[rank].count; k-- > 0;)
        if (has_evaluated(other, calls[rank].points[k]))
            return calls[rank].points[k];
    return 0;
}

static uint32_t
run_to_check(size_t rank, size_t other)
{
    while (checked_point(rank, other) == 0) {
        ck_assert_double_lt(now(), 250);
        run_for(0.1);
    }
    return checked_point(rank, other);
}

static void
expect_convergence(void)
{
    while (p2pi_sim_run_step(run))
        continue;
    for (size_t rank = 0; rank < nodes; rank++)
        ck_with_log(&out, p2pi_machine_verdict(p2pi_sim_run_machine(run, rank)).outcome == P2P_CONVERGED,
                    "node %zu has not converged", rank);
    ck_assert_double_eq(spread_of(&out, nodes), 0);
}

/*
 * Two absent sites make the default method hand over, and acold computes nothing until its first check is complete. If
 * the return of one site made the root start that check again, the root would evaluate further gradients.
 */
START_TEST(a_site_that_has_missed_the_first_check_does_not_void_it)
{
    begin(6, KEYS("topology=complete", "tolerance=auto"));
    run_for(3);
    p2pi_sim_run_kill(run, 2);
    p2pi_sim_run_kill(run, 4);
    run_for(100);
    ck_log(&out, "acold takes over");
    const size_t of_root = calls[0].count, of_site = calls[2].count;

    ck_ok(p2pi_sim_run_revive(run, 2));
    run_for(100);
    ck_assert_uint_gt(calls[2].count, of_site);
    ck_assert_uint_eq(calls[0].count, of_root);
    ck_ok(p2pi_sim_run_revive(run, 4));
    expect_convergence();
}
END_TEST

/*
 * Node 8 of a ring of 16 has missed the point. It returns while node 4, on its path to the root, is down, so that its
 * answer is lost. The path through node 12 works, and the next request must find it. The root repeats that after at most
 * 9 hops so early in a check, where a whole check takes 36. The limit adds 9 hops for announcing the next check.
 */
START_TEST(a_lost_answer_is_soon_requested_again)
{
    declares_constants = true;
    begin(16, KEYS("method=acold", "topology=ring", "tolerance=1e6", "rounds=5000"));
    run_for(3);
    p2pi_sim_run_kill(run, 8);
    run_to_check(0, 1);
    run_for(16);
    p2pi_sim_run_kill(run, 4);
    ck_ok(p2pi_sim_run_revive(run, 8));
    const uint32_t returned = p2pi_machine_look(p2pi_sim_run_machine(run, 0)).round;

    while (out.end[0] == P2P_END_NONE)
        run_for(1);
    ck_assert_int_eq(out.end[0], P2P_END_TOLERANCE);
    ck_assert_uint_le(out.round[0], returned + 9 + 9);
}
END_TEST

/*
 * The check waits for node 3 when the root fails, and stays away for 5 or 40 s. The new root must keep the point, and
 * node 3 must evaluate it on its return.
 */
START_TEST(a_new_root_continues_the_check)
{
    begin_acold(8, "topology=exponential");
    run_for(3);
    p2pi_sim_run_kill(run, 3);
    const uint32_t point = run_to_check(5, 6);

    run_for(10);
    p2pi_sim_run_kill(run, 0);
    run_for(_i ? 40 : 5);
    ck_ok(p2pi_sim_run_revive(run, 0));
    run_for(30);
    ck_assert_uint_eq(checked_point(5, 6), point);
    ck_ok(p2pi_sim_run_revive(run, 3));
    expect_convergence();
    ck_assert(has_evaluated(3, point));
}
END_TEST

/*
 * Nodes 2 and 14 of a ring of 16 fail, so the root reaches three nodes. It must not check their mean at the usual time,
 * but must not wait for ever either.
 */
START_TEST(the_point_is_not_the_mean_of_a_few_nodes)
{
    begin_acold(16, "topology=ring");
    run_to_check(0, 1);
    const double usual = now();

    end();
    begin_acold(16, "topology=ring");
    run_for(usual - 20);
    p2pi_sim_run_kill(run, 2);
    p2pi_sim_run_kill(run, 14);
    run_for(20);
    ck_assert_uint_eq(checked_point(0, 1), 0);
    run_to_check(0, 1);
    ck_ok(p2pi_sim_run_revive(run, 2));
    ck_ok(p2pi_sim_run_revive(run, 14));
    expect_convergence();
}
END_TEST

Suite *
interrupted_checks_suite(void)
{
    Suite *suite = suite_create("interrupted_checks");
    TCase *tc = tcase_create("interrupted_checks");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, NULL, end);
    tcase_add_test(tc, a_site_that_has_missed_the_first_check_does_not_void_it);
    tcase_add_test(tc, a_lost_answer_is_soon_requested_again);
    tcase_add_loop_test(tc, a_new_root_continues_the_check, 0, 2);
    tcase_add_test(tc, the_point_is_not_the_mean_of_a_few_nodes);
    suite_add_tcase(suite, tc);
    return suite;
}
