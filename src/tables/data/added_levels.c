/* Finds the levels and classes that a pooled profile lacks, and adds them to it (added_levels.h). */
#include "tables/data/added_levels.h"

#include "core/base/crc32.h"
#include "tables/data/table/cells.h"
#include "tables/data/table/levels.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { COLUMN_BYTES = 4 };

static void
write_item(p2pi_writer *w, size_t column, const char *word)
{
    p2pi_write_uint(w, column, COLUMN_BYTES);
    p2pi_write_bytes(w, word, strlen(word) + 1);
}

void
p2pi_added_levels_write(p2pi_writer *w, const p2pi_profile *pooled, const p2pi_profile *site)
{
    char number[32];

    for (size_t i = 0; i < pooled->count; i++) {
        const p2pi_column_profile *all = &pooled->columns[i];
        const p2pi_column_profile *own = &site->columns[i > 0 ? p2pi_profile_find(site, all->name, i) : 0];

        for (size_t k = 0; k < own->level_count; k++)
            if (p2pi_profile_find_level(all, own, k) == P2PI_NO_WORD)
                write_item(w, i, own->levels[k]);
    }
    for (size_t k = 0; pooled->classes.count > 0 && k < site->classes.count; k++) {
        snprintf(number, sizeof number, "%lld", llround(site->classes.values[k]));
        if (!p2pi_class_list_has(&pooled->classes, site->classes.values[k]))
            write_item(w, 0, number);
    }
}

static p2pi_reader
reader_of(p2pi_span list)
{
    return p2pi_reader_of((const uint8_t *)(list.len > 0 ? list.at : ""), list.len);
}

/* Returns the word of the next item, or NULL at the end or after an error. */
static const char *
next_item(p2pi_reader *r, size_t *column)
{
    if (p2pi_reader_left(r) == 0)
        return NULL;
    *column = (size_t)p2pi_read_uint(r, COLUMN_BYTES);
    return (const char *)p2pi_read_bytes(r, strnlen((const char *)r->at, p2pi_reader_left(r)) + 1);
}

bool
p2pi_added_levels_are_valid(p2pi_span list)
{
    p2pi_reader r = reader_of(list);
    char copy[P2PI_WORD];
    size_t column;

    for (const char *word; (word = next_item(&r, &column)) != NULL;)
        if (!p2pi_word_copy(copy, word) || strcmp(copy, word) != 0)
            return false;
    return !r.failed;
}

static p2p_status
add_classes(p2pi_class_list *classes, p2pi_span list)
{
    p2pi_reader r = reader_of(list);
    size_t column;

    for (const char *word; (word = next_item(&r, &column)) != NULL;) {
        if (column == 0)
            p2pi_class_list_add(classes, &(double){ (double)strtoll(word, NULL, 10) }, 1);
        if (classes->count == 0)
            return p2p_fail(P2P_EREFUSED, "the class %.40s: expected at most %d integers", word, P2PI_CLASSES_MAX);
    }
    return P2P_OK;
}

/* `items` is the number of items of the list for column i. */
static p2p_status
add_levels(p2pi_profile *self, size_t i, p2pi_span list, size_t items, p2pi_arena *arena)
{
    p2pi_column_profile *c = &self->columns[i];
    p2pi_tally *tallies = p2pi_arena_array(arena, c->level_count + items, sizeof *tallies);
    p2pi_reader r = reader_of(list);
    p2pi_word_index known;
    size_t count = 0, column;

    if (tallies == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_word_index_reserve(&known, c->level_count + items, arena));
    for (; count < c->level_count; count++) {
        tallies[count] = c->tallies[count];
        P2P_TRY(p2pi_word_index_add(&known, tallies[count].word));
    }
    for (const char *word; (word = next_item(&r, &column)) != NULL;)
        if (column == i && p2pi_word_index_find(&known, word) == P2PI_NO_WORD) {
            tallies[count++].word = word;
            P2P_TRY(p2pi_word_index_add(&known, word));
        }
    if (count > P2PI_LEVELS_MAX)
        return p2p_fail(P2P_EREFUSED, "%s has %zu levels across all sites: expected at most %d",
                        p2pi_profile_mention(self, i).s, count, P2PI_LEVELS_MAX);
    qsort(tallies, count, sizeof *tallies, p2pi_tally_order);
    c->tallies = tallies;
    c->tally_count = count;
    return p2pi_profile_set_levels(c, arena);
}

static uint32_t
digest_of(const p2pi_profile *p)
{
    uint32_t crc = p2pi_crc32(0, p->classes.values, p->classes.count * sizeof *p->classes.values);

    for (const p2pi_column_profile *c = p->columns; c < p->columns + p->count; c++) {
        for (size_t k = 0; k < c->level_count; k++)
            crc = p2pi_crc32(crc, c->levels[k], strlen(c->levels[k]) + 1);
        crc = p2pi_crc32(crc, "\n", 1);
    }
    return crc;
}

p2p_status
p2pi_added_levels_apply(p2pi_profile *out, uint32_t *digest, const p2pi_profile *pooled, p2pi_span list,
                        p2pi_arena *arena)
{
    size_t *items = p2pi_arena_array(arena, pooled->count, sizeof *items), column;
    p2pi_reader r = reader_of(list);

    *out = *pooled;
    if (items == NULL || (out->columns = p2pi_arena_array(arena, out->count, sizeof *out->columns)) == NULL)
        return P2P_ENOMEM;
    memcpy(out->columns, pooled->columns, out->count * sizeof *out->columns);
    for (const char *word; (word = next_item(&r, &column)) != NULL; items[column]++)
        if (column >= out->count ||
            (out->columns[column].level_count == 0 && (column > 0 || out->classes.count == 0)))
            return p2p_fail(P2P_EREFUSED, "the level \"%.40s\": expected a column with levels or classes", word);
    for (size_t i = 0; i < out->count; i++)
        if (items[i] > 0)
            P2P_TRY(out->columns[i].level_count > 0 ? add_levels(out, i, list, items[i], arena)
                                                    : add_classes(&out->classes, list));
    *digest = digest_of(out) ^ digest_of(pooled);
    return P2P_OK;
}
