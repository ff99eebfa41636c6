/* The data option `reference`, as in reference=smoker=no/ward=B (reference_levels.h). */
#include "tables/data/reference_levels.h"

#include "core/base/text.h"
#include "tables/data/table/cells.h"

#include <string.h>

static p2p_status
find_level(const p2p_column *column, p2pi_span word, size_t *level)
{
    char known[120] = "";

    for (*level = 0; *level < column->level_count; ++*level) {
        if (p2pi_span_is(word, column->levels[*level]))
            return P2P_OK;
        p2pi_text_append(known, sizeof known, "%s%s", *level > 0 ? ", " : "", column->levels[*level]);
    }
    return p2p_fail(P2P_EINVAL, "reference: column \"%.64s\" has no level \"%.*s\": expected one of %s", column->name,
                    (int)word.len, word.at, known);
}

/* A name or a level may contain an equals sign, so the columns decide where the word is split. */
static p2p_status
take_word(p2pi_span word, const p2p_schema *schema, size_t *levels)
{
    for (size_t i = 0; i < schema->column_count; i++) {
        const p2p_column *c = &schema->columns[i];
        const size_t length = c->name != NULL ? strlen(c->name) : word.len;

        if (c->level_count > 0 && length < word.len && memcmp(word.at, c->name, length) == 0 &&
            word.at[length] == '=')
            return find_level(c, (p2pi_span){ word.at + length + 1, word.len - length - 1 }, &levels[i]);
    }
    return p2p_fail(P2P_EINVAL, "reference=%.*s: expected COLUMN=LEVEL, where COLUMN is a text column", (int)word.len,
                    word.at);
}

p2p_status
p2pi_reference_levels(const size_t **out, const char *option, const p2p_schema *schema, p2pi_arena *arena)
{
    p2pi_span list = p2pi_span_of(option), word;
    size_t *levels;

    *out = NULL;
    if (list.len == 0)
        return P2P_OK;
    if ((*out = levels = p2pi_arena_array(arena, schema->column_count, sizeof *levels)) == NULL)
        return P2P_ENOMEM;
    while (p2pi_next_word(&list, &word))
        P2P_TRY(take_word(word, schema, levels));
    return P2P_OK;
}
