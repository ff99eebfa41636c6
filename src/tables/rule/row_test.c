#include "core/base/fail.h"
#include "tables/rule/leverages.h"
#include "tables/rule/study_rule.h"

/* ---- levels. A level of 2 rows passes the test of the leverage. */

typedef struct {
    size_t rows, least;
} level_test;

static p2p_status
count_level(void *user, const p2pi_study_vector *vector)
{
    const level_test *self = user;
    size_t count = 0;

    for (size_t j = 0; j < self->rows && vector->role == P2PI_VECTOR_LEVEL; j++)
        count += vector->values[j] != 0;
    if (count == 0 || count >= self->least)
        return P2P_OK;
    return p2p_fail(P2P_EREFUSED,
                    "\"%.100s\" of %.40s has %zu row%s: expected none, or at least %zu: ask for a study without this "
                    "column, or with a cohort that has enough rows in each level",
                    vector->name, vector->model, count, count > 1 ? "s" : "", self->least);
}

/* A study could otherwise declare a rare level as a number. Source: the majority vote of Boyer and Moore. */
static p2p_status
count_deviations(const p2pi_study_site *site, size_t column, size_t least)
{
    const size_t width = site->study->column_count;
    const double *values = site->values + column;
    size_t lead = 0, count = 0;
    double common = 0;

    for (size_t j = 0; j < site->rows; j++) {
        common = lead == 0 ? values[j * width] : common;
        lead = values[j * width] == common ? lead + 1 : lead - 1;
    }
    for (size_t j = 0; j < site->rows; j++)
        count += values[j * width] != common;
    if (count == 0 || count >= least)
        return P2P_OK;
    return p2p_fail(
        P2P_EREFUSED,
        "\"%.100s\" differs from %g in %zu row%s: expected none, or at least %zu: ask for a study without "
        "this column",
        site->study->columns[column].name, common, count, count > 1 ? "s" : "", least);
}

static p2p_status
test_levels(const p2pi_study_site *site, size_t least)
{
    p2p_status st = p2pi_study_site_vectors(site, count_level, &(level_test){ site->file_rows, least });

    for (size_t i = 0; i < site->study->column_count && st == P2P_OK; i++)
        if (site->study->columns[i].kind == P2PI_DECLARED_NUMBER)
            st = count_deviations(site, i, least);
    return st;
}

/* ---- leverages */

typedef struct {
    p2pi_leverages leverages;
    const char *earlier; /* the file of the study whose vectors are added; NULL: the new study */
} row_test;

/* No remedy changes the table, because the difference of two tables would reveal the row. */
static p2p_status
add_vector(void *user, const p2pi_study_vector *vector)
{
    row_test *self = user;
    size_t row = SIZE_MAX;

    if (vector->role != P2PI_VECTOR_LEVEL &&
        p2pi_leverages_add(&self->leverages, vector->values, NULL, &row) != P2P_OK)
        return P2P_ENOMEM;
    if (row == SIZE_MAX)
        return P2P_OK;
    if (self->earlier != NULL)
        return p2p_fail(
            P2P_EREFUSED,
            "row %zu stands out if this study is combined with \"%.100s\" of %.40s in an earlier study of "
            "the table: ask for the rows, the cuts and the terms of that study, %s",
            row + 1, vector->name, vector->model, self->earlier);
    return p2p_fail(
        P2P_EREFUSED,
        "row %zu stands out with \"%.100s\" of %.40s, so the sums would reveal it: ask for a study without "
        "this term, its interaction or robust errors, with log() or cuts for extreme values, or with subgroups and "
        "cuts "
        "that differ in more rows",
        row + 1, vector->name, vector->model);
}

static p2p_status
add_earlier_study(row_test *self, const p2pi_earlier_study *earlier, const char *name)
{
    p2pi_study_site *site = NULL;
    p2pi_study *study;
    p2p_status st = p2pi_study_parse(&study, earlier->path, earlier->text);

    self->earlier = earlier->path;
    if (st != P2P_OK || (st = p2pi_study_site_new(&site, study, earlier->data, name)) != P2P_OK)
        p2pi_fail_context(st, "an earlier study of the table, %s", earlier->path);
    else if (site->file_rows != self->leverages.rows)
        st = p2p_fail(P2P_EREFUSED, "the table has changed while it was read: start again");
    else
        st = p2pi_study_site_vectors(site, add_vector, self);
    p2pi_study_site_destroy(&site);
    p2pi_study_destroy(&study);
    return st;
}

static p2p_status
test_leverages(const p2pi_study_site *site, const p2pi_table_record *record)
{
    row_test self = { .leverages.rows = site->file_rows };
    p2p_status st = p2pi_arena_new(&self.leverages.arena);

    if (st == P2P_OK)
        st = p2pi_study_site_vectors(site, add_vector, &self);
    for (const p2pi_earlier_study *e = record != NULL ? record->studies : NULL; e != NULL && st == P2P_OK;
         e = e->next)
        st = add_earlier_study(&self, e, site->name);
    p2pi_arena_destroy(&self.leverages.arena);
    return st;
}

p2p_status
p2pi_rule_admit(const p2pi_study_site *site, const p2pi_table_record *record, size_t level_rows)
{
    const p2p_status st = test_levels(site, level_rows);

    return st == P2P_OK && !site->study->is_exact ? test_leverages(site, record) : st;
}
