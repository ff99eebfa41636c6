/* Interns the levels of a categorical column, numbering distinct words from 0 in order of insertion (levels.h). */
#include "tables/data/table/levels.h"

#include "core/base/grow.h"

#include <stdbool.h>

/* Returns true if the word is at *place. Otherwise it belongs there. */
static bool
search(const p2pi_levels *self, const char *word, size_t *place)
{
    size_t low = 0, high = self->count;

    while ((*place = (low + high) / 2) < high) {
        const int order = strcmp(word, self->sorted[*place].word);

        if (order == 0)
            return true;
        if (order < 0)
            high = *place;
        else
            low = *place + 1;
    }
    return false;
}

size_t
p2pi_levels_find(const p2pi_levels *self, const char *word)
{
    size_t place;

    return search(self, word, &place) ? self->sorted[place].number : SIZE_MAX;
}

p2p_status
p2pi_levels_add(p2pi_levels *self, const char *word, size_t *number)
{
    size_t place;
    char *copy;

    if (!search(self, word, &place)) {
        P2P_TRY(p2pi_grow("levels", &self->sorted, &self->capacity, self->count + 1, sizeof *self->sorted));
        if ((copy = strdup(word)) == NULL)
            return p2pi_fail_memory("levels", strlen(word));
        memmove(self->sorted + place + 1, self->sorted + place, (self->count - place) * sizeof *self->sorted);
        self->sorted[place] = (p2pi_level){ copy, self->count++, 0 };
    }
    self->sorted[place].added++;
    *number = self->sorted[place].number;
    return P2P_OK;
}

void
p2pi_levels_clear(p2pi_levels *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->sorted[i].word);
    free(self->sorted);
    *self = (p2pi_levels){ 0 };
}
