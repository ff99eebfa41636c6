/* Writes text into a CSV file so that it stays text (RFC 4180, CWE-1236). */
#include "core/base/token.h"
#include "core/base/words.h"

#include <p2popt/internal/statistics.h>
#include <string.h>

int
p2p_csv_is_formula(const char *text)
{
    double value;

    return p2pi_starts_formula(p2pi_skip_spaces(text)) && !p2pi_token_real(text, &value);
}

/* A spreadsheet may split at other delimiters than the comma, and the reader takes "# " for a comment. */
void
p2p_csv_put_text(FILE *stream, const char *prefix, const char *text)
{
    const char *start = prefix[0] != '\0' ? prefix : text;
    const char *quote = strpbrk(text, ",;|\t\"\r\n") != NULL || start[0] == '#' ? "\"" : "";

    fputs(quote, stream);
    if (p2p_csv_is_formula(start))
        fputc('\'', stream);
    fputs(prefix, stream);
    for (; *text != '\0'; text++)
        fputs(*text == '"' ? "\"\"" : (char[]){ *text, '\0' }, stream);
    fputs(quote, stream);
}
