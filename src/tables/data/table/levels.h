/* Interns the levels of a categorical column, numbering distinct words from 0 in order of insertion. */
#ifndef P2PI_LEVELS_H
#define P2PI_LEVELS_H

#include "core/base/word_index.h"

/** Maximum number of levels of a column. */
enum { P2PI_LEVELS_MAX = 1000 };

typedef struct {
    char *word;
    size_t number;
    size_t added; /* how often */
} p2pi_level;

/** Zero it first. */
typedef struct {
    size_t count, capacity, place_capacity;
    p2pi_level *sorted; /* by strcmp, after p2pi_levels_sort */
    size_t *places;     /* in `sorted`, by number */
    p2pi_word_index index;
    size_t doubtful; /* a level that differs from an earlier one only in a case that may matter; 0: none */
} p2pi_levels;

static inline p2pi_level *
p2pi_levels_at(const p2pi_levels *self, size_t number)
{
    return &self->sorted[self->places[number]];
}

/** Returns the number of the word with these bytes, or P2PI_NO_WORD. */
size_t p2pi_levels_find(const p2pi_levels *self, const char *word);
/**
 * Add a copy of the word if it is new, and get its number. P2P_ENOMEM.
 *
 * @param keeps_case if false, NORTH gets the number of an earlier North.
 */
p2p_status p2pi_levels_add(p2pi_levels *self, const char *word, bool keeps_case, size_t *number);
void p2pi_levels_sort(p2pi_levels *self);
/** Fails with P2P_EPARSE if a level is doubtful. */
p2p_status p2pi_levels_check_case(const p2pi_levels *self);
void p2pi_levels_clear(p2pi_levels *self);

/** The levels that are numbers in some form, such as "5 kg" or "<0.1", although no one format fits them all. */
typedef struct {
    size_t cells, quantities; /* cells of all levels, and of these */
    bool are_varied;          /* there are too many distinct numbers for codes */
    const char *example;      /* the first of them */
    const char *odd;          /* the first level that does not fit with it; NULL: none */
} p2pi_quantities;
p2pi_quantities p2pi_levels_quantities(const p2pi_levels *self);

#endif
