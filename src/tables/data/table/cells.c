/* Parses the text of a cell as a number, a missing value or a word (cells.h). */
#include "tables/data/table/cells.h"

#include "core/base/delimited/spelled_number.h"
#include "core/base/token.h"

#include <float.h>
#include <math.h>
#include <string.h>
#include <strings.h>

bool
p2pi_cell_number(const char *text, double *value)
{
    p2pi_spelled_number number;

    if (p2pi_token_real(text, value))
        return true;
    if (strchr(text, ',') == NULL || !p2pi_spelled_number_read(text, &number))
        return false;
    *value = number.value;
    return number.unit[0] == '\0';
}

bool
p2pi_next_word(p2pi_span *list, p2pi_span *word)
{
    if (list->len == 0 || !p2pi_span_next(list, '/', word))
        return false;
    *word = p2pi_span_unwrap(*word);
    return true;
}

static bool
read_code(p2pi_span word, double *code)
{
    char copy[64] = "";

    if (word.len >= sizeof copy)
        return false;
    memcpy(copy, word.at, word.len);
    return p2pi_cell_number(copy, code);
}

/* pandas writes the code -999 as -999.0 in a column of floats. */
static bool
is_same_number(p2pi_span word, const char *text)
{
    double code, value;

    return read_code(word, &code) && p2pi_cell_number(text, &value) && code == value;
}

bool
p2pi_number_is_missing(double value, const char *words)
{
    double code;

    for (p2pi_span list = p2pi_span_of(words), word; p2pi_next_word(&list, &word);)
        if (read_code(word, &code) &&
            (code == value || (fabs(code) <= (double)FLT_MAX && (double)(float)code == value)))
            return true;
    return isnan(value) != 0;
}

const char *const p2pi_usual_missing[] = {
    "NA", "NaN", "nan", "?", "N/A", "n/a", "#N/A", "<NA>", "NULL", "null", NULL
};

static bool
is_listed(const char *text, const char *words)
{
    for (const char *const *usual = p2pi_usual_missing; words[0] == '\0' && *usual != NULL; usual++)
        if (text[0] == **usual && strcmp(text, *usual) == 0)
            return true;
    for (p2pi_span list = p2pi_span_of(words), word; p2pi_next_word(&list, &word);)
        if (p2pi_span_is(word, text) || is_same_number(word, text))
            return true;
    return text[0] == '\0';
}

/* Only a text with a blank or a wide character at one of its ends can have spaces there. */
bool
p2pi_cell_is_missing(const char *text, const char *words)
{
    char word[P2PI_WORD];

    if (is_listed(text, words))
        return true;
    if ((signed char)text[0] > ' ' && (signed char)text[strlen(text) - 1] > ' ')
        return false;
    return p2pi_word_clean(word, text) && is_listed(word, words);
}

bool
p2pi_cell_is_marker(const char *text)
{
    /* "n.d." is not among them, because "not detected" means a small value, and not a missing one. */
    static const char *const markers[] = { ".",         "-",        "--",          "na",           "n.a.",
                                           "nan",       "null",     "missing",     "unknown",      "not available",
                                           "not known", "no data",  "k.a.",        "keine angabe", "unbekannt",
                                           "inconnu",   "manquant", "desconocido", "sin datos",    "onbekend",
                                           "\u2013",    "\u2014" };

    for (size_t i = 0; i < sizeof markers / sizeof *markers; i++)
        if ((text[0] | 0x20) == (markers[i][0] | 0x20) && strcasecmp(text, markers[i]) == 0)
            return true;
    return false;
}
