#include "data/categories.h"

#include "base/decimal.h"

#include <math.h>

p2pi_categories
p2pi_categories_of(const p2pi_scan *scan, size_t column)
{
    const p2pi_column_profile *c = &scan->profile.columns[column];
    const p2pi_codes *codes = &scan->codes[column];

    if (c->level_count > 0)
        return (p2pi_categories){ scan, column, P2PI_BY_LEVEL, c->level_count + 1, 0 };
    if (column == 0 && scan->profile.classes.count > 0)
        return (p2pi_categories){ scan, column, P2PI_BY_CLASS, scan->profile.classes.count, 0 };
    for (size_t k = 0; k < codes->count && codes->count <= P2PI_CODES_MAX; k++)
        if (2 * codes->of[k].rows >= c->count)
            return (p2pi_categories){ scan, column, P2PI_BY_COMMON_VALUE, 2, k };
    return (p2pi_categories){ scan, column, P2PI_BY_PRESENCE, 1, 0 };
}

int
p2pi_category_is_missing(const p2pi_categories *self, size_t category)
{
    const int is_constant = self->kind == P2PI_BY_COMMON_VALUE && self->scan->codes[self->column].count == 1;

    return category + 1 == self->count && (self->kind == P2PI_BY_LEVEL || is_constant);
}

size_t
p2pi_category_of(const p2pi_categories *self, double value)
{
    size_t k = 0;

    if (isnan(value))
        return self->count - (size_t)p2pi_category_is_missing(self, self->count - 1);
    switch (self->kind) {
    case P2PI_BY_LEVEL:
        return value >= 0 && value < (double)self->count ? (size_t)value : self->count;
    case P2PI_BY_CLASS:
        while (k < self->count && self->scan->profile.classes.values[k] != value)
            k++;
        return k;
    case P2PI_BY_COMMON_VALUE:
        return value != self->scan->codes[self->column].of[self->common].value;
    default:
        return 0;
    }
}

static const p2pi_level *
level_of(const p2pi_categories *self, size_t category)
{
    const p2pi_level *level = p2pi_scan_levels(self->scan, self->column)->sorted;

    while (level->number != category)
        level++;
    return level;
}

static size_t
missing_rows(const p2pi_categories *self)
{
    const p2pi_column_profile *c = &self->scan->profile.columns[self->column];

    return self->scan->rows - (size_t)(c->level_count > 0 ? c->tallies[0].among : c->count);
}

/* The rows of a class are counted only up to `enough`. */
static size_t
rows_of(const p2pi_categories *self, size_t category, size_t enough)
{
    const p2pi_scan *scan = self->scan;
    const size_t values = (size_t)scan->profile.columns[self->column].count;
    size_t rows = 0;

    if (p2pi_category_is_missing(self, category))
        return missing_rows(self);
    switch (self->kind) {
    case P2PI_BY_LEVEL:
        return level_of(self, category)->added;
    case P2PI_BY_CLASS:
        for (size_t j = 0; j < scan->rows && rows < enough; j++)
            rows += scan->labels[j] == scan->profile.classes.values[category];
        return rows;
    case P2PI_BY_COMMON_VALUE:
        rows = scan->codes[self->column].of[self->common].rows;
        return category == 0 ? rows : values - rows;
    default:
        return values;
    }
}

size_t
p2pi_category_below(const p2pi_categories *self, size_t least)
{
    for (size_t k = 0; k < self->count; k++) {
        const size_t rows = rows_of(self, k, least);

        if (rows > 0 && rows < least)
            return k;
    }
    return self->count;
}

void
p2pi_category_mention(const p2pi_categories *self, size_t category, char *text, size_t cap)
{
    const p2pi_codes *codes = &self->scan->codes[self->column];

    if (p2pi_category_is_missing(self, category))
        p2pi_print(text, cap, "the set of missing values");
    else if (self->kind == P2PI_BY_LEVEL)
        p2pi_print(text, cap, "the level \"%.40s\"", level_of(self, category)->word);
    else if (self->kind == P2PI_BY_CLASS)
        p2pi_print(text, cap, "the level \"%.0f\"", self->scan->profile.classes.values[category]);
    else if (self->kind == P2PI_BY_PRESENCE)
        p2pi_print(text, cap, "the set of values");
    else if (category == 0 || codes->count == 2)
        p2pi_print(text, cap, "the value %g", codes->of[category == 0 ? self->common : 1 - self->common].value);
    else
        p2pi_print(text, cap, "the set of values other than %g", codes->of[self->common].value);
}
