/* Finds the columns whose missing values would cause most rows to be dropped (column_gaps.h). */
#include "tables/data/table/column_gaps.h"

#include "tables/data/passes.h"

#include <stdlib.h>

typedef struct {
    size_t column, gaps;
    size_t complete; /* rows that have this column and all earlier ones */
} ranked_column;

typedef struct {
    const p2pi_survey *survey;
    ranked_column *columns; /* the required ones, then the optional ones by their gaps */
    size_t count, gaps;
} gap_ranking;

static void
append_columns(gap_ranking *self, const p2pi_gap_role *roles, p2pi_gap_role role)
{
    for (size_t i = 0; i < self->survey->table.roles.count; i++)
        if (roles[i] == role) {
            self->columns[self->count++] = (ranked_column){ i, p2pi_survey_gaps(self->survey, i), 0 };
            self->gaps += p2pi_survey_gaps(self->survey, i);
        }
}

static int
by_gaps(const void *left, const void *right)
{
    const ranked_column *a = left, *b = right;

    if (a->gaps != b->gaps)
        return a->gaps > b->gaps ? 1 : -1;
    return (a->column > b->column) - (a->column < b->column);
}

static p2p_status
count_row(void *user, const p2pi_cells *row)
{
    const gap_ranking *self = user;
    const p2pi_table *table = &self->survey->table;

    for (ranked_column *c = self->columns; c < self->columns + self->count; c++) {
        if (p2pi_table_is_missing(table, row, table->roles.used[c->column]))
            break;
        c->complete++;
    }
    return P2P_OK;
}

/* Adds the optional columns in ascending order of their missing values ("gaps"), and marks as TOO_MANY those that
 * would leave fewer than half of the rows that are complete in the required columns. */
p2p_status
p2pi_gaps_choose(const p2pi_survey *survey, p2pi_gap_role *roles)
{
    const p2pi_table *table = &survey->table;
    gap_ranking self = { .survey = survey };
    size_t required;
    p2p_status st;

    self.columns = p2pi_arena_array(table->grid.arena, table->roles.count, sizeof *self.columns);
    if (self.columns == NULL)
        return P2P_ENOMEM;
    append_columns(&self, roles, P2PI_GAPS_REQUIRED);
    required = self.count;
    append_columns(&self, roles, P2PI_GAPS_OPTIONAL);
    if (required == self.count || 2 * self.gaps <= survey->rows)
        return P2P_OK;
    qsort(self.columns + required, self.count - required, sizeof *self.columns, by_gaps);
    p2pi_pass_begin(table->grid.input->path, 1);
    st = table->format->read_cells(&table->grid, count_row, &self);
    p2pi_pass_end();
    P2P_TRY(st);
    for (size_t k = 2; k < self.count; k++) /* after the label and one feature */
        if (2 * self.columns[k].complete < self.columns[required - 1].complete)
            roles[self.columns[k].column] = P2PI_GAPS_TOO_MANY;
    return P2P_OK;
}
