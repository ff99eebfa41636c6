/* Presents the columns of a data frame as tabular data. */
#include "tables/data/formats/data_format.h"

#include "core/base/fail.h"

#include <math.h>
#include <p2popt/internal/model_details.h>
#include <string.h>

typedef struct {
    double **values; /* by column and word: the number that the word spells, or NaN */
    const char **texts;
    double *numbers;
} frame_state;

/* A word is a number as in a CSV file with a decimal point. The first unit is that of the whole column. */
static double
number_of(const char *word, p2pi_number_format *format)
{
    p2pi_spelled_number number;

    if (strcmp(word, "True") == 0 || strcmp(word, "False") == 0)
        return word[0] == 'T';
    if (!p2pi_spelled_number_read(word, &number) || number.decimal == ',')
        return NAN;
    if (format->unit[0] == '\0')
        memcpy(format->unit, number.unit, sizeof format->unit);
    if (!p2pi_units_agree(format->unit, number.unit))
        return NAN;
    return number.doubtful == ',' ? number.grouped : number.value;
}

static p2p_status
read_words(const p2pi_grid *grid, size_t k)
{
    const p2p_frame_column *column = &grid->input->frame->columns[k];
    p2pi_number_format *format = &grid->sheet->formats[k];
    double *values = p2pi_arena_array(grid->arena, column->word_count, sizeof *values);

    if (values == NULL)
        return P2P_ENOMEM;
    ((frame_state *)grid->state)->values[k] = values;
    for (size_t i = 0; i < column->word_count; i++)
        values[i] = number_of(column->words[i], format);
    /* A word without a unit may have come before the first one with a percent sign. */
    for (size_t i = 0; format->unit[0] != '\0' && i < column->word_count; i++)
        values[i] = number_of(column->words[i], format);
    return P2P_OK;
}

static p2p_status
frame_open(p2pi_grid *grid)
{
    const p2p_frame *frame = grid->input->frame;
    frame_state *self = grid->state = p2pi_arena_take(grid->arena, sizeof *self);

    grid->sheet = p2pi_arena_take(grid->arena, sizeof *grid->sheet);
    if (self == NULL || grid->sheet == NULL)
        return P2P_ENOMEM;
    grid->dialect = "memory";
    grid->width = grid->sheet->width = frame->width;
    grid->sheet->formats = p2pi_arena_array(grid->arena, frame->width, sizeof *grid->sheet->formats);
    self->values = p2pi_arena_array(grid->arena, frame->width, sizeof *self->values);
    self->texts = p2pi_arena_array(grid->arena, frame->width, sizeof *self->texts);
    self->numbers = p2pi_arena_array(grid->arena, frame->width, sizeof *self->numbers);
    if (frame->columns[0].name != NULL)
        grid->names = p2pi_arena_array(grid->arena, frame->width, sizeof *grid->names);
    P2P_TRY(p2pi_arena_status(grid->arena));
    for (size_t k = 0; k < frame->width; k++) {
        if (grid->names != NULL)
            grid->names[k] = frame->columns[k].name;
        if (frame->columns[k].numbers == NULL)
            P2P_TRY(read_words(grid, k));
    }
    return P2P_OK;
}

static void
take_cell(const frame_state *self, const p2p_frame_column *column, size_t k, size_t row)
{
    if (column->numbers != NULL) {
        self->numbers[k] = column->numbers[row];
        return;
    }
    const size_t word = column->codes[row];

    self->texts[k] = word < column->word_count ? column->words[word] : "";
    self->numbers[k] = word < column->word_count ? self->values[k][word] : NAN;
}

static p2p_status
frame_read(const p2pi_grid *grid, p2pi_visit_cells *visit, void *user)
{
    const p2p_frame *frame = grid->input->frame;
    const frame_state *self = grid->state;
    p2p_status st = P2P_OK;

    for (size_t j = 0; j < frame->rows && st == P2P_OK; j++) {
        for (size_t k = 0; k < frame->width; k++)
            take_cell(self, &frame->columns[k], k, j);
        st = visit(user, &(p2pi_cells){ frame->width, self->texts, self->numbers });
    }
    return st == P2P_EPARSE ? p2pi_fail_context(st, "%s", grid->input->path) : st;
}

const p2pi_format p2pi_format_frame = { .entry = { .name = "frame" }, .open = frame_open, .read_cells = frame_read };
