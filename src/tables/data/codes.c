/*
 * Detects numeric columns that probably encode categories, because they contain only a few distinct integers
 * (codes.h).
 */
#include "tables/data/codes.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* Counts a value. A count above P2PI_CODES_MAX marks a column with too many distinct values. */
void
p2pi_codes_add(p2pi_codes *self, double value)
{
    size_t k = 0;

    while (k < self->count && self->of[k].value != value)
        k++;
    if (k < self->count)
        self->of[k].rows++;
    else if (k == P2PI_CODES_MAX)
        self->count = P2PI_CODES_MAX + 1;
    else {
        self->of[k].value = value;
        self->of[k].rows = 1;
        self->count++;
    }
}

static bool
are_integers(const p2pi_codes *self)
{
    for (size_t k = 0; k < self->count; k++)
        if (self->of[k].value != floor(self->of[k].value) || fabs(self->of[k].value) > INT32_MAX)
            return false;
    return true;
}

p2p_status
p2pi_codes_tally(const p2pi_codes *self, p2pi_column_profile *column, p2pi_arena *arena)
{
    if (self->count == 0 || self->count > P2PI_CODES_MAX || !are_integers(self))
        return P2P_OK;
    if ((column->tallies = p2pi_arena_array(arena, self->count, sizeof *column->tallies)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < self->count; k++) {
        char word[16];

        snprintf(word, sizeof word, "%d", (int)self->of[k].value);
        if (self->of[k].rows >= P2PI_LEVEL_ROWS_MIN)
            column->tallies[column->tally_count++] =
                (p2pi_tally){ p2pi_arena_text(arena, word), self->of[k].rows, column->count };
    }
    if (p2pi_arena_status(arena) == P2P_OK)
        qsort(column->tallies, column->tally_count, sizeof *column->tallies, p2pi_tally_order);
    return p2pi_arena_status(arena);
}
