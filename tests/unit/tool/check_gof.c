/*
 * Checks the distributed goodness-of-fit test against a reference implementation, and measures its level and power.
 * Each user holds one symbol and may send only `bits` bits. The users' `shared` random bits select a map to a smaller
 * alphabet, whose symbols are called images.
 */
#include "gof/gof_domain.h"
#include "gof/gof_statistic.h"
#include "runner.h"

#include <jansson.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { USERS_MAX = 6000, SYMBOLS = 256 };

typedef struct {
    double z, deviation, p_value;
    size_t images, parts;
    uint32_t row;
} outcome;

static outcome
test_fit(const double *p, size_t symbols, unsigned bits, unsigned shared, uint64_t seed, size_t n, const uint32_t *x)
{
    static uint32_t answers[USERS_MAX];
    double q[SYMBOLS];
    gof_domain domain;
    gof_statistic s;
    size_t least;
    outcome o;

    ck_assert_int_eq(gof_domain_draw(&domain, symbols, shared, seed, 0), P2P_OK);
    gof_push(&domain, p, q);
    ck_assert_int_eq(gof_statistic_open(&s, q, domain.images, bits), P2P_OK);
    for (size_t u = 0; u < n; u++)
        answers[u] = gof_answer(&s, u, gof_image(&domain, x[u]));
    o = (outcome){ .images = domain.images, .parts = s.parts, .row = domain.row };
    o.z = gof_measure(&s, n, answers, &least);
    ck_assert_uint_ge(least, 2);
    o.deviation = gof_deviation(&s);
    o.p_value = 0.5 * erfc(o.z / o.deviation / M_SQRT2);
    gof_statistic_clear(&s);
    gof_domain_clear(&domain);
    return o;
}

static json_t *
read_golden(void)
{
    char path[4096];
    json_error_t error;
    json_t *golden;

    snprintf(path, sizeof path, "%s/tests/golden/systems/domain.json", getenv("SRCDIR"));
    golden = json_load_file(path, 0, &error);
    ck_assert_msg(golden != NULL, "%s: %s", path, error.text);
    return golden;
}

static double
number(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);

    ck_assert_msg(json_is_number(value), "%s: expected a number", key);
    return json_number_value(value);
}

START_TEST(another_implementation_agrees)
{
    json_t *golden = read_golden();
    const json_t *c = json_array_get(golden, (size_t)_i), *value;
    const size_t symbols = (size_t)number(c, "k");
    static uint32_t x[USERS_MAX];
    double p[SYMBOLS];
    outcome o;
    size_t n;

    json_array_foreach(json_object_get(c, "x"), n, value) x[n] = (uint32_t)json_integer_value(value);
    for (size_t i = 0; i < symbols; i++)
        p[i] = 1 / (double)symbols;
    o = test_fit(p, symbols, (unsigned)number(c, "bits"), (unsigned)number(c, "shared"), (uint64_t)number(c, "seed"),
                 n, x);
    ck_assert_double_eq_tol(o.z, number(c, "Z"), 1e-12);
    ck_assert_double_eq_tol(o.deviation, number(c, "sd"), 1e-12);
    ck_assert_double_eq_tol(o.p_value, number(c, "pvalue"), 1e-12);
    ck_assert_uint_eq(o.images, (size_t)number(c, "L"));
    ck_assert_uint_eq(o.parts, (size_t)number(c, "parts"));
    ck_assert_uint_eq(o.row, (uint32_t)number(c, "row"));
    json_decref(golden);
}
END_TEST

/*
 * Returns the fraction of 60 tests that reject uniformity at the 5 % level. The symbols come in pairs, whose members
 * have 1 + lean and 1 - lean times the uniform probability.
 */
static double
rejected(unsigned shared, double lean)
{
    enum { TESTS = 60 };
    double p[SYMBOLS], u[2];
    static uint32_t x[USERS_MAX];
    int count = 0;

    for (size_t i = 0; i < SYMBOLS; i++)
        p[i] = 1.0 / SYMBOLS;
    for (uint32_t t = 0; t < TESTS; t++) {
        p2p_random r = p2p_random_open(21, 0, t, P2P_STREAM_DATA), sides = p2p_random_open(3, 1, 0, P2P_STREAM_DATA);
        uint32_t side[SYMBOLS / 2];

        p2p_random_words(&sides, SYMBOLS / 2, side);
        for (size_t i = 0; i < USERS_MAX; i++) {
            uint32_t pair;

            p2p_random_uniform(&r, 2, u);
            pair = (uint32_t)(u[0] * SYMBOLS / 2);
            x[i] = 2 * pair + ((u[1] < 0.5 + lean / 2) == (side[pair] >> 31));
        }
        count += test_fit(p, SYMBOLS, 2, shared, t, USERS_MAX, x).p_value <= 0.05;
    }
    return (double)count / TESTS;
}

/*
 * Uniform data should be rejected in 5 % of the 60 tests, and 20 % is five standard errors above that. For skewed
 * data, eight shared random bits must raise the power by an empirical 0.2.
 */
START_TEST(shared_bits_find_what_users_alone_miss)
{
    ck_assert_double_le(rejected(0, 0), 0.2);
    ck_assert_double_le(rejected(8, 0), 0.2);
    ck_assert_double_gt(rejected(8, 0.7), rejected(0, 0.7) + 0.2);
}
END_TEST

/*
 * Under the null hypothesis, p is uniform, so the mean of 60 values is 0.5 with a standard error of 0.037. The
 * tolerance is four standard errors.
 */
START_TEST(simulated_p_values_are_even)
{
    enum { TESTS = 60, USERS = 400, IMAGES = 16 };
    double q[IMAGES], u[1], sum = 0;
    uint32_t answers[USERS];
    gof_statistic s;
    size_t least;

    for (size_t i = 0; i < IMAGES; i++)
        q[i] = 1.0 / IMAGES;
    ck_assert_int_eq(gof_statistic_open(&s, q, IMAGES, 2), P2P_OK);
    for (uint32_t t = 0; t < TESTS; t++) {
        p2p_random r = p2p_random_open(31, 1, t, P2P_STREAM_DATA);

        for (size_t i = 0; i < USERS; i++) {
            p2p_random_uniform(&r, 1, u);
            answers[i] = gof_answer(&s, i, (size_t)(u[0] * IMAGES));
        }
        sum += gof_simulated_p(&s, USERS, answers, gof_measure(&s, USERS, answers, &least), 39, t, 0);
    }
    ck_assert_double_eq_tol(sum / TESTS, 0.5, 0.15);
    gof_statistic_clear(&s);
}
END_TEST

Suite *
gof_suite(void)
{
    Suite *suite = suite_create("gof");
    TCase *tc = tcase_create("gof");

    tcase_add_loop_test(tc, another_implementation_agrees, 0, 3);
    tcase_add_test(tc, shared_bits_find_what_users_alone_miss);
    tcase_add_test(tc, simulated_p_values_are_even);
    suite_add_tcase(suite, tc);
    return suite;
}
