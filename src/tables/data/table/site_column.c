/*
 * Appends a constant categorical column "site" to an open file, so that a model can include a fixed effect per site
 * (site_column.h).
 */
#include "tables/data/table/site_column.h"

#include <math.h>
#include <string.h>

typedef struct {
    p2pi_format wider;
    const p2pi_format *format;
    p2pi_grid grid; /* of the file */
    const char **texts;
    double *numbers;
    p2pi_visit_cells *visit;
    void *user;
} site_column;

static p2p_status
widen_row(void *user, const p2pi_cells *row)
{
    const site_column *self = user;

    memcpy(self->texts, row->texts, self->grid.width * sizeof *self->texts);
    memcpy(self->numbers, row->numbers, self->grid.width * sizeof *self->numbers);
    return self->visit(self->user, &(p2pi_cells){ self->grid.width + 1, self->texts, self->numbers });
}

static p2p_status
read_cells(const p2pi_grid *grid, p2pi_visit_cells *visit, void *user)
{
    site_column *self = grid->state;

    self->visit = visit;
    self->user = user;
    return self->format->read_cells(&self->grid, widen_row, self);
}

static void
close_file(p2pi_grid *grid)
{
    site_column *self = grid->state;

    if (self->format->close != NULL)
        self->format->close(&self->grid);
}

static p2p_status
check_names(const p2pi_grid *grid, const char *name)
{
    if (grid->names == NULL)
        return p2p_fail(P2P_EINVAL, "%s: site=%s: expected a file with a header", grid->input->path, name);
    for (size_t k = 0; k < grid->width; k++)
        if (strcmp(grid->names[k], "site") == 0)
            return p2p_fail(P2P_EINVAL, "%s: the site option adds a column \"site\", but the file already has one",
                            grid->input->path);
    return P2P_OK;
}

p2p_status
p2pi_site_column_add(const p2pi_format **format, p2pi_grid *grid, const char *name)
{
    site_column *self = p2pi_arena_take(grid->arena, sizeof *self);
    const char **names = p2pi_arena_array(grid->arena, grid->width + 1, sizeof *names);
    const char **texts = p2pi_arena_array(grid->arena, grid->width + 1, sizeof *texts);
    double *numbers = p2pi_arena_array(grid->arena, grid->width + 1, sizeof *numbers);
    const char *copy = p2pi_arena_text(grid->arena, name);

    P2P_TRY(p2pi_arena_status(grid->arena));
    P2P_TRY(check_names(grid, name));
    *self = (site_column){ .wider = **format, .format = *format, .grid = *grid, .texts = texts, .numbers = numbers };
    self->wider.read_cells = read_cells;
    self->wider.close = close_file;
    memcpy(names, grid->names, grid->width * sizeof *names);
    names[grid->width] = "site";
    numbers[grid->width] = NAN;
    texts[grid->width++] = copy;
    grid->names = names;
    grid->state = self;
    *format = &self->wider;
    return p2pi_word_index_add(&grid->by_name, "site");
}
