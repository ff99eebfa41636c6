/*
 * An identifier with several rows for each person is recognised only by its name. The options of the reader come from
 * the configuration, and header=no or a false encoding or delimiter would hide that name. Test: shared_files.sh.
 */
#include "tables/privacy/hidden_names.h"

#include "core/base/spec.h"
#include "tables/data/table/column_names.h"

static p2p_status
open_plainly(p2pi_grid *grid, p2pi_input *input, const char *options)
{
    P2P_TRY(p2pi_spec_parse("data format", &p2pi_format_csv.entry, p2pi_span_of(options), &input->param));
    P2P_TRY(p2pi_names_expect(grid, NULL));
    return p2pi_format_csv.open(grid);
}

p2p_status
p2pi_hidden_names_open(p2pi_hidden_names *self, const p2pi_scan *scan)
{
    const p2pi_grid *given = &scan->table.grid;
    p2pi_input input = scan->origin.input;
    p2pi_guesses guesses = { 0 };
    p2p_status st;

    *self = (p2pi_hidden_names){ 0 };
    if (scan->origin.format != &p2pi_format_csv)
        return P2P_OK;
    P2P_TRY(p2pi_arena_new(&self->arena));
    p2pi_grid grid = { .input = &input, .arena = self->arena, .guesses = &guesses };

    input.columns = NULL;
    st = open_plainly(&grid, &input, "");
    if (st == P2P_EPARSE) { /* every byte is valid in Latin-1, which preserves the names in ASCII */
        grid = (p2pi_grid){ .input = &input, .arena = self->arena, .guesses = &guesses };
        st = open_plainly(&grid, &input, "encoding=latin1");
    }
    if (st != P2P_OK || grid.names == NULL)
        return st == P2P_ENOMEM ? st : P2P_OK;
    self->names = grid.names;
    self->count = grid.width;
    self->are_aligned = grid.width == given->sheet->width;
    for (size_t k = 0; k < self->count && given->names != NULL; k++)
        if (p2pi_names_find(given, p2pi_span_of(self->names[k])) != P2PI_NO_WORD)
            self->names[k] = NULL;
    return P2P_OK;
}

void
p2pi_hidden_names_close(p2pi_hidden_names *self)
{
    p2pi_arena_destroy(&self->arena);
}
