/* Counts the kinds of value in each column of a file (column_survey.h). */
#include "tables/data/table/column_survey.h"

#include "tables/data/passes.h"
#include "tables/data/table/cells.h"

#include <math.h>

/* `counted` is the number of rows whose value is the first value plus the row number, as in an index column. */
void
p2pi_facts_add(p2pi_column_facts *c, double value, size_t row)
{
    size_t k = 0;

    c->numbers++;
    c->has_fraction |= value != floor(value);
    if (c->distinct_numbers <= P2PI_SURVEY_DISTINCT) {
        while (k < c->distinct_numbers && c->values[k] != value)
            k++;
        c->repeats |= k < c->distinct_numbers;
        if (k == c->distinct_numbers)
            c->values[c->distinct_numbers++] = value;
    }
    c->counted += value == c->values[0] + (double)row;
}

static p2p_status
add_word(p2pi_column_facts *c, const char *text, bool keeps_case)
{
    char word[P2PI_WORD];
    size_t number = p2pi_levels_find(&c->levels, text);

    c->words++;
    if (number != P2PI_NO_WORD) {
        p2pi_levels_at(&c->levels, number)->added++;
        return P2P_OK;
    }
    if (c->levels.count > P2PI_LEVELS_MAX)
        return P2P_OK;
    c->has_long_text |= !p2pi_word_clean(word, text);
    return p2pi_levels_add(&c->levels, word, keeps_case, &number);
}

/*
 * Counts the cells of one row. roles->used lists the label's column and then the features. Rows without a label are
 * skipped, unless the file is read with an existing schema. In that case the whole label column may be absent, and
 * the loop starts at 1.
 */
static p2p_status
add_row(void *user, const p2pi_cells *row)
{
    p2pi_survey *self = user;
    const p2pi_roles *roles = &self->table.roles;

    if (!self->table.for_schema && p2pi_table_is_missing(&self->table, row, roles->used[0])) {
        self->unlabelled++;
        return P2P_OK;
    }
    for (size_t i = roles->used[0] == P2PI_NO_COLUMN; i < roles->count; i++) {
        const size_t k = roles->used[i];

        if (p2pi_table_is_missing(&self->table, row, k))
            continue;
        if (!isnan(row->numbers[k]))
            p2pi_facts_add(&self->columns[i], row->numbers[k], self->rows + self->unlabelled);
        else if (add_word(&self->columns[i], row->texts[k], roles->types[k] == P2PI_CATEGORIES) != P2P_OK)
            return P2P_ENOMEM;
    }
    return ++self->rows == self->most ? P2PI_ENOUGH : P2P_OK;
}

static p2p_status
read_facts(p2pi_survey *self)
{
    const p2pi_table *table = &self->table;

    if ((self->columns = p2pi_arena_array(table->grid.arena, table->roles.count, sizeof *self->columns)) == NULL)
        return P2P_ENOMEM;
    const p2p_status st = table->format->read_cells(&table->grid, add_row, self);

    for (size_t i = 0; i < table->roles.count; i++)
        p2pi_levels_sort(&self->columns[i].levels);
    return st;
}

p2p_status
p2pi_survey_sample(p2pi_survey *self, const p2pi_table *table, size_t rows)
{
    p2p_status st;

    *self = (p2pi_survey){ .table = *table, .most = rows };
    st = read_facts(self);
    return st == P2PI_ENOUGH ? P2P_OK : st;
}

p2p_status
p2pi_survey_open(p2pi_survey *self, const p2pi_origin *origin, const char *site)
{
    p2pi_table *table = &self->table;
    p2p_status st;

    *self = (p2pi_survey){ .rows = 0 };
    P2P_TRY(p2pi_table_open(table, origin->format, &origin->input, site, NULL, &self->guesses));
    p2pi_pass_begin(origin->input.path, 1);
    st = read_facts(self);
    p2pi_pass_end();
    return st;
}

void
p2pi_survey_close(p2pi_survey *self)
{
    for (size_t i = 0; self->columns != NULL && i < self->table.roles.count; i++)
        p2pi_levels_clear(&self->columns[i].levels);
    if (self->most == 0)
        p2pi_table_close(&self->table);
    *self = (p2pi_survey){ .rows = 0 };
}
