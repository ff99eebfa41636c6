/* Parses and expands text that contains parameter grids, such as "dgd:step={0.1|0.3},mixed={yes|no}". */
#include "compare/grid_text.h"

#include "core/base/decimal.h"
#include "core/base/text.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define WORD_ENDS " \t\n,:(){}"

enum { NUMBER_SIZE = 32 };

/*
 * Parse "{a|b|...}". A grid is numeric if all its words are positive numbers; otherwise its values are the words'
 * indices.
 */
static p2p_status
parse_grid(p2pi_grid_axis *out, const char *brace)
{
    const int length = (int)strcspn(brace + 1, "{}") + 1;

    *out = (p2pi_grid_axis){ .words = brace + 1, .numeric = true };
    if (brace[length] != '}' || length == 1)
        return p2p_fail(P2P_EPARSE, "\"%.*s\": expected a grid such as {0.1|0.3}", (int)strcspn(brace, " \n"), brace);
    for (const char *word = out->words, *end; word <= brace + length; word += strcspn(word, "|}") + 1) {
        const double value = p2pi_decimal(word, &end);

        if (out->count == P2PI_GRID_VALUES)
            return p2p_fail(P2P_EPARSE, "\"%.*s}\": expected at most %d values", length, brace, P2PI_GRID_VALUES);
        out->numeric &= value > 0 && isfinite(value) && (*end == '|' || *end == '}');
        out->values[out->count++] = value;
    }
    for (size_t i = 0; i < out->count && !out->numeric; i++)
        out->values[i] = (double)i;
    return P2P_OK;
}

p2p_status
p2pi_grid_text_parse(p2pi_grid_text *out, const char *text)
{
    out->text = text;
    out->count = 0;
    for (const char *brace = strchr(text, '{'); brace != NULL; brace = strchr(brace + 1, '{')) {
        if (out->count == P2PI_GRIDS)
            return p2p_fail(P2P_EPARSE, "\"%.*s}\": expected at most %d grids", (int)strcspn(brace, "}"), brace,
                            P2PI_GRIDS);
        P2P_TRY(parse_grid(&out->grids[out->count++], brace));
    }
    return P2P_OK;
}

static void
append_value(char *out, size_t capacity, const p2pi_grid_axis *grid, double value)
{
    const char *word = grid->words;

    if (grid->numeric) {
        p2pi_text_append(out, capacity, "%.15g", value);
        return;
    }
    for (size_t i = 0; i < (size_t)value; i++)
        word += strcspn(word, "|") + 1;
    p2pi_text_append(out, capacity, "%.*s", (int)strcspn(word, "|}"), word);
}

static size_t
capacity_for(const p2pi_grid_text *self)
{
    return strlen(self->text) + self->count * NUMBER_SIZE + 1;
}

char *
p2pi_grid_text_fill(const p2pi_grid_text *self, const p2pi_setting *setting)
{
    const size_t capacity = capacity_for(self);
    const char *rest = self->text;
    char *out = calloc(capacity, 1);

    if (out == NULL)
        return NULL;
    for (size_t g = 0; g < self->count; g++) {
        p2pi_text_append(out, capacity, "%.*s", (int)strcspn(rest, "{"), rest);
        append_value(out, capacity, &self->grids[g], setting->of[g]);
        rest = strchr(self->grids[g].words, '}') + 1;
    }
    p2pi_text_append(out, capacity, "%s", rest);
    return out;
}

char *
p2pi_grid_text_values(const p2pi_grid_text *self, const p2pi_setting *setting)
{
    const size_t capacity = capacity_for(self);
    char *out = calloc(capacity, 1);

    for (size_t g = 0; g < self->count && out != NULL; g++) {
        p2pi_text_append(out, capacity, "%s", g > 0 ? " " : "");
        append_value(out, capacity, &self->grids[g], setting->of[g]);
    }
    return out;
}

/* Append each grid's value with the name before it and the unit after it, as in "k=5%". */
void
p2pi_grid_text_describe(const p2pi_grid_text *self, const p2pi_setting *setting, char *out, size_t capacity)
{
    for (size_t g = 0; g < self->count; g++) {
        const char *brace = self->grids[g].words - 1, *name = brace, *unit = strchr(brace, '}') + 1;

        while (name > self->text && strchr(WORD_ENDS, name[-1]) == NULL)
            name--;
        p2pi_text_append(out, capacity, "%s%.*s", g > 0 ? " " : "", (int)(brace - name), name);
        append_value(out, capacity, &self->grids[g], setting->of[g]);
        p2pi_text_append(out, capacity, "%.*s", (int)strcspn(unit, WORD_ENDS), unit);
    }
}

bool
p2pi_grid_text_lists(const p2pi_grid_text *self, const p2pi_setting *setting)
{
    for (size_t g = 0; g < self->count; g++) {
        size_t i = 0;

        while (i < self->grids[g].count && self->grids[g].values[i] != setting->of[g])
            i++;
        if (i == self->grids[g].count)
            return false;
    }
    return true;
}
