#include "core/base/fail.h"
#include "core/base/grow.h"
#include "core/base/text.h"
#include "tables/data/guesses.h"
#include "tables/data/table/column_verdict.h"
#include "tables/disclosure/disclosure_control.h"
#include "tables/disclosure/leverages.h"

#include <math.h>
#include <p2popt/unstable/table.h>
#include <stdlib.h>

enum { NAMED_ROWS_MAX = 10, CLOSE_ROWS_MAX = 4 };

/* The weights of an honest fit can raise this leverage until its row stands out. */
static const double notable_leverage = 0.2;

typedef struct {
    p2pi_disclosure_risks *out;
    const p2pi_study_site *site;
    p2pi_minimum level_rows;
    p2pi_leverages leverages;
    const char *earlier; /* the file of the study whose vectors are added; NULL: the new study */
    bool *is_marked;     /* per row of the file: the next disclosure risk refers to it */
    size_t marked;
    bool *stands_out; /* of each row of the file */
    double *numbers;  /* an entry for each row of the file */
} row_test;

/* ---- disclosure risks */

static void
unmark(row_test *self)
{
    memset(self->is_marked, 0, self->site->file_rows * sizeof *self->is_marked);
    self->marked = 0;
}

static void
mark(row_test *self, size_t place, bool is_marked)
{
    self->is_marked[place] = is_marked;
    self->marked += is_marked;
}

/* Returns a text such as "rows 4, 17". */
static p2p_text
marked_rows(const row_test *self)
{
    p2p_text text = { "" };

    p2pi_text_append(text.s, sizeof text.s, "row%s", p2pi_plural(self->marked));
    for (size_t j = 0, named = 0; j < self->site->file_rows && named < NAMED_ROWS_MAX; j++)
        if (self->is_marked[j])
            p2pi_text_append(text.s, sizeof text.s, "%s %zu", named++ > 0 ? "," : "", j + 1);
    if (self->marked > NAMED_ROWS_MAX)
        p2pi_text_append(text.s, sizeof text.s, " and %zu more", self->marked - NAMED_ROWS_MAX);
    return text;
}

static p2p_status report(row_test *self, bool refuses, const char *format, ...) P2P_PRINTF(3, 4);

/* Report a disclosure risk for the marked rows. Several models may produce the same one. */
static p2p_status
report(row_test *self, bool refuses, const char *format, ...)
{
    p2pi_disclosure_risks *out = self->out;
    p2pi_disclosure_risk line = { "" };
    va_list args;

    va_start(args, format);
    p2pi_text_vappend(line.s, sizeof line.s, format, args);
    va_end(args);
    for (size_t j = 0; j < self->site->file_rows; j++)
        out->covers[j] |= self->is_marked[j];
    if (refuses && out->refusal.status == P2P_OK) {
        out->refusal.status = P2P_EREFUSED;
        p2pi_text_append(out->refusal.text, sizeof out->refusal.text, "%s", line.s);
    }
    for (size_t i = 0; i < out->count; i++)
        if (strcmp(out->lines[i].s, line.s) == 0)
            return P2P_OK;
    P2P_TRY(p2pi_grow("disclosure risks", &out->lines, &out->capacity, out->count + 1, sizeof line));
    out->lines[out->count++] = line;
    return P2P_OK;
}

/* ---- identifiers */

/* The second test covers the whole file, because a cohort may contain only a few of its people. */
static bool
identifies_people(const row_test *self, size_t column)
{
    const p2pi_study_site *site = self->site;
    const p2pi_study_column *c = &site->study->columns[column];
    const size_t width = site->study->column_count;
    size_t count = 0;

    if (p2pi_has_codes(c)) {
        size_t codes = 0;

        for (size_t k = 0; k < site->levels[column].count; k++) {
            size_t j = 0;

            while (j < site->rows && site->values[j * width + column] != (double)k)
                j++;
            codes += j < site->rows;
        }
        if (p2pi_categories_are_identifiers(c->source, codes, site->rows, NULL))
            return true;
    }
    for (size_t j = 0; j < site->file_rows; j++)
        if (!isnan(site->cells[j * width + column]))
            self->numbers[count++] = site->cells[j * width + column];
    return c->kind != P2PI_DECLARED_SITE && p2p_column_is_identifier(c->source, self->numbers, count);
}

static p2p_status
test_identifiers(row_test *self)
{
    const p2pi_study *study = self->site->study;

    for (size_t i = 0; i < study->column_count; i++)
        if (identifies_people(self, i))
            P2P_TRY(report(self, true,
                           "the column \"%.100s\" identifies people: expected no such column, even as the source of "
                           "cuts, splines or a cohort: ask for a study without it",
                           study->columns[i].source));
    return P2P_OK;
}

/* ---- few rows. A level of 2 rows passes the test of the leverage. */

static p2p_status
test_size(row_test *self, p2pi_minimum least)
{
    const size_t rows = self->site->rows;

    if (rows >= least.rows)
        return P2P_OK;
    for (size_t j = 0; j < rows; j++)
        mark(self, self->site->places[j], true);
    return report(self, least.is_given, "the study has %zu complete row%s of this data set: expected at least %zu%s",
                  rows, p2pi_plural(rows), least.rows, least.is_given ? ", the limit of this site" : "");
}

/* Map a column or level name, such as "grade=2", to the name of its source column in the data file, or NULL. */
static const char *
source_of(const p2pi_study *study, const char *name)
{
    for (const p2pi_study_column *c = study->columns; c < study->columns + study->column_count; c++)
        if (p2pi_span_is((p2pi_span){ name, strcspn(name, "=") }, c->name))
            return c->source;
    return NULL;
}

static p2p_status
report_if_rare(row_test *self, const char *name, const char *relation)
{
    if (self->marked == 0 || self->marked >= self->level_rows.rows)
        return P2P_OK;
    if (self->out->rare_column == NULL)
        self->out->rare_column = source_of(self->site->study, name);
    return report(self, self->level_rows.is_given, "\"%.100s\" %s %zu row%s (%s): expected none, or at least %zu%s",
                  name, relation, self->marked, p2pi_plural(self->marked), marked_rows(self).s, self->level_rows.rows,
                  self->level_rows.is_given ? ", the limit of this site" : "");
}

static p2p_status
count_level(void *user, const p2pi_study_vector *vector)
{
    row_test *self = user;

    if (vector->role != P2PI_VECTOR_LEVEL)
        return P2P_OK;
    unmark(self);
    for (size_t j = 0; j < self->site->file_rows; j++)
        mark(self, j, vector->values[j] != 0);
    return report_if_rare(self, vector->name, "has");
}

/* A study could otherwise declare a rare level as a number. Source: the majority vote of Boyer and Moore. */
static p2p_status
count_deviations(row_test *self, size_t column)
{
    const p2pi_study_site *site = self->site;
    const size_t width = site->study->column_count;
    const double *values = site->values + column;
    char relation[64] = "";
    size_t lead = 0;
    double common = 0;

    for (size_t j = 0; j < site->rows; j++) {
        common = lead == 0 ? values[j * width] : common;
        lead = values[j * width] == common ? lead + 1 : lead - 1;
    }
    unmark(self);
    for (size_t j = 0; j < site->rows; j++)
        mark(self, site->places[j], values[j * width] != common);
    p2pi_text_append(relation, sizeof relation, "differs from %g in", common);
    return report_if_rare(self, site->study->columns[column].name, relation);
}

static p2p_status
test_levels(row_test *self)
{
    const p2pi_study *study = self->site->study;

    P2P_TRY(p2pi_study_site_vectors(self->site, count_level, self));
    for (size_t i = 0; i < study->column_count; i++)
        if (study->columns[i].kind == P2PI_DECLARED_NUMBER)
            P2P_TRY(count_deviations(self, i));
    return P2P_OK;
}

/* ---- close points. A point divides the numbers up to it from those above it. */

static bool
is_derived(const p2pi_study *study, size_t column, const char *source)
{
    const p2pi_study_column *c = &study->columns[column];

    return c->kind != P2PI_DECLARED_SITE && strcmp(c->source, source) == 0;
}

static double
lower_to(double next, double point, double after)
{
    return point > after ? fmin(next, point) : next;
}

static double
lower_to_ends(double next, const p2pi_study *study, const p2pi_condition *list, const char *source, double after)
{
    for (const p2pi_condition *c = list; c != NULL; c = c->next)
        if (c->has_level == NULL && is_derived(study, c->column, source)) {
            next = lower_to(next, nextafter(c->low, -INFINITY), after);
            next = lower_to(next, c->high, after);
        }
    return next;
}

/* Returns the smallest point defined on a source column that is above `after`, or infinity. */
static double
next_point(const p2pi_study *study, const char *source, double after)
{
    double next = lower_to_ends(INFINITY, study, study->cohort, source, after);

    for (size_t i = 0; i < study->model_count; i++)
        next = lower_to_ends(next, study, study->models[i].where, source, after);
    for (size_t i = 0; i < study->column_count; i++)
        for (size_t k = 0; k < study->columns[i].point_count && is_derived(study, i, source); k++)
            next = lower_to(next, study->columns[i].points[k], after);
    return next;
}

static p2p_status
test_points(row_test *self, size_t column)
{
    const p2pi_study_site *site = self->site;
    const char *source = site->study->columns[column].source;
    double low = next_point(site->study, source, -INFINITY), high = next_point(site->study, source, low);

    while (isfinite(high)) {
        unmark(self);
        for (size_t j = 0; j < site->rows; j++) {
            const double cell = site->cells[site->places[j] * site->study->column_count + column];

            mark(self, site->places[j], cell > low && cell <= high);
        }
        if (self->marked > 0 && self->marked <= CLOSE_ROWS_MAX)
            P2P_TRY(report(self, false, "\"%.100s\" has only %zu row%s between the points %.12g and %.12g (%s)",
                           source, self->marked, p2pi_plural(self->marked), low, high, marked_rows(self).s));
        low = high;
        high = next_point(site->study, source, low);
    }
    return P2P_OK;
}

static p2p_status
test_all_points(row_test *self)
{
    const p2pi_study *study = self->site->study;

    for (size_t i = 0; i < study->column_count; i++) {
        size_t first = 0;

        if (study->columns[i].kind == P2PI_DECLARED_SITE)
            continue;
        while (!is_derived(study, first, study->columns[i].source))
            first++;
        if (first == i)
            P2P_TRY(test_points(self, i));
    }
    return P2P_OK;
}

/* ---- leverages */

static p2p_status
add_vector(void *user, const p2pi_study_vector *vector)
{
    row_test *self = user;
    const char *verb;

    if (vector->role == P2PI_VECTOR_LEVEL)
        return P2P_OK;
    P2P_TRY(p2pi_leverages_add(&self->leverages, vector->values, NULL));
    unmark(self);
    for (size_t j = 0; j < self->site->file_rows; j++) {
        mark(self, j, !self->stands_out[j] && p2pi_stands_out(&self->leverages, j));
        self->stands_out[j] |= self->is_marked[j];
        self->out->covers[j] |= self->earlier == NULL && self->leverages.of_rows[j] >= notable_leverage;
    }
    if (self->marked == 0)
        return P2P_OK;
    verb = self->marked == 1 ? "stands" : "stand";
    if (self->earlier != NULL)
        return report(self, false,
                      "%s %s out if this study is combined with \"%.100s\" of %.40s in the earlier study %s",
                      marked_rows(self).s, verb, vector->name, vector->model, self->earlier);
    return report(self, false, "%s %s out with \"%.100s\" of %.40s", marked_rows(self).s, verb, vector->name,
                  vector->model);
}

static p2p_status
add_earlier_study(row_test *self, const p2pi_earlier_study *earlier, const char *name)
{
    p2pi_study_site *site = NULL;
    p2pi_study *study;
    p2p_status st = p2pi_study_parse(&study, earlier->path, earlier->text);

    self->earlier = earlier->path;
    if (st == P2P_OK)
        st = p2pi_study_site_new(&site, study, earlier->data, name, NULL);
    if (st != P2P_OK)
        p2pi_fail_context(st, "an earlier study of the data set, %s", earlier->path);
    else if (site->file_rows != self->leverages.rows)
        st = p2p_fail(P2P_EREFUSED, "the data set changed while it was read: start again");
    else
        st = p2pi_study_site_vectors(site, add_vector, self);
    p2pi_study_site_destroy(&site);
    p2pi_study_destroy(&study);
    return st;
}

static p2p_status
test_leverages(row_test *self, const p2pi_table_record *record)
{
    P2P_TRY(p2pi_study_site_vectors(self->site, add_vector, self));
    for (const p2pi_earlier_study *e = record != NULL ? record->studies : NULL; e != NULL; e = e->next)
        P2P_TRY(add_earlier_study(self, e, self->site->name));
    return P2P_OK;
}

/* ---- all tests */

/* The consent to exact sums already says that the other sites may compute rows. */
static p2p_status
run_tests(row_test *self, const p2pi_table_record *record, p2pi_minimum rows)
{
    const size_t count = self->site->file_rows;
    p2pi_arena *arena = self->leverages.arena;

    self->is_marked = p2pi_arena_array(arena, count, sizeof *self->is_marked);
    self->stands_out = p2pi_arena_array(arena, count, sizeof *self->stands_out);
    self->numbers = p2pi_arena_array(arena, count, sizeof *self->numbers);
    P2P_TRY(p2pi_arena_status(arena));
    P2P_TRY(test_identifiers(self));
    if (self->out->refusal.status != P2P_OK)
        return P2P_OK;
    P2P_TRY(test_size(self, rows));
    P2P_TRY(test_levels(self));
    if (self->site->study->is_exact)
        return P2P_OK;
    P2P_TRY(test_all_points(self));
    return test_leverages(self, record);
}

p2p_status
p2pi_disclosure_examine(p2pi_disclosure_risks *out, const p2pi_study_site *site, const p2pi_table_record *record,
                        p2pi_minimum rows, p2pi_minimum level_rows)
{
    row_test self = { .out = out, .site = site, .level_rows = level_rows, .leverages.rows = site->file_rows };
    p2p_status st;

    *out = (p2pi_disclosure_risks){ .covers = calloc(site->file_rows, sizeof *out->covers) };
    if (out->covers == NULL)
        return p2pi_fail_memory("findings", site->file_rows);
    st = p2pi_arena_new(&self.leverages.arena);
    if (st == P2P_OK)
        st = run_tests(&self, record, rows);
    p2pi_arena_destroy(&self.leverages.arena);
    return st;
}

void
p2pi_disclosure_risks_clear(p2pi_disclosure_risks *self)
{
    free(self->lines);
    free(self->covers);
    *self = (p2pi_disclosure_risks){ 0 };
}
