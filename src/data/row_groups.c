#include "data/row_groups.h"

#include "base/fail.h"
#include "data/categories.h"

#include <stdlib.h>
#include <string.h>

p2p_status
p2pi_row_groups_hold_out(p2pi_scan *scan, const p2pi_shard_rule *rule)
{
    const p2pi_classes no_classes = { 0 };
    const p2pi_deck deck = { scan->rows, scan->labels, &no_classes, { 0 } };
    p2pi_partition partition;
    p2p_status st;

    if (scan->profile.held_out == 0)
        return P2P_OK;
    if ((scan->groups = p2pi_arena_array(scan->arena, scan->rows, 1)) == NULL)
        return P2P_ENOMEM;
    if ((st = p2pi_partition_make(&partition, rule->spec, 1, &deck)) != P2P_OK)
        return st;
    for (size_t j = partition.cut[1]; j < scan->rows; j++)
        scan->groups[partition.order[j]] = P2PI_HELD_OUT;
    p2pi_partition_clear(&partition);
    return P2P_OK;
}

/*
 * Put row j of each class into fold j mod `folds`. Held-out rows stay in their group, and are not counted.
 * labels: NULL if all rows count as one class. Else they have at most P2PI_CLASSES_MAX distinct values.
 */
static void
deal_folds(uint8_t *groups, size_t rows, const double *labels, size_t folds)
{
    double classes[P2PI_CLASSES_MAX];
    size_t given[P2PI_CLASSES_MAX] = { 0 }, known = 0;

    for (size_t j = 0; j < rows; j++) {
        const double label = labels != NULL ? labels[j] : 0;
        size_t c = 0;

        while (c < known && classes[c] != label)
            c++;
        if (c == known && known < P2PI_CLASSES_MAX)
            classes[known++] = label;
        if (groups[j] != P2PI_HELD_OUT)
            groups[j] = (uint8_t)(given[c % P2PI_CLASSES_MAX]++ % folds);
    }
}

/* FNV-1a. */
uint64_t
p2pi_row_groups_digest(const p2pi_scan *scan)
{
    uint64_t digest = 0;

    for (size_t j = 0; scan->groups != NULL && j < scan->rows; j++)
        digest = (digest ^ scan->groups[j]) * 0x100000001b3;
    return digest;
}

/* ---- the categories of all rows */

typedef struct {
    p2pi_categories categories;
    uint16_t *of_row;
} limited_column;

typedef struct {
    p2pi_scan *scan;
    size_t least;
    size_t count, seen;
    limited_column *columns;
} arrangement;

static p2p_status
note_row(void *user, const p2pi_record *row)
{
    arrangement *self = user;
    const size_t j = self->seen++;

    for (limited_column *c = self->columns; c < self->columns + self->count && j < self->scan->rows; c++) {
        const size_t i = c->categories.column;

        c->of_row[j] = (uint16_t)p2pi_category_of(&c->categories, i == 0 ? row->label : row->values[i - 1]);
    }
    return P2P_OK;
}

/* A column of numbers without missing values has one category with all rows. The label already stands for it. */
static p2p_status
note_categories(arrangement *self, p2pi_level_limit limit)
{
    p2pi_scan *scan = self->scan;

    if ((self->columns = p2pi_arena_array(scan->arena, scan->profile.count, sizeof *self->columns)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < scan->profile.count && limit.rows > 1; i++) {
        limited_column c = { p2pi_categories_of(scan, i), NULL };
        const int is_limited = p2pi_level_limit_applies(limit, scan, i);

        if (i > 0 && (!is_limited || (c.categories.count == 1 && scan->profile.columns[i].count == scan->rows)))
            continue;
        if (!is_limited)
            c.categories = (p2pi_categories){ scan, 0, P2PI_BY_PRESENCE, 1, 0 };
        if ((c.of_row = p2pi_arena_array(scan->arena, scan->rows, sizeof *c.of_row)) == NULL)
            return P2P_ENOMEM;
        self->columns[self->count++] = c;
    }
    return self->count > 0 ? p2pi_scan_read(scan, note_row, self) : P2P_OK;
}

/* ---- moving rows */

/* Move the rows of each category from `upper` to `lower`, if one of the two groups has too few. Returns their number. */
static size_t
merge_categories(const arrangement *self, const limited_column *c, uint8_t lower, uint8_t upper)
{
    uint8_t *groups = self->scan->groups;
    size_t below[P2PI_LEVELS_MAX + 2] = { 0 }, above[P2PI_LEVELS_MAX + 2] = { 0 }, moved = 0;

    _Static_assert((int)P2PI_CLASSES_MAX <= (int)P2PI_LEVELS_MAX, "the counts have space for all classes");
    for (size_t j = 0; j < self->scan->rows; j++) {
        below[c->of_row[j]] += groups[j] == lower;
        above[c->of_row[j]] += groups[j] == upper;
    }
    for (size_t j = 0; j < self->scan->rows; j++) {
        const size_t k = c->of_row[j];

        if (groups[j] == upper && k < c->categories.count &&
            (above[k] < self->least || (lower == 0 && below[k] > 0 && below[k] < self->least))) {
            groups[j] = lower;
            moved++;
        }
    }
    return moved;
}

static size_t
merge(const arrangement *self, uint8_t lower, uint8_t upper)
{
    size_t moved = 0;

    for (size_t i = 0; i < self->count; i++)
        moved += merge_categories(self, &self->columns[i], lower, upper);
    return moved;
}

/* Group 0 takes rows only after all other folds meet the limit, because these may still pass rows down to it. */
static size_t
repair_folds(const arrangement *self, size_t folds)
{
    size_t moved = 0;

    for (size_t f = folds - 1; f > 0; f--)
        moved += merge(self, (uint8_t)(f - 1), (uint8_t)f);
    for (size_t f = 2; f < folds && moved == 0; f++)
        moved += merge(self, 0, (uint8_t)f);
    return moved;
}

static size_t
rows_in(const p2pi_scan *scan, size_t group)
{
    size_t rows = 0;

    for (size_t j = 0; j < scan->rows; j++)
        rows += scan->groups[j] == group;
    return rows;
}

static void
arrange_held_out(const arrangement *self)
{
    p2pi_scan *scan = self->scan;
    const size_t wanted = (size_t)scan->profile.held_out;

    while (merge(self, 0, P2PI_HELD_OUT) > 0)
        continue;
    if ((scan->profile.held_out = rows_in(scan, P2PI_HELD_OUT)) < wanted)
        p2pi_guess(&scan->guesses,
                   "%zu of %zu rows are held out, so that no level has fewer than %zu rows in either part",
                   (size_t)scan->profile.held_out, wanted, self->least);
}

static p2p_status
arrange_folds(const arrangement *self, size_t folds)
{
    p2pi_scan *scan = self->scan;
    const int has_classes = scan->profile.classes.count > 0 || scan->profile.columns[0].level_count > 0;
    int has_moved = 0;

    deal_folds(scan->groups, scan->rows, has_classes ? scan->labels : NULL, folds);
    while (repair_folds(self, folds) > 0)
        has_moved = 1;
    for (size_t f = 0; f < folds; f++)
        if (rows_in(scan, f) == 0)
            return p2p_fail(P2P_EINVAL,
                            "its table is too small for %zu folds with %zu rows of each level: expected fewer folds, "
                            "or start that node with a lower `limits` level-rows=N",
                            folds, self->least);
    if (has_moved)
        p2pi_guess(&scan->guesses,
                   "some rows have changed their fold, so that no level has fewer than %zu rows in a fold",
                   self->least);
    return P2P_OK;
}

p2p_status
p2pi_row_groups_arrange(p2pi_scan *scan, size_t folds, p2pi_level_limit limit)
{
    arrangement self = { .scan = scan, .least = limit.rows };
    p2p_status st;

    if (scan->groups == NULL && folds == 0)
        return P2P_OK;
    if (scan->groups == NULL && (scan->groups = p2pi_arena_array(scan->arena, scan->rows, 1)) == NULL)
        return P2P_ENOMEM;
    if ((st = note_categories(&self, limit)) != P2P_OK)
        return st;
    arrange_held_out(&self);
    return folds > 0 ? arrange_folds(&self, folds) : P2P_OK;
}
