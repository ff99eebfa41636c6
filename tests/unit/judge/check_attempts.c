/* If the iterates make no progress, the root computes better points itself, by Newton steps or by L-BFGS. */
#include "pooled.h"

/* F_i(x) = A x - (i, 1) with A = [1 2; -2 1]. */
static p2p_status
affine_operator(void *rank, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)idx, (void)count;
    p2p_vec_set(g, 0, p2p_vec_get(x, 0) + 2 * p2p_vec_get(x, 1) - (double)*(size_t *)rank);
    p2p_vec_set(g, 1, p2p_vec_get(x, 1) - 2 * p2p_vec_get(x, 0) - 1);
    return P2P_OK;
}

/* The three operators sum to 0 where A x = (1, 1). The attempt follows the first check that has a measure. */
START_TEST(a_newton_attempt_solves_an_affine_operator)
{
    pool_start((pool_setup){ .dim = 2,
                             .flags = P2PI_CHECKS_CYCLES,
                             .problem = { .kind = P2P_VARIATIONAL_INEQUALITY, .gradient = affine_operator },
                             .start = 1 });
    ck_assert_int_eq(pool_check(1, all(1)).action, P2PI_WAIT);
    const p2pi_decision last = pool_check(100, all(2));

    ck_assert_int_eq(last.action, P2PI_FINISH);
    ck_assert(last.result.flags & P2PI_HAS_NEWTON_RESTART);
    ck_assert_double_eq_tol(pool_point(0), -0.2, 1e-12);
    ck_assert_double_eq_tol(pool_point(1), 0.6, 1e-12);
}
END_TEST

/* Returns the first trip of a leg, which two checks of the point 50 have caused. The solution is 100. */
static p2pi_decision
begin_leg(void)
{
    pool_start((pool_setup){ .dim = LARGE, .flags = P2PI_CHECKS_CYCLES, .start = 50 });
    pool.grants[P2PI_NEWTON_RESTARTS] = p2pi_rule_out("a Newton attempt would go first");
    pool_check(1, all(50));
    ck_assert_double_eq(pool_check(50, all(50)).delay, 0);
    pool_copy(60, all(50));
    const p2pi_decision trip = pool_choose();

    ck_assert(p2pi_judge_request(pool.judge[0])->is_trip);
    return trip;
}

START_TEST(a_leg_descends_to_the_solution)
{
    p2pi_decision decision = begin_leg();

    while (decision.action == P2PI_EVALUATE) {
        pool_sum(decision);
        decision = pool_decide();
    }
    ck_assert(decision.result.flags & P2PI_HAS_LBFGS_RESTART);
    ck_assert_double_eq_tol(pool_point(0), 100, 1e-6);
}
END_TEST

/* The gradient was -50 in each entry, and may change by a sixteenth of that, which lies between 3 and 4. */
START_TEST(a_leg_is_discarded_if_the_gradient_at_its_first_point_has_changed)
{
    const p2pi_decision trip = begin_leg();

    pool.centre += _i;
    pool_sum(trip);
    const p2pi_decision next = pool_decide();

    ck_assert_int_eq(next.action, _i == 3 ? P2PI_EVALUATE : P2PI_WAIT);
    ck_assert_int_eq(strstr(pool.log, "the gradient at the checked point has changed") != NULL, _i == 4);
    ck_assert_double_nan(next.result.bound);
}
END_TEST

Suite *attempts_suite(void);

Suite *
attempts_suite(void)
{
    Suite *suite = suite_create("attempts");
    TCase *tc = pool_case(suite, "attempts");

    tcase_add_test(tc, a_newton_attempt_solves_an_affine_operator);
    tcase_add_test(tc, a_leg_descends_to_the_solution);
    tcase_add_loop_test(tc, a_leg_is_discarded_if_the_gradient_at_its_first_point_has_changed, 3, 5);
    return suite;
}
