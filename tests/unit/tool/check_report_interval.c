#include "run/report_interval.h"
#include "runner.h"

START_TEST(reports_are_fewer_where_each_takes_long)
{
    ck_assert_uint_eq(report_interval(100000, 100, 1e-3), 100);
    ck_assert_uint_eq(report_interval(100000, 100, 0.1), 1000);
    ck_assert_uint_eq(report_interval(100000, 100, 60), 10000);
    ck_assert_uint_eq(report_interval(5, 1, 60), 1);
}
END_TEST

Suite *
report_interval_suite(void)
{
    Suite *s = suite_create("report_interval");
    TCase *t = tcase_create("interval");

    tcase_add_test(t, reports_are_fewer_where_each_takes_long);
    suite_add_tcase(s, t);
    return s;
}
