/* A property test: a random table gives the same rows in every random spelling. */
#include "data_entries.h"

#include <stdio.h>
#include <stdlib.h>

#define PICK(array) (array)[below(sizeof(array) / sizeof *(array))]

enum { SEEDS = 8, TABLES = 50, ROWS_MAX = 200, NUMBERS_MAX = 5, LEVELS = 3 };

/* The spellings of each level, whose byte order they do not change. */
static const char *const levels[LEVELS][4] = {
    { "C\u00f4te d'Or", "Co\u0302te d'Or", "C\u00f4te\u00a0d'Or ", "C\u00f4te d'Or\u00a0" },
    { "North; hall, 2", "NORTH; HALL, 2", "North; Hall, 2", "\u200bNorth; hall, 2" },
    { "West \"B\"", "WEST \"B\"", "West \"b\"", " West \"B\"" },
};

typedef struct {
    size_t rows, numbers;
    long cents[ROWS_MAX][NUMBERS_MAX]; /* column 0 is the label */
    size_t level[ROWS_MAX];
} table;

typedef struct {
    const char *group, *prefix, *suffix, *before_negative, *after_negative;
} number_style;

typedef struct {
    FILE *file;
    char delimiter, decimal;
    const char *line_end;
    size_t margin;
    bool quotes_all, ends_rows_with_delimiter;
    number_style styles[NUMBERS_MAX];
    size_t cells; /* in the current line */
} spelling;

static uint64_t state;

/* Knuth's linear congruential generator, which gives the same tables on all systems. */
static size_t
below(size_t limit)
{
    state = state * 6364136223846793005u + 1442695040888963407u;
    return (size_t)(state >> 33) % limit;
}

static void
draw_table(table *t)
{
    t->rows = 6 + below(below(4) == 0 ? ROWS_MAX - 6 : 20);
    t->numbers = 2 + below(NUMBERS_MAX - 1);
    for (size_t j = 0; j < t->rows; j++) {
        t->level[j] = j < LEVELS ? j : below(LEVELS);
        for (size_t k = 0; k < t->numbers; k++)
            t->cents[j][k] = k % 2 == 0 ? (long)below(2000000) - 300000 : 100 * (long)below(3000000);
    }
}

static spelling
draw_spelling(void)
{
    static const char *const ends[] = { "\n", "\r\n", "\r" }, *const groups[] = { "", "", NULL, "'", " ", "\u00a0" };
    static const char *const units[][2] = { { "", "" },  { "", "" },        { "$", "" },   { "EUR ", "" },
                                            { "", "%" }, { "", " \u20ac" }, { "", " kg" }, { "", "\u00b0C" } };
    static const char *const signs[][2] = { { "-", "" }, { "\u2212", "" }, { "(", ")" }, { "", "-" } };
    spelling s = { .file = fopen("x.csv", "w") };

    s.delimiter = ",;\t|"[below(4)];
    s.decimal = ".,"[below(2)];
    s.line_end = PICK(ends);
    s.margin = below(4) == 0;
    s.quotes_all = below(4) == 0;
    s.ends_rows_with_delimiter = below(4) == 0;
    for (size_t k = 0; k < NUMBERS_MAX; k++) {
        const char *group = PICK(groups), *const *unit = PICK(units), *const *sign = PICK(signs);

        if (group == NULL)
            group = s.decimal == '.' ? "," : ".";
        s.styles[k] = (number_style){ group, unit[0], unit[1], sign[0], sign[1] };
    }
    return s;
}

static void
put_cell(spelling *s, const char *text)
{
    const bool is_quoted = s->quotes_all || strchr(text, s->delimiter) != NULL || strchr(text, '"') != NULL;

    for (size_t i = 0; i < (s->cells == 0 ? s->margin : 1); i++)
        fputc(s->delimiter, s->file);
    s->cells++;
    fputs(is_quoted ? "\"" : "", s->file);
    for (; *text != '\0'; text++)
        fprintf(s->file, *text == '"' ? "\"%c" : "%c", *text);
    fputs(is_quoted ? "\"" : "", s->file);
}

static void
end_line(spelling *s, size_t width)
{
    while (s->cells < width)
        put_cell(s, "");
    fputs(s->line_end, s->file);
    s->cells = 0;
}

/* Every other column has whole numbers, whose group mark the other columns must decide. */
static void
put_number(spelling *s, size_t k, long cents)
{
    const number_style *style = &s->styles[k];
    char digits[32], text[128] = "";
    const int len = snprintf(digits, sizeof digits, "%ld", labs(cents) / 100);

    p2pi_text_append(text, sizeof text, "%s%s", cents < 0 ? style->before_negative : "", style->prefix);
    for (int i = 0; i < len; i++)
        p2pi_text_append(text, sizeof text, "%s%c", i > 0 && (len - i) % 3 == 0 ? style->group : "", digits[i]);
    if (k % 2 == 0)
        p2pi_text_append(text, sizeof text, "%c%02ld", s->decimal, labs(cents) % 100);
    p2pi_text_append(text, sizeof text, "%s%s", style->suffix, cents < 0 ? style->after_negative : "");
    put_cell(s, text);
}

static void
put_header(spelling *s, const table *t)
{
    static const char *const names[] = { "Output", "price", "heat", "load, net", "share" };

    put_cell(s, "hall");
    for (size_t k = 0; k < t->numbers; k++)
        put_cell(s, names[k]);
    end_line(s, 0);
}

static void
put_preamble(spelling *s, const table *t)
{
    fputs(below(4) == 0 ? "\357\273\277" : "", s->file);
    if (below(4) == 0)
        fprintf(s->file, "sep=%c%s", s->delimiter, s->line_end);
    if (below(4) == 0)
        fprintf(s->file, "# exported on 3 May, 10:15%s", s->line_end);
    if (below(3) == 0) {
        put_cell(s, "Plant survey 2024");
        end_line(s, below(2) * (t->numbers + 1));
    }
    for (size_t gaps = below(3); gaps > 0; gaps--)
        end_line(s, below(2) * (t->numbers + 1));
}

static void
put_footer(spelling *s, const table *t)
{
    if (below(3) == 0) {
        put_cell(s, below(2) == 0 ? "Total" : "");
        for (size_t k = 0; k < t->numbers; k++) {
            long sum = 0;

            for (size_t j = 0; j < t->rows; j++)
                sum += t->cents[j][k];
            put_number(s, k, sum);
        }
        end_line(s, 0);
    }
    if (below(3) == 0) {
        end_line(s, below(2) * (t->numbers + 1));
        put_cell(s, "Source: the plant's log");
        end_line(s, below(2) * (t->numbers + 1));
    }
}

static void
save(const table *t)
{
    spelling s = draw_spelling();
    const size_t second_header = 1 + below(3 * t->rows);

    put_preamble(&s, t);
    put_header(&s, t);
    for (size_t j = 0; j < t->rows; j++) {
        if (j == second_header)
            put_header(&s, t);
        put_cell(&s, PICK(levels[t->level[j]]));
        for (size_t k = 0; k < t->numbers; k++)
            put_number(&s, k, t->cents[j][k]);
        end_line(&s, s.ends_rows_with_delimiter ? t->numbers + 2 : 0);
    }
    put_footer(&s, t);
    ck_assert_int_eq(fclose(s.file), 0);
}

static bool
has_row(const p2p_data *data, const table *t, size_t j)
{
    bool is_equal = p2p_data_labels(data)[j] == (double)t->cents[j][0] / 100;

    for (size_t level = 0; level < LEVELS; level++)
        is_equal &= entry(data, j, level) == (level == t->level[j]);
    for (size_t k = 1; k < t->numbers; k++)
        is_equal &= entry(data, j, LEVELS + k - 1) == (double)t->cents[j][k] / 100;
    return is_equal;
}

START_TEST(every_spelling_gives_the_same_rows)
{
    static table t;

    state = (uint64_t)_i;
    for (int n = 0; n < TABLES; n++) {
        p2p_data *data;

        draw_table(&t);
        save(&t);
        ck_assert_msg(p2p_data_read(&data, "csv:label=output:x.csv", NULL) == P2P_OK, "table %d: %s", n,
                      p2p_last_error());
        ck_assert_msg(p2p_data_rows(data) == t.rows && p2p_data_features(data) == LEVELS + t.numbers - 1,
                      "table %d of %zu rows: %s", n, t.rows, p2p_data_summary(data));
        for (size_t j = 0; j < t.rows; j++)
            ck_assert_msg(has_row(data, &t, j), "table %d, row %zu", n, j + 1);
        p2p_data_destroy(&data);
    }
}
END_TEST

Suite *
random_tables_suite(void)
{
    Suite *suite = suite_create("random_tables");
    TCase *tc = tcase_create("random");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_loop_test(tc, every_spelling_gives_the_same_rows, 0, SEEDS);
    suite_add_tcase(suite, tc);
    return suite;
}
