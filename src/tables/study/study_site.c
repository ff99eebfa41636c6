#include "tables/study/study_site.h"

#include "core/base/grow.h"
#include "core/base/text.h"
#include "tables/data/origin.h"
#include "tables/data/table/cells.h"
#include "tables/data/table/markers.h"
#include "tables/study/study_terms.h"

#include <math.h>

/* The file reader numbers words in order of first appearance. */
typedef struct {
    p2pi_study_site *site;
    p2pi_origin origin;
    p2pi_table table;
    p2pi_guesses guesses;
    size_t value_capacity, place_capacity, cell_capacity;
} site_reader;

/* ---- the data file */

static p2p_status
check_options(const p2pi_origin *origin)
{
    p2pi_span options = origin->options, option, key;

    if (origin->format->open == NULL)
        return p2p_fail(P2P_EINVAL, "%s: LIBSVM text has no columns: expected a CSV file", origin->input.path);
    while (options.len > 0 && p2pi_span_next(&options, ',', &option) && p2pi_span_next(&option, '=', &key))
        if (!p2pi_is_among(key, P2PI_STUDY_DATA_OPTIONS))
            return p2p_fail(P2P_EINVAL,
                            "%s: the option %.*s has no effect in a study: expected " P2PI_STUDY_DATA_OPTIONS,
                            origin->input.path, (int)key.len, key.at);
    return P2P_OK;
}

/* The `site` column comes last, and is not read from the file. */
static p2p_status
open_table(site_reader *r, const char *data)
{
    const p2pi_study *study = r->site->study;
    p2p_column *columns = p2pi_arena_array(r->site->arena, study->column_count, sizeof *columns);
    p2p_schema schema = { .size = sizeof schema, .features = 1, .columns = columns, .missing = P2P_MISSING_DROP };
    p2p_status st;

    if (columns == NULL)
        return P2P_ENOMEM;
    for (const p2pi_study_column *c = study->columns; c < study->columns + study->column_count; c++)
        if (c->kind != P2PI_DECLARED_SITE)
            columns[schema.column_count++] =
                (p2p_column){ .name = c->source, .level_count = (size_t)p2pi_has_codes(c), .spread = 1 };
    P2P_TRY(p2pi_origin_find(&r->origin, data));
    P2P_TRY(check_options(&r->origin));
    P2P_TRY(p2pi_origin_open(&r->origin));
    if (r->origin.input.param.header == P2PI_GUESSED)
        r->origin.input.param.header = P2PI_YES;
    p2pi_markers_resolve(&r->origin, "", &schema, &r->guesses);
    st = p2pi_table_open(&r->table, r->origin.format, &r->origin.input, "", &schema, &r->guesses);
    if ((st == P2P_OK || st == P2P_EINVAL) && r->table.grid.names == NULL)
        return p2p_fail(P2P_EINVAL, "%s: expected a data set with named columns", r->origin.input.path);
    return st;
}

static const p2pi_levels *
words_of(const site_reader *r, size_t column)
{
    return &r->table.levels[r->table.roles.used[column + 1]];
}

static const char *
word_of(const p2pi_levels *words, double number)
{
    const p2pi_level *level = words->sorted;

    while ((double)level->number != number)
        level++;
    return level->word;
}

/* ---- rows */

/* Some programs write the code 1 as 1.0. */
static size_t
find_code(const p2pi_study_column *c, const char *word)
{
    const size_t level = p2pi_level_index(c->levels, c->level_count, word);
    double number, code;

    for (size_t k = 0; k < c->level_count && level == P2PI_NO_INDEX; k++)
        if (p2pi_cell_number(word, &number) == P2PI_PLAIN_NUMBER &&
            p2pi_cell_number(c->levels[k], &code) == P2PI_PLAIN_NUMBER && number == code)
            return k;
    return level;
}

static p2p_status
take_code(const p2pi_study_column *c, const char *word, double *value)
{
    const size_t level = find_code(c, word);
    char codes[160] = "";

    *value = (double)level;
    if (level != P2PI_NO_INDEX)
        return P2P_OK;
    for (size_t k = 0; k < c->level_count; k++)
        p2pi_text_append(codes, sizeof codes, "%s%s", k > 0 ? ", " : "", c->levels[k]);
    return p2p_fail(P2P_EPARSE, "%s has the undeclared code \"%.40s\": expected %s; recode the column, or declare it",
                    c->source, word, codes);
}

/* A pooled code keeps the number of its word until all rows are read. */
static p2p_status
take_value(const site_reader *r, size_t column, double *value)
{
    const p2pi_study_column *c = &r->site->study->columns[column];
    size_t level = 0;

    if (c->kind == P2PI_DECLARED_CODES)
        return take_code(c, word_of(words_of(r, column), *value), value);
    if (c->kind == P2PI_DECLARED_POOLED && *value >= P2PI_LEVELS_MAX)
        return p2p_fail(P2P_EPARSE, "%s has too many codes: expected at most %d", c->source, P2PI_LEVELS_MAX);
    if (*value < c->low || *value > c->high)
        return p2p_fail(P2P_EPARSE, "%s is %.15g: expected the declared range, %.15g to %.15g", c->source, *value,
                        c->low, c->high);
    if (c->kind != P2PI_DECLARED_CUTS)
        return P2P_OK;
    while (level < c->point_count && c->points[level] < *value)
        level++;
    *value = (double)level;
    return P2P_OK;
}

static p2p_status
take_row(void *user, const p2pi_record *record)
{
    site_reader *r = user;
    p2pi_study_site *self = r->site;
    const size_t width = self->study->column_count, place = self->file_rows++;
    bool is_complete = true;
    double *row;

    if (p2pi_grow("study", &self->cells, &r->cell_capacity, place + 1, width * sizeof *row) != P2P_OK ||
        p2pi_grow("study", &self->values, &r->value_capacity, self->rows + 1, width * sizeof *row) != P2P_OK ||
        p2pi_grow("study", &self->places, &r->place_capacity, self->rows + 1, sizeof *self->places) != P2P_OK)
        return P2P_ENOMEM;
    self->cells[place * width + width - 1] = NAN;
    memcpy(self->cells + place * width, record->values, record->count * sizeof *row);
    row = self->values + self->rows * width;
    row[width - 1] = 0;
    for (size_t i = 0; i < record->count; i++)
        if (isnan(row[i] = record->values[i]))
            is_complete = false;
        else if (take_value(r, i, &row[i]) != P2P_OK) {
            p2pi_guess_blame(&r->guesses, p2pi_span_of(self->study->columns[i].source));
            return p2pi_fail_context(P2P_EPARSE, "row %zu", place + 1);
        }
    if (!p2pi_conditions_hold(self->study->cohort, row))
        self->outside++;
    else if (!is_complete) {
        self->incomplete++;
        for (size_t i = 0; i < record->count; i++)
            self->gaps[i] += isnan(row[i]) != 0;
    } else
        self->places[self->rows++] = place;
    return P2P_OK;
}

/* ---- levels */

static void
renumber(p2pi_study_site *self, size_t column, const size_t *numbers)
{
    for (size_t j = 0; j < self->rows; j++) {
        double *value = &self->values[j * self->study->column_count + column];

        *value = (double)numbers[(size_t)*value];
    }
}

/* A word that only rows outside the study have is not a level, so it does not leave the site. */
static p2p_status
list_own_words(p2pi_study_site *self, size_t column, const p2pi_levels *words)
{
    const char **names = p2pi_arena_array(self->arena, words->count, sizeof *names);
    size_t numbers[P2PI_LEVELS_MAX] = { 0 }, count = 0;

    if (names == NULL)
        return P2P_ENOMEM;
    for (size_t j = 0; j < self->rows; j++)
        numbers[(size_t)self->values[j * self->study->column_count + column]] = 1;
    for (const p2pi_level *level = words->sorted; level < words->sorted + words->count; level++)
        if (numbers[level->number] > 0) {
            numbers[level->number] = count;
            names[count++] = p2pi_arena_text(self->arena, level->word);
        }
    renumber(self, column, numbers);
    self->levels[column] = (p2pi_level_names){ .count = count, .names = names };
    return p2pi_arena_status(self->arena);
}

static p2p_status
list_levels(const site_reader *r, const char *name)
{
    p2pi_study_site *self = r->site;

    if ((self->name = p2pi_arena_text(self->arena, name)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < self->study->column_count; i++) {
        const p2pi_study_column *c = &self->study->columns[i];

        if (c->kind == P2PI_DECLARED_POOLED)
            P2P_TRY(list_own_words(self, i, words_of(r, i)));
        else if (c->kind == P2PI_DECLARED_SITE)
            self->levels[i] = (p2pi_level_names){ .count = 1, .names = &self->name };
        else
            self->levels[i] = (p2pi_level_names){ .count = c->level_count, .names = c->levels };
    }
    return P2P_OK;
}

/* ---- the site */

static p2p_status
read_site(site_reader *r, const char *data, const char *name)
{
    p2pi_study_site *self = r->site;
    p2p_status st;

    self->levels = p2pi_arena_array(self->arena, self->study->column_count, sizeof *self->levels);
    self->gaps = p2pi_arena_array(self->arena, self->study->column_count, sizeof *self->gaps);
    self->designs = p2pi_arena_array(self->arena, self->study->model_count, sizeof *self->designs);
    P2P_TRY(p2pi_arena_status(self->arena));
    P2P_TRY(open_table(r, data));
    P2P_TRY(p2pi_roles_report_ignored(&r->table.roles, &r->table.grid));
    P2P_TRY(p2pi_table_read(&r->table, take_row, r));
    if (self->rows == 0) {
        st = p2p_fail(P2P_EINVAL,
                      "%zu rows are outside the cohort, and %zu are incomplete: expected at least one remaining row",
                      self->outside, self->incomplete);
    } else {
        st = list_levels(r, name);
        if (st == P2P_OK)
            st = p2pi_study_terms_make(self);
    }
    if (st == P2P_OK)
        return P2P_OK;
    return p2pi_fail_context(st, "%s", r->origin.input.path);
}

p2p_status
p2pi_study_site_new(p2pi_study_site **out, const p2pi_study *study, const char *data, const char *name,
                    p2pi_guesses *guesses)
{
    site_reader r = { .site = *out = calloc(1, sizeof **out), .origin.copy = -1 };
    p2p_status st;

    if (r.site == NULL)
        return p2pi_fail_memory("study", sizeof **out);
    r.site->study = study;
    st = p2pi_arena_new(&r.site->arena);
    if (st == P2P_OK)
        st = read_site(&r, data, name);
    if (guesses != NULL)
        *guesses = r.guesses;
    p2pi_table_close(&r.table);
    p2pi_origin_close(&r.origin);
    if (st != P2P_OK)
        p2pi_study_site_destroy(out);
    return st;
}

void
p2pi_study_site_destroy(p2pi_study_site **self)
{
    if (*self == NULL)
        return;
    p2pi_arena_destroy(&(*self)->arena);
    p2pi_arena_destroy(&(*self)->design_arena);
    free((*self)->values);
    free((*self)->cells);
    free((*self)->places);
    free(*self);
    *self = NULL;
}

/* A third code of an outcome is probably another spelling of its event. */
static p2p_status
pool_column(p2pi_study_site *self, size_t column, p2pi_level_names all)
{
    const p2pi_study_column *c = &self->study->columns[column];
    const p2pi_level_names own = self->levels[column];
    size_t numbers[P2PI_LEVELS_MAX];

    if (c->event != NULL && all.count > 2)
        return p2p_fail(P2P_EINVAL, "%s has %zu codes across all sites: expected two, or a list of the codes",
                        c->name, all.count);
    for (size_t k = 0; k < own.count; k++)
        if ((numbers[k] = p2pi_level_index(all.names, all.count, own.names[k])) == P2PI_NO_INDEX)
            return p2p_fail(P2P_EPROTO, "the pooled levels of %s omit a level of this site", c->name);
    renumber(self, column, numbers);
    self->levels[column] = all;
    return P2P_OK;
}

p2p_status
p2pi_study_site_pool(p2pi_study_site *self, const p2pi_level_names *levels)
{
    for (size_t i = 0; i < self->study->column_count; i++)
        if (self->study->columns[i].kind == P2PI_DECLARED_POOLED ||
            self->study->columns[i].kind == P2PI_DECLARED_SITE)
            P2P_TRY(pool_column(self, i, levels[i]));
    return p2pi_study_terms_make(self);
}
