/* String views: substrings that refer to a longer text without copying it. */
#ifndef P2PI_SPAN_H
#define P2PI_SPAN_H

#include <stddef.h>

typedef struct {
    const char *at;
    size_t len;
} p2pi_span;

p2pi_span p2pi_span_of(const char *text);
bool p2pi_span_is(p2pi_span span, const char *word);
/** The text between the parentheses that enclose a span, or else the span itself. */
p2pi_span p2pi_span_unwrap(p2pi_span span);

/**
 * Take the next piece up to a separator that is not inside parentheses. rest then begins after the separator.
 *
 * @return false when rest is exhausted. An empty text has one empty piece: check for that first if it matters.
 */
bool p2pi_span_next(p2pi_span *rest, char separator, p2pi_span *piece);

/** Returns true if a list such as "a|b" has the word. */
bool p2pi_is_among(p2pi_span word, const char *list);

#endif
