/*
 * Each site compares its profile (the summary statistics of its columns) with the sum over all sites. It must warn of
 * different spellings, codes and units, but not of ordinary differences between populations. A level is a value of a
 * text column, and a code is an integer that stands for a category.
 */
#include "runner.h"
#include "tables/data/profile_sum.h"
#include "tables/data/scan.h"
#include "tables/data/site_comparison.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdio.h>

#define COUNT(array) ((int)(sizeof array / sizeof *array))

enum { SITES = 4, ROWS = 60 };
enum { FEATURE, LABEL };

/* A column is a list of cells that repeats, or "normal MEAN SD", or "skewed MEDIAN SIGMA". */
static void
write_cell(FILE *out, const char *column, size_t row, p2p_random *random)
{
    double centre, spread, z;

    p2p_random_normal(random, 1, &z);
    if (sscanf(column, "normal %lf %lf", &centre, &spread) == 2)
        fprintf(out, "%g", centre + spread * z);
    else if (sscanf(column, "skewed %lf %lf", &centre, &spread) == 2)
        fprintf(out, "%g", centre * exp(spread * z));
    else {
        const char *cell = column;

        while (row-- > 0)
            cell = strchr(cell, '/') != NULL ? strchr(cell, '/') + 1 : column;
        fprintf(out, "%.*s", (int)strcspn(cell, "/"), cell);
    }
}

static p2pi_scan *
scan_site(const char *column, uint32_t rank, int is_label, size_t rows)
{
    p2p_random random = p2p_random_open(1, rank, 0, P2P_STREAM_DATA);
    FILE *out = fopen("site.csv", "w");
    p2pi_scan *scan;

    fputs("y,x\n", out);
    for (size_t j = 0; j < rows; j++) {
        fprintf(out, "%zu,", j % 2);
        write_cell(out, column, j, &random);
        fputc('\n', out);
    }
    fclose(out);
    ck_ok(p2pi_scan_new(&scan, is_label ? "csv:label=x:site.csv" : "csv:label=y,missing=mean:site.csv", "", NULL));
    return scan;
}

/*
 * A column in which `level` has 4 of the 60 rows. A site could easily lack such a level by chance, so a warning also
 * requires that it has a similarly spelled one instead.
 */
#define RARE(level) "no/yes/no/yes/no/yes/no/yes/no/yes/no/yes/no/yes/" level
static const struct {
    const char *columns[SITES], *warning; /* the only warning begins with this text; "": there is none */
    int is_label;
} swarms[] = {
    { { "female/male", "F/M", "female/male" }, "node 1 has different levels", FEATURE },
    { { "female/male", "w/male", "female/male" }, "node 1 has different levels", FEATURE },
    { { "female/male", "F", "female/male" }, "node 1 has different levels", FEATURE },
    { { "no/yes", "no/yes", "no/ja" }, "node 2 has different levels", LABEL },
    { { "0/1/2", "0/1/2", "1/2/3" }, "node 2 has different levels", LABEL },
    { { "0/0/1", "1/1/2", "0/0/1" }, "node 1 has different levels", FEATURE },
    { { "0/1", "-1/1", "0/1" }, "node 1 has different levels", FEATURE },
    { { RARE("former"), RARE("F"), RARE("former") }, "node 1 has different levels", FEATURE },
    { { RARE("former"), RARE("formr"), RARE("former") }, "node 1 has different levels", FEATURE },
    { { "no/Type A", "no/Type A", "no/type_a" }, "node 2 has a level that differs", FEATURE },
    { { "normal 5.8 1", "normal 104 18", "normal 5.8 1" }, "node 1 has values of a different magnitude", FEATURE },
    { { "normal 104 18", "normal 104 18", "normal 5.8 1" }, "node 2 has values of a different magnitude", LABEL },
    { { "normal 75 14", "normal 165 31", "normal 75 14" }, "node 1 has values of a different magnitude", FEATURE },
    { { "normal 37 0.5", "normal 98.6 0.9", "normal 37 0.5" },
      "node 1 has values of a different magnitude",
      FEATURE },
    { { "skewed 5 1", "skewed 0.5 1", "skewed 5 1" }, "node 1 has values of a different magnitude", FEATURE },
    { { "normal 0 1", "normal 0 100", "normal 0 1" }, "node 1 has values of a different magnitude", FEATURE },
    { { "normal 0 1", "normal 0 2.54", "normal 0 1" }, "node 1 has values of a different magnitude", FEATURE },
    { { "normal 0 2.54", "normal 0 2.54", "normal 0 1" }, "node 2 has values of a different magnitude", FEATURE },
    { { "normal 0 1", "normal 0 4", "normal 0 1" }, "node 1 has values of a different magnitude", FEATURE },
    { { "normal 20 9", "normal 50.8 22.9", "normal 20 9" }, "node 1 has values of a different magnitude", FEATURE },
    { { "normal 6 1", "5.5/6.5/7/4.5/-999", "normal 6 1" }, "node 1 has values of a different magnitude", FEATURE },
    { { "normal 170 9", "normal 1.7 0.09", "normal 170 9", "normal 1.7 0.09" },
      "the magnitude of the values differs",
      FEATURE },
    { { "normal 6 1", "", "normal 6 1" }, "node 1 has few or no values", FEATURE },
    { { "a/b", "a/b", "" }, "node 2 has few or no values", FEATURE },
    { { "normal 6 1", "0", "normal 6 1" }, "node 1 has the same value", FEATURE },
    { { "normal 6 1", "6.1", "normal 6 1" }, "node 1 has the same value", FEATURE },
    { { "no/yes", "no", "no/yes" }, "node 1 has the same value", FEATURE },
    { { "0/0/0/0/0/1", "1/1/1/1/1/0", "0/0/0/0/0/1" }, "node 1 has a class much more or less often", LABEL },
    { { "n/n/n/n/y", "n/n/n/n/y", "y/y/y/y/n" }, "node 2 has a class much more or less often", LABEL },
    { { "a/a/a/a/b/c", "a/b/b/b/b/c", "a/a/a/a/b/c" }, "node 1 has a class much more or less often", LABEL },

    { { "0/0/0/0/0/1", "1/1/1/1/1/0", "0/0/0/0/0/1" }, "", FEATURE },
    { { "a", "a", "b", "b" }, "", LABEL },
    { { "normal 45 12", "normal 72 8", "normal 58 16" }, "", FEATURE },
    { { "skewed 3 0.8", "skewed 8 0.9", "skewed 4 0.7" }, "", FEATURE },
    { { "normal 0.01 1", "normal 0.5 1.5", "normal -0.4 0.8" }, "", FEATURE },
    { { "no/yes/former", "no/former", "no/yes" }, "", FEATURE },
    { { RARE("former"), RARE("U"), RARE("former") }, "", FEATURE },
    { { RARE("former"), RARE("unknown"), RARE("former") }, "", FEATURE },
    { { "A/A-/T1-2/T12", "A/A-/T1-2/T12/B", "A/A-/T1-2/T12" }, "", FEATURE },
    { { "no/no/no/no/no/yes", "yes/yes/yes/no", "no/yes" }, "", LABEL },
    { { "0/0/0/0/0/0/0/0/0/0/0/0/0/0/1", "0", "0/0/0/0/0/0/0/0/0/0/0/0/1" }, "", FEATURE },
    { { "0/1", "0/1/2/3", "0/1/2" }, "", FEATURE },
    { { "Ulm", "Bonn", "Hof" }, "", FEATURE },
    { { "1", "2", "3" }, "", FEATURE },
    { { "7.5", "7.5", "7.5" }, "", FEATURE },
    { { "normal 6 1", "5.5//6.5/", "normal 6 1" }, "", FEATURE },
};

START_TEST(differences_of_sites)
{
    p2pi_scan *all = scan_site(swarms[_i].columns[0], 0, swarms[_i].is_label, ROWS), *sites[SITES] = { NULL };
    p2pi_differences found = { 0 };
    char text[P2PI_NOTICE_MAX], warnings[2000] = "";
    size_t count = 0;
    p2p_schema schema;

    for (uint32_t i = 0; i < SITES && swarms[_i].columns[i] != NULL; i++) {
        sites[i] = scan_site(swarms[_i].columns[i], i, swarms[_i].is_label, ROWS);
        if (i > 0)
            ck_ok(p2pi_profile_sum(&all->profile, "a", &sites[i]->profile, "b", all->arena));
    }
    for (uint32_t i = 0; i < SITES && sites[i] != NULL; i++)
        ck_ok(p2pi_site_compare(&found, &sites[i]->profile, i, &all->profile, 1));
    ck_ok(p2pi_profile_schema(&all->profile, all->arena, &schema));
    for (size_t i = 0; i < found.count; i++)
        if (p2pi_differences_explain(&found, i, &schema, text)) {
            strcat(warnings, text);
            count++;
        }
    ck_assert_msg(count == (swarms[_i].warning[0] != '\0') && strstr(warnings, swarms[_i].warning) != NULL &&
                      (count == 0 || strstr(warnings, "column \"x\": ") == warnings),
                  "%s: \"%s\"", swarms[_i].columns[1], warnings);
    for (size_t i = 0; i < SITES; i++)
        p2pi_scan_destroy(&sites[i]);
    p2pi_scan_destroy(&all);
}
END_TEST

/*
 * The class frequencies of site 0 differ from those of 20 small sites, but the evidence is too weak for a warning. In
 * the first case, site 0 has too few rows. In the second, the other sites withhold most of their class counts, which
 * are below the privacy limit of 3 rows.
 */
static const struct {
    const char *own, *second, *others;
    size_t own_rows, other_rows;
} small_sites[] = {
    { "a/a/a/b", "b/b/b/a", "b/b/b/a", 12, 12 },
    { "0/0/0/1", "0/0/0/1", "0/1", ROWS, 4 },
};

START_TEST(small_sites_show_no_swapped_codes)
{
    p2pi_scan *own = scan_site(small_sites[_i].own, 0, LABEL, small_sites[_i].own_rows), *others[20];
    p2pi_differences found = { 0 };

    for (uint32_t i = 0; i < COUNT(others); i++) {
        others[i] = scan_site(i == 0 ? small_sites[_i].second : small_sites[_i].others, i + 1, LABEL,
                              small_sites[_i].other_rows);
        if (i > 0)
            ck_ok(p2pi_profile_sum(&others[0]->profile, "a", &others[i]->profile, "b", others[0]->arena));
    }
    ck_ok(p2pi_site_compare(&found, &own->profile, 0, &others[0]->profile, 0));
    ck_assert_uint_eq(found.count, 0);
    for (int i = 0; i < COUNT(others); i++)
        p2pi_scan_destroy(&others[i]);
    p2pi_scan_destroy(&own);
}
END_TEST

/* Four sites have 400 rows each. If two of them have swapped codes, nothing shows which two are right. */
#define TIMES_9(cell) cell "/" cell "/" cell "/" cell "/" cell "/" cell "/" cell "/" cell "/" cell
static const struct {
    const char *usual, *other;
    uint32_t others, named; /* the number of sites with the other column, and of the first sites that are named */
} large_sites[] = {
    { "0/0/0/0/0/0/0/1/1/1/2/2", "2/2/2/2/2/2/2/1/1/1/0/0", 1, 1 },
    { TIMES_9("a/b") "/a/c", TIMES_9("a/c") "/a/b", 1, 1 },
    { "0/0/0/0/0/0/1", "1/1/1/1/1/1/0", 2, 4 },
    { TIMES_9("0/0/0/0") "/1", TIMES_9("1/1/1/1") "/0", 1, 1 },
    { "a/a/a/a/a/a/b/c/d/e", "a/b/b/b/c/c/d/d/e/e", 1, 1 },
    { TIMES_9("0") "/1", "0/0/1", 1, 0 },
};

START_TEST(large_sites_show_swapped_codes)
{
    p2pi_scan *all = scan_site(large_sites[_i].other, 0, LABEL, 400), *sites[SITES];

    for (uint32_t i = 0; i < SITES; i++) {
        sites[i] =
            scan_site(i < large_sites[_i].others ? large_sites[_i].other : large_sites[_i].usual, i, LABEL, 400);
        if (i > 0)
            ck_ok(p2pi_profile_sum(&all->profile, "a", &sites[i]->profile, "b", all->arena));
    }
    for (uint32_t i = 0; i < SITES; i++) {
        p2pi_differences found = { 0 };

        ck_ok(p2pi_site_compare(&found, &sites[i]->profile, i, &all->profile, 1));
        ck_assert_uint_eq(found.count, i < large_sites[_i].named);
    }
    for (size_t i = 0; i < SITES; i++)
        p2pi_scan_destroy(&sites[i]);
    p2pi_scan_destroy(&all);
}
END_TEST

/* The list keeps only the first 256 differences in sorted order. Adding a duplicate reports no change. */
START_TEST(a_full_list_does_not_depend_on_the_order)
{
    p2pi_differences up = { 0 }, down = { 0 };

    for (uint32_t i = 0; i < 300; i++) {
        p2pi_differences_add(&up, (p2pi_difference){ i, 0, 1 });
        p2pi_differences_add(&down, (p2pi_difference){ 299 - i, 0, 1 });
    }
    ck_assert_mem_eq(&up, &down, sizeof up);
    ck_assert(!p2pi_differences_add(&up, (p2pi_difference){ 7, 0, 1 }));
}
END_TEST

/* A value with fewer than P2PI_LEVEL_ROWS_MIN (3) rows could identify a person, so the profile omits the value 5. */
START_TEST(rare_codes_have_no_tally)
{
    p2pi_scan *scan;

    write_text("f", "y,x\n0,7\n0,7\n0,7\n0,5\n0,5\n");
    ck_ok(p2pi_scan_new(&scan, "csv:label=y:f", "", NULL));
    ck_assert_uint_eq(scan->profile.columns[1].tally_count, 1);
    ck_assert_str_eq(scan->profile.columns[1].tallies[0].word, "7");
    p2pi_scan_destroy(&scan);
}
END_TEST

Suite *
site_comparison_suite(void)
{
    Suite *suite = suite_create("site_comparison");
    TCase *tc = tcase_create("sites");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_loop_test(tc, differences_of_sites, 0, COUNT(swarms));
    tcase_add_loop_test(tc, small_sites_show_no_swapped_codes, 0, COUNT(small_sites));
    tcase_add_loop_test(tc, large_sites_show_swapped_codes, 0, COUNT(large_sites));
    tcase_add_test(tc, a_full_list_does_not_depend_on_the_order);
    tcase_add_test(tc, rare_codes_have_no_tally);
    suite_add_tcase(suite, tc);
    return suite;
}
