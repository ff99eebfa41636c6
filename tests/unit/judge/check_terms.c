/* Rounding, merging and validation of the sums of a check (core/judge/interface/terms.h). */
#include "pooled.h"

#include <stdlib.h>

/* The details of these problems contain block sums alone, a Hessian, scales, and the probes of an operator. */
static const pool_setup kinds[] = {
    { .flags = 0 },
    { .flags = P2PI_CHECKS_CYCLES },
    { .flags = P2PI_CHECKS_CYCLES, .dim = LARGE },
    { .flags = P2PI_CHECKS_CYCLES, .problem.kind = P2P_VARIATIONAL_INEQUALITY },
};

/* Site i has the curvature i + 1, so that the sum of no subtree equals that of another. */
static p2p_status
uneven_gradient(void *rank, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    P2P_TRY(pool_gradient(rank, x, idx, count, g));
    p2p_vec_scale(g, (double)*(size_t *)rank + 1);
    return P2P_OK;
}

static void
start_five_sites(pool_setup setup)
{
    setup.sites = POOL_SITES_MAX;
    setup.problem.gradient = uneven_gradient;
    setup.start = 70.1;
    setup.has_no_attempts = true;
    pool_start(setup);
}

/* Returns the measure of the second check on this tree, which uses any preconditioner of the first. */
static double
measure_on(pool_setup setup, const size_t parent[POOL_SITES_MAX])
{
    start_five_sites(setup);
    memcpy(pool.parent, parent, sizeof pool.parent);
    pool_check(1, all(70.1));
    pool_copy(100, all(90.1));
    pool_sum(pool_choose());
    /* The sites have the centres 98 to 102, so the sum of (i + 1) (x - c_i) is 15 x - 1510. */
    ck_assert_double_eq_tol(p2p_vec_get(p2pi_terms_vectors(pool.judge[0]).sum, 0), 15 * 90.1 - 1510, 1e-10);
    ck_assert_double_eq(p2pi_terms_describe(pool.judge[0]).evidence.weight, POOL_SITES_MAX);
    p2pi_decision decision = pool_decide();

    if (decision.action == P2PI_EVALUATE) { /* a variational inequality has a second point for its verdict */
        pool_sum(decision);
        decision = pool_decide();
    }
    return decision.result.findings.measure_value;
}

/* The measure depends on all details. A Hessian is summed in single precision. */
START_TEST(the_sums_agree_for_any_shape_of_tree)
{
    static const size_t star[POOL_SITES_MAX] = { 0 };
    const double expected = measure_on(kinds[_i], star);

    ck_assert_double_gt(expected, 0);
    for (size_t tree = 1; tree < 24; tree++) { /* all trees in which a parent has a lower rank than its children */
        const size_t parent[] = { 0, 0, tree % 2, tree / 2 % 3, tree / 6 };

        ck_assert_double_eq_tol(measure_on(kinds[_i], parent) / expected, 1, 1e-6);
    }
}
END_TEST

/* Bytes of 0xff make a NaN of any floating-point number. They replace the first or the second half of the details. */
START_TEST(damaged_details_are_rejected)
{
    p2pi_terms_layout layout;
    size_t bytes;

    start_five_sites(kinds[_i]);
    pool_check(1, all(70.1));
    pool_copy(100, all(90.1));
    pool_sum(pool_choose());
    for (size_t half = 0; half < 2; half++) {
        uint8_t *details = pool_details(1, &layout, &bytes);

        ck_assert(p2pi_terms_are_valid(pool.judge[0], &layout, details));
        memset(details + half * (bytes / 2), 0xff, bytes / 2);
        ck_assert(!p2pi_terms_are_valid(pool.judge[0], &layout, details));
        free(details);
    }
}
END_TEST

START_TEST(a_damaged_weight_is_rejected)
{
    static const double weights[] = { -1, NAN, INFINITY };
    p2pi_terms_layout layout;
    size_t bytes;

    pool_start((pool_setup){ 0 });
    pool_copy(100, all(90));
    pool_sum(pool_choose());
    uint8_t *details = pool_details(1, &layout, &bytes);

    layout.evidence.weight = weights[_i];
    ck_assert(!p2pi_terms_are_valid(pool.judge[0], &layout, details));
    free(details);
}
END_TEST

/*
 * The iterate has left the previous point in a single step, so the mean keeps few bits of that difference. This
 * changes 0.1, but 0 may be a bound or a kink and must stay.
 */
START_TEST(rounding_leaves_an_entry_at_0)
{
    pool_start((pool_setup){ .dim = LARGE });
    pool_check(100, all(0.3));
    pool.facts.countdown = 1;
    pool_round(199, all(0.3));
    double *x = all(0.1);

    x[0] = 0;
    pool_copy(200, x);
    const p2p_view point = pool_choose().point;

    ck_assert_double_eq(p2p_vec_get(point, 0), 0);
    ck_assert_double_ne_tol(p2p_vec_get(point, 1), 0.1, 1e-6);
    ck_assert_double_eq_tol(p2p_vec_get(point, 1), 0.1, 0.2 / 16);
}
END_TEST

/* Only that of a built-in model with a 1-norm has such points, and the state to process their sums. */
START_TEST(the_final_check_of_a_user_defined_problem_refuses_an_auxiliary_point)
{
    const p2pi_point_request request = { .is_auxiliary = true };

    pool_start((pool_setup){ .flags = P2PI_CHECKS_FINAL });
    ck_assert(!p2pi_terms_allow(pool.judge[0], &request, &(p2pi_terms_layout){ .is_auxiliary = true }));
}
END_TEST

Suite *terms_suite(void);

Suite *
terms_suite(void)
{
    Suite *suite = suite_create("terms");
    TCase *tc = pool_case(suite, "terms");

    tcase_add_loop_test(tc, the_sums_agree_for_any_shape_of_tree, 0, sizeof kinds / sizeof *kinds);
    tcase_add_loop_test(tc, damaged_details_are_rejected, 0, sizeof kinds / sizeof *kinds);
    tcase_add_loop_test(tc, a_damaged_weight_is_rejected, 0, 3);
    tcase_add_test(tc, rounding_leaves_an_entry_at_0);
    tcase_add_test(tc, the_final_check_of_a_user_defined_problem_refuses_an_auxiliary_point);
    return suite;
}
