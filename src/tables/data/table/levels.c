/* Interns the levels of a categorical column, numbering distinct words from 0 in order of insertion (levels.h). */
#include "tables/data/table/levels.h"

#include "core/base/delimited/spelled_number.h"
#include "core/base/grow.h"

#include <stdlib.h>

/* Codes such as the school classes 5a to 10c have no more distinct numbers. */
enum { CODE_NUMBERS_MAX = 10 };
/* More distinct words after the numbers are no units, but part of dates or codes, such as 5 May or 12 Mining. */
enum { UNITS_MAX = 5 };

size_t
p2pi_levels_find(const p2pi_levels *self, const char *word)
{
    return p2pi_word_index_exact(&self->index, word);
}

static p2p_status
append(p2pi_levels *self, const char *word)
{
    char *copy;

    P2P_TRY(p2pi_grow("levels", &self->sorted, &self->capacity, self->count + 1, sizeof *self->sorted));
    P2P_TRY(p2pi_grow("levels", &self->places, &self->place_capacity, self->count + 1, sizeof *self->places));
    if ((copy = strdup(word)) == NULL)
        return p2pi_fail_memory("levels", strlen(word));
    if (p2pi_word_index_add(&self->index, copy) != P2P_OK) {
        free(copy);
        return P2P_ENOMEM;
    }
    self->places[self->count] = self->count;
    self->sorted[self->count] = (p2pi_level){ copy, self->count, 0 };
    self->count++;
    return P2P_OK;
}

p2p_status
p2pi_levels_add(p2pi_levels *self, const char *word, bool keeps_case, size_t *number)
{
    if ((*number = p2pi_levels_find(self, word)) == P2PI_NO_WORD && !keeps_case) {
        const size_t twin = p2pi_word_index_twin(&self->index, word);

        if (twin != P2PI_NO_WORD && p2pi_words_are_one(p2pi_levels_at(self, twin)->word, word))
            *number = twin;
        else if (twin != P2PI_NO_WORD && self->doubtful == 0)
            self->doubtful = self->count;
    }
    if (*number == P2PI_NO_WORD) {
        *number = self->count;
        P2P_TRY(append(self, word));
    }
    p2pi_levels_at(self, *number)->added++;
    return P2P_OK;
}

static int
by_word(const void *a, const void *b)
{
    return strcmp(((const p2pi_level *)a)->word, ((const p2pi_level *)b)->word);
}

void
p2pi_levels_sort(p2pi_levels *self)
{
    if (self->count > 1)
        qsort(self->sorted, self->count, sizeof *self->sorted, by_word);
    for (size_t i = 0; i < self->count; i++)
        self->places[self->sorted[i].number] = i;
}

p2p_status
p2pi_levels_check_case(const p2pi_levels *self)
{
    if (self->doubtful == 0)
        return P2P_OK;
    const char *word = p2pi_levels_at(self, self->doubtful)->word;

    return p2p_fail(P2P_EPARSE,
                    "\"%.40s\" and \"%.40s\" differ only in letter case: expected one spelling, or "
                    "csv:text=COLUMN:FILE if they are different categories",
                    p2pi_levels_at(self, p2pi_word_index_twin(&self->index, word))->word, word);
}

/* Reads 5 kg, <5 and ~5, but not the address 5 Main Street. */
static bool
read_quantity(const char *word, p2pi_spelled_number *number)
{
    static const char *const bounds[] = { "\u2264", "\u2265", "\u2248" };

    word += strspn(word, "<>=~");
    for (size_t i = 0; i < sizeof bounds / sizeof *bounds; i++)
        word += strncmp(word, bounds[i], strlen(bounds[i])) == 0 ? strlen(bounds[i]) : 0;
    return p2pi_spelled_number_read(word, number) && strchr(number->unit, ' ') == NULL;
}

/* The distinct numbers and units, each up to one more than its limit. */
typedef struct {
    size_t value_count, unit_count;
    double values[CODE_NUMBERS_MAX + 1];
    char units[UNITS_MAX + 1][P2PI_UNIT];
} variety;

static void
note_variety(variety *self, const p2pi_spelled_number *number)
{
    size_t value = 0, unit = 0;

    while (value < self->value_count && self->values[value] != number->value)
        value++;
    if (value == self->value_count && value <= CODE_NUMBERS_MAX)
        self->values[self->value_count++] = number->value;
    while (unit < self->unit_count && strcmp(self->units[unit], number->unit) != 0)
        unit++;
    if (unit == self->unit_count && unit <= UNITS_MAX)
        strcpy(self->units[self->unit_count++], number->unit);
}

p2pi_quantities
p2pi_levels_quantities(const p2pi_levels *self)
{
    p2pi_quantities q = { .odd = NULL };
    variety seen = { 0 };
    p2pi_spelled_number number;

    for (size_t i = 0; i < self->count; i++) {
        const p2pi_level *level = p2pi_levels_at(self, i);

        q.cells += level->added;
        if (read_quantity(level->word, &number)) {
            q.quantities += level->added;
            q.example = q.example != NULL ? q.example : level->word;
            note_variety(&seen, &number);
        }
        if (q.odd == NULL && (!p2pi_spelled_number_read(level->word, &number) || seen.unit_count > 1))
            q.odd = level->word;
    }
    q.quantities = seen.unit_count <= UNITS_MAX ? q.quantities : 0;
    q.are_varied = seen.value_count > CODE_NUMBERS_MAX;
    return q;
}

void
p2pi_levels_clear(p2pi_levels *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->sorted[i].word);
    free(self->sorted);
    free(self->places);
    p2pi_word_index_clear(&self->index);
    *self = (p2pi_levels){ 0 };
}
