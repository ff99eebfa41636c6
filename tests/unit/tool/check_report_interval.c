#include "run/report_interval.h"
#include "runner.h"

/*
 * The arguments are the rounds, the requested interval, the dimension and the seconds per report. Reports may take 10
 * s in all, but ten are always allowed: that gives the requested 1000 reports, then 100, then 10.
 */
START_TEST(reports_are_fewer_where_each_takes_long)
{
    ck_assert_uint_eq(report_interval(100000, 100, 10, 1e-3), 100);
    ck_assert_uint_eq(report_interval(100000, 100, 10, 0.1), 1000);
    ck_assert_uint_eq(report_interval(100000, 100, 10, 60), 10000);
    ck_assert_uint_eq(report_interval(5, 1, 10, 60), 1);
}
END_TEST

/* Above 10000 entries, the interval is at least 10 rounds, or a tenth of the run if that is less. */
START_TEST(a_long_iterate_has_few_reports)
{
    ck_assert_uint_eq(report_interval(1000, 1, 10000, 0), 1);
    ck_assert_uint_eq(report_interval(1000, 1, 10001, 0), 10);
    ck_assert_uint_eq(report_interval(30, 1, 10001, 0), 3);
    ck_assert_uint_eq(report_interval(1000, 50, 10001, 0), 50);
}
END_TEST

Suite *
report_interval_suite(void)
{
    Suite *s = suite_create("report_interval");
    TCase *t = tcase_create("interval");

    tcase_add_test(t, reports_are_fewer_where_each_takes_long);
    tcase_add_test(t, a_long_iterate_has_few_reports);
    suite_add_tcase(s, t);
    return s;
}
