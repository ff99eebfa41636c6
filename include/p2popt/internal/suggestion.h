/* Suggestions for misspelt names, for error messages. */
#ifndef P2POPT_SUGGESTION_H
#define P2POPT_SUGGESTION_H

#include <p2popt/status.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The closest match found so far. Zero-initialise it before the first call of p2p_suggest. */
typedef struct {
    size_t cost;   /* private */
    char text[96]; /* message suffix such as "; did you mean cold?", or "" if nothing matches */
} p2p_suggestion;

/**
 * Compare an unknown word with valid names, and keep the closest match in `best`. Call it repeatedly to search
 * several lists.
 *
 * A name matches if at most about one character in three is substituted, missing, inserted or transposed, or if the
 * word has at least three characters and is a substring of the name. Matching ignores case, and the first name wins a
 * tie. Strings longer than 64 bytes never match.
 *
 * @param word `len` bytes, not necessarily NUL-terminated.
 * @param names a single name, or a list such as "a|b|c" or "a, b or c".
 * @return best->text.
 */
P2P_API const char *p2p_suggest(p2p_suggestion *best, const char *word, size_t len, const char *names);

#ifdef __cplusplus
}
#endif

#endif
