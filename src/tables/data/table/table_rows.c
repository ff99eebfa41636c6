/* Converts the cells of a tabular file to records of numbers, levels and missing values (table_rows.h). */
#include "tables/data/table/table_rows.h"

#include "core/base/decimal.h"
#include "core/base/fail.h"
#include "core/base/text.h"
#include "tables/data/table/cells.h"
#include "tables/data/table/column_names.h"
#include "tables/data/table/site_column.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

typedef struct {
    p2pi_table *table;
    p2pi_visit_row *visit;
    void *user;
} table_pass;

/* ---- cells */

static p2p_status
at_cell(const p2pi_table *self, size_t k, p2p_status st)
{
    if (self->grid.names == NULL)
        return p2pi_fail_context(st, "row %zu, column %zu", self->counts.rows, k + 1);
    if (!self->grid.names_are_cells)
        p2pi_guess_blame(self->grid.guesses, p2pi_span_of(self->grid.names[k]));
    return p2pi_fail_context(st, "row %zu, column %zu (\"%.64s\")", self->counts.rows, k + 1, self->grid.names[k]);
}

bool
p2pi_table_is_missing(const p2pi_table *self, const p2pi_cells *row, size_t k)
{
    const char *words = self->grid.input->param.na.s;

    if (words[0] == '\0' && !isnan(row->numbers[k]))
        return false;
    return row->texts[k] != NULL ? p2pi_cell_is_missing(row->texts[k], words)
                                 : p2pi_number_is_missing(row->numbers[k], words);
}

/* pandas writes the code 3 as 3.0 if its column has a missing value. Both must be the same level. */
static void
shorten_integer(char *word)
{
    char *end = word + strspn(word, "-0123456789");

    if (end > word && (strcmp(end, ".0") == 0 || strcmp(end, ",0") == 0))
        *end = '\0';
}

/*
 * A model's levels are matched later (feature_map.c), and those of an older model may differ only in their spaces, so
 * new rows keep their spelling. The option `text` confirms that case matters, except in the names of sites.
 */
static p2p_status
read_level(p2pi_table *self, const p2pi_cells *row, size_t k, double *value)
{
    const bool keeps_case = self->for_schema || (self->roles.types[k] == P2PI_CATEGORIES && k != self->roles.site);
    const char *text = row->texts[k];
    p2pi_levels *levels = &self->levels[k];
    char word[P2PI_WORD];
    size_t number;

    if (text != NULL && (number = p2pi_levels_find(levels, text)) != P2PI_NO_WORD) {
        p2pi_levels_at(levels, number)->added++;
        *value = (double)number;
        return P2P_OK;
    }
    if (text == NULL)
        p2pi_print(word, sizeof word, "%.15g", row->numbers[k]);
    else if (!(self->for_schema ? p2pi_word_copy : p2pi_word_clean)(word, text))
        return p2p_fail(P2P_EPARSE,
                        "\"%.40s...\": expected a category of at most 250 bytes; skip=COLUMN leaves the column out",
                        word);
    shorten_integer(word);
    P2P_TRY(p2pi_levels_add(levels, word, keeps_case, &number));
    *value = (double)number;
    if (k == self->roles.site || self->for_schema)
        return P2P_OK;
    if (number >= P2PI_LEVELS_MAX)
        return p2p_fail(P2P_EPARSE,
                        "\"%.40s\": expected at most %d different texts; skip=COLUMN leaves the column out", word,
                        P2PI_LEVELS_MAX);
    return p2pi_levels_check_case(levels);
}

/* One typing error must not turn a column of numbers into categories. */
static p2p_status
refuse_mixture(const p2pi_table *self, size_t k, const char *text)
{
    const char *advice =
        self->for_schema ? "" : "; text=COLUMN reads all values as categories, na=WORD reads a word as missing";

    if (self->grid.input->columns != NULL) /* the configuration has fixed the type */
        advice = "; correct the cell, or let na=auto/WORD read it as missing";
    if (self->roles.types[k] == P2PI_NUMBERS)
        return p2p_fail(P2P_EPARSE, "\"%.40s\": expected a finite number%s", text, advice);
    if (self->levels[k].count == 0)
        return p2p_fail(P2P_EPARSE, "\"%.40s\": expected text, as the configuration specifies%s",
                        text != NULL ? text : "a number", advice);
    return p2p_fail(P2P_EPARSE, "\"%.40s\": expected text, like \"%.40s\" above%s%s", text,
                    p2pi_levels_at(&self->levels[k], 0)->word, advice,
                    self->grid.names == NULL ? ", header=yes reads the first line as names" : "");
}

static p2p_status
read_cell(p2pi_table *self, const p2pi_cells *row, size_t k, double *value)
{
    const char *text = row->texts[k];
    p2pi_column_type *type = &self->roles.types[k];
    const bool is_number = text == NULL || !isnan(row->numbers[k]);
    const p2pi_column_type found = is_number ? P2PI_NUMBERS : P2PI_WORDS;

    *value = NAN;
    if (p2pi_table_is_missing(self, row, k))
        return P2P_OK;
    if (*type == P2PI_UNTYPED)
        *type = found;
    /* At another site, the column of 2WD and 4WD may also have FWD. */
    const bool may_be_word = *type == P2PI_WORDS && p2pi_table_unit(self, k)[0] != '\0';

    if (*type != found && *type != P2PI_CATEGORIES && !may_be_word)
        return refuse_mixture(self, k, text);
    if (*type != P2PI_NUMBERS)
        return read_level(self, row, k, value);
    return isfinite(*value = row->numbers[k]) ? P2P_OK : p2p_fail(P2P_EPARSE, "expected a finite number");
}

/* ---- rows */

/* Returns true if the row is dropped for a missing value. With missing=mean, only features are imputed. The test
 * precedes the parsing of the cells, because a dropped row must not add a level. */
static bool
is_dropped(const p2pi_table *self, const p2pi_cells *row)
{
    const p2pi_roles *roles = &self->roles;

    if (self->missing == P2P_MISSING_ERROR || self->for_schema)
        return false;
    for (size_t i = 0; i < (self->missing == P2P_MISSING_DROP ? roles->count : 1); i++)
        if (p2pi_table_is_missing(self, row, roles->used[i]))
            return true;
    for (size_t i = 0; roles->has_auxiliary && i < P2PI_AUXILIARY_OPTIONS; i++)
        if (roles->auxiliary[i] != P2PI_NO_COLUMN && p2pi_table_is_missing(self, row, roles->auxiliary[i]))
            return true;
    return roles->site != P2PI_NO_COLUMN && p2pi_table_is_missing(self, row, roles->site);
}

static bool
is_zero(const p2pi_cells *row, size_t k)
{
    return k != P2PI_NO_COLUMN && row->numbers[k] == 0;
}

/* A row with weight 0 or no trials does not affect the loss, so it must not count towards a site's privacy limits or
 * the column statistics. */
static bool
is_weightless(const p2pi_table *self, const p2pi_cells *row)
{
    const p2pi_roles *roles = &self->roles;

    return roles->has_auxiliary && (is_zero(row, roles->auxiliary[P2PI_WEIGHTS]) ||
                                    (is_zero(row, roles->auxiliary[P2PI_TRIALS]) && is_zero(row, roles->used[0])));
}

static p2p_status
read_value(p2pi_table *self, const p2pi_cells *row, size_t k, double *value)
{
    p2p_status st = read_cell(self, row, k, value);

    if (st == P2P_OK && isnan(*value) && !(self->for_schema && k == self->roles.used[0])) {
        char code[32] = "NaN";

        self->counts.gaps++;
        if (row->texts[k] == NULL && !isnan(row->numbers[k]))
            p2pi_print(code, sizeof code, "%g", row->numbers[k]);
        if (self->lacks_means)
            st = p2p_fail(P2P_EPARSE,
                          "the value is missing, and the model has no mean for it: expected complete rows");
        else if (self->missing == P2P_MISSING_ERROR)
            st = p2p_fail(P2P_EPARSE, "\"%.40s\" is a missing value: expected a value, or the option %s",
                          row->texts[k] != NULL ? row->texts[k] : code,
                          self->for_schema ? "missing=mean" : "missing=drop or missing=mean");
    }
    if (st == P2P_OK)
        return P2P_OK;
    return at_cell(self, k, st);
}

/* Fast path: returns true for an ordinary number. */
static inline bool
read_usual(const p2pi_table *self, const p2pi_cells *row, size_t k, double *value)
{
    *value = row->numbers[k];
    return self->roles.types[k] == P2PI_NUMBERS && self->grid.input->param.na.s[0] == '\0' && isfinite(*value);
}

static p2p_status
read_auxiliary(p2pi_table *self, const p2pi_cells *row, double numbers[P2PI_AUXILIARIES])
{
    for (size_t i = 0; i < P2PI_AUXILIARY_OPTIONS; i++) {
        const size_t k = self->roles.auxiliary[i];
        double value;
        p2p_status st;

        if (k != P2PI_NO_COLUMN) {
            st = read_cell(self, row, k, &value);
            if (st == P2P_OK)
                st = p2pi_auxiliary_take(i, value, self->values[0], numbers);
            if (st != P2P_OK)
                return at_cell(self, k, st);
        }
    }
    return P2P_OK;
}

/* Reuses the value if the site column is also a feature, because reading it again would count the row twice. */
static p2p_status
read_site(p2pi_table *self, const p2pi_cells *row, double *site)
{
    for (size_t i = 1; i < self->roles.count; i++)
        if (self->roles.used[i] == self->roles.site) {
            *site = self->values[i];
            return P2P_OK;
        }
    return read_value(self, row, self->roles.site, site);
}

static p2p_status
read_row(void *user, const p2pi_cells *row)
{
    const table_pass *pass = user;
    p2pi_table *self = pass->table;
    const p2pi_roles *roles = &self->roles;
    double *values = self->values, site = 0, auxiliary[P2PI_AUXILIARIES] = { 0 };

    self->counts.rows++;
    if (is_dropped(self, row)) {
        self->counts.dropped++;
        return P2P_OK;
    }
    if (is_weightless(self, row)) {
        self->counts.weightless++;
        return P2P_OK;
    }
    values[0] = NAN;
    /* used[0] is the label. Start at 1 if the file has no such column. */
    for (size_t i = roles->used[0] == P2PI_NO_COLUMN; i < roles->count; i++)
        if (!read_usual(self, row, roles->used[i], &values[i]))
            P2P_TRY(read_value(self, row, roles->used[i], &values[i]));
    for (size_t i = 0; self->extremes != NULL && i < roles->count; i++)
        if (!isnan(values[i]) && roles->types[roles->used[i]] == P2PI_NUMBERS)
            p2pi_extremes_add(&self->extremes[i], values[i]);
    if (roles->site != P2PI_NO_COLUMN)
        P2P_TRY(read_site(self, row, &site));
    if (roles->has_auxiliary)
        P2P_TRY(read_auxiliary(self, row, auxiliary));
    return pass->visit(pass->user, &(p2pi_record){ .label = values[0],
                                                   .count = roles->count - 1,
                                                   .columns = NULL,
                                                   .values = values + 1,
                                                   .site = (uint32_t)site,
                                                   .auxiliary = roles->has_auxiliary ? auxiliary : NULL });
}

/* Issues one warning for all columns, from `first` on, that have this suspected missing-value code at the same end
 * (`side`) of their range. Their counts are cleared so that they are not reported again. */
static void
warn_of_code(p2pi_table *self, size_t first, size_t side, double code)
{
    enum { LISTED = 3 };
    char text[P2PI_NOTICE_MAX] = "", number[32];
    size_t columns = 0, cells = 0;

    for (size_t i = first; i < self->roles.count; i++) {
        double own;
        const size_t rows = p2pi_extremes_code(&self->extremes[i], side, &own);

        if (rows == 0 || own != code)
            continue;
        if (columns++ < LISTED)
            p2pi_text_append(text, sizeof text, "%s%.42s", cells > 0 ? ", " : "column ",
                             p2pi_column_title(&self->grid, self->roles.used[i]).s);
        cells += rows;
        self->extremes[i].tails[side].of[0].rows = 0;
    }
    if (columns > LISTED)
        p2pi_text_append(text, sizeof text, " and %zu more", columns - LISTED);
    p2pi_print(number, sizeof number, "%.15g", code);
    p2pi_text_append(
        text, sizeof text,
        ": %zu cells contain %s, far from the other values. If this code marks a missing value, use na=auto/%s",
        cells, number, number);
    p2pi_guess_warn(self->grid.guesses, text);
}

static void
warn_of_codes(p2pi_table *self)
{
    double code;

    for (size_t i = 0; self->extremes != NULL && i < self->roles.count; i++)
        for (size_t side = 0; side < 2; side++)
            if (p2pi_extremes_code(&self->extremes[i], side, &code) > 0)
                warn_of_code(self, i, side, code);
    self->extremes = NULL;
}

/*
 * A later pass ends with the last row of the first one. A logger may have appended rows since then, and an invalid or
 * unfinished one must not fail a pass that has no use for it. Test: a_file_may_grow_during_a_reload.
 */
static p2p_status
read_scanned_row(void *user, const p2pi_cells *row)
{
    const p2pi_table *self = ((const table_pass *)user)->table;

    P2P_TRY(read_row(user, row));
    return self->counts.rows == self->scanned_rows ? P2PI_ENOUGH : P2P_OK;
}

const char *
p2pi_table_unit(const p2pi_table *self, size_t k)
{
    const p2pi_number_format *format = p2pi_grid_format(&self->grid, k);

    return format != NULL ? format->unit : "";
}

p2p_status
p2pi_table_check_numbers(const p2pi_table *self, size_t k)
{
    const p2pi_number_format *format = p2pi_grid_format(&self->grid, k);

    if (format == NULL || format->problem == NULL)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "%s: expected %s", format->problem,
                    format->decimal == 0 ? "the decimal mark, as in csv:decimal=point:FILE or csv:decimal=comma:FILE"
                                         : "one decimal mark in a column");
}

/* Amounts in different units, or with a stray word among them, must not become categories unless an option says so. */
static p2p_status
finish_column(p2pi_table *self, size_t k)
{
    p2pi_levels_sort(&self->levels[k]);
    if (self->roles.types[k] == P2PI_NUMBERS)
        return p2pi_table_check_numbers(self, k);
    if (self->roles.types[k] != P2PI_WORDS || self->extremes == NULL)
        return P2P_OK;
    const p2pi_quantities q = p2pi_levels_quantities(&self->levels[k]);

    if (!q.are_varied || 2 * q.quantities <= q.cells || q.odd == NULL)
        return P2P_OK;
    return p2p_fail(
        P2P_EPARSE,
        "%s: column %s has numbers such as \"%.40s\", but also \"%.40s\": expected one format; text=COLUMN "
        "reads all values as categories, na=WORD reads a word as missing",
        self->grid.input->path, p2pi_column_title(&self->grid, k).s, q.example, q.odd);
}

p2p_status
p2pi_table_read(p2pi_table *self, p2pi_visit_row *visit, void *user)
{
    const p2pi_input *input = self->grid.input;
    const p2pi_table_counts *c = &self->counts;

    self->counts = (p2pi_table_counts){ 0 };
    const p2p_status st = self->format->read_cells(&self->grid, read_scanned_row, &(table_pass){ self, visit, user });

    if (st != P2P_OK && !(st == P2PI_ENOUGH && c->rows == self->scanned_rows && c->rows > 0))
        return st;
    self->scanned_rows = c->rows;
    for (size_t k = 0; k < self->grid.width; k++)
        P2P_TRY(finish_column(self, k));
    if (c->dropped == c->rows && c->rows > 0)
        return p2p_fail(P2P_EPARSE, "%s: all %zu rows are dropped because of missing values: expected a complete row",
                        input->path, c->rows);
    warn_of_codes(self);
    return P2P_OK;
}

/* ---- the file */

/* With shard=column, the file already has a site column. A site with a local file replaces `auto` by its own name. */
static p2p_status
add_site_column(p2pi_table *self, const char *site)
{
    const char *name = self->grid.input->param.site.s;

    if (strcmp(name, "auto") != 0)
        return name[0] != '\0' ? p2pi_site_column_add(&self->format, &self->grid, name) : P2P_OK;
    return site[0] != '\0'
               ? P2P_OK
               : p2p_fail(P2P_EINVAL,
                          "%s: site=auto: expected the shard rule own or column:NAME, or the name of a site",
                          self->grid.input->path);
}

p2p_status
p2pi_table_open(p2pi_table *self, const p2pi_format *format, const p2pi_input *input, const char *site,
                const p2p_schema *schema, p2pi_guesses *guesses)
{
    p2pi_grid *grid = &self->grid;

    *self = (p2pi_table){ .format = format,
                          .grid = { .input = input, .guesses = guesses },
                          .for_schema = schema != NULL };
    self->missing =
        schema != NULL && schema->missing != P2P_MISSING_ERROR ? schema->missing : (p2p_missing)input->param.missing;
    for (size_t i = 0; schema != NULL && i < schema->column_count; i++)
        self->lacks_means |= isnan(schema->columns[i].mean);
    P2P_TRY(p2pi_arena_new(&grid->arena));
    P2P_TRY(p2pi_names_expect(grid, schema));
    P2P_TRY(format->open(grid));
    P2P_TRY(p2pi_names_clean(grid, self->for_schema));
    P2P_TRY(add_site_column(self, site));
    if (schema != NULL)
        P2P_TRY(p2pi_roles_match(&self->roles, self->format, grid, schema));
    else
        P2P_TRY(p2pi_roles_choose(&self->roles, self->format, grid, site));
    self->levels = p2pi_arena_array(grid->arena, grid->width, sizeof *self->levels);
    self->extremes = p2pi_arena_array(grid->arena, self->roles.count, sizeof *self->extremes);
    self->values = p2pi_arena_array(grid->arena, self->roles.count, sizeof *self->values);
    return p2pi_arena_status(grid->arena);
}

void
p2pi_table_close(p2pi_table *self)
{
    for (size_t k = 0; self->levels != NULL && k < self->grid.width; k++)
        p2pi_levels_clear(&self->levels[k]);
    if (self->format != NULL && self->format->close != NULL)
        self->format->close(&self->grid);
    p2pi_arena_destroy(&self->grid.arena);
}
