/*
 * The timeout for a neighbour is twice the median of its last P2PI_SILENCES = 15 silences, plus eight times their
 * median absolute deviation. These tests clamp it to between 1 s and 60 s.
 */
#include "core/node/membership/adaptive_timeout.h"
#include "runner.h"

static p2pi_adaptive_timeout d;

static void
begin(void)
{
    d = (p2pi_adaptive_timeout){ .count = 0 };
}

/* A round in which the neighbour was silent for so long at most. */
static void
record_round(double silence)
{
    p2pi_adaptive_timeout_received(&d, silence / 2);
    p2pi_adaptive_timeout_received(&d, silence);
    p2pi_adaptive_timeout_round(&d);
}

static void
expect(double seconds)
{
    ck_assert_double_eq_tol(p2pi_adaptive_timeout_seconds(&d, 1, 60), seconds, 1e-5);
}

START_TEST(a_quick_neighbour_has_the_least)
{
    expect(1);
    for (int i = 0; i < 20; i++)
        record_round(0.01);
    expect(1);
}
END_TEST

START_TEST(a_slow_one_has_twice_its_median)
{
    for (int i = 0; i < 20; i++)
        record_round(5);
    expect(10);
    record_round(50); /* a single hitch moves nothing */
    expect(10);
    for (int i = 0; i < 20; i++)
        record_round(0.1); /* and what is long ago is forgotten */
    expect(1);
}
END_TEST

/* The silences 0.5, 1, ..., 7.5 s have the median 4 and the deviation 2. Twenty times as much exceeds the maximum. */
START_TEST(an_unsteady_one_has_more)
{
    for (int i = 1; i <= P2PI_SILENCES; i++)
        record_round(0.5 * i);
    expect(2 * 4 + 8 * 2);
    for (int i = 1; i <= P2PI_SILENCES; i++)
        record_round(10 * i);
    expect(60);
}
END_TEST

/* A neighbour returns after a timeout of 4 s. It gets twice that for the next P2PI_SILENCES rounds. */
START_TEST(one_given_up_too_early_has_twice_the_time)
{
    p2pi_adaptive_timeout_returned(&d, 4);
    expect(8);
    for (int i = 0; i < P2PI_SILENCES - 1; i++)
        record_round(0.1);
    expect(8);
    record_round(0.1);
    expect(1);
}
END_TEST

/* Here the minimum is 90 s and the maximum 60 s. The minimum wins, although the silences would give 160 s. */
START_TEST(a_minimum_above_the_maximum_is_the_timeout)
{
    ck_assert_double_eq(p2pi_adaptive_timeout_seconds(&d, 90, 60), 90);
    for (int i = 0; i < 20; i++)
        record_round(80);
    ck_assert_double_eq(p2pi_adaptive_timeout_seconds(&d, 90, 60), 90);
}
END_TEST

Suite *
adaptive_timeout_suite(void)
{
    Suite *suite = suite_create("adaptive_timeout");
    TCase *tc = tcase_create("deadlines");

    tcase_add_checked_fixture(tc, begin, NULL);
    tcase_add_test(tc, a_quick_neighbour_has_the_least);
    tcase_add_test(tc, a_slow_one_has_twice_its_median);
    tcase_add_test(tc, an_unsteady_one_has_more);
    tcase_add_test(tc, one_given_up_too_early_has_twice_the_time);
    tcase_add_test(tc, a_minimum_above_the_maximum_is_the_timeout);
    suite_add_tcase(suite, tc);
    return suite;
}
