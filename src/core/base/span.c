/* String views: substrings that refer to a longer text without copying it (span.h). */
#include "core/base/span.h"

#include <string.h>

p2pi_span
p2pi_span_of(const char *text)
{
    p2pi_span span = { text, strlen(text) };
    return span;
}

bool
p2pi_span_is(p2pi_span span, const char *word)
{
    return strlen(word) == span.len && memcmp(span.at, word, span.len) == 0;
}

p2pi_span
p2pi_span_unwrap(p2pi_span span)
{
    const bool is_enclosed = span.len >= 2 && span.at[0] == '(' && span.at[span.len - 1] == ')';

    return is_enclosed ? (p2pi_span){ span.at + 1, span.len - 2 } : span;
}

bool
p2pi_span_next(p2pi_span *rest, char separator, p2pi_span *piece)
{
    int depth = 0;
    size_t i;

    if (rest->at == NULL)
        return false;
    for (i = 0; i < rest->len; i++) {
        char c = rest->at[i];

        if (c == separator && depth == 0)
            break;
        depth += (c == '(') - (c == ')');
    }
    piece->at = rest->at;
    piece->len = i;
    if (i == rest->len) {
        rest->at = NULL;
        rest->len = 0;
    } else {
        rest->at += i + 1;
        rest->len -= i + 1;
    }
    return true;
}

bool
p2pi_is_among(p2pi_span word, const char *list)
{
    for (p2pi_span rest = p2pi_span_of(list), next; p2pi_span_next(&rest, '|', &next);)
        if (next.len == word.len && memcmp(next.at, word.at, word.len) == 0)
            return true;
    return false;
}
