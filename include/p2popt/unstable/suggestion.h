/* Suggestions for misspelt names, for error messages. */
#ifndef P2POPT_SUGGESTION_H
#define P2POPT_SUGGESTION_H

#include <p2popt/status.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The most similar name so far. Initialise it with zeros. */
typedef struct {
    size_t cost;   /* private */
    char text[96]; /* end of a message, such as "; did you mean cold?". Empty: no name is similar */
} p2p_suggestion;

/**
 * Compare an unknown word with valid names, and keep the most similar name in `best`. Call it again for more names.
 *
 * A name is similar if about one character in three is wrong, missing, added or swapped, or if it contains a word of
 * at least three characters. Case does not count. The first name wins a tie. Texts above 64 bytes are never similar.
 *
 * @param word  `len` bytes, which need no final zero.
 * @param names one name, or a list such as "a|b|c" or "a, b or c".
 * @return best->text.
 */
P2P_API const char *p2p_suggest(p2p_suggestion *best, const char *word, size_t len, const char *names);

#ifdef __cplusplus
}
#endif

#endif
