/*
 * What an aggregator ("rule") reports about each input vector: its share (mean coefficient in the result), whether it
 * was clipped, and the fraction of its coordinates that were rejected. Index 0 is the node's own vector.
 */
#include "runner.h"

#include "cloud.h"
#include "core/aggregate/aggregator_family.h"
#include "core/aggregate/shares.h"

#include <math.h>
#include <string.h>

Suite *shares_suite(void);

static void
shares_of(const cloud *c, const char *spec, double *z, p2p_share *shares)
{
    p2p_aggregator *rule;

    ck_ok(p2p_aggregator_new(&rule, spec, c->count - 1, c->dim, P2P_F64));
    ck_ok(
        p2p_aggregator_apply(rule, c->row[0], c->count - 1, c->row + 1, c->weight, (p2p_vec){ z, c->dim, P2P_F64 }));
    memcpy(shares, p2pi_aggregator_shares(rule), c->count * sizeof *shares);
    p2p_aggregator_destroy(&rule);
}

/*
 * The result is the sum of share times vector. In one dimension, that holds even for coordinate-wise rules such as
 * the median. It does not hold if a vector was clipped, or for cgc, whose shares measure lengths.
 */
START_TEST(the_shares_give_the_result)
{
    cloud c = cloud_new(9, 1, P2P_F64, 5 + (unsigned)_i);
    const char *spec;

    cloud_attack(&c, 1, _i % 2 == 0 ? 0.2 : 0.02);
    for (size_t k = 0; (spec = cloud_spec(k, 1)) != NULL; k++) {
        p2p_share shares[9];
        double z, sum = 0, total = 0, clipped = 0;

        shares_of(&c, spec, &z, shares);
        for (size_t j = 0; j < c.count; j++) {
            sum += shares[j].share * p2p_vec_get(c.row[j], 0);
            total += shares[j].share;
            clipped += shares[j].clipped;
            ck_assert_double_eq(shares[j].weight, c.weight[j]);
            ck_assert_msg((shares[j].rejected == 1) == (shares[j].share == 0), "%s: row %zu", spec, j);
        }
        ck_assert_msg(fabs(total - 1) < 1e-12, "%s: the sum is %g", spec, total);
        ck_assert_msg(fabs(sum - z) < 1e-9 || clipped > 0 || strstr(spec, "cgc") != NULL, "%s: %g, not %g", spec, sum,
                      z);
    }
    cloud_free(&c);
}
END_TEST

static const struct {
    const char *spec;
    double clipped, rejected;
} outliers[] = {
    { "mean", 0, 0 },          { "trimmed-mean", 0, 1 },   { "median", 0, 1 },   { "meamed", 0, 1 },
    { "bulyan", 0, 1 },        { "multi-krum", 0, 1 },     { "gts", 0, 1 },      { "nnm|trimmed-mean", 0, 1 },
    { "centered-clip", 1, 0 }, { "clipped-gossip", 1, 0 }, { "arc|mean", 1, 0 }, { "clip|nnm|median", 1, 1 },
};

START_TEST(an_outlier_is_clipped_or_rejected)
{
    cloud c = cloud_new(9, 300, P2P_F64, 3);
    p2p_share shares[9];
    double z[300];

    for (size_t j = 0; j < c.count; j++)
        c.weight[j] = 1.0 / 9;
    cloud_attack(&c, 1, 50);
    shares_of(&c, outliers[_i].spec, z, shares);
    ck_assert_double_eq(shares[8].clipped, outliers[_i].clipped);
    ck_assert_double_eq(shares[8].rejected, outliers[_i].rejected);
    ck_assert_int_eq(shares[8].share < 0.01, outliers[_i].rejected == 1);
    cloud_free(&c);
}
END_TEST

/* cgc cuts the last vector to the length 4. The lengths of the contributions are then 1 : 2 : 4 : 4. */
START_TEST(a_shortened_vector_keeps_its_share)
{
    static const double v[4][2] = { { 1, 0 }, { 0, 2 }, { -4, 0 }, { 0, 1e9 } };
    static const double lengths[] = { 1, 2, 4, 4 };
    p2p_view views[4];
    p2p_aggregator *rule;
    double z[2];

    for (size_t j = 0; j < 4; j++)
        views[j] = (p2p_view){ v[j], 2, P2P_F64 };
    ck_ok(p2p_aggregator_new(&rule, "cgc:f=1", 4, 2, P2P_F64));
    ck_ok(p2p_aggregator_apply(rule, (p2p_view){ 0 }, 4, views, NULL, (p2p_vec){ z, 2, P2P_F64 }));
    for (size_t j = 0; j < 4; j++) {
        const p2p_share use = p2pi_aggregator_shares(rule)[1 + j];

        ck_assert_double_eq_tol(use.share, lengths[j] / 11, 1e-12);
        ck_assert(use.clipped == (j == 3) && use.rejected == 0);
    }
    p2p_aggregator_destroy(&rule);
}
END_TEST

/*
 * The NaN vector is refused and counts as one attacker, so two of the other four values remain in each coordinate. In
 * the first, all four tie and are each half kept. In the second, 5 and 6 are kept. `kept` is the mean of both.
 */
START_TEST(equal_values_share_their_places_and_refused_vectors_keep_theirs)
{
    static const double v[5][2] = { { 1, 0 }, { NAN, 0 }, { 1, 5 }, { 1, 6 }, { 1, 7 } };
    static const double kept[] = { 0, 0.25, 0, 0.75, 0.75, 0.25 };
    p2p_view views[5];
    p2p_aggregator *rule;
    double z[2];

    for (size_t j = 0; j < 5; j++)
        views[j] = (p2p_view){ v[j], 2, P2P_F64 };
    ck_ok(p2p_aggregator_new(&rule, "trimmed-mean:f=2", 5, 2, P2P_F64));
    ck_ok(p2p_aggregator_apply(rule, (p2p_view){ 0 }, 5, views, NULL, (p2p_vec){ z, 2, P2P_F64 }));
    for (size_t j = 1; j <= 5; j++) {
        ck_assert_double_eq(p2pi_aggregator_shares(rule)[j].share, kept[j] / 2);
        ck_assert_double_eq(p2pi_aggregator_shares(rule)[j].rejected, 1 - kept[j]);
    }
    ck_assert_double_eq(p2pi_aggregator_shares(rule)[0].weight, 0);
    p2p_aggregator_destroy(&rule);
}
END_TEST

/*
 * Row 0 is the median in a tenth of the coordinates, and they are all at the end. A round examines only a sample, so
 * the mean share is 0.1 only if the samples cover the vector.
 */
START_TEST(the_rounds_examine_all_coordinates)
{
    enum { DIM = 160 };
    double v[3][DIM], z[DIM], sum = 0;
    const p2p_view views[] = { { v[0], DIM, P2P_F64 }, { v[1], DIM, P2P_F64 }, { v[2], DIM, P2P_F64 } };
    p2p_aggregator *rule;

    for (size_t i = 0; i < DIM; i++) {
        v[0][i] = i < 144 ? 3 : 1;
        v[1][i] = 0;
        v[2][i] = 2;
    }
    ck_ok(p2p_aggregator_new(&rule, "median", 2, DIM, P2P_F64));
    for (uint32_t round = 0; round < 10; round++) {
        p2p_aggregator_round(rule, 0, round);
        ck_ok(p2p_aggregator_apply(rule, views[0], 2, views + 1, NULL, (p2p_vec){ z, DIM, P2P_F64 }));
        sum += p2pi_aggregator_shares(rule)[0].share;
    }
    ck_assert_double_eq_tol(sum / 10, 0.1, 1e-12);
    p2p_aggregator_destroy(&rule);
}
END_TEST

static void
silent_last(const void *param, const p2p_aggregator_input *in, p2p_vec z)
{
    (void)param;
    p2p_vec_copy(z, in->vectors[in->count - 1]);
}

START_TEST(a_custom_aggregator_has_unknown_shares)
{
    static const p2p_aggregator_definition tables[] = {
        { sizeof *tables, { .name = "silent-last", .help = "" }, .breakdown = "0", .apply = silent_last },
    };
    cloud c = cloud_new(3, 1, P2P_F64, 1);
    p2p_share shares[3];
    double z;

    ck_ok(p2p_aggregator_register(&tables[0]));
    shares_of(&c, "nnm|silent-last", &z, shares);
    ck_assert(isnan(shares[2].share) && isnan(shares[2].rejected));
    cloud_free(&c);
}
END_TEST

/*
 * The last vector is cut from the length 50 to the next longest, 5, and becomes (-3, 4). The weight 0.7 is limited to
 * 1/3, which leaves 2/9 for each of the others.
 */
START_TEST(cgc_clips_the_longest_vector_and_limits_the_weights)
{
    static const double v[][2] = { { 3, 4 }, { 1, 0 }, { 0, -2 }, { -30, 40 } }, weights[] = { 0.7, 0.1, 0.1, 0.1 };
    const p2p_view others[] = { { v[1], 2, P2P_F64 }, { v[2], 2, P2P_F64 }, { v[3], 2, P2P_F64 } };
    p2p_aggregator *rule;
    double z[2];

    ck_ok(p2p_aggregator_new(&rule, "cgc", 3, 2, P2P_F64));
    ck_ok(p2p_aggregator_apply(rule, (p2p_view){ v[0], 2, P2P_F64 }, 3, others, weights, (p2p_vec){ z, 2, P2P_F64 }));
    ck_assert_double_eq_tol(z[0], 3.0 / 3 + 2.0 / 9 * (1 + 0 - 3), 1e-12);
    ck_assert_double_eq_tol(z[1], 4.0 / 3 + 2.0 / 9 * (0 - 2 + 4), 1e-12);
    for (size_t j = 0; j < 4; j++)
        ck_assert_double_eq(p2pi_aggregator_shares(rule)[j].clipped, j == 3);
    p2p_aggregator_destroy(&rule);
}
END_TEST

/*
 * The longest vector, 10, is cut to 8. The products of weight and length are 0.3, 0.6, 1 and 2.4, so the last
 * vector's contribution is cut to -1.
 */
START_TEST(cgc_cuts_weight_times_length)
{
    static const double v[] = { 1, 2, 10, -8 }, weights[] = { 0.3, 0.3, 0.1, 0.3 };
    const p2p_view others[] = { { v + 1, 1, P2P_F64 }, { v + 2, 1, P2P_F64 }, { v + 3, 1, P2P_F64 } };
    p2p_aggregator *rule;
    double z;

    ck_ok(p2p_aggregator_new(&rule, "cgc", 3, 1, P2P_F64));
    ck_ok(p2p_aggregator_apply(rule, (p2p_view){ v, 1, P2P_F64 }, 3, others, weights, (p2p_vec){ &z, 1, P2P_F64 }));
    ck_assert_double_eq_tol(z, 0.3 + 0.6 + 0.1 * 8 - 1, 1e-12);
    p2p_aggregator_destroy(&rule);
}
END_TEST

START_TEST(a_rule_declares_whether_it_uses_the_weights)
{
    enum { ROWS = 12, DIM = 6 };
    cloud uneven = cloud_new(ROWS, DIM, P2P_F64, 1), equal = uneven;
    const char *spec;

    for (size_t j = 0; j < ROWS; j++)
        equal.weight[j] = 1.0 / ROWS;
    for (size_t i = 0; (spec = cloud_spec(i, 2)) != NULL; i++) {
        double a[DIM], b[DIM];

        cloud_apply(&uneven, spec, a);
        cloud_apply(&equal, spec, b);
        ck_assert_msg((cloud_distance(DIM, a, b) > 0) == p2pi_aggregator_is_weighted(spec), "%s", spec);
    }
    cloud_free(&uneven);
}
END_TEST

Suite *
shares_suite(void)
{
    Suite *suite = suite_create("shares");
    TCase *tc = tcase_create("shares");

    tcase_add_loop_test(tc, the_shares_give_the_result, 0, 4);
    tcase_add_test(tc, a_shortened_vector_keeps_its_share);
    tcase_add_loop_test(tc, an_outlier_is_clipped_or_rejected, 0, sizeof outliers / sizeof *outliers);
    tcase_add_test(tc, equal_values_share_their_places_and_refused_vectors_keep_theirs);
    tcase_add_test(tc, cgc_clips_the_longest_vector_and_limits_the_weights);
    tcase_add_test(tc, cgc_cuts_weight_times_length);
    tcase_add_test(tc, the_rounds_examine_all_coordinates);
    tcase_add_test(tc, a_custom_aggregator_has_unknown_shares);
    tcase_add_test(tc, a_rule_declares_whether_it_uses_the_weights);
    suite_add_tcase(suite, tc);
    return suite;
}
