/* Cleans and indexes the names of the columns (column_names.h). */
#include "tables/data/table/column_names.h"

#include "core/base/token.h"

#include <stdio.h>
#include <string.h>

/* A few names identify the header as well as all of them. */
enum { EXPECTED_MAX = 64 };

static p2p_status
expect(p2pi_grid *grid, p2pi_span name)
{
    char word[P2PI_WORD];
    const char *copy;
    size_t position;

    if (name.len == 0 || grid->expected.count == EXPECTED_MAX || p2pi_token_size(name, 0, SIZE_MAX, &position))
        return P2P_OK;
    snprintf(word, sizeof word, "%.*s", (int)name.len, name.at);
    if (p2pi_word_index_twin(&grid->expected, word) != P2PI_NO_WORD)
        return P2P_OK;
    return (copy = p2pi_arena_text(grid->arena, word)) != NULL ? p2pi_word_index_add(&grid->expected, copy)
                                                               : P2P_ENOMEM;
}

p2p_status
p2pi_names_expect(p2pi_grid *grid, const p2p_schema *schema)
{
    const p2pi_span label = p2pi_span_of(grid->input->param.label.s);
    p2pi_span lines = p2pi_span_of(grid->input->columns != NULL ? grid->input->columns : ""), name, kind;

    P2P_TRY(p2pi_word_index_reserve(&grid->expected, EXPECTED_MAX, grid->arena));
    if (!p2pi_is_among(label, "auto|first|last"))
        P2P_TRY(expect(grid, p2pi_span_unwrap(label)));
    while (lines.len > 0 && p2pi_span_next(&lines, '\n', &name))
        if (name.len > 0 && p2pi_span_next(&name, ' ', &kind) && !p2pi_span_is(kind, "class"))
            P2P_TRY(expect(grid, name));
    for (size_t i = 0; schema != NULL && i < schema->column_count && schema->columns[i].name != NULL; i++)
        P2P_TRY(expect(grid, p2pi_span_of(schema->columns[i].name)));
    return P2P_OK;
}

/*
 * The second column "a" becomes "a.1", as in pandas. Columns without a name are usually left out. `copies` has the last
 * number that each column's name was given.
 */
static p2p_status
make_distinct(const p2pi_grid *grid, size_t k, char name[P2PI_WORD], size_t *copies)
{
    const size_t len = strlen(name), first = p2pi_word_index_exact(&grid->by_name, name);

    if (first == P2PI_NO_WORD || (len == 0 && grid->input->param.index != P2PI_NO))
        return P2P_OK;
    while (p2pi_word_index_exact(&grid->by_name, name) != P2PI_NO_WORD)
        if (snprintf(name + len, P2PI_WORD - len, ".%zu", ++copies[first]) >= (int)(P2PI_WORD - len - 4))
            return p2p_fail(P2P_EPARSE, "%s: column %zu: expected a name of at most 240 bytes", grid->input->path,
                            k + 1);
    if (copies[first] == 1)
        p2pi_guess(grid->guesses, "column %zu has a duplicate name and is renamed \"%.64s\"", k + 1, name);
    return P2P_OK;
}

/* Names go into messages and JSON files. A name that is too long is cut. The index has room for the column "site". */
p2p_status
p2pi_names_clean(p2pi_grid *grid, bool keeps_spelling)
{
    char word[P2PI_WORD];
    size_t *copies;

    if (grid->names == NULL)
        return P2P_OK;
    P2P_TRY(p2pi_word_index_reserve(&grid->by_name, grid->width + 1, grid->arena));
    if ((copies = p2pi_arena_array(grid->arena, grid->width, sizeof *copies)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < grid->width; k++) {
        (keeps_spelling ? p2pi_word_copy : p2pi_word_clean)(word, grid->names[k]);
        P2P_TRY(make_distinct(grid, k, word, copies));
        if ((grid->names[k] = p2pi_arena_text(grid->arena, word)) == NULL)
            return P2P_ENOMEM;
        P2P_TRY(p2pi_word_index_add(&grid->by_name, grid->names[k]));
    }
    return P2P_OK;
}

size_t
p2pi_names_find(const p2pi_grid *grid, p2pi_span name)
{
    char word[P2PI_WORD];

    if (name.len >= sizeof word)
        return P2PI_NO_WORD;
    snprintf(word, sizeof word, "%.*s", (int)name.len, name.at);
    return p2pi_word_index_find(&grid->by_name, word);
}
