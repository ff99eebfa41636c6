/*
 * Presents NumPy arrays as tabular data. The arrays of a .npz file are placed side by side, and each field of a
 * structured array becomes a column.
 */
#include "core/base/delimited/fields.h"
#include "core/base/fail.h"
#include "core/base/token.h"
#include "tables/data/formats/npy_arrays.h"
#include "tables/data/passes.h"

#include <string.h>

typedef struct {
    const p2pi_npy_field *field;
    const uint8_t *first; /* the cell of row 0 */
    size_t stride;        /* bytes from one row to the next */
    char *text;           /* buffer of a text column */
} array_column;

typedef struct {
    p2pi_stored_array *arrays;
    array_column *columns;
    const char **texts;
    double *numbers;
} array_table;

static size_t
width_of(const p2pi_stored_array *a)
{
    return a->shape.cols * a->layout.field_count;
}

/*
 * Requires equal row counts and sums the widths. If exactly one array has a single column, it is the default label.
 */
static p2p_status
count_array_columns(p2pi_grid *grid, const p2pi_stored_array *first)
{
    size_t vectors = 0;

    for (const p2pi_stored_array *a = first; a != NULL; a = a->next) {
        if (a->shape.rows != first->shape.rows)
            return p2p_fail(
                P2P_EPARSE,
                "%s: array \"%s\" has %zu rows: expected %zu, as \"%s\"; npz:arrays=NAME/NAME:FILE selects arrays",
                grid->input->path, a->name, a->shape.rows, first->shape.rows, first->name);
        grid->width += width_of(a);
        if (width_of(a) > P2PI_WIDTH_MAX || grid->width > P2PI_WIDTH_MAX)
            return p2p_fail(P2P_EPARSE, "%s: too many columns: expected at most %d", grid->input->path,
                            P2PI_WIDTH_MAX);
        if (width_of(a) == 1)
            grid->label = ++vectors == 1 ? grid->width : 0;
    }
    return P2P_OK;
}

/* Column i of an array becomes column k of the table. The caller checks the arena. */
static void
add_column(p2pi_grid *grid, size_t k, const p2pi_stored_array *a, size_t i)
{
    array_table *self = grid->state;
    const p2pi_npy_layout *layout = &a->layout;
    const p2pi_npy_field *field = &layout->fields[i % layout->field_count];
    char name[sizeof a->name + 24];

    self->columns[k] =
        (array_column){ .field = field,
                        .first = a->entries + i / layout->field_count * layout->col_stride + field->offset,
                        .stride = layout->row_stride,
                        .text = NULL };
    if (p2pi_npy_is_text(field))
        self->texts[k] = self->columns[k].text = p2pi_arena_take(grid->arena, field->size + 1);
    snprintf(name, sizeof name, "%s_%zu", a->name, i + 1);
    if (grid->names != NULL && field->name[0] != '\0')
        grid->names[k] = field->name;
    else if (grid->names != NULL)
        grid->names[k] = width_of(a) == 1 ? a->name : p2pi_arena_text(grid->arena, name);
}

static p2p_status
open_arrays(p2pi_grid *grid, p2p_status (*load)(p2pi_stored_array **, const p2pi_input *))
{
    array_table *self = grid->state = p2pi_arena_take(grid->arena, sizeof *self);
    size_t k = 0;

    if (self == NULL)
        return P2P_ENOMEM;
    P2P_TRY(load(&self->arrays, grid->input));
    P2P_TRY(count_array_columns(grid, self->arrays));
    self->columns = p2pi_arena_array(grid->arena, grid->width, sizeof *self->columns);
    self->texts = p2pi_arena_array(grid->arena, grid->width, sizeof *self->texts);
    self->numbers = p2pi_arena_array(grid->arena, grid->width, sizeof *self->numbers);
    if (self->arrays->next != NULL || self->arrays->layout.fields[0].name[0] != '\0')
        grid->names = p2pi_arena_array(grid->arena, grid->width, sizeof *grid->names);
    for (const p2pi_stored_array *a = self->arrays; a != NULL; a = a->next)
        for (size_t i = 0; i < width_of(a) && p2pi_arena_status(grid->arena) == P2P_OK; i++)
            add_column(grid, k++, a, i);
    return p2pi_arena_status(grid->arena);
}

static p2p_status
npy_open(p2pi_grid *grid)
{
    grid->dialect = "npy";
    return open_arrays(grid, p2pi_arrays_of_npy);
}

static p2p_status
npz_open(p2pi_grid *grid)
{
    grid->dialect = "npz";
    return open_arrays(grid, p2pi_arrays_of_npz);
}

/* The usual array is one matrix of doubles in row-major order, so its rows need no conversion. */
static bool
has_plain_rows(const p2pi_stored_array *a)
{
    const p2pi_npy_field *field = a->layout.fields;

    if (a->next != NULL || a->layout.field_count != 1)
        return false;
    return field->kind == 'f' && field->size == sizeof(double) && !field->big_endian &&
           a->layout.col_stride == sizeof(double);
}

static void
convert_row(const p2pi_grid *grid, size_t j)
{
    const array_table *self = grid->state;

    for (size_t k = 0; k < grid->width; k++) {
        const array_column *c = &self->columns[k];

        if (c->text == NULL) {
            self->numbers[k] = p2pi_npy_number(c->field, c->first + j * c->stride);
            continue;
        }
        p2pi_npy_text(c->field, c->first + j * c->stride, c->text);
        if (!p2pi_token_real(c->text, &self->numbers[k]))
            self->numbers[k] = NAN;
    }
}

static p2p_status
read_arrays(const p2pi_grid *grid, p2pi_visit_cells *visit, void *user)
{
    enum { ROWS_PER_PROGRESS_REPORT = 1024 };
    const array_table *self = grid->state;
    const bool is_plain = grid->width > 0 && has_plain_rows(self->arrays);
    p2p_status st = P2P_OK;

    for (size_t j = 0; j < self->arrays->shape.rows && st == P2P_OK; j++) {
        if (is_plain)
            memcpy(self->numbers, self->columns->first + j * self->columns->stride, grid->width * sizeof(double));
        else
            convert_row(grid, j);
        if (j % ROWS_PER_PROGRESS_REPORT == 0)
            P2P_TRY(p2pi_pass_advance((double)j / (double)self->arrays->shape.rows));
        st = visit(user, &(p2pi_cells){ grid->width, self->texts, self->numbers });
    }
    return st == P2P_EPARSE ? p2pi_fail_context(st, "%s", grid->input->path) : st;
}

static void
close_arrays(p2pi_grid *grid)
{
    const array_table *self = grid->state;

    if (self != NULL)
        p2pi_arrays_free(self->arrays);
}

#define NA_OPTION P2PI_TABLE_OPTION(na, P2P_OPT_TEXT, "", NULL, "numbers or words that mark a missing value")

static const p2p_option npy_options[] = { P2PI_TABLE_OPTIONS,
                                          NA_OPTION,
                                          { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 } };
const p2pi_format p2pi_format_npy = {
    .entry = { .name = "npy",
               .help = "an array written by numpy.save",
               .source = "numpy.lib.format",
               .options = npy_options,
               .param_size = sizeof(p2pi_table_param) },
    .suffixes = (const char *const[]){ ".npy", NULL },
    .open = npy_open,
    .read_cells = read_arrays,
    .close = close_arrays,
};

static const p2p_option npz_options[] = {
    P2PI_TABLE_OPTIONS,
    NA_OPTION,
    P2PI_TABLE_OPTION(arrays, P2P_OPT_TEXT, "", NULL, "arrays to read; empty: all"),
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
const p2pi_format p2pi_format_npz = {
    .entry = { .name = "npz",
               .help = "arrays written by numpy.savez",
               .source = "numpy.lib.format",
               .options = npz_options,
               .param_size = sizeof(p2pi_table_param) },
    .suffixes = (const char *const[]){ ".npz", NULL },
    .open = npz_open,
    .read_cells = read_arrays,
    .close = close_arrays,
};
