/*
 * The inputs of the finish of robust SGD (site_samples.h), of which site 0 forges its own. The honest sites see two
 * strongly correlated entries, whose slope lies along the valley, and a third entry that their losses ignore.
 */
#include "core/base/cursor.h"
#include "core/certificate/site_samples.h"
#include "core/judge/numerics/hotelling_test.h"
#include "runner.h"

#include <math.h>
#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))

Suite *site_samples_suite(void);

enum { SITES = 5, DIM = 3 };
enum { WEIGHT, M0, M1, M2, S00, S10, S11, S20, S21, S22, MOMENT_NUMBERS };
enum { RISE = 2 * P2PI_KNOTS - 1, VARIANCE, PROFILE_NUMBERS }; /* of the last piece */

static p2p_problem plain = { .dim = DIM, .type = P2P_F64 };
static const double point[DIM] = { 1, 1, 0 };
static p2pi_arena *arena;
static p2pi_site_samples *inputs;

static void
set_up(void)
{
    ck_ok(p2pi_arena_new(&arena));
    inputs = p2pi_site_samples_new(arena, &plain, true, SITES, 1);
}

static void
tear_down(void)
{
    p2pi_arena_destroy(&arena);
}

static void
post(bool is_profile, const double *numbers, size_t count)
{
    uint8_t bytes[(PROFILE_NUMBERS + 1) * sizeof(double)];
    p2pi_writer w = p2pi_writer_of(bytes, sizeof bytes);

    for (size_t k = 0; k < count; k++)
        p2pi_write_double(&w, numbers[k]);
    p2pi_site_samples_read(inputs, is_profile, bytes, count * sizeof(double));
}

/* Their score is about 2. */
static void
post_honest_moments(size_t count)
{
    for (size_t i = 0; i < count; i++)
        post(false, (const double[MOMENT_NUMBERS]){ 1, 1e-3 + 1e-4 * (double)i, -1e-3, 0, 1, 1 - 1e-6, 1 },
             MOMENT_NUMBERS);
}

static void
post_rise(double weight, double rise, double variance)
{
    post(true, (const double[PROFILE_NUMBERS]){ [WEIGHT] = weight, [RISE] = rise, [VARIANCE] = variance },
         PROFILE_NUMBERS);
}

static const struct {
    bool is_profile;
    size_t entry;
    double value;
} invalid[] = { { false, WEIGHT, 0 }, { false, WEIGHT, NAN },   { false, M0, INFINITY },  { false, S00, 1e200 },
                { false, S11, -1 },   { false, S10, 1.000001 }, { false, S20, 1e-9 },     { true, WEIGHT, -1 },
                { true, RISE, NAN },  { true, VARIANCE, -1 },   { true, VARIANCE, 1e200 } };

/* Three valid inputs are one too few. */
START_TEST(invalid_samples_are_refused)
{
    const bool is_profile = invalid[_i].is_profile;
    const size_t count = is_profile ? PROFILE_NUMBERS : MOMENT_NUMBERS;
    const double valid[PROFILE_NUMBERS + 1] = { [WEIGHT] = 1, [S00] = 1, [S11] = 1 };
    double forged[COUNT(valid)];

    memcpy(forged, valid, sizeof valid);
    forged[invalid[_i].entry] = invalid[_i].value;
    for (int i = 0; i < 3; i++)
        post(is_profile, valid, count);
    post(is_profile, forged, count);
    ck_assert(!p2pi_site_samples_suffice(inputs));
    post(is_profile, valid, count - 1);
    ck_assert(!p2pi_site_samples_suffice(inputs));
    post(is_profile, valid, count + 1);
    ck_assert(!p2pi_site_samples_suffice(inputs));
    post(is_profile, valid, count);
    ck_assert(p2pi_site_samples_suffice(inputs));
}
END_TEST

static const double false_moments[][MOMENT_NUMBERS] = {
    { 1, -4e-3, 4e-3, 0, 1, 1 - 1e-6, 1 },                 /* cancels the slope, with an inconspicuous length */
    { 1, 1e-3, -1e-3, 0, 1, 0, 1 },                        /* hides it in noise, with the usual variances */
    { 1, 1e-3, -1e-3, 0, 1e30, 1e30, 1e30 },               /* or in rounding errors */
    { 1e12, 0.9e-3, -1e-3, 0, 1, 1 - 3e-6, 1 },            /* outweighs the others */
    { 1, 1e-3, -1e-3, 1e-30, 1, 1 - 1e-6, 1, 0, 0, 1e-60 } /* asks for a step of 1e30 in the third entry */
};

START_TEST(false_moments_neither_hide_nor_add_a_slope)
{
    p2pi_gradient_moments *pooled = p2pi_moments_new(arena, DIM, true);
    p2pi_hotelling_test test;

    post(false, false_moments[_i], MOMENT_NUMBERS);
    post_honest_moments(SITES - 1);
    p2pi_site_samples_pool_moments(inputs, (p2p_view){ point, DIM, P2P_F64 }, pooled);
    p2pi_hotelling_init(&test, arena, &plain, pooled);
    p2pi_hotelling_compute(&test, (p2p_view){ point, DIM, P2P_F64 }, 0);
    ck_assert_uint_eq(test.rank, 2);
    ck_assert_double_eq_tol(test.score, 2, 0.6);
}
END_TEST

START_TEST(a_false_rise_stays_within_the_honest_range)
{
    p2pi_loss_profile *pooled = p2pi_profile_new(arena, &plain, 0);
    p2pi_measured_rise at[P2PI_KNOTS];

    p2pi_profile_begin(pooled, (p2p_view){ point, DIM, P2P_F64 }, 1);
    post_rise(1e50, _i == 0 ? 1e100 : -1e100, 1e100);
    for (int i = 1; i < SITES; i++)
        post_rise(1, -i, 0.05);
    p2pi_site_samples_pool_profile(inputs, pooled);
    p2pi_profile_rises(pooled, at);
    ck_assert_double_eq_tol(at[P2PI_KNOTS - 1].rise, -2.5, 0.6);
    ck_assert_double_eq_tol(at[P2PI_KNOTS - 1].error, 0.1, 1e-9);
}
END_TEST

/* Three honest sites gain 1 each. The robust mean would hide what the fourth loses. */
START_TEST(no_forgery_passes_a_model_that_raises_the_honest_loss)
{
    for (int harm = 1; harm <= 4; harm += 3) {
        p2pi_site_samples_clear(inputs);
        post_rise(1e50, -1e100, 0);
        post_rise(1, harm, 0);
        for (int i = 0; i < 3; i++)
            post_rise(1, -1, 0);
        ck_assert(p2pi_site_samples_fall_for_all(inputs, 0) == (harm < 3));
        ck_assert(!p2pi_site_samples_fall_for_all(inputs, 1));
    }
}
END_TEST

Suite *
site_samples_suite(void)
{
    Suite *suite = suite_create("site_samples");
    TCase *tc = tcase_create("site_samples");

    tcase_add_checked_fixture(tc, set_up, tear_down);
    tcase_add_loop_test(tc, invalid_samples_are_refused, 0, COUNT(invalid));
    tcase_add_loop_test(tc, false_moments_neither_hide_nor_add_a_slope, 0, COUNT(false_moments));
    tcase_add_loop_test(tc, a_false_rise_stays_within_the_honest_range, 0, 2);
    tcase_add_test(tc, no_forgery_passes_a_model_that_raises_the_honest_loss);
    suite_add_tcase(suite, tc);
    return suite;
}
