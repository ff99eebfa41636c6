/* Detects missing-value markers: words such as "unknown" in an otherwise numeric column (markers.h). */
#include "tables/data/table/markers.h"

#include "core/base/text.h"
#include "tables/data/table/cells.h"
#include "tables/data/table/column_verdict.h"

static void
add_word(p2p_text *list, p2pi_span word)
{
    const bool encloses = memchr(word.at, '/', word.len) != NULL;

    p2pi_text_append(list->s, sizeof list->s, encloses ? "%s(%.*s)" : "%s%.*s", list->s[0] != '\0' ? "/" : "",
                     (int)word.len, word.at);
}

/* A model already knows which columns are numeric, so new data need not contain a number alongside the marker. */
void
p2pi_markers_list(const p2pi_survey *survey, p2p_text *list)
{
    const p2pi_roles *roles = &survey->table.roles;

    for (size_t i = 0; i < roles->count; i++) {
        const p2pi_column_facts *c = &survey->columns[i];
        const bool has_numbers = c->numbers > 0 || (c->words > 0 && roles->types[roles->used[i]] == P2PI_NUMBERS);

        for (size_t k = 0; has_numbers && k < c->levels.count && p2pi_column_has_markers(c); k++)
            if (list->s[0] == '\0' || !p2pi_cell_is_missing(c->levels.sorted[k].word, list->s))
                add_word(list, p2pi_span_of(c->levels.sorted[k].word));
    }
}

static p2p_text
find_markers(const p2pi_origin *origin, const char *site, const p2p_schema *schema)
{
    p2pi_guesses unused = { 0 };
    p2pi_survey survey = { .rows = 0 };
    p2pi_table table;
    p2p_text found = { "" };

    if (p2pi_table_open(&table, origin->format, &origin->input, site, schema, &unused) == P2P_OK &&
        p2pi_survey_sample(&survey, &table, SIZE_MAX) == P2P_OK)
        p2pi_markers_list(&survey, &found);
    p2pi_survey_close(&survey);
    p2pi_table_close(&table);
    return found;
}

/* An empty option means the usual words, and lets the reader take its fast path. */
static void
set_words(p2p_text *option, p2p_text words)
{
    for (const char *const *usual = p2pi_usual_missing; words.s[0] != '\0' && *usual != NULL; usual++)
        add_word(&words, p2pi_span_of(*usual));
    *option = words;
}

void
p2pi_markers_resolve(p2pi_origin *origin, const char *site, const p2p_schema *schema, p2pi_guesses *guesses)
{
    p2p_text *option = &origin->input.param.na, words = { "" };
    bool is_automatic = false;

    for (p2pi_span list = p2pi_span_of(option->s), word; p2pi_next_word(&list, &word);)
        if (p2pi_span_is(word, "auto"))
            is_automatic = true;
        else
            add_word(&words, word);
    if (!is_automatic)
        return;
    set_words(option, words);
    const p2p_text found = find_markers(origin, site, schema);

    if (found.s[0] == '\0')
        return;
    p2pi_guess(guesses, P2PI_MARKER_NOTICE, found.s);
    p2pi_text_append(words.s, sizeof words.s, "%s%s", words.s[0] != '\0' ? "/" : "", found.s);
    set_words(option, words);
}
