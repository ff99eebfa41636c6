/* The tree of the convergence checks delivers points, sums and results, whatever its judge decides (stub_judge.h). */
#include "stub_judge.h"

#include <math.h>

enum { CHECKS = 3, RING = 6 };

static const struct {
    size_t nodes;
    const char *topology;
} graphs[] = {
    { 2, "topology=path" }, { 7, "topology=path" },     { 8, "topology=ring" },
    { 6, "topology=star" }, { 5, "topology=complete" }, { 16, "topology=exponential" },
};
enum { GRAPHS = sizeof graphs / sizeof *graphs };

/* Returns the sum of 2^r over the nodes from `first` on. */
static double
sites_from(size_t first)
{
    return ldexp(1, (int)stub.nodes) - ldexp(1, (int)first);
}

/* The latest sum has one term of each of these sites, all at the same point. */
static void
assert_sum_covers(size_t first)
{
    ck_assert_uint_eq(stub.facts.contributors, stub.nodes - first);
    ck_assert_double_eq_tol(stub.sites, sites_from(first), 1e-6);
}

/* The nodes from `first` on converge, and return the stub's last point. */
static void
finish_with_point(size_t first)
{
    while (stub_step())
        continue;
    ck_with_log(&stub.out, stub.out.ended == stub.nodes - first, "%zu nodes have ended", stub.out.ended);
    assert_sum_covers(first);
    for (size_t rank = first; rank < stub.nodes; rank++) {
        ck_assert_int_eq(stub.out.end[rank], P2P_END_TOLERANCE);
        ck_assert_mem_eq(stub.out.x[rank], stub.point, sizeof stub.out.x[rank]);
    }
}

/* As above, in the same round. */
static void
finish(size_t first)
{
    finish_with_point(first);
    for (size_t rank = first; rank < stub.nodes; rank++)
        ck_assert_uint_eq(stub.out.round[rank], stub.out.round[first]);
}

/* NIDS has the step size 1 here, so the mean iterate is at the optimum long before the nodes agree. */
START_TEST(all_nodes_end_in_the_same_round_with_the_same_point)
{
    stub_start(graphs[_i].nodes, KEYS("method=nids", graphs[_i].topology), (stub_plan){ .checks = CHECKS });
    for (unsigned check = 1; check <= CHECKS; check++) {
        run_until(stub.checks == check);
        ck_assert_double_eq_tol(stub.point[0], sites_from(0) / (double)stub.nodes, 1e-6);
        ck_assert(!stub.facts.is_repairing);
        assert_sum_covers(0);
    }
    finish(0);
    ck_assert_uint_eq(stub.means, CHECKS);
    ck_assert_uint_eq(stub.sums, CHECKS);
}
END_TEST

/* In the larger dimension, the points travel as differences. */
START_TEST(a_check_evaluates_further_points)
{
    enum { FURTHER = 2, SUMS = CHECKS * (1 + FURTHER) };

    stub_start(RING, KEYS("method=nids", "topology=ring"),
               (stub_plan){ .dim = _i == 0 ? SWARM_DIM : STUB_DIM_MAX, .checks = CHECKS, .further_points = FURTHER });
    for (unsigned sum = 1; sum <= SUMS; sum++) {
        const uint64_t previous = stub.facts.timestamp;

        run_until(stub.sums == sum);
        assert_sum_covers(0);
        ck_assert(sum == 1 || stub.facts.timestamp > previous);
    }
    finish(0);
    ck_assert_uint_eq(stub.means, CHECKS);
    ck_assert_uint_eq(stub.sums, SUMS);
}
END_TEST

/* The root fails for good when it has chosen its second point. The others finish without its site. */
START_TEST(a_lost_root_is_replaced)
{
    stub_start(RING, KEYS("method=nids", "topology=ring", "return-timeout=5s"), (stub_plan){ .checks = CHECKS });
    run_until(stub.means == 2);
    p2pi_sim_run_kill(stub.run, 0);
    finish(1);
    ck_assert_uint_ne(stub.root, 0);
}
END_TEST

/* The root returns within the grace period, after the most senior of the other nodes has been elected. */
START_TEST(a_root_that_returns_follows_its_successor)
{
    stub_start(RING, KEYS("method=nids", "topology=ring"), (stub_plan){ .checks = CHECKS });
    run_until(stub.means == 2);
    p2pi_sim_run_kill(stub.run, 0);
    run_until(p2pi_checker_root(checker_of(RING - 1)) == 1);
    ck_ok(p2pi_sim_run_revive(stub.run, 0));
    finish(0);
    ck_assert_uint_eq(stub.root, 1);
}
END_TEST

/* The link below a child of the root fails before it has carried the last point. The same check must still succeed. END then takes a detour, which is longer than its countdown, so some nodes end later. */
START_TEST(a_repair_collects_a_missing_subtree)
{
    stub_start(RING, KEYS("method=nids", "topology=ring"), (stub_plan){ .checks = CHECKS });
    run_until(stub.means == CHECKS);
    stub.cut = 1 << 1 | 1 << 2;
    finish_with_point(0);
    ck_assert(stub.facts.is_repairing);
    ck_assert_uint_eq(stub.epochs[0], 0);
    ck_assert_uint_eq(stub.means, CHECKS);
}
END_TEST

/* Each node but the root receives each version once, before the next check. */
START_TEST(a_preconditioner_reaches_all_nodes)
{
    stub_start(graphs[_i].nodes, KEYS("method=nids", graphs[_i].topology),
               (stub_plan){ .checks = CHECKS, .publishes = true });
    for (unsigned version = 1; version < CHECKS; version++) {
        run_until(stub.means == version + 1);
        ck_assert_uint_eq(precond_of(0)->head->timestamp, stub.facts.timestamp);
        for (size_t rank = 0; rank < stub.nodes; rank++) {
            ck_assert(shares_precond(rank));
            ck_assert_uint_eq(stub.preconds[rank], rank > 0 ? version : 0);
        }
    }
    finish(0);
}
END_TEST

int
main(void)
{
    Suite *suites[] = { suite_create("tree_waves"), tree_rules_suite() };
    TCase *tc = tcase_create("tree_waves");

    tcase_set_timeout(tc, 60);
    tcase_add_checked_fixture(tc, NULL, stub_tear_down);
    tcase_add_loop_test(tc, all_nodes_end_in_the_same_round_with_the_same_point, 0, GRAPHS);
    tcase_add_loop_test(tc, a_check_evaluates_further_points, 0, 2);
    tcase_add_test(tc, a_lost_root_is_replaced);
    tcase_add_test(tc, a_root_that_returns_follows_its_successor);
    tcase_add_test(tc, a_repair_collects_a_missing_subtree);
    tcase_add_loop_test(tc, a_preconditioner_reaches_all_nodes, 0, GRAPHS);
    suite_add_tcase(suites[0], tc);
    return run_suites(sizeof suites / sizeof *suites, suites);
}
