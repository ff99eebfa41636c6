/*
 * The detection of divergence. A run has diverged if a move is more than 1e6 times the smallest move so far, which
 * counts as at least 1e-3 times the scale of x.
 */
#include "core/engine/divergence.h"
#include "runner.h"

#include <math.h>
#include <stdlib.h>

static p2pi_divergence p;
static double before[4], x[4];

static p2p_view
at(void)
{
    return (p2p_view){ x, 4, P2P_F64 };
}

static void
start(double scale)
{
    memset(x, 0, sizeof x);
    p2pi_divergence_start(&p, (p2p_vec){ before, 4, P2P_F64 }, scale);
}

static p2p_status
move(uint32_t round, double by)
{
    p2pi_divergence_begin(&p, round, at());
    x[round % 4] += by;
    return p2pi_divergence_end(&p, at());
}

START_TEST(growth_is_divergence)
{
    uint32_t k = 0;

    start(1);
    while (k < 100 && move(k, pow(2, k)) == P2P_OK)
        k++;
    ck_assert_uint_eq(k, 20); /* 2^20 > 1e6 */
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "moves by 1.05e+06 per round, after a minimum of 1"));
}
END_TEST

/*
 * The moves grow from 1e-16 to 58, which stays below 1e6 * 1e-3. With an unknown scale (0), any growth is accepted.
 */
START_TEST(growth_from_nothing_is_not)
{
    start(1);
    for (uint32_t k = 0; k < 60; k++)
        ck_ok(move(k, 1e-16 * pow(2, k)));
    start(0);
    for (uint32_t k = 0; k < 60; k++)
        ck_ok(move(k, pow(2, k)));
}
END_TEST

START_TEST(not_finite_is_divergence)
{
    start(1);
    ck_fails(move(0, INFINITY), P2P_EDIVERGED, "not finite");
}
END_TEST

Suite *
divergence_suite(void)
{
    Suite *suite = suite_create("divergence");
    TCase *tc = tcase_create("movement");

    tcase_add_test(tc, growth_is_divergence);
    tcase_add_test(tc, growth_from_nothing_is_not);
    tcase_add_test(tc, not_finite_is_divergence);
    suite_add_tcase(suite, tc);
    return suite;
}
