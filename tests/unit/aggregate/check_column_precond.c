/*
 * The robust preconditioner M, built from the second moments of the sites' feature columns. Comparative gradient
 * clipping (cgc) limits both the Euclidean length of a gradient and its "second length" sqrt(g' M^-1 g). Forged
 * moments must not make any direction cheaper, that is, shorter in this norm.
 */
#include "runner.h"

#include "core/aggregate/aggregator_family.h"

#include <math.h>
#include <p2popt/random.h>
#include <string.h>

Suite *column_precond_suite(void);

enum { WIDTH = 3, MOMENTS = 6, SITES = 7 };

/*
 * The lower triangle of the moments of three columns, of which the first two are almost equal. `axes` are its
 * eigenvectors, with the eigenvalues 1.99, 0.01 and 1. M adds 0.01 to each, so a squared length is
 * |axis|^2 / (eigenvalue + 0.01).
 */
static const double honest[MOMENTS] = { 1, 0.99, 1, 0, 0, 1 };
static const double axes[WIDTH][WIDTH] = { { 1, 1, 0 }, { 1, -1, 0 }, { 0, 0, 1 } };
static const double squared_lengths[WIDTH] = { 2 / 2.0, 2 / 0.02, 1 / 1.01 };

static double whitener[WIDTH * WIDTH];
static p2pi_column_precond precond = { .features = 2, .classes = 1, .has_intercept = true, .whitener = whitener };

/* Computes the preconditioner when f sites, starting at `first`, report `lie` instead of the honest moments. */
static void
find_with(const double *lie, size_t first, size_t f)
{
    double moments[SITES][MOMENTS];

    for (size_t i = 0; i < SITES; i++)
        memcpy(moments[i], i >= first && i < first + f ? lie : honest, sizeof honest);
    ck_ok(p2pi_column_precond_find(&precond, moments[0], NULL, SITES, f));
}

static double
length_of(const double *g)
{
    return p2pi_column_precond_length(&precond, (p2p_view){ g, WIDTH, P2P_F64 });
}

START_TEST(honest_sites_get_their_own_preconditioner)
{
    find_with(honest, 0, 1 + (size_t)_i);
    for (size_t k = 0; k < WIDTH; k++)
        ck_assert_double_eq_tol(length_of(axes[k]), sqrt(squared_lengths[k]), 1e-9);
}
END_TEST

/*
 * No length may shrink. It may grow a little, because up to 2 of the 5 matrices in a mean can be forged or count as
 * 0.
 */
static void
expect_honest_costs(void)
{
    for (size_t k = 0; k < WIDTH; k++) {
        ck_assert_double_ge(length_of(axes[k]), sqrt(squared_lengths[k]) * (1 - 1e-6));
        ck_assert_double_le(length_of(axes[k]), sqrt(squared_lengths[k]) * 2);
    }
}

static const double lies[][MOMENTS] = {
    { 0 },
    { NAN, 0, 1, 0, 0, 1 },
    { 1, 0, 1, 0, 0, -INFINITY },
    { 1e300, 0, 1e300, 0, 0, 1e300 },
    { 1e100, -1e100, 1e100, 0, 0, 0 },
    { 1e6, -1e6, 1e6, 0, 0, 0 },
    { -1e6, 0, -1e6, 0, 0, -1e6 },
    { 0, -1e6, 0, 0, 0, 0 },
    { 1e-310, 1e-320, 1e-310, 0, 0, 0 },
};

START_TEST(a_false_matrix_makes_no_direction_cheaper)
{
    for (size_t f = 1; f <= 2; f++)
        for (size_t first = 0; first + f <= SITES; first++) {
            find_with(lies[_i], first, f);
            expect_honest_costs();
        }
}
END_TEST

START_TEST(random_false_matrices_make_no_direction_cheaper)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);

    for (size_t trial = 0; trial < 300; trial++) {
        double lie[MOMENTS];

        p2p_random_normal(&random, MOMENTS, lie);
        p2p_vec_scale((p2p_vec){ lie, MOMENTS, P2P_F64 }, pow(10, (double)(trial % 33) - 3));
        find_with(lie, trial % 5, 1 + trial % 2);
        expect_honest_costs();
    }
}
END_TEST

/* ---- Hessians */

enum { WIDE = 16, WIDE_MOMENTS = WIDE * (WIDE + 1) / 2 };

static void
set_square(double *packed, const double *v, double factor)
{
    for (size_t i = 0; i < WIDE; i++)
        for (size_t k = 0; k <= i; k++)
            *packed++ = factor * v[i] * v[k];
}

/* The honest Hessian v v' is singular. Its curvature in the new variables is the squared length of v. */
START_TEST(false_hessians_keep_the_honest_curvature_near_1)
{
    static const double factors[] = { NAN, INFINITY, 1e300, 1e50, 1e6, 1e-320, 0, -1e50 };
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    p2pi_column_precond wide = p2pi_column_precond_of_hessians(WIDE);
    double hessians[SITES][WIDE_MOMENTS], w[WIDE * WIDE], v[WIDE], lie[WIDE];

    wide.whitener = w;
    for (size_t trial = 0; trial < 160; trial++) {
        p2p_random_normal(&random, WIDE, v);
        for (size_t i = 0; i < SITES; i++)
            set_square(hessians[i], v, 1);
        for (size_t i = trial; i < trial + 2; i++) {
            p2p_random_normal(&random, WIDE, lie);
            set_square(hessians[i % SITES], lie, factors[trial % (sizeof factors / sizeof *factors)]);
        }
        ck_ok(p2pi_column_precond_find(&wide, hessians[0], NULL, SITES, 2));
        ck_assert_double_eq_tol(p2pi_column_precond_squares(&wide, v), 2, 1.1);
    }
}
END_TEST

/* ---- the rule */

/*
 * The work, (C(nodes, f) + nodes) max(width, 100)^3, may be at most 400 * 256^3. Each row has the largest number of
 * nodes within that budget. The width also has a limit of its own.
 */
START_TEST(the_number_of_sets_has_a_limit)
{
    static const struct {
        size_t nodes, f, width;
    } largest[] = { { 200, 1, 256 }, { 25, 1, 511 }, { 9, 2, 511 }, { 115, 2, 100 }, { 35, 3, 2 } };

    for (size_t i = 0; i < sizeof largest / sizeof *largest; i++) {
        ck_assert(
            p2pi_is_granted(p2pi_column_precond_grant(largest[i].nodes, largest[i].f, largest[i].width, "columns")));
        ck_assert(!p2pi_is_granted(
            p2pi_column_precond_grant(largest[i].nodes + 1, largest[i].f, largest[i].width, "columns")));
    }
    ck_assert(!p2pi_is_granted(p2pi_column_precond_grant(4, 1, 512, "columns")));
    ck_assert(!p2pi_is_granted(p2pi_column_precond_grant(3001, 1000, 2, "columns")));
}
END_TEST

/*
 * The squared plain lengths are 2, 2, 0.5 and 8, and the squared second lengths 1, 1, 25 and 4. In each norm, the
 * longest vector is cut to the next: the last by sqrt(2 / 8) = 0.5, and the third by sqrt(4 / 25) = 0.4. The first
 * two cancel.
 */
START_TEST(a_gradient_takes_the_smaller_of_its_two_factors)
{
    static const double v[][WIDTH] = { { 1, 1, 0 }, { -1, -1, 0 }, { 0.5, -0.5, 0 }, { 2, 2, 0 } };
    p2p_view views[4];
    p2p_aggregator *rule;
    double z[WIDTH];

    for (size_t j = 0; j < 4; j++)
        views[j] = (p2p_view){ v[j], WIDTH, P2P_F64 };
    find_with(honest, 0, 1);
    ck_ok(p2p_aggregator_new(&rule, "cgc", 3, WIDTH, P2P_F64));
    p2pi_aggregator_use_precond(rule, &precond);
    ck_ok(p2p_aggregator_apply(rule, views[0], 3, views + 1, NULL, (p2p_vec){ z, WIDTH, P2P_F64 }));
    ck_assert_double_eq_tol(z[0], (0.4 * 0.5 + 0.5 * 2) / 4, 1e-9);
    ck_assert_double_eq_tol(z[1], (0.4 * -0.5 + 0.5 * 2) / 4, 1e-9);
    p2p_aggregator_destroy(&rule);
}
END_TEST

/*
 * The common entry 9 must not count towards the lengths. At the result (z, -z, 9), the pull 3 z of the honest vectors
 * balances that of the last one, whose second length is clipped to that of the first two.
 */
START_TEST(the_centred_rule_measures_both_lengths_from_its_result)
{
    static const double v[][WIDTH] = { { 1, 1, 9 }, { -1, -1, 9 }, { 0, 0, 9 }, { 0.9, -0.9, 9 } };
    p2p_view views[4];
    p2p_aggregator *rule;
    double z[WIDTH];

    for (size_t j = 0; j < 4; j++)
        views[j] = (p2p_view){ v[j], WIDTH, P2P_F64 };
    find_with(honest, 0, 1);
    ck_ok(p2p_aggregator_new(&rule, "cgc", 3, WIDTH, P2P_F64));
    p2pi_aggregator_use_precond(rule, &precond);
    p2pi_aggregator_centre(rule);
    ck_ok(p2p_aggregator_apply(rule, views[0], 3, views + 1, NULL, (p2p_vec){ z, WIDTH, P2P_F64 }));
    ck_assert_double_eq_tol(z[0], 1 / sqrt(800), 1e-4); /* 3 z = sqrt(1 + 100 z^2) / 10 */
    ck_assert_double_eq_tol(z[2], 9, 1e-4);
    p2p_aggregator_destroy(&rule);
}
END_TEST

START_TEST(the_classes_add_their_squares)
{
    static const double g[] = { 1, 1, 1, -1, 0, 1 }; /* two classes, and then their intercepts */
    p2pi_column_precond two = precond;

    find_with(honest, 0, 1);
    two.classes = 2;
    ck_assert_double_eq_tol(p2pi_column_precond_length(&two, (p2p_view){ g, 6, P2P_F64 }), sqrt(1 + 100 + 1 / 1.01),
                            1e-9);
}
END_TEST

Suite *
column_precond_suite(void)
{
    Suite *suite = suite_create("column_precond");
    TCase *tc = tcase_create("column_precond");

    tcase_add_loop_test(tc, honest_sites_get_their_own_preconditioner, 0, 2);
    tcase_add_loop_test(tc, a_false_matrix_makes_no_direction_cheaper, 0, sizeof lies / sizeof *lies);
    tcase_add_test(tc, random_false_matrices_make_no_direction_cheaper);
    tcase_add_test(tc, false_hessians_keep_the_honest_curvature_near_1);
    tcase_add_test(tc, the_number_of_sets_has_a_limit);
    tcase_add_test(tc, a_gradient_takes_the_smaller_of_its_two_factors);
    tcase_add_test(tc, the_centred_rule_measures_both_lengths_from_its_result);
    tcase_add_test(tc, the_classes_add_their_squares);
    suite_add_tcase(suite, tc);
    return suite;
}
