/* A hash table that numbers words from 0, and finds them by their bytes or by their keys (words.h). */
#ifndef P2PI_WORD_INDEX_H
#define P2PI_WORD_INDEX_H

#include "core/base/arena.h"
#include "core/base/words.h"

#include <stdint.h>

#define P2PI_NO_WORD SIZE_MAX

/** Zero it first. The words are borrowed. */
typedef struct {
    size_t count, capacity;
    struct p2pi_indexed_word *words;
    uint32_t *slots; /* two tables of 2 * capacity entries, by bytes and by key: the number of a word + 1, or 0 */
} p2pi_word_index;

/** Give the next number to a word, even if it is already there. P2P_ENOMEM. */
p2p_status p2pi_word_index_add(p2pi_word_index *self, const char *word);
void p2pi_word_index_clear(p2pi_word_index *self);
/** Begin an index in an arena. It takes at most `count` words, and is never cleared. P2P_ENOMEM. */
p2p_status p2pi_word_index_reserve(p2pi_word_index *out, size_t count, p2pi_arena *arena);

/* These functions return the number of a word, or P2PI_NO_WORD. */

/** The first word with the same bytes. */
size_t p2pi_word_index_exact(const p2pi_word_index *self, const char *word);
/** The first word with the same key. */
size_t p2pi_word_index_twin(const p2pi_word_index *self, const char *word);
/** The word with the same bytes, else the only one with the same key, else the only one that is equal if clean. */
size_t p2pi_word_index_find(const p2pi_word_index *self, const char *word);

/** The same rule for a single search in a list, whose entries may be NULL. */
size_t p2pi_word_among(const char *word, const char *const *list, size_t count);
/** The same for a list whose entries a function returns. */
size_t p2pi_word_search(const char *word, const char *(*entry)(const void *list, size_t i), const void *list,
                        size_t count);

#endif
