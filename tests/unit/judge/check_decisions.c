/*
 * When the root ends a run, reports a stall, and starts the next check. A service is a run in continuous mode, a
 * table is a built-in problem with a data set, and a game is a variational inequality. Without a spacing, the
 * solution is 100 in every entry.
 */
#include "core/swarm/round_limit.h"
#include "pooled.h"

enum { LAST_ROUND = 100000 - 1 };
/* The iterates still have a finite sum, but the length of the gradient overflows. */
static const double HUGE_ENTRY = 4e307;

START_TEST(a_check_ends_the_run_if_its_bound_meets_the_tolerance)
{
    pool_start((pool_setup){ .settings = SETTINGS("tolerance", "1e-6"), .problem.strong_convexity = 1 });
    const p2pi_decision far = pool_check(100, all(99));

    /* The bound |g|^2 / (2 mu) is exact for this f. */
    ck_assert_int_eq(far.action, P2PI_WAIT);
    ck_assert_double_eq_tol(far.result.bound, SMALL / 2.0, 1e-9);
    ck_assert_int_eq(pool_check(200, all(100 - 1e-4)).action, P2PI_FINISH);
    for (size_t site = 0; site < pool.sites; site++)
        ck_assert_double_eq_tol(p2pi_judge_report(pool.judge[site], true).bound, SMALL / 2.0 * 1e-8, 1e-12);
}
END_TEST

/* Neither check meets the goal. The second ends the run all the same, because no further one would finish in time. */
START_TEST(the_last_check_before_the_limit_ends_the_run)
{
    pool_start((pool_setup){ .flags = P2PI_CHECKS_GIVE_UP });
    ck_assert_int_eq(pool_check(P2PI_HOPELESS_ROUNDS, all(90)).action, P2PI_WAIT);
    const p2pi_decision last = pool_check(LAST_ROUND, all(99));

    ck_assert_int_eq(last.action, P2PI_FINISH);
    ck_assert_uint_eq(last.result.flags, P2PI_ENDS_RUN);
}
END_TEST

/* An overflow leaves a check without a measure. A run that is about to end needs one, so it tries again at once. */
START_TEST(a_check_without_a_result_is_repeated_before_the_limit)
{
    pool_start((pool_setup){ .flags = P2PI_CHECKS_GIVE_UP });
    ck_assert_double_gt(pool_check(P2PI_HOPELESS_ROUNDS, all(HUGE_ENTRY)).delay, 0);
    const p2pi_decision last = pool_check(LAST_ROUND, all(HUGE_ENTRY));

    ck_assert_int_eq(last.action, P2PI_WAIT);
    ck_assert_uint_eq(last.result.findings.measure, P2P_MEASURE_NONE);
    ck_assert_double_eq(last.delay, 0);
}
END_TEST

START_TEST(the_previous_point_replaces_iterates_that_have_overflowed)
{
    pool_start((pool_setup){ 0 });
    pool_check(100, all(90));
    ck_assert_int_eq(pool_check(200, all(INFINITY)).action, P2PI_WAIT);
    ck_assert_double_eq(p2p_vec_get(p2pi_judge_report(pool.judge[0], false).point, 0), 90);
}
END_TEST

/*
 * Returns the delay after a first check that ends in round 1000, and has taken `late` hops more than a normal one
 * may.
 */
static double
delay_after(uint32_t late, const char *const *settings)
{
    pool_start((pool_setup){ .settings = settings });
    pool.duration = (uint32_t)pool.facts.hops_max + late;
    return pool_check(1000 - pool.duration, all(90)).delay;
}

/* The extra hops are deducted, unless stragglers make them usual. */
START_TEST(the_wait_for_an_absent_node_shortens_the_next_delay)
{
    const double usual = delay_after(0, NULL);

    ck_assert_double_eq(delay_after(10, NULL), usual - 10);
    ck_assert_double_eq(delay_after(10, SETTINGS("straggler-timeout", "1")), usual);
}
END_TEST

START_TEST(three_checks_of_the_same_point_are_a_stall)
{
    pool_start((pool_setup){ 0 });
    for (uint32_t i = 1; i <= 3; i++)
        ck_assert_uint_eq(pool_check(100 * i, all(90)).result.findings.stall, i < 3 ? P2P_NOT_STALLED : P2P_STALLED);
}
END_TEST

/* The solution moves to 101. The bound then falls quickly, but remains above its earlier value. */
START_TEST(a_service_that_follows_a_change_has_not_stalled)
{
    pool_start((pool_setup){ .settings = SETTINGS("rounds", "unlimited", "tolerance", "1e-6"),
                             .problem.strong_convexity = 1 });
    ck_assert_double_eq(pool_check(100, all(100 - 1e-5)).delay, P2PI_IDLE_HOPS);
    ck_assert(p2pi_judge_meets_tolerance(pool.judge[0]));
    pool.centre = 101;
    for (uint32_t i = 1; i <= 3; i++) {
        const p2pi_check_result result = pool_check(1000 * i, all(101 - pow(0.2, i))).result;

        ck_assert_double_gt(result.bound, 1e-6);
        ck_assert_uint_eq(result.findings.stall, P2P_NOT_STALLED);
    }
}
END_TEST

/* Returns the result of a first check at 99, where the iterate arrives with a speed of 0.1 per hop and entry. */
static p2pi_check_result
check_large_problem(double mu, double tolerance)
{
    pool_start((pool_setup){
        .dim = LARGE, .flags = P2PI_CHECKS_CYCLES | P2PI_CHECKS_DELAY_CYCLES, .problem.strong_convexity = mu });
    pool.values.tolerance = tolerance;
    pool_round(10, all(98));
    return pool_check(20, all(99)).result;
}

/*
 * The measure was 20 times its goal, and the speed has since fallen to a tenth. Only an error bound, which needs
 * convexity, then falls by a factor of 100. The root hears the result as a residual, which is how a table reports it
 * until its bound is valid.
 */
START_TEST(a_large_table_hurries_for_a_bound_that_it_does_not_report_yet)
{
    const double mu = _i;
    const double measure = check_large_problem(mu, NAN).findings.measure_value;
    p2pi_check_result result = check_large_problem(mu, measure / 20);

    result.findings.measure = P2P_MEASURE_RESIDUAL;
    p2pi_judge_hear(pool.judge[0], &result, true);
    pool.facts.countdown = 1000;
    pool_round(30, all(99.1));
    const p2pi_check_facts facts = pool_facts(0);

    ck_assert_int_eq(p2pi_judge_try_hurry(pool.judge[0], &facts), mu > 0);
}
END_TEST

/*
 * Entry 0 keeps the largest possible backward error, which is 1, while the errors of the others halve in each check.
 */
START_TEST(one_unsolved_entry_of_a_game_is_no_stall)
{
    pool_start((pool_setup){ .flags = P2PI_CHECKS_CYCLES,
                             .problem.kind = P2P_VARIATIONAL_INEQUALITY,
                             .start = 1,
                             .spacing = 100,
                             .has_no_attempts = true });
    pool_check(1, all(1));
    for (uint32_t i = 1; i <= 3; i++) {
        double *x = solution_times(1 / (1 + pow(0.5, i)));

        x[0] = 10;
        const p2pi_findings found = pool_check(100 * i, x).result.findings;

        ck_assert_double_eq(found.measure_value, 1);
        ck_assert_uint_eq(found.stall, P2P_NOT_STALLED);
    }
}
END_TEST

/* f_i = 0 */
static p2p_status
solve_locally(void *user, const double *w, const double *t, double *x)
{
    (void)user, (void)w;
    x[0] = t[0];
    return P2P_OK;
}

/* The check keeps the largest residual since it copied the iterates, even if later rounds look converged again. */
START_TEST(a_residual_after_the_copy_counts_for_local_variables)
{
    const p2p_coupled_definition coupled = { .size = sizeof coupled, .dim = 1, .budgets = 1, .solve = solve_locally };

    pool_start((pool_setup){ .coupled = &coupled });
    pool_copy(100, all(0));
    pool.residual[1] = 0.5;
    pool_round(101, all(0));
    pool.residual[1] = 0;
    pool_round(102, all(0));
    pool.duration = 2;
    pool_sum(pool_choose());
    ck_assert_double_eq(pool_decide().result.bound, 0.5);
    ck_assert_int_eq(pool_check(200, all(0)).action, P2PI_FINISH);
}
END_TEST

Suite *decisions_suite(void);

Suite *
decisions_suite(void)
{
    Suite *suite = suite_create("decisions");
    TCase *tc = pool_case(suite, "decisions");

    tcase_add_test(tc, a_check_ends_the_run_if_its_bound_meets_the_tolerance);
    tcase_add_test(tc, the_last_check_before_the_limit_ends_the_run);
    tcase_add_test(tc, a_check_without_a_result_is_repeated_before_the_limit);
    tcase_add_test(tc, the_previous_point_replaces_iterates_that_have_overflowed);
    tcase_add_test(tc, the_wait_for_an_absent_node_shortens_the_next_delay);
    tcase_add_test(tc, three_checks_of_the_same_point_are_a_stall);
    tcase_add_test(tc, a_service_that_follows_a_change_has_not_stalled);
    tcase_add_loop_test(tc, a_large_table_hurries_for_a_bound_that_it_does_not_report_yet, 0, 2);
    tcase_add_test(tc, one_unsolved_entry_of_a_game_is_no_stall);
    tcase_add_test(tc, a_residual_after_the_copy_counts_for_local_variables);
    return suite;
}
