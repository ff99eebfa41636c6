/* Tables as spreadsheets and loggers save them: rectangles, number formats, words, encodings and limits. */
#include "data_entries.h"

#include "tables/data/profile_bytes.h"
#include "tables/data/profile_sum.h"
#include "tables/data/scan.h"

#include <stdio.h>
#include <stdlib.h>
#include <zlib.h>

#define COUNT(array) ((int)(sizeof array / sizeof *array))
#define SIX "1,10\n2,30\n3,20\n4,50\n5,40\n7,60\n"
#define SIX_ROWS "1:10 2:30 3:20 4:50 5:40 7:60"

static const struct {
    const char *options, *text, *rows; /* rows: as from rows_of */
} tables[] = {
    /* above the table */
    { "", "sep=;\r\ny;a\r\n1;2\r\n0;4\r\n", "1:2 0:4" },
    { "", "\"sep=:\"\ny:a\n1:2\n0:4\n", "1:2 0:4" },
    { "", "# logger, hall B\n#version 2\ny,a\n1,2\n# pause\n0,4\n", "1:2 0:4" },
    { "", "# units are SI\n# y a\n1 2\n0 4\n", "1:2 0:4" },
    { "", "Survey,,\n,,\ny,a,b\n1,2,3\n0,4,5\n", "1:2,3 0:4,5" },
    { "", "Report; April, 2024\n\"Plant\" B\ny,a,b\n1,2,3\n0,4,5\n1,6,7\n", "1:2,3 0:4,5 1:6,7" },
    { "", "Survey\n1,2\n0,4\n", "1:2 0:4" },
    { "label=y", "rate,100\ngain,2\ny,a\n1,2\n0,4\n1,6\n", "1:2 0:4 1:6" },
    { "label=y", "Survey,\ny,a\nno,red\nyes,blue\nno,blue\n", "0:0,1 1:1,0 0:1,0" },
    /* headers */
    { "", "y,a,b\n,kg,m\n1,2,3\n0,4,5\n", "1:2,3 0:4,5" },
    { "label=y", "out,in,in\ny,a,b\n1,2,3\n0,4,5\n", "1:2,3 0:4,5" },
    { "", "y,a\n1,2\nPart 2\n\357\273\277y,a\n0,4\n", "1:2 0:4" },
    { "", "| y | a |\n|---|---|\n| 1 | 2 |\n| 0 | 4 |\n", "1:2 0:4" },
    { "missing=mean", "y,a,b\n1,NA,NA\n0,4,5\n0,6,7\n", "1:5,6 0:4,5 0:6,7" },
    /* the sides */
    { "label=y", "y,a,b\n1,2,3,\n0,4,5,\n", "1:2,3 0:4,5" },
    { "", "y,a,\n1,2\n0,4\n", "1:2 0:4" },
    { "", ",1,2,,\n,0,4,,\n", "1:2 0:4" },
    { "label=3", ",a,y\n,2,1\n,4,0\n", "1:2 0:4" },
    { "", "y,a\r1,2\r\r\n,\n0,4\r", "1:2 0:4" },
    /* below the table */
    { "", "y,a\n" SIX "22,210\n", SIX_ROWS },
    { "rows=all", "y,a\n" SIX "22,210\n", SIX_ROWS " 22:210" },
    { "", "y,a\n" SIX "22,210\n1,1\n", SIX_ROWS " 22:210 1:1" },
    { "", "y,a\n" SIX "Total,210\nAverage,35\nMax,60\n\nSource: log\n", SIX_ROWS },
    { "skip=k", "k,y,a\nA,1,2\nA,3,4\nA Total,4,6\nB,5,6\nB,7,9\nB Total,12,15\nGrand Total,16,21\n",
      "1:2 3:4 5:6 7:9" },
    { "skip=k", "k,y,a\nShell,1,2\nBP,3,4\nTotal,9,1\n", "1:2 3:4 9:1" },
    { "skip=k", "k,y,a\nA,1,1\nA,2,2\nA,3,3\nA,4,4\nA,5,5\nMean,3,3\n", "1:1 2:2 3:3 4:4 5:5" },
    { "skip=k", "k,y,a\nA,1,1\nMean,2,2\nA,3,3\nA,4,4\nA,5,5\nMean,3,3\n", "1:1 2:2 3:3 4:4 5:5 3:3" },
    { "", "y,a\n1,2\n0,4\n,\nSource: log,\n", "1:2 0:4" },
    { "", "y,a\n1,2\n0,4\n(2 rows)\n", "1:2 0:4" },
    /* numbers */
    { "", "y,a\n1,45.2%\n0,0\n1,-3 %\n", "1:45.2 0:0 1:-3" },
    { "", "y,a\n1,\"$7,125.5\"\n0,($3.00)\n1, $-   \n0,-$2\n", "1:7125.5 0:-3 1:0 0:-2" },
    { "", "y;a\n1;1.234,5 \u20ac\n0;3,0-\n", "1:1234.5 0:-3" },
    { "", "y;a\n1;CHF 6'250\n0;CHF 850\n", "1:6250 0:850" },
    { "", "y;a\n1;6\u202f250 kg\n0;\u22123,5 kg\n", "1:6250 0:-3.5" },
    { "", "y,a\n1,\"1,23,456\"\n0,\"6,250\"\n1,\"6,250.5\"\n", "1:123456 0:6250 1:6250.5" },
    { "", "y;a\n1;6.250\n0;2,5\n", "1:6250 0:2.5" },
    { "", "y;a\n1,5;6.250\n0;850\n", "1.5:6250 0:850" },
    { "", "y\ta\n1.5\t6,250\n0\t850\n", "1.5:6250 0:850" },
    { "", "y,a\n1,6.250\n0,850\n", "1:6.25 0:850" },
    { "decimal=comma", "y;a\n1;6.250\n0;850\n", "1:6250 0:850" },
    { "", "y;a\n1;1,5E+03\n0;2\u00a0\n", "1:1500 0:2" },
    { "label=y", "y,a\n1,1st\n0,2nd\n", "1:1,0 0:0,1" },
    { "label=y", "y,a\n1,2-door\n0,4-door\n", "1:1,0 0:0,1" },
    /* words */
    { "label=Y", "y,a\nyes,K\u00f6ln\nNo,KO\u0308LN\u00a0\nno,Ulm\nYES,\u200bulm\n", "1:1,0 0:1,0 0:0,1 1:0,1" },
    { "label=y,text=a", "y,a\n1,mW\n0,MW\n", "1:0,1 0:1,0" },
    { "label=y", "y,a\n1,'=x\n0,=x\n", "1:1 0:1" },
    { "label=y,encoding=windows-1252", "y,a\n1,5 \200\n0,7 \200\n", "1:5 0:7" },
};

START_TEST(tables_give_the_rows_of_a_clean_file)
{
    p2p_data *data = read_data(write_table(tables[_i].options, tables[_i].text));

    ck_assert_str_eq(rows_of(data), tables[_i].rows);
    p2p_data_destroy(&data);
}
END_TEST

static const struct {
    const char *options, *text, *message;
} ambiguous[] = {
    { "", "y;a\n1;850\n0;6.250\n", "x.csv:3: \"6.250\" in column 2 is 6250 if the point separates thousands" },
    { "", "y\ta\n1\t850\n0\t6.250\n", "csv:decimal=point:FILE" },
    { "", "y\ta\n1\t6,250\n0\t7,125\n", "csv:decimal=comma:FILE" },
    { "", "y,a\n1,0.5\n0,12%\n", "\"12%\": expected a finite number" },
    { "label=y", "y,a\n1,1 g\n1,2 g\n1,3 g\n1,4 g\n1,5 g\n1,6 g\n1,7 g\n1,8 g\n1,9 g\n1,10 g\n1,11 kg\n",
      "column \"a\" has numbers such as \"1 g\", but also \"11 kg\"" },
    { "label=y", "y,a\n1,mW\n0,MW\n", "\"mW\" and \"MW\" differ only in letter case" },
    { "label=y", "y,a\n1,Aa\n0,aa\n", "csv:text=COLUMN:FILE" },
    { "", "y,a\n22,210\n" SIX, "x.csv:2: the first row has the sums of the others" },
    { "", "y,a,b\n1,2,3\nbroken\n0,4,5\n1,6,7\n", "x.csv:4: a row follows line 3: 1 column: expected 3" },
    { "", "y;a\n1;2\n0;4\n1;5\nyes,6\n", "x.csv:5: 1 column: expected 2" },
    { "", "y,a,b\n1,2,3\n0,4,5\n1,6\n", "x.csv:4: 2 columns: expected 3" },
    { "", "y,a\n1,2\n0,K\366ln\n",
      "x.csv:3: the text is not UTF-8: save the file as \"CSV UTF-8\", or write csv:enc" },
    { "", "\377\376y", "csv:encoding=utf-16:FILE" },
    { "", "y,a\n1,2\n0,K\303", "x.csv:3: the text is not UTF-8" },
};

START_TEST(ambiguous_tables_are_refused)
{
    p2p_data *data;

    ck_fails(p2p_data_read(&data, write_table(ambiguous[_i].options, ambiguous[_i].text), NULL), P2P_EPARSE,
             ambiguous[_i].message);
}
END_TEST

START_TEST(lines_that_are_left_out_are_reported)
{
    p2p_data *data = read_data(write_table("label=y", "Survey\ny,a\n" SIX "Total,210\n"));

    ck_assert_str_eq(p2p_data_guess(data, 0), "the table begins in line 2, and the text above it is left out");
    ck_assert_str_eq(p2p_data_guess(data, 1), "line 9 is left out as a totals row; rows=all keeps it");
    p2p_data_destroy(&data);
}
END_TEST

/* The cell that decides comes long after the first lines, and after the cell that needs it. */
START_TEST(a_late_cell_decides_the_format)
{
    FILE *f = fopen("x.csv", "w");
    p2p_data *data;

    fputs("y;a;b\n", f);
    for (int j = 0; j < 500; j++)
        fprintf(f, "%d;%s;%s\n", j % 2, j == 300 ? "6.250" : "850", j == 400 ? "2,5" : "7");
    fclose(f);
    data = read_data("x.csv");
    ck_assert_double_eq(entry(data, 300, 0), 6250);
    ck_assert_double_eq(entry(data, 400, 1), 2.5);
    p2p_data_destroy(&data);
}
END_TEST

START_TEST(any_extension_is_read)
{
    static const char *const names[] = { "X.CSV", "x.txt", "x" };
    p2p_data *data;

    write_text(names[_i], "y\ta\n1\t2\n0\t4\n");
    data = read_data(names[_i]);
    ck_assert_str_eq(rows_of(data), "1:2 0:4");
    p2p_data_destroy(&data);
    write_text("sparse.txt", "# LIBSVM\n1 1:2\n0 1:4\n");
    data = read_data("sparse.txt");
    ck_assert_str_eq(rows_of(data), "1:2 0:4");
    p2p_data_destroy(&data);
}
END_TEST

/* ---- new rows, and the rows of other sites */

static const struct {
    const char *text, *rows, *message;
} new_rows[] = {
    { "SHARE;Town\u00a0;Price\n5 %;ULM\u00a0;$1,200.5\n", "nan:5,0,1,1200.5", NULL },
    { "share,town,price\n5%,hof,3\n", "nan:5,1,0,3", NULL },
    { "share,town,price\n0.05,Hof,3\n", NULL, "\"share\" has numbers with no unit: expected them with the unit %" },
    { "share,town,price\n5%,Hof,3\u20ac\n", NULL, "with the unit \u20ac: expected them with the unit $" },
};

START_TEST(new_rows_match_by_key_and_unit)
{
    p2p_data *old = read_data(write_table("label=y", "y,share,town,price\n1,2%,Ulm,$5\n0,6%,Hof,$7\n")), *data;
    const p2p_status st = p2p_data_read_as(&data, write_table("", new_rows[_i].text), p2p_data_schema(old));

    p2p_data_destroy(&old);
    if (new_rows[_i].rows == NULL) {
        ck_fails(st, P2P_EINVAL, new_rows[_i].message);
        return;
    }
    ck_ok(st);
    ck_assert_str_eq(rows_of(data), new_rows[_i].rows);
    p2p_data_destroy(&data);
}
END_TEST

/* Release 0.11.0 gave each spelling its own coefficient, and such a model must keep its predictions. */
START_TEST(an_older_model_keeps_its_spellings)
{
    static const char *const levels[] = { "NORTH", "North", "North\u00a0" };
    const p2p_column columns[] = { { .name = "hall", .level_count = 3, .levels = levels, .scale = 1 },
                                   { .name = "Hall", .scale = 1 } };
    const p2p_schema schema = { .size = sizeof schema, .features = 4, .column_count = 2, .columns = columns };
    p2p_data *data;

    ck_ok(p2p_data_read_as(&data, write_table("", "Hall,hall\n5,North\u00a0\n6,North\n7,NORTH\n"), &schema));
    ck_assert_str_eq(rows_of(data), "nan:0,0,1,5 nan:0,1,0,6 nan:1,0,0,7");
    p2p_data_destroy(&data);
    ck_fails(p2p_data_read_as(&data, write_table("", "hall,b\nNorth,1\n"), &schema), P2P_EINVAL,
             "no column \"Hall\"");
}
END_TEST

/* Returns the profile of a table as another site receives it. */
static p2pi_profile
sent_profile(const char *text, p2pi_arena *arena)
{
    enum { BYTES = 1024 };
    uint8_t *bytes = p2pi_arena_take(arena, BYTES);
    p2pi_writer w = p2pi_writer_of(bytes, BYTES);
    p2pi_profile profile;
    p2pi_scan *scan;

    ck_ok(p2pi_scan_new(&scan, write_table("label=y", text), "", NULL));
    p2pi_profile_write(&w, &scan->profile);
    p2pi_scan_destroy(&scan);
    ck_ok(p2pi_profile_read(&profile, bytes, (size_t)(w.at - bytes), arena));
    return profile;
}

START_TEST(sites_match_by_key_and_unit)
{
    p2pi_arena *arena;

    ck_ok(p2pi_arena_new(&arena));
    p2pi_profile sum = sent_profile("y,hall,share\n1,NORTH,2%\n0,SOUTH,3%\n", arena);
    const p2pi_profile other = sent_profile("Share,Y,HALL\n4%,1,North\n5%,0,East\n", arena);
    const p2pi_profile plain = sent_profile("y,hall,share\n1,North,0.02\n0,South,0.03\n", arena);

    ck_ok(p2pi_profile_sum(&sum, "a", &other, "b", arena));
    ck_assert_uint_eq(sum.columns[1].level_count, 3);
    ck_assert_str_eq(sum.columns[1].levels[1], "North");
    ck_assert_uint_eq(sum.columns[1].tallies[1].rows, 2);
    ck_assert_double_eq(sum.columns[2].mean, 3.5);
    ck_ok(p2pi_profile_covers(&sum, "a", &other, "b"));
    ck_fails(p2pi_profile_compare(&plain, "c", &sum, "a"), P2P_EREFUSED,
             "a has numbers with \"%\" in column \"share\"");
    p2pi_arena_destroy(&arena);
}
END_TEST

/* ---- compression and interruption */

static void
append_bytes(const char *mode, const char *text, size_t len)
{
    gzFile f = gzopen("x.csv.gz", mode);

    ck_assert_int_eq(gzwrite(f, text, (unsigned)len), (int)len);
    ck_assert_int_eq(gzclose(f), Z_OK);
}

/* The mode T writes without compression. */
START_TEST(only_members_and_zeros_may_follow_a_gzip_member)
{
    p2p_data *data;

    append_bytes("wb", "y,a\n1,2\n", 8);
    append_bytes("ab", "0,4\n", 4);
    append_bytes("abT", "\0\0\0", 3);
    data = read_data("x.csv.gz");
    ck_assert_str_eq(rows_of(data), "1:2 0:4");
    p2p_data_destroy(&data);
    append_bytes("abT", "1,6\n", 4);
    ck_fails(p2p_data_read(&data, "x.csv.gz", NULL), P2P_EIO, "x.csv.gz: trailing data after the compressed part");
}
END_TEST

static int
is_interrupted(void)
{
    return 1;
}

START_TEST(reading_can_be_interrupted)
{
    p2p_data *data;
    p2p_status st;

    p2p_reading_interrupt_by(is_interrupted);
    st = p2p_data_read(&data, write_table("", "y,a\n1,2\n"), NULL);
    p2p_reading_interrupt_by(NULL);
    ck_fails(st, P2P_ECANCELED, "interrupted");
}
END_TEST

Suite *
spreadsheets_suite(void)
{
    Suite *suite = suite_create("spreadsheets");
    TCase *tc = tcase_create("files");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_loop_test(tc, tables_give_the_rows_of_a_clean_file, 0, COUNT(tables));
    tcase_add_loop_test(tc, ambiguous_tables_are_refused, 0, COUNT(ambiguous));
    tcase_add_test(tc, lines_that_are_left_out_are_reported);
    tcase_add_test(tc, a_late_cell_decides_the_format);
    tcase_add_loop_test(tc, any_extension_is_read, 0, 3);
    tcase_add_loop_test(tc, new_rows_match_by_key_and_unit, 0, COUNT(new_rows));
    tcase_add_test(tc, an_older_model_keeps_its_spellings);
    tcase_add_test(tc, sites_match_by_key_and_unit);
    tcase_add_test(tc, only_members_and_zeros_may_follow_a_gzip_member);
    tcase_add_test(tc, reading_can_be_interrupted);
    suite_add_tcase(suite, tc);
    return suite;
}
