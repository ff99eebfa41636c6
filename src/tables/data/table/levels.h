/* Interns the levels of a categorical column, numbering distinct words from 0 in order of insertion. */
#ifndef P2PI_LEVELS_H
#define P2PI_LEVELS_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

/** Maximum number of levels of a column. */
enum { P2PI_LEVELS_MAX = 1000 };

typedef struct {
    char *word;
    size_t number;
    size_t added; /* how often */
} p2pi_level;

/** Zero it first. */
typedef struct {
    size_t count, capacity;
    p2pi_level *sorted; /* by strcmp */
} p2pi_levels;

/** Returns the number of a word, or SIZE_MAX. */
size_t p2pi_levels_find(const p2pi_levels *self, const char *word);
/** Add a copy of the word if it is new, and get its number. P2P_ENOMEM. */
p2p_status p2pi_levels_add(p2pi_levels *self, const char *word, size_t *number);
void p2pi_levels_clear(p2pi_levels *self);

#endif
