/* Tables as other programs write them: dialects, guesses, categories, missing values, sites and new rows. */
#include "data_entries.h"

#include <p2popt/internal/data_details.h>
#include <stdio.h>
#include <unistd.h>

#define COUNT(array) ((int)(sizeof array / sizeof *array))

/* The summary and all notices, one in each line. */
static const char *
report_of(const p2p_data *data)
{
    static char text[4096];

    snprintf(text, sizeof text, "%s\n", p2p_data_summary(data));
    for (size_t i = 0; p2p_data_guess(data, i) != NULL; i++)
        p2pi_text_append(text, sizeof text, "%s\n", p2p_data_guess(data, i));
    return text;
}

static const struct {
    /*
     * The reader's options, the file, the expected rows as "label:feature,feature", and a part of the expected
     * report. A text column becomes one indicator feature per level, in alphabetical order. By default, the labels
     * come from a column with a name such as "target", else from the last if it has text and the first does not, and
     * else from the first.
     */
    const char *options, *text, *rows, *report;
} tables[] = {
    /* quotes and delimiters */
    { "skip=name", "name,v,a\n\"Miller, \"\"Ann\"\"\",\"1\",\"2.5\"\n\"two\r\n\r\nlines\" ,0,3\n", "1:2.5 0:3",
      "2 rows, header, comma\n" },
    { "skip=size", "v,size,a\n1,5\" disk,2\n0,3\" disk,4\n", "1:2 0:4", "header, comma" },
    { "", "v;weight, kg;b\n1;2;3\n0;4;5\n", "1:2,3 0:4,5", "header, semicolon" },
    { "", "v,\"a;b\"\n1,2\n0,4\n", "1:2 0:4", "header, comma" },
    { "", "v\ta b\n1\t2\n0\t4\n", "1:2 0:4", "header, tab" },
    { "", "v  \"a b\"\n 1 \t2 \n0 4\n", "1:2 0:4", "header, space" },
    { "", "# v a\n1 2\n0 4\n", "1:2 0:4", "header, space" },
    { "", "v,a,\n1,2,\n0,4,\n", "1:2 0:4", "1 feature, 2 rows" },
    /* decimal commas */
    { "", "3,5;2,25\n-0,5;4\n", "3.5:2.25 -0.5:4", "no header, semicolon, decimal comma" },
    { "", "3,5\t2,5\n0,5\t4,5\n", "3.5:2.5 0.5:4.5", "delimiter=comma also fits" },
    { "", "3,5 2,5\n0,5 4,5\n", "3.5:2.5 0.5:4.5", "space, decimal comma" },
    { "", "v,a\n1,\"2,5\"\n0,4\n", "1:2.5 0:4", "comma, decimal comma" },
    { "decimal=comma", "v,a\n1,\"2,500\"\n0,4\n", "1:2.5 0:4", "decimal comma" },
    { "skip=day", "v;day;a\n1;1.2;2,5\n0;3.2;4\n", "1:2.5 0:4", "decimal comma" },
    { "", "v;a;b\n1.5;0.125;950\n1.250;1.125;1.200\n", "1.5:0.125,950 1.25:1.125,1.2", "header, semicolon\n" },
    /* headers */
    { "", "arrow1,arrow2\n1,2\n0,4\n", "1:2 0:4", "header, comma" },
    { "", "# visits,a\n1,2\n0,4\n", "1:2 0:4", "\"# \" before the first name is left out" },
    { "", "\"# visits\",a\n1,2\n0,4\n", "1:2 0:4", "column \"# visits\"" },
    { "", "0,1,2\n1.5,2,7\n0,4,5\n", "1.5:2,7 0:4,5", "header=no reads it as a row" },
    { "header=no", "0,1,2\n1.5,2,7\n", "0:1,2 1.5:2,7", "no header" },
    { "", "0,1\n1,0\n1,1\n", "0:1 1:0 1:1", "header=yes reads it as column names" },
    { "", "y,2019,2020\n1,2,7\n0,4,5\n", "1:2,7 0:4,5", "header=no" },
    { "", "2018,2019,2020\n1,2,7\n0,4,5\n", "1:2,7 0:4,5", "header=no" },
    { "label=1", "0,1,2\n1.5,2,7\n0,4,5\n", "2:1.5,7 4:0,5", "label=1 is read as a name, which column 2 has" },
    { "", "p,x\ne,x\np,b\n", "1:0,1 0:0,1 1:1,0", "no header" },
    { "label=a.1", "v,a,a\n1,2,3\n", "3:1,2", "column 3 has a duplicate name" },
    /* row numbers */
    { "", ",v,a\n7,1,2\n3,0,4\n", "1:2 0:4", "column 1 is left out" },
    { "", ",0,1\n0,1.5,2\n1,0.5,4\n", "1.5:2 0.5:4", "column 1 is left out" },
    { "", ",Unnamed: 0,v,a\n0,0,1,2\n1,1,0,4\n", "1:2 0:4", "\"Unnamed: 0\" is left out" },
    { "", "\"\",\"v\",\"a\"\n\"Fiat\",1,2\n\"Ford\",0,4\n", "1:2 0:4", "index=no keeps it" },
    { "", "\"v\" \"a\"\n\"1\" 1 2\n\"2\" 0 4\n", "1:2 0:4", "column 1 is left out" },
    { "", "ID,v,a\n17,1,2\n5,0,4\n", "1:2 0:4", "\"ID\" is left out" },
    { "", "0,7,2\n1,7,2\n2,7,2\n3,7,2\n4,7,2\n5,7,2\n6,7,2\n7,7,2\n8,7,2\n9,7,2\n",
      "7:2 7:2 7:2 7:2 7:2 7:2 7:2 7:2 7:2 7:2", "column 1 is left out" },
    { "", "1,7,2\n2,7,2\n3,7,2\n", "1:7,2 2:7,2 3:7,2", "the labels are read from column 1" },
    { "index=yes", "5,1,2\n9,0,4\n", "1:2 0:4", "in column 2," },
    { "index=no,label=v", ",v,a\n7,1,2\n3,0,4\n", "1:7,2 0:3,4", "2 features" },
    /* labels and categories */
    { "", "a,b,kind\n5,2,oak\n3,4,ash\n5,6,fir\n", "2:5,2 0:3,4 1:5,6",
      "3 classes in column \"kind\" (last), 2 features, 3 rows, header, comma\nthe labels are read from" },
    { "", "a,Target,b\n5,1.5,2\n3,0,4\n", "1.5:5,2 0:3,4", "numeric labels in column \"Target\"," },
    { "label=v", "v,town,a\n1,Ulm,0\n0,Bonn,4\n1,Ulm,5\n", "1:0,1,0 0:1,0,4 1:0,1,5", "in column \"town\" (2)" },
    { "label=v,text=doors/v", "v,doors\n4,2\n2,5more\n4,2.0\n", "1:1,0 0:0,1 1:1,0", "2 features from 1 column," },
    /* missing values */
    { "missing=mean", "v,a\n1,2\n1,\n1,NA\n1,NaN\n1,?\n1,4\nNA,99\n", "1:2 1:3 1:3 1:3 1:3 1:4",
      "1 of 7 rows is dropped because of missing values\n4 missing values" },
    { "missing=mean,label=v", "v,town\n1,\n0,Ulm\n1,Hof\n", "1:0,0 0:0,1 1:1,0", "1 missing value:" },
    { "missing=drop,skip=b", "v,town,a,b\n1,Hof,,1\n0,Ulm,4,\n", "0:1,4", "1 of 2 rows is dropped" },
    { "missing=mean,na=-999/(n/a)", "v,land,a\n1,NA,-999\n0,EU,4\n1,EU,n/a\n", "1:0,1,4 0:1,0,4 1:1,0,4",
      "2 missing" },
    { "missing=mean,na=-999", "v,a\n1,-999.0\n0,4.5\n1,-9.99e+02\n", "1:4.5 0:4.5 1:4.5", "2 missing" },
    { "missing=drop,na=-999", "v;a\n1;-999,00\n0;-999,5\n", "0:-999.5", "1 of 2 rows is dropped" },
    { "missing=mean,scale=standard", "v,a\n1,0\n1,\n1,\n1,4\n", "1:-1.41421 1:0 1:0 1:1.41421", "2 missing" },
    { "scale=range", "v,town,a\n1,Ulm,-2\n0,Hof,0\n1,Ulm,6\n", "1:0,1,0 0:1,0,0.25 1:0,1,1", "3 features" },
};

START_TEST(tables_are_read_and_reported)
{
    p2p_data *data = read_data(write_table(tables[_i].options, tables[_i].text));

    ck_assert_str_eq(rows_of(data), tables[_i].rows);
    ck_assert_msg(strstr(report_of(data), tables[_i].report) != NULL, "%s", report_of(data));
    p2p_data_destroy(&data);
}
END_TEST

/* The table is ambiguous in several ways, but the options settle each of them, so no guess is reported. */
START_TEST(options_replace_all_guesses)
{
    p2p_data *data = read_data(
        write_table("label=y,header=yes,index=yes,text=town,decimal=comma", ";y;town;2020\n0;1;Ulm;2,500\n"));

    ck_assert_pstr_eq(p2p_data_guess(data, 0), NULL);
    p2p_data_destroy(&data);
}
END_TEST

static const struct {
    const char *options, *text, *message;
    p2p_status status;
} refused[] = {
    { "", " v a\n0 1 2\n1  4\n", "x.csv:2: 3 columns: expected 2; in a space-separated file", P2P_EPARSE },
    { "", "v a b\n1  2\n0 4 \n",
      "x.csv:2: 2 columns: expected 3; in a space-separated file, write an empty cell as NA", P2P_EPARSE },
    { "", "v,a\n1,2\n\n0,?\n", "x.csv:4: row 2, column 2 (\"a\"): \"?\" is a missing value", P2P_EPARSE },
    { "", "v,a\n1,2\n0,\"4\n1,5\n", "x.csv:3: a quote in \"0,\"4 1,5\" is still open after 2 lines", P2P_EPARSE },
    { "", "v,a\n1,2\n0,\"4\"5\n", "x.csv:3: column 2: text after the closing quote", P2P_EPARSE },
    { "", "v;a\n1;2,5\n0;1.5\n", "x.csv:3: \"1.5\" in column 2 contradicts the decimal comma of the other numbers",
      P2P_EPARSE },
    { "decimal=point", "v;a\n1;2,5\n", "\"2,5\" in column 2 contradicts the decimal point of the decimal option",
      P2P_EPARSE },
    { "", "v,a\n1,\"2,500\"\n0,900\n", "is 2500 if the comma separates thousands, and otherwise 2.5", P2P_EPARSE },
    { "", "v,a\n1,1O\n0,11\n", "\"11\": expected text, like \"1O\" above; text=COLUMN", P2P_EPARSE },
    { "missing=drop", "v,a\n1,\n", "all 1 rows are dropped", P2P_EPARSE },
    { "missing=mean", "v,a\n1,\n", "column \"a\" has only missing values", P2P_EINVAL },
    { "scale=standard", "v,a\n1,1e200\n0,-1e200\n", "column \"a\": its values are too far apart", P2P_EINVAL },
};

START_TEST(wrong_tables_are_refused)
{
    p2p_data *data;

    ck_fails(p2p_data_read(&data, write_table(refused[_i].options, refused[_i].text), NULL), refused[_i].status,
             refused[_i].message);
}
END_TEST

/* The reader takes the labels from `town`, because the last column has text and the first does not. */
START_TEST(a_regression_refuses_text_labels)
{
    p2p_data *data = read_data(write_table("", "price,town\n1.5,Ulm\n2.5,Hof\n"));
    p2p_problem *problem;

    ck_fails(p2p_problem_new_builtin(&problem, "ridge", data, P2P_F64, 0, 1, 1), P2P_EINVAL, "the labels are text");
    p2p_data_destroy(&data);
}
END_TEST

START_TEST(a_pipe_is_read)
{
    static const char text[] = "v,a\n1,2\n0,4\n";
    char path[64];
    p2p_data *data;
    int ends[2];

    ck_assert(pipe(ends) == 0 && write(ends[1], text, strlen(text)) > 0 && close(ends[1]) == 0);
    snprintf(path, sizeof path, "csv:scale=standard:/dev/fd/%d", ends[0]);
    data = read_data(path);
    ck_assert_str_eq(rows_of(data), "1:-1 0:1");
    p2p_data_destroy(&data);
    close(ends[0]);
}
END_TEST

START_TEST(a_column_distributes_the_rows)
{
    static const char *const rows[] = { "0:2 1:5", "1:1 0:4 0:6", "1:3" }, *const names[] = { "2", "10", "Ulm" };
    p2p_shard shard = { .size = sizeof shard, .nodes = 3, .rank = P2P_ALL_RANKS, .rule = "column:site" };
    p2p_data *whole, *parts[3], *read;

    ck_ok(
        p2p_data_read(&whole, write_table("", "site,v,a\n10,1,1\n2,0,2\nUlm,1,3\n10,0,4\n2,1,5\n10,0,6\n"), &shard));
    ck_assert_uint_eq(p2p_data_sites(whole), 3);
    ck_fails(p2p_data_split(whole, shard.rule, 2, parts), P2P_EINVAL,
             "expected 3, one for each value of the column (2, 10, Ulm)");
    ck_fails(p2p_data_split(whole, "column:a", 3, parts), P2P_EINVAL,
             "expected a data set that was read with this shard rule");
    ck_fails(p2p_data_split(whole, "column", 3, parts), P2P_EPARSE, "expected column:NAME");
    ck_ok(p2p_data_split(whole, shard.rule, 3, parts));
    p2p_data_destroy(&whole);
    for (shard.rank = 0; shard.rank < 3; shard.rank++) {
        ck_ok(p2p_data_read(&read, "x.csv", &shard));
        ck_assert_str_eq(rows_of(read), rows[shard.rank]);
        ck_assert_str_eq(rows_of(parts[shard.rank]), rows[shard.rank]);
        ck_assert_str_eq(p2p_data_schema(parts[shard.rank])->site_names[shard.rank], names[shard.rank]);
        ck_assert_uint_eq(p2p_data_schema(read)->site_rows[1], 3);
        p2p_data_destroy(&parts[shard.rank]);
        p2p_data_destroy(&read);
    }
}
END_TEST

static const struct {
    const char *text, *rows, *report; /* rows NULL: the report is an error */
} new_rows[] = {
    { "note,town,kind,a\nx y,Ulm,oak,0\n,Hof,ash,4\n", "1:-0.5,0,1 0:0.5,1,0", "2 classes in column \"kind\"" },
    { "town;a\nUlm;\n", "nan:0.5,0,1", "no labels" },
    { "a,town,kind\n6,Bonn,\n2,Ulm,fir\n", "nan:1,0,0 nan:0,0,1", "1 level unknown to the model, such as \"Bonn\"" },
    { "6,Hof\n", "nan:1,1,0", "matched by their order" },
    { "a,kind\n6,oak\n", NULL, "x.csv: no column \"town\"" },
    { "6,Hof,1,1\n", NULL, "4 columns: expected the 2 of the model" },
};

/*
 * New rows are encoded like the training table. The column a becomes (a - 2) / 4, with the mean 4 for a missing
 * value, and town becomes indicators of Hof and Ulm. The labels are ash = 0, oak = 1, and otherwise NaN.
 */
START_TEST(new_rows_follow_the_schema)
{
    p2p_data *old = read_data(write_table("scale=range,missing=drop", "a,town,kind\n2,Ulm,oak\n6,Hof,ash\n")), *data;
    const p2p_status st = p2p_data_read_as(&data, write_table("", new_rows[_i].text), p2p_data_schema(old));

    p2p_data_destroy(&old);
    if (new_rows[_i].rows == NULL) {
        ck_fails(st, P2P_EINVAL, new_rows[_i].report);
        return;
    }
    ck_ok(st);
    ck_assert_str_eq(rows_of(data), new_rows[_i].rows);
    ck_assert_msg(strstr(report_of(data), new_rows[_i].report) != NULL, "%s", report_of(data));
    p2p_data_destroy(&data);
}
END_TEST

START_TEST(a_schema_without_columns_gives_the_width)
{
    p2p_schema schema = { .size = sizeof schema, .features = 3 };
    p2p_data *data;

    write_text("x.svm", "1 2:5\n");
    ck_ok(p2p_data_read_as(&data, _i == 0 ? "x.svm" : write_table("", "1,0,5,0\n"), &schema));
    ck_assert_str_eq(rows_of(data), "1:0,5,0");
    p2p_data_destroy(&data);
    schema.features = 1;
    ck_fails(p2p_data_read_as(&data, "x.svm", &schema), P2P_EINVAL, "has 2 features: expected at most the 1");
}
END_TEST

START_TEST(a_schema_without_features_reads_one_column)
{
    p2p_schema schema = { .size = sizeof schema, .label.name = "n" };
    p2p_data *data;

    ck_ok(p2p_data_read_as(&data, write_table("", "name,n,note\n\"a, b\",7,\n3,8,x\n"), &schema));
    ck_assert_uint_eq(p2p_data_rows(data), 2);
    ck_assert_uint_eq(p2p_data_features(data), 0);
    ck_assert_double_eq(p2p_data_labels(data)[1], 8);
    p2p_data_destroy(&data);
    ck_fails(p2p_data_read_as(&data, write_table("", "0.25\n0.75\n"), &schema), P2P_EINVAL,
             "column n: no such column");
    schema.label.name = NULL;
    ck_ok(p2p_data_read_as(&data, write_table("", "0.25\n0.75\n"), &schema));
    ck_assert_double_eq(p2p_data_labels(data)[0], 0.25);
    p2p_data_destroy(&data);
}
END_TEST

Suite *
tables_suite(void)
{
    Suite *suite = suite_create("table_reading");
    TCase *tc = tcase_create("text");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_loop_test(tc, tables_are_read_and_reported, 0, COUNT(tables));
    tcase_add_test(tc, options_replace_all_guesses);
    tcase_add_loop_test(tc, wrong_tables_are_refused, 0, COUNT(refused));
    tcase_add_test(tc, a_regression_refuses_text_labels);
    tcase_add_test(tc, a_pipe_is_read);
    tcase_add_test(tc, a_column_distributes_the_rows);
    tcase_add_loop_test(tc, new_rows_follow_the_schema, 0, COUNT(new_rows));
    tcase_add_loop_test(tc, a_schema_without_columns_gives_the_width, 0, 2);
    tcase_add_test(tc, a_schema_without_features_reads_one_column);
    suite_add_tcase(suite, tc);
    return suite;
}
