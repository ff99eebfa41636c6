/* The schedule predicts when a run will meet its goal, from its earlier checks and the speed of its iterate. */
#include "core/judge/numerics/check_schedule.h"
#include "runner.h"

#include <math.h>

/*
 * The bound falls at a linear rate, and reaches its goal after 10,000 hops. A check costs 5 hops. The empirical
 * limits allow 2 % of the run for checks and 4 % for overshooting; the schedule needs 1.5 % and 0.5 %.
 */
START_TEST(few_checks_find_the_end)
{
    p2pi_check_history history = { 0 };
    double now = 1;
    int checks = 0;

    for (; now < 10000; checks++) {
        now += p2pi_check_delay(&history, now, 5);
        p2pi_check_record(&history, now, exp(20 - now / 500), 1);
    }
    ck_assert_int_le(5 * checks, 200);
    ck_assert_double_le(now, 10400);
}
END_TEST

/* Watch an iterate whose distance to the solution falls by e in 10 hops. Returns the time of the next early check. */
static double
watch_until_hurry(p2pi_check_history *history, double now, double end)
{
    for (; now < end; now++) {
        const double x[] = { exp(-now / 10), 1 };

        p2pi_check_watch(history, (p2p_view){ x, 2, P2P_F64 }, now, 4);
        if (p2pi_check_try_hurry(history, true))
            break;
    }
    return now;
}

/*
 * The iterate's speed can bring a check forward ("hurry"), but only once between two results. The first comes when it
 * has slowed down for three to five time constants, an empirical range. The bound exp(30 - t / 5) meets its goal
 * after 150 hops, and the second check must come within 10 % of that.
 */
START_TEST(the_speed_shows_the_first_and_the_last_check)
{
    p2pi_check_history history = { 0 };
    double now = watch_until_hurry(&history, 1, 1000);

    ck_assert(now > 30 && now < 50);
    ck_assert(!p2pi_check_try_hurry(&history, true));
    p2pi_check_record(&history, now, exp(30 - now / 5), 1);
    now = watch_until_hurry(&history, now + 1, 1000);
    ck_assert(now >= 150 && now < 165);
}
END_TEST

/*
 * The optimality measure stays just above its goal, as with an error floor. Without a growing margin, every speed
 * estimate would trigger a check. The limit is empirical; there are 11.
 */
START_TEST(a_misleading_speed_causes_few_checks)
{
    p2pi_check_history history = { 0 };
    double now = 0;
    int checks = 0;

    for (; (now = watch_until_hurry(&history, now + 1, 300)) < 300; checks++)
        p2pi_check_record(&history, now, 1.1, 1);
    ck_assert_int_le(checks, 14);
}
END_TEST

Suite *extrapolation_suite(void);

Suite *
extrapolation_suite(void)
{
    Suite *suite = suite_create("extrapolation");
    TCase *tc = tcase_create("extrapolation");

    tcase_add_test(tc, few_checks_find_the_end);
    tcase_add_test(tc, the_speed_shows_the_first_and_the_last_check);
    tcase_add_test(tc, a_misleading_speed_causes_few_checks);
    suite_add_tcase(suite, tc);
    return suite;
}
