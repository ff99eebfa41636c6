/* Two hash tables with linear probing over one list of words (word_index.h). */
#include "core/base/word_index.h"

#include "core/base/fail.h"
#include "core/base/fnv.h"

#include <stdlib.h>
#include <string.h>

enum { CAPACITY_MIN = 8, SLOTS_PER_WORD = 4 };

typedef struct p2pi_indexed_word {
    const char *text;
    uint32_t hash, key_hash;
    uint32_t twin; /* number + 1 of another word with this key, in a chain from the first one; 0: none */
} indexed_word;

static uint32_t
hash_of(const char *text)
{
    uint32_t hash = P2PI_FNV32_START;

    for (; *text != '\0'; text++)
        hash = p2pi_fnv32_step(hash, (uint8_t)*text);
    return hash ^ hash >> 16;
}

static uint32_t
key_hash_of(const char *text)
{
    char key[P2PI_WORD_KEY];

    p2pi_word_key(key, text);
    return hash_of(key);
}

static uint32_t *
exact_slot(const p2pi_word_index *self, const char *text, uint32_t hash)
{
    for (size_t i = hash;; i++) {
        uint32_t *slot = &self->slots[i & (2 * self->capacity - 1)];

        if (*slot == 0 || (self->words[*slot - 1].hash == hash && strcmp(self->words[*slot - 1].text, text) == 0))
            return slot;
    }
}

static uint32_t *
key_slot(const p2pi_word_index *self, const char *text, uint32_t hash)
{
    for (size_t i = hash;; i++) {
        uint32_t *slot = &self->slots[2 * self->capacity + (i & (2 * self->capacity - 1))];

        if (*slot == 0)
            return slot;
        if (self->words[*slot - 1].key_hash == hash && p2pi_words_match(self->words[*slot - 1].text, text))
            return slot;
    }
}

static void
enter(p2pi_word_index *self, uint32_t number)
{
    indexed_word *word = &self->words[number];
    uint32_t *exact = exact_slot(self, word->text, word->hash), *first;

    word->twin = 0;
    if (*exact != 0)
        return;
    *exact = number + 1;
    first = key_slot(self, word->text, word->key_hash);
    if (*first != 0) {
        word->twin = self->words[*first - 1].twin;
        first = &self->words[*first - 1].twin;
    }
    *first = number + 1;
}

static p2p_status
grow(p2pi_word_index *self)
{
    const size_t capacity = self->capacity > 0 ? 2 * self->capacity : CAPACITY_MIN;
    uint32_t *slots = calloc(SLOTS_PER_WORD * capacity, sizeof *slots);
    indexed_word *words = slots != NULL ? realloc(self->words, capacity * sizeof *words) : NULL;

    if (words == NULL) {
        free(slots);
        return p2pi_fail_memory("words", capacity * sizeof *words);
    }
    free(self->slots);
    *self = (p2pi_word_index){ .count = self->count, .capacity = capacity, .words = words, .slots = slots };
    for (uint32_t i = 0; i < self->count; i++)
        enter(self, i);
    return P2P_OK;
}

p2p_status
p2pi_word_index_add(p2pi_word_index *self, const char *word)
{
    if (self->count == self->capacity)
        P2P_TRY(grow(self));
    self->words[self->count] = (indexed_word){ .text = word, .hash = hash_of(word), .key_hash = key_hash_of(word) };
    enter(self, (uint32_t)self->count++);
    return P2P_OK;
}

void
p2pi_word_index_clear(p2pi_word_index *self)
{
    free(self->words);
    free(self->slots);
    *self = (p2pi_word_index){ 0 };
}

p2p_status
p2pi_word_index_reserve(p2pi_word_index *out, size_t count, p2pi_arena *arena)
{
    *out = (p2pi_word_index){ .capacity = 1 };
    while (out->capacity < count)
        out->capacity *= 2;
    out->words = p2pi_arena_array(arena, out->capacity, sizeof *out->words);
    out->slots = p2pi_arena_array(arena, SLOTS_PER_WORD * out->capacity, sizeof *out->slots);
    return out->words != NULL && out->slots != NULL ? P2P_OK : P2P_ENOMEM;
}

size_t
p2pi_word_index_exact(const p2pi_word_index *self, const char *word)
{
    return self->count > 0 ? (size_t)*exact_slot(self, word, hash_of(word)) - 1 : P2PI_NO_WORD;
}

size_t
p2pi_word_index_twin(const p2pi_word_index *self, const char *word)
{
    return self->count > 0 ? (size_t)*key_slot(self, word, key_hash_of(word)) - 1 : P2PI_NO_WORD;
}

/* The best of several words with the wanted key. */
typedef struct {
    size_t twins, twin, equals, equal;
} twin_choice;

static void
offer(twin_choice *self, const char *wanted, const char *twin, size_t number)
{
    char first[P2PI_WORD], second[P2PI_WORD];

    p2pi_word_clean(first, wanted);
    p2pi_word_clean(second, twin);
    self->twins++;
    self->twin = number;
    if (strcmp(first, second) == 0) {
        self->equals++;
        self->equal = number;
    }
}

static size_t
chosen(const twin_choice *self)
{
    if (self->equals == 1)
        return self->equal;
    return self->twins == 1 ? self->twin : P2PI_NO_WORD;
}

size_t
p2pi_word_index_find(const p2pi_word_index *self, const char *word)
{
    size_t number = p2pi_word_index_exact(self, word);
    twin_choice best = { 0 };

    if (number != P2PI_NO_WORD)
        return number;
    for (number = p2pi_word_index_twin(self, word); number != P2PI_NO_WORD;
         number = (size_t)self->words[number].twin - 1)
        offer(&best, word, self->words[number].text, number);
    return chosen(&best);
}

size_t
p2pi_word_search(const char *word, const char *(*entry)(const void *list, size_t i), const void *list, size_t count)
{
    twin_choice best = { 0 };

    for (size_t i = 0; i < count; i++) {
        const char *text = entry(list, i);

        if (text == NULL || !p2pi_words_match(word, text))
            continue;
        if (strcmp(word, text) == 0)
            return i;
        offer(&best, word, text, i);
    }
    return chosen(&best);
}

static const char *
array_entry(const void *list, size_t i)
{
    return ((const char *const *)list)[i];
}

size_t
p2pi_word_among(const char *word, const char *const *list, size_t count)
{
    return p2pi_word_search(word, array_entry, list, count);
}
