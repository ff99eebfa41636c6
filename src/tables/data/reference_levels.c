/* The data option `reference`, as in reference=smoker=no/ward=B (reference_levels.h). */
#include "tables/data/reference_levels.h"

#include "core/base/text.h"
#include "core/base/word_index.h"
#include "tables/data/table/cells.h"

#include <p2popt/option.h>
#include <string.h>

static p2p_text
text_of(p2pi_span span)
{
    p2p_text text = { "" };

    p2pi_text_append(text.s, sizeof text.s, "%.*s", (int)span.len, span.at);
    return text;
}

static p2p_status
find_level(const p2p_column *column, p2pi_span word, size_t *level)
{
    char known[120] = "";

    if ((*level = p2pi_word_among(text_of(word).s, column->levels, column->level_count)) != P2PI_NO_WORD)
        return P2P_OK;
    for (size_t k = 0; k < column->level_count; k++)
        p2pi_text_append(known, sizeof known, "%s%s", k > 0 ? ", " : "", column->levels[k]);
    return p2p_fail(P2P_EINVAL, "reference: column \"%.64s\" has no level \"%.*s\": expected one of %s", column->name,
                    (int)word.len, word.at, known);
}

/* A name or a level may contain an equals sign, so the columns decide where the word is split. */
static p2p_status
take_word(p2pi_span word, const p2p_schema *schema, const char *const *names, size_t *levels)
{
    for (size_t length = 0; length < word.len; length++) {
        if (word.at[length] != '=')
            continue;
        const size_t i = p2pi_word_among(text_of((p2pi_span){ word.at, length }).s, names, schema->column_count);

        if (i != P2PI_NO_WORD)
            return find_level(&schema->columns[i], (p2pi_span){ word.at + length + 1, word.len - length - 1 },
                              &levels[i]);
    }
    return p2p_fail(P2P_EINVAL, "reference=%.*s: expected COLUMN=LEVEL, where COLUMN is a text column", (int)word.len,
                    word.at);
}

p2p_status
p2pi_reference_levels(const size_t **out, const char *option, const p2p_schema *schema, p2pi_arena *arena)
{
    p2pi_span list = p2pi_span_of(option), word;
    const char **names;
    size_t *levels;

    *out = NULL;
    if (list.len == 0)
        return P2P_OK;
    if ((*out = levels = p2pi_arena_array(arena, schema->column_count, sizeof *levels)) == NULL)
        return P2P_ENOMEM;
    if ((names = p2pi_arena_array(arena, schema->column_count, sizeof *names)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < schema->column_count; i++)
        names[i] = schema->columns[i].level_count > 0 ? schema->columns[i].name : NULL;
    while (p2pi_next_word(&list, &word))
        P2P_TRY(take_word(word, schema, names, levels));
    return P2P_OK;
}
