/* The count of missing sites does not depend on the order in which the reports of the nodes arrive. */
#include "run/failed_sites.h"
#include "runner.h"

/*
 * Node 2 of 12 is killed before it reports round 5, but a node that lags behind reports it absent from round 3. It
 * must count as missing only from round 5, until the reported absence ends in round 9.
 */
START_TEST(a_slow_witness_does_not_advance_a_kill)
{
    failed_sites failed;

    ck_assert_int_eq(failed_sites_open(&failed, 12), P2P_OK);
    failed_sites_plan_kill(&failed, 2, 5);
    failed_sites_merge(&failed, (p2p_absence){ .rank = 2, .from = 3, .until = P2P_STILL_ABSENT, .reachable = 11 });
    ck_assert_uint_eq(failed_sites_missing(&failed, 4), 0);
    ck_assert_uint_eq(failed_sites_missing(&failed, 5), 1);

    failed_sites_see(&failed, 2, 8);
    failed_sites_merge(&failed, (p2p_absence){ .rank = 2, .from = 3, .until = 9, .reachable = 11 });
    ck_assert_uint_eq(failed_sites_missing(&failed, 4), 0);
    ck_assert_uint_eq(failed_sites_missing(&failed, 8), 1);
    ck_assert_uint_eq(failed_sites_missing(&failed, 9), 0);
    failed_sites_clear(&failed);
}
END_TEST

Suite *
failed_sites_suite(void)
{
    Suite *suite = suite_create("failed_sites");
    TCase *tc = tcase_create("missing");

    tcase_add_test(tc, a_slow_witness_does_not_advance_a_kill);
    suite_add_tcase(suite, tc);
    return suite;
}
