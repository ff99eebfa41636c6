#include "tables/study/table1.h"

#include <math.h>

enum { CELLS_MAX = 100000 };

/* Source: Chan, Golub, LeVeque, The American Statistician 37, 1983, (1.5). */
static void
merge(p2pi_moments *into, p2pi_moments more)
{
    const double rows = into->rows + more.rows, distance = more.mean - into->mean;

    if (!(more.rows > 0))
        return;
    into->squares += more.squares + distance * distance * into->rows * more.rows / rows;
    into->mean += distance * more.rows / rows;
    into->rows = rows;
}

static size_t
lines_of(const p2pi_study_site *site, size_t column)
{
    const p2pi_declaration kind = site->study->columns[column].kind;

    if (column == site->study->groups || kind == P2PI_DECLARED_SITE)
        return 0;
    return kind == P2PI_DECLARED_NUMBER ? 1 : site->levels[column].count;
}

static void
add_row(p2pi_table1 *self, const p2pi_study_site *site, const double *row)
{
    p2pi_moments *cell = self->own + (self->by != NULL ? (size_t)row[site->study->groups] : 0);

    cell->rows++;
    cell += self->group_count;
    for (size_t i = 0; i < site->study->column_count; cell += lines_of(site, i++) * self->group_count)
        if (site->study->columns[i].kind == P2PI_DECLARED_NUMBER)
            merge(cell, (p2pi_moments){ 1, row[i], 0 });
        else if (lines_of(site, i) > 0)
            cell[(size_t)row[i] * self->group_count].rows++;
}

p2p_status
p2pi_table1_begin(p2pi_table1 *self, const p2pi_study_site *site, p2pi_arena *arena)
{
    const p2pi_study *study = site->study;

    if (!study->has_table1)
        return P2P_OK;
    *self = (p2pi_table1){ .line_count = 1, .group_count = 1 };
    if (study->groups != P2PI_NO_INDEX) {
        self->by = study->columns[study->groups].name;
        self->groups = site->levels[study->groups].names;
        self->group_count = site->levels[study->groups].count;
    }
    for (size_t i = 0; i < study->column_count; i++)
        self->line_count += lines_of(site, i);
    if (p2pi_table1_cells(self) > CELLS_MAX)
        return p2p_fail(P2P_EINVAL, "table1 has %zu cells: expected at most %d", p2pi_table1_cells(self), CELLS_MAX);
    self->lines = p2pi_arena_array(arena, self->line_count, sizeof *self->lines);
    self->own = p2pi_arena_array(arena, p2pi_table1_cells(self), sizeof *self->own);
    self->all = p2pi_arena_array(arena, p2pi_table1_cells(self), sizeof *self->all);
    P2P_TRY(p2pi_arena_status(arena));
    for (size_t i = 0, line = 1; i < study->column_count; i++)
        for (size_t k = 0; k < lines_of(site, i); k++)
            self->lines[line++] = (p2pi_table1_line){ study->columns[i].name,
                                                      site->levels[i].count > 0 ? site->levels[i].names[k] : NULL };
    for (size_t j = 0; j < site->rows; j++)
        add_row(self, site, site->values + j * study->column_count);
    return P2P_OK;
}

void
p2pi_table1_fill_totals(const p2pi_table1 *self, double *share)
{
    for (size_t i = 0; i < p2pi_table1_cells(self); i++) {
        share[2 * i] = self->own[i].rows;
        share[2 * i + 1] = self->own[i].rows * self->own[i].mean;
    }
}

void
p2pi_table1_use_totals(p2pi_table1 *self, const double *sums)
{
    for (size_t i = 0; i < p2pi_table1_cells(self); i++)
        self->all[i] = (p2pi_moments){ sums[2 * i], sums[2 * i] > 0 ? sums[2 * i + 1] / sums[2 * i] : 0, 0 };
}

void
p2pi_table1_fill_squares(const p2pi_table1 *self, double *share)
{
    for (size_t i = 0; i < p2pi_table1_cells(self); i++)
        share[i] = self->own[i].squares + self->own[i].rows * pow(self->own[i].mean - self->all[i].mean, 2);
}

void
p2pi_table1_use_squares(p2pi_table1 *self, const double *sums)
{
    for (size_t i = 0; i < p2pi_table1_cells(self); i++)
        self->all[i].squares = sums[i];
}

static p2pi_moments
moments_at(const p2pi_table1 *self, size_t line, size_t column)
{
    p2pi_moments sum = { 0 };

    for (size_t g = 0; g < self->group_count; g++)
        if (column == 0 || column == g + 1)
            merge(&sum, self->all[line * self->group_count + g]);
    return sum;
}

p2pi_table1_cell
p2pi_table1_at(const p2pi_table1 *self, size_t line, size_t column)
{
    const p2pi_moments m = moments_at(self, line, column);
    const double rows = moments_at(self, 0, column).rows;
    const bool is_number = line > 0 && self->lines[line].level == NULL;
    const double percent = self->lines[line].level != NULL && rows > 0 ? 100 * m.rows / rows : NAN;
    const double mean = is_number && m.rows > 0 ? m.mean : NAN;
    const double deviation = is_number && m.rows > 1 ? sqrt(m.squares / (m.rows - 1)) : NAN;

    return (p2pi_table1_cell){ .group = column > 0 ? self->groups[column - 1] : NULL,
                               .rows = m.rows,
                               .percent = percent,
                               .mean = mean,
                               .deviation = deviation };
}
