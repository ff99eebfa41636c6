/* Parses the text of a cell as a number, a missing value or a word (cells.h). */
#include "tables/data/table/cells.h"

#include "core/base/text.h"
#include "core/base/token.h"
#include "core/base/utf8.h"

#include <float.h>
#include <math.h>
#include <string.h>

p2pi_number_form
p2pi_cell_number(const char *text, double *value)
{
    const char *comma;
    char copy[64];

    if (p2pi_token_real(text, value))
        return P2PI_PLAIN_NUMBER;
    if ((comma = strchr(text, ',')) == NULL || comma[1] == '\0' || strlen(text) >= sizeof copy)
        return P2PI_NO_NUMBER;
    strcpy(copy, text)[comma - text] = '.';
    return p2pi_token_real(copy, value) ? P2PI_COMMA_NUMBER : P2PI_NO_NUMBER;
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
    return p2pi_cell_number(copy, code) != P2PI_NO_NUMBER;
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

bool
p2pi_cell_is_missing(const char *text, const char *words)
{
    for (const char *const *usual = p2pi_usual_missing; words[0] == '\0' && *usual != NULL; usual++)
        if (text[0] == **usual && strcmp(text, *usual) == 0)
            return true;
    for (p2pi_span list = p2pi_span_of(words), word; p2pi_next_word(&list, &word);)
        if (p2pi_span_is(word, text) || is_same_number(word, text))
            return true;
    return text[strspn(text, " ")] == '\0';
}

bool
p2pi_cell_word(char word[P2PI_WORD], const char *text, bool *latin)
{
    size_t len = 0;

    for (size_t step; *text != '\0' && len + 4 < P2PI_WORD; text += step) {
        uint32_t code;

        if ((step = p2pi_utf8_read(text, &code)) == 0) {
            code = (uint8_t)*text;
            step = 1;
            *latin = true;
        }
        if (code != ' ' && !p2pi_code_is_control(code))
            len += p2pi_utf8_write(word + len, code);
        else if (len > 0)
            word[len++] = ' ';
    }
    while (len > 0 && word[len - 1] == ' ')
        len--;
    word[len] = '\0';
    return *text == '\0';
}
