/*
 * A reason for which several nodes have failed is printed only once. failure_reasons_take returns the first rank that
 * gave the same reason, ignoring a prefix such as "node 4: ".
 */
#include "run/failure_reasons.h"
#include "runner.h"

START_TEST(a_reason_is_new_once)
{
    failure_reasons *l = failure_reasons_new(6);

    ck_assert_uint_eq(failure_reasons_take(l, 5, "node 4: diverged in round 9"), 5);
    ck_assert_uint_eq(failure_reasons_take(l, 4, "diverged in round 9"), 5);
    ck_assert_uint_eq(failure_reasons_take(l, 0, "diverged in round 8"), 0);
    ck_assert_uint_eq(failure_reasons_take(l, 1, "node 4: diverged in round 9"), 5);
    ck_assert_uint_eq(failure_reasons_take(l, 3, "node 0: diverged in round 8"), 0);
    failure_reasons_destroy(&l);
    ck_assert_ptr_null(l);
}
END_TEST

START_TEST(only_names_of_nodes_are_left_out)
{
    failure_reasons *l = failure_reasons_new(3);

    ck_assert_uint_eq(failure_reasons_take(l, 0, "node x: y"), 0);
    ck_assert_uint_eq(failure_reasons_take(l, 1, "y"), 1);
    ck_assert_uint_eq(failure_reasons_take(l, 2, "node : y"), 2);
    failure_reasons_destroy(&l);
    ck_assert_uint_eq(failure_reasons_take(NULL, 2, "y"), 2);
}
END_TEST

Suite *
failure_reasons_suite(void)
{
    Suite *suite = suite_create("failure_reasons");
    TCase *tc = tcase_create("losses");

    tcase_add_test(tc, a_reason_is_new_once);
    tcase_add_test(tc, only_names_of_nodes_are_left_out);
    suite_add_tcase(suite, tc);
    return suite;
}
