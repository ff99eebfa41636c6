/* A site fails a run if it fits the others only in other units or codes, but not if its population really differs. */
#include "runner.h"
#include "tables/data/confirmed_profile.h"
#include "tables/data/new_rows.h"
#include "tables/data/profile_bytes.h"
#include "tables/data/profile_sum.h"
#include "tables/data/scan.h"
#include "tables/data/site_comparison.h"

#include <math.h>
#include <p2popt/data.h>
#include <p2popt/problem.h>
#include <p2popt/random.h>
#include <stdio.h>

enum { SITES = 5, ROWS = 400, ODD = 1 /* the site that differs */ };
enum { LINEAR, LOGISTIC, POISSON, FAMILIES };

typedef enum {
    NOTHING,
    POUNDS,
    MICROGRAMS,
    TWO_UNITS,
    KELVIN,
    PLACEHOLDER,
    CODES_FROM_1,
    NO_IS_2,
    SWAPPED_FEATURE,
    EXCHANGED,
    WRONG_LABEL,
    LARGER,
    SHIFTED,
    UNEXPOSED,
    LOGARITHMIC,
    SITE_EFFECT,
    OUTLIER,
    RARE_OPPOSITE,
    PECULIARITIES
} peculiarity;

/* The columns that must be named. */
static const char *const blamed[PECULIARITIES] = {
    [POUNDS] = "a",       [MICROGRAMS] = "a",      [TWO_UNITS] = "ab",  [KELVIN] = "a",  [PLACEHOLDER] = "a",
    [CODES_FROM_1] = "c", [SWAPPED_FEATURE] = "c", [WRONG_LABEL] = "y", [NO_IS_2] = "c", [EXCHANGED] = "ab",
};

typedef struct {
    double a, b, c, y;
} row;

static double
normal(p2p_random *random)
{
    double z;

    p2p_random_normal(random, 1, &z);
    return z;
}

static double
uniform(p2p_random *random)
{
    return erfc(normal(random) / sqrt(2)) / 2;
}

static double
draw_label(p2p_random *random, int family, double score)
{
    double count = 0;

    if (family == LINEAR)
        return 20 + score + normal(random);
    if (family == LOGISTIC)
        return uniform(random) < 1 / (1 + exp(-score));
    for (double time = -log(uniform(random)); time < exp(1 + score / 3); time -= log(uniform(random)))
        count++;
    return count;
}

/* What is true of a row, before anyone records it. */
static row
draw_row(p2p_random *random, int family, peculiarity swarm, bool is_odd, size_t j)
{
    const peculiarity site = is_odd ? swarm : NOTHING;
    row r = { .a = 5 + normal(random) };

    r.b = 20 - normal(random);
    r.c = uniform(random) < (swarm == RARE_OPPOSITE ? 0.15 : 0.5);
    r.a *= site == LARGER || site == LOGARITHMIC ? 2 : 1;
    r.a += site == SHIFTED ? 6 : 0;
    r.a *= site != UNEXPOSED;
    const double of_a = swarm == LOGARITHMIC ? 5 * log(r.a / 5) : r.a - 5;

    r.y = draw_label(random, family,
                     of_a + (20 - r.b) + (site == RARE_OPPOSITE ? -2 : 2) * (r.c - 0.5) + 3 * (site == SITE_EFFECT));
    r.a += site == OUTLIER && j == 0 ? 200 : 0;
    return r;
}

static row
record(row r, int family, peculiarity mistake)
{
    r.a *= mistake == POUNDS || mistake == TWO_UNITS ? 2.2 : 1;
    r.a *= mistake == MICROGRAMS ? 1e6 : 1;
    r.a += mistake == KELVIN ? 273.15 : 0;
    r.a *= mistake != PLACEHOLDER;
    r.b /= mistake == TWO_UNITS ? 2.54 : 1;
    r.c = mistake == SWAPPED_FEATURE ? 1 - r.c : r.c + (mistake == CODES_FROM_1);
    r.c = mistake == NO_IS_2 ? 2 - r.c : r.c;
    if (mistake == EXCHANGED)
        r = (row){ .a = r.b, .b = r.a, .c = r.c, .y = r.y };
    if (mistake == WRONG_LABEL)
        r.y = family == LOGISTIC ? 1 - r.y : r.y * (2 + 8 * (family == POISSON));
    return r;
}

/* The odd site orders its columns differently, and writes the labels in a case that reverses their byte order. */
static void
write_rows(FILE *out, int family, peculiarity what, uint32_t rank, bool is_own)
{
    static const char *const labels[2][2] = { { "no", "yes" }, { "no", "Yes" } };
    p2p_random random = p2p_random_open(1, rank, 0, P2P_STREAM_DATA);
    const bool deviates = is_own && rank == ODD;

    if (is_own || rank == 0)
        fputs(deviates ? "site,c,b,a,y\n" : "site,a,b,c,y\n", out);
    for (size_t j = 0; j < ROWS; j++) {
        const row r = record(draw_row(&random, family, what, rank == ODD, j), family, rank == ODD ? what : NOTHING);

        fprintf(out, "s%u,%.9g,%.9g,%.9g,", (unsigned)rank, deviates ? r.c : r.a, r.b, deviates ? r.a : r.c);
        if (family == LOGISTIC)
            fprintf(out, "%s\n", labels[deviates][r.y > 0]);
        else
            fprintf(out, "%.9g\n", r.y);
    }
}

static p2pi_scan *scans[SITES];

/* The options are those of the odd site. */
static void
scan_sites(int family, peculiarity what, const char *options)
{
    char spec[100];

    for (uint32_t rank = 0; rank < SITES; rank++) {
        FILE *out = fopen("site.csv", "w");

        write_rows(out, family, what, rank, true);
        fclose(out);
        snprintf(spec, sizeof spec, "csv:label=y,skip=site%s:site.csv", rank == ODD ? options : "");
        ck_ok(p2pi_scan_of_site(&scans[rank], spec, &(p2pi_table_owner){ .name = "own" }));
    }
}

static void
forget_sites(void)
{
    for (size_t rank = 0; rank < SITES; rank++)
        p2pi_scan_destroy(&scans[rank]);
}

/* Returns the profile as another node reads it. */
static p2pi_profile
transmit(const p2pi_profile *profile)
{
    enum { BYTES = 2000 };
    uint8_t *bytes = p2pi_arena_take(scans[0]->arena, BYTES);
    p2pi_writer w = p2pi_writer_of(bytes, BYTES);
    p2pi_profile received;

    p2pi_profile_write(&w, profile);
    ck_ok(p2pi_profile_read(&received, bytes, (size_t)(w.at - bytes), scans[0]->arena));
    return received;
}

static p2pi_profile
pool(void)
{
    p2pi_profile sum = transmit(&scans[0]->profile);

    for (size_t rank = 1; rank < SITES; rank++) {
        const p2pi_profile next = transmit(&scans[rank]->profile);

        ck_ok(p2pi_profile_sum(&sum, "us", &next, "them", scans[0]->arena));
    }
    return transmit(&sum);
}

/* Only the odd site may be blamed, and for exactly these columns. */
static void
ck_blames(p2pi_profile sum, const char *columns)
{
    p2pi_differences found = { 0 };
    char names[SITES * 4] = "";

    for (uint32_t rank = 0; rank < SITES; rank++)
        ck_ok(p2pi_site_compare(&found, &scans[rank]->profile, rank, &sum, true));
    for (size_t i = 0; i < found.count && found.of[i].kind >= P2PI_CONTRADICTS_UNITS; i++) {
        ck_assert_uint_eq(found.of[i].rank, ODD);
        names[i] = sum.columns[found.of[i].column].name[0];
    }
    ck_assert_str_eq(names, columns != NULL ? columns : "");
}

START_TEST(only_mistakes_are_contradictions)
{
    scan_sites(_i % FAMILIES, (peculiarity)(_i / FAMILIES), "");
    ck_blames(pool(), blamed[_i / FAMILIES]);
}
END_TEST

START_TEST(a_confirmation_covers_only_its_column)
{
    scan_sites(LINEAR, POUNDS, _i == 0 ? ",differs=a" : ",differs=b/y");
    ck_blames(pool(), _i == 0 ? "" : "a");
}
END_TEST

START_TEST(stored_statistics_without_a_fit_blame_nobody)
{
    scan_sites(LINEAR, POUNDS, "");
    p2pi_profile sum = pool();

    p2pi_profile_forget_fit(&sum);
    ck_blames(transmit(&sum), "");
}
END_TEST

/* Replaces a site's file. Its rows from `first_wrong` on have the mistake. */
static void
rescan(uint32_t rank, int family, peculiarity mistake, size_t first_wrong, size_t rows)
{
    p2p_random random = p2p_random_open(1, rank, 0, P2P_STREAM_DATA);
    FILE *out = fopen("site.csv", "w");

    fputs("a,b,c,y\n", out);
    for (size_t j = 0; j < rows; j++) {
        const peculiarity what = j < first_wrong ? NOTHING : mistake;
        const row r = record(draw_row(&random, family, what, true, j), family, what);

        fprintf(out, "%.9g,%.9g,%.9g,", r.a, r.b, r.c);
        if (family == LOGISTIC)
            fputs(r.y > 0 ? "yes\n" : "no\n", out);
        else
            fprintf(out, "%.9g\n", r.y);
    }
    fclose(out);
    p2pi_scan_destroy(&scans[rank]);
    ck_ok(p2pi_scan_of_site(&scans[rank], "csv:label=y:site.csv", &(p2pi_table_owner){ .name = "own" }));
}

START_TEST(a_site_without_a_fit_is_judged_by_its_level)
{
    const peculiarity what = _i < FAMILIES ? MICROGRAMS : LARGER;

    scan_sites(_i % FAMILIES, NOTHING, "");
    rescan(ODD, _i % FAMILIES, what, 0, 11);
    ck_assert(scans[ODD]->profile.fit.sites == 0);
    ck_blames(pool(), blamed[what]);
}
END_TEST

static const peculiarity pairs[][2] = {
    { POUNDS, MICROGRAMS },       { POUNDS, POUNDS }, { KELVIN, KELVIN },  { SWAPPED_FEATURE, SWAPPED_FEATURE },
    { WRONG_LABEL, WRONG_LABEL }, { LARGER, LARGER }, { LARGER, SHIFTED },
};

START_TEST(two_wrong_sites_do_not_hide_each_other)
{
    const peculiarity *pair = pairs[_i / FAMILIES];
    p2pi_differences found = { 0 };

    scan_sites(_i % FAMILIES, pair[0], "");
    rescan(SITES - 1, _i % FAMILIES, pair[1], 0, ROWS);
    const p2pi_profile sum = pool();

    for (uint32_t rank = 0; rank < SITES; rank++)
        ck_ok(p2pi_site_compare(&found, &scans[rank]->profile, rank, &sum, true));
    ck_assert_int_eq(p2pi_differences_contradiction(&found) != NULL, blamed[pair[0]] != NULL);
    for (size_t i = 0; i < found.count && found.of[i].kind >= P2PI_CONTRADICTS_UNITS; i++) {
        ck_assert(found.of[i].rank == ODD || found.of[i].rank == SITES - 1);
        ck_assert_str_eq(sum.columns[found.of[i].column].name, blamed[pair[0]]);
    }
}
END_TEST

/* Without the swarm's fit, as in a robust run, the earlier rows are the only reference. */
START_TEST(appended_rows_are_tested_on_their_own)
{
    const peculiarity what = (peculiarity)(_i / 2);
    p2pi_difference found;

    scan_sites(LINEAR, NOTHING, "");
    p2pi_profile sum = pool();

    if (_i % 2 == 1)
        p2pi_profile_forget_fit(&sum);
    rescan(ODD, LINEAR, what, ROWS, ROWS + ROWS / 4);
    ck_ok(p2pi_new_rows_find_contradiction(&found, scans[ODD], ROWS, ODD, &sum));
    ck_assert_int_eq(found.kind != P2PI_DIFFERS_NOT, blamed[what] != NULL);
    ck_assert(blamed[what] == NULL || scans[ODD]->profile.columns[found.column].name[0] == blamed[what][0]);
}
END_TEST

START_TEST(a_replaced_file_is_tested_against_the_swarm)
{
    p2pi_difference found;

    scan_sites(LINEAR, NOTHING, "");
    const p2pi_profile sum = pool();

    rescan(ODD, LINEAR, _i == 0 ? POUNDS : LARGER, 0, ROWS);
    ck_ok(p2pi_new_rows_find_contradiction(&found, scans[ODD], 0, ODD, &sum));
    ck_assert_int_eq(found.kind, _i == 0 ? P2PI_CONTRADICTS_UNITS : P2PI_DIFFERS_NOT);
}
END_TEST

/* Row j is number (j * step + 1) % 40 of a table with `kinds` distinct rows. `shift` moves only the labels. */
static uint32_t
checksum_of(bool is_sparse, unsigned kinds, unsigned step, unsigned shift)
{
    static const char *const words[] = { "north", "south", "east" };
    FILE *out = fopen("rows", "w");
    p2pi_scan *scan;
    uint32_t checksum;

    fputs(is_sparse ? "" : "x,side,y\n", out);
    for (unsigned j = 0; j < 40; j++) {
        const unsigned k = (j * step + 1) % 40 % kinds;

        if (is_sparse)
            fprintf(out, "%u %u:%u.5\n", (k + shift) % 2, 1 + k % 3, k);
        else
            fprintf(out, "%u.5,%s,%u\n", k, words[k % 3], (k + shift) % 2);
    }
    fclose(out);
    ck_ok(p2pi_scan_of_site(&scan, is_sparse ? "libsvm:rows" : "csv:label=y:rows",
                            &(p2pi_table_owner){ .name = "own" }));
    ck_ok(p2pi_scan_checksum(scan, scan->rows, &checksum));
    p2pi_scan_destroy(&scan);
    return checksum;
}

START_TEST(a_reordered_copy_has_the_same_checksum)
{
    ck_assert_uint_eq(checksum_of(_i, 40, 1, 0), checksum_of(_i, 40, 7, 0));
    ck_assert_uint_ne(checksum_of(_i, 40, 1, 0), checksum_of(_i, 40, 1, 1));
    ck_assert_uint_ne(checksum_of(_i, 4, 1, 0), checksum_of(_i, 4, 7, 0)); /* honest sites can have these rows */
}
END_TEST

static bool
is_excluded(uint32_t rank, size_t f)
{
    const p2pi_profile *profiles[SITES];
    p2pi_difference found;

    for (size_t k = 0; k < SITES; k++)
        profiles[k] = &scans[k]->profile;
    ck_ok(p2pi_profiles_find_contradiction(&found, &(p2pi_site_profiles){ profiles, SITES, f }, rank));
    return found.kind != P2PI_DIFFERS_NOT;
}

START_TEST(a_robust_swarm_excludes_only_the_wrong_site)
{
    scan_sites(_i, POUNDS, "");
    for (uint32_t rank = 0; rank < SITES; rank++)
        ck_assert_int_eq(is_excluded(rank, 1), rank == ODD);
}
END_TEST

/* With an overwhelming weight, site 0 claims the opposite effect of c. */
START_TEST(a_forged_fit_cannot_exclude_an_honest_site)
{
    scan_sites(LINEAR, NOTHING, "");
    p2pi_weighted_sums *forged = &scans[0]->profile.columns[3].fit.slopes;

    forged->weight *= 1e6;
    forged->values *= -1e6;
    forged->squares = 0;
    ck_assert(is_excluded(2, 0));
    for (uint32_t rank = 1; rank < SITES; rank++)
        ck_assert(!is_excluded(rank, 1));
}
END_TEST

START_TEST(the_sites_of_one_file_are_tested_too)
{
    const p2p_shard shard = { .size = sizeof shard, .nodes = SITES, .rule = "column:site" };
    FILE *out = fopen("all.csv", "w");
    p2p_problem *problem;
    p2p_data *data;

    for (uint32_t rank = 0; rank < SITES; rank++)
        write_rows(out, LINEAR, POUNDS, rank, false);
    fclose(out);
    ck_ok(p2p_data_read(&data, _i == 0 ? "csv:label=y:all.csv" : "csv:label=y,differs=a:all.csv", &shard));
    ck_assert_int_eq(p2p_problem_new_builtin(&problem, "least-squares", data, P2P_F64, 0, SITES, 1),
                     _i == 0 ? P2P_EREFUSED : P2P_OK);
    ck_assert(_i == 1 || strstr(p2p_last_error(), "column \"a\": node 1 (s1) fits the other sites only") != NULL);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

Suite *
contradictions_suite(void)
{
    Suite *suite = suite_create("contradictions");
    TCase *tc = tcase_create("sites");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, NULL, forget_sites);
    tcase_add_loop_test(tc, only_mistakes_are_contradictions, 0, PECULIARITIES * FAMILIES);
    tcase_add_loop_test(tc, a_confirmation_covers_only_its_column, 0, 2);
    tcase_add_test(tc, stored_statistics_without_a_fit_blame_nobody);
    tcase_add_loop_test(tc, a_site_without_a_fit_is_judged_by_its_level, 0, 2 * FAMILIES);
    tcase_add_loop_test(tc, two_wrong_sites_do_not_hide_each_other, 0, sizeof pairs / sizeof *pairs * FAMILIES);
    tcase_add_loop_test(tc, appended_rows_are_tested_on_their_own, 0, 2 * RARE_OPPOSITE);
    tcase_add_loop_test(tc, a_replaced_file_is_tested_against_the_swarm, 0, 2);
    tcase_add_loop_test(tc, a_reordered_copy_has_the_same_checksum, 0, 2);
    tcase_add_loop_test(tc, a_robust_swarm_excludes_only_the_wrong_site, 0, FAMILIES);
    tcase_add_test(tc, a_forged_fit_cannot_exclude_an_honest_site);
    tcase_add_loop_test(tc, the_sites_of_one_file_are_tested_too, 0, 2);
    suite_add_tcase(suite, tc);
    return suite;
}
