/*
 * When the root replaces the preconditioner, asks for more of the curvature, or backtracks. The first check of each
 * test evaluates x_0 and begins a restart cycle there. Without a spacing, the solution is 100 in every entry.
 */
#include "core/swarm/round_limit.h"
#include "pooled.h"

#include <stdlib.h>

static void
begin_cycle(pool_setup setup)
{
    setup.flags = P2PI_CHECKS_CYCLES;
    setup.has_no_attempts = true;
    pool_start(setup);
    ck_assert(pool_check(1, all(setup.start)).has_new_precond);
}

/* ---- backtracking */

/* f is four times as high at 300 as at the origin 0. The next point keeps a quarter of that move, and descends. */
START_TEST(a_rise_of_f_requests_a_backtracking_point)
{
    begin_cycle((pool_setup){ 0 });
    pool_copy(100, all(300));
    pool_sum(pool_choose());
    const p2pi_decision shorter = pool_decide();

    ck_assert_int_eq(shorter.action, P2PI_EVALUATE);
    ck_assert_double_eq(p2p_vec_get(shorter.point, 0), 75);
    pool_sum(shorter);
    ck_assert_int_eq(pool_decide().action, P2PI_WAIT);
    ck_assert_double_eq(pool_precond()->origin[0], 75);
}
END_TEST

/* The same point is kept if a finished run has returned it, because it has then passed the descent test before. */
START_TEST(a_resumed_solution_does_not_backtrack)
{
    begin_cycle((pool_setup){ 0 });
    for (size_t site = 0; site < pool.sites; site++) {
        p2pi_terms_set_point(pool.judge[site], (p2p_view){ all(300), SMALL, P2P_F64 });
        p2pi_judge_resume(pool.judge[site]);
    }
    pool.facts.repeats = true;
    pool_check(100, all(300));
    ck_assert_uint_eq(pool.points, 1);
    ck_assert_double_eq(pool_point(0), 300);
}
END_TEST

/* ---- the end of a cycle */

/* Give all sites a version of the preconditioner with this trust radius. */
static void
set_radius(double radius)
{
    const size_t bytes = p2pi_judge_precond_bytes(pool.judge[0]);
    const p2pi_precond next = p2pi_precond_in(memcpy(malloc(bytes), pool_precond()->head, bytes), pool.dim, false);

    next.head->size = radius / next.head->step_limit;
    p2pi_precond_seal(&next, ++pool.facts.timestamp, pool.facts.round);
    pool_adopt(0, next.head);
    free(next.head);
}

/*
 * The cycle has gained three digits at 99.9, and would continue if the trust region had not stopped it. The scales
 * are 1.
 */
START_TEST(a_restart_cycle_ends_early_at_its_radius)
{
    const bool is_at_radius = _i == 1;
    const double distance = 99.9 * sqrt(LARGE);

    begin_cycle((pool_setup){ .dim = LARGE, .settings = SETTINGS("second-order", "no") });
    set_radius(is_at_radius ? distance : 10 * distance);
    ck_assert_int_eq(pool_check(100, all(99.9)).has_new_precond, is_at_radius);
}
END_TEST

/* With constraints the gradient does not vanish at the solution, so its rounding error would shift the result. */
START_TEST(the_gradient_of_a_preconditioner_is_exact_with_a_set)
{
    const bool has_set = _i == 1;

    begin_cycle((pool_setup){
        .sites = 1, .dim = LARGE, .problem.set = has_set ? "simplex" : NULL, .start = 1.0 / LARGE, .spacing = 1 });
    const double exact = pool_precond()->origin[0] - 100;

    ck_assert_double_eq_tol(pool_precond()->gradient[0], exact, 1e-6);
    ck_assert_int_eq(pool_precond()->gradient[0] == exact, has_set);
}
END_TEST

/* ---- sketches */

/* Adds a steep direction that scales cannot capture: the Hessian is I + 11'. */
static p2p_status
steep_gradient(void *rank, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    double sum = 0;

    P2P_TRY(pool_gradient(rank, x, idx, count, g));
    for (size_t k = 0; k < x.dim; k++)
        sum += p2p_vec_get(p2p_view_of(g), k);
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, p2p_vec_get(p2p_view_of(g), k) + sum);
    return P2P_OK;
}

/* Check a point whose residual is this multiple of the tolerance. `unit` is the residual per relative error. */
static void
check_at_ratio(uint32_t round, double ratio, double unit)
{
    const double residual = ratio * pool.values.tolerance;
    const p2pi_findings found = pool_check(round, solution_times(1 - residual / unit)).result.findings;

    ck_assert_double_eq_tol(found.measure_value / residual, 1, 0.2);
}

/*
 * Returns the rank of the sketch that the root requests after two checks with these ratios of measure to goal. It is
 * due, because the run has doubled in length since the latest sketch.
 */
static uint32_t
columns_after(double former_ratio, double ratio)
{
    begin_cycle((pool_setup){ .dim = LARGE,
                              .settings = SETTINGS("tolerance", "1e-10"),
                              .problem.gradient = steep_gradient,
                              .spacing = 100 });
    pool.grants[P2PI_HESSIAN_FOR_SPEED] = p2pi_rule_out("it would replace the sketch");
    const double unit = pool_check(1000, solution_times(0.8)).result.findings.measure_value / 0.2;

    check_at_ratio(1300, former_ratio, unit);
    check_at_ratio(1600, ratio, unit);
    ck_assert_uint_gt(pool_precond()->head->sketch_bytes, 0);
    pool_copy(3000, solution_times(1));
    pool_choose();
    return p2pi_judge_request(pool.judge[0])->order.rank;
}

/* A new sketch is requested after slow progress far from the goal, but not after fast progress or near the goal. */
START_TEST(a_sketch_that_works_is_not_measured_again)
{
    ck_assert_uint_gt(columns_after(2e6, 1e6), 0);
    ck_assert_uint_eq(columns_after(1e9, 1e6), 0);
    ck_assert_uint_eq(columns_after(20, 10), 0);
}
END_TEST

/* ---- dense Hessians */

/* The rounds must first have cost as many hops as the Hessian has columns. That of this problem is the identity. */
START_TEST(a_stalled_history_requests_a_hessian)
{
    begin_cycle((pool_setup){ .dim = LARGE });
    pool_check(LARGE / 4, all(50));
    pool_check(LARGE / 2, all(50));
    ck_assert(!pool_precond()->head->asks_hessian);
    pool_check(LARGE, all(50));
    ck_assert(pool_precond()->head->asks_hessian);

    pool_check(2 * LARGE, all(60));
    double *hessian = p2pi_judge_hessian(pool.judge[pool.sites - 1], false);

    ck_assert_ptr_nonnull(hessian);
    for (size_t k = 0; k < LARGE; k++)
        ck_assert_double_eq_tol(hessian[k], k == 0, 0.01); /* the factor keeps about 10 bits */
    free(hessian);
}
END_TEST

/*
 * At its average rate, a run with a residual of 1e-7 would reach the goal for less than the largest Hessian costs. If
 * earlier checks have shown the same residual, the Hessian is worth trying.
 */
START_TEST(a_stalled_run_tries_a_matrix_before_it_gives_up)
{
    const bool has_stalled = _i == 1;
    const double entry = 100 * (1 - 1e-7);

    begin_cycle((pool_setup){ .sites = 1, .dim = P2PI_MATRIX_DIM_MAX, .settings = SETTINGS("tolerance", "1e-9") });
    for (uint32_t round = 2000; has_stalled && round < P2PI_HOPELESS_ROUNDS; round *= 2)
        pool_check(round, all(entry));
    ck_assert(!pool_precond()->head->asks_hessian);
    pool_check(P2PI_HOPELESS_ROUNDS, all(entry));
    ck_assert_int_eq(pool_precond()->head->asks_hessian, has_stalled);
}
END_TEST

Suite *restart_cycles_suite(void);

Suite *
restart_cycles_suite(void)
{
    Suite *suite = suite_create("restart_cycles");
    TCase *tc = pool_case(suite, "restart_cycles");

    tcase_add_test(tc, a_rise_of_f_requests_a_backtracking_point);
    tcase_add_test(tc, a_resumed_solution_does_not_backtrack);
    tcase_add_loop_test(tc, a_restart_cycle_ends_early_at_its_radius, 0, 2);
    tcase_add_loop_test(tc, the_gradient_of_a_preconditioner_is_exact_with_a_set, 0, 2);
    tcase_add_test(tc, a_sketch_that_works_is_not_measured_again);
    tcase_add_test(tc, a_stalled_history_requests_a_hessian);
    tcase_add_loop_test(tc, a_stalled_run_tries_a_matrix_before_it_gives_up, 0, 2);
    return suite;
}
