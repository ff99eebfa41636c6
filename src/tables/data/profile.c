/*
 * Derives the schema of a data set from its profile, which holds the statistics of each column (profile.h). Column 0
 * is the label. `squares` is the sum of the squared deviations from the mean, and a "tally" counts the rows with one
 * level of a categorical column, or with one code: an integer that probably stands for a category.
 */
#include "tables/data/profile.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

int
p2pi_tally_order(const void *a, const void *b)
{
    return strcmp(((const p2pi_tally *)a)->word, ((const p2pi_tally *)b)->word);
}

/* count * standard deviation = count sqrt(squares / count). */
void
p2pi_profile_set_within_site_spread(p2pi_column_profile *c)
{
    c->within = c->squares;
    c->spreads = sqrt((double)c->count * c->squares);
}

p2p_status
p2pi_profile_set_levels(p2pi_column_profile *c, p2pi_arena *arena)
{
    if ((c->levels = p2pi_arena_array(arena, c->tally_count, sizeof *c->levels)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_word_index_reserve(&c->by_level, c->tally_count, arena));
    for (c->level_count = 0; c->level_count < c->tally_count; c->level_count++) {
        c->levels[c->level_count] = c->tallies[c->level_count].word;
        P2P_TRY(p2pi_word_index_add(&c->by_level, c->levels[c->level_count]));
    }
    return P2P_OK;
}

size_t
p2pi_profile_find_level(const p2pi_column_profile *c, const p2pi_column_profile *other, size_t k)
{
    const size_t found = p2pi_word_index_find(&c->by_level, other->levels[k]);

    return found != P2PI_NO_WORD && p2pi_word_index_find(&other->by_level, c->levels[found]) == k ? found
                                                                                                  : P2PI_NO_WORD;
}

p2p_status
p2pi_profile_index_names(p2pi_profile *self, p2pi_arena *arena)
{
    if (self->count < 2 || self->columns[1].name == NULL)
        return P2P_OK;
    P2P_TRY(p2pi_word_index_reserve(&self->by_name, self->count - 1, arena));
    for (size_t i = 1; i < self->count; i++)
        P2P_TRY(p2pi_word_index_add(&self->by_name, self->columns[i].name));
    return P2P_OK;
}

/* Returns the index of the feature column with this name, or 0 if there is none. The index `place` is tried first,
 * and identifies the column if name is NULL. */
size_t
p2pi_profile_find(const p2pi_profile *self, const char *name, size_t place)
{
    if (place < self->count && (name == NULL || strcmp(self->columns[place].name, name) == 0))
        return place;
    const size_t found = name != NULL ? p2pi_word_index_find(&self->by_name, name) : P2PI_NO_WORD;

    return found != P2PI_NO_WORD ? found + 1 : 0;
}

void
p2pi_profile_forget_classes(p2pi_profile *self)
{
    self->classes.count = 0;
    self->columns[0].tally_count = self->columns[0].level_count;
}

void
p2pi_profile_forget_fit(p2pi_profile *self)
{
    self->fit = (p2pi_profile_fit){ 0 };
    for (size_t i = 0; i < self->count; i++)
        self->columns[i].fit = (p2pi_column_fit){ 0 };
}

void
p2pi_profile_forget_rare_codes(p2pi_profile *self, size_t least)
{
    for (p2pi_column_profile *c = self->columns; c < self->columns + self->count; c++) {
        size_t kept = 0;

        for (size_t k = 0; k < c->tally_count; k++)
            if (c->level_count > 0 || c->tallies[k].rows >= least)
                c->tallies[kept++] = c->tallies[k];
        c->tally_count = kept;
    }
}

size_t
p2pi_profile_features(const p2pi_profile *self)
{
    size_t features = self->width;

    for (size_t i = 1; i < self->count; i++)
        features += self->columns[i].level_count > 0 ? self->columns[i].level_count : 1;
    return features;
}

p2pi_mention
p2pi_profile_mention(const p2pi_profile *self, size_t i)
{
    p2pi_mention m = { "the label" };

    if (self->columns[i].name != NULL)
        snprintf(m.s, sizeof m.s, "column \"%.64s\"", self->columns[i].name);
    else if (i > 0)
        snprintf(m.s, sizeof m.s, "feature %zu", i);
    return m;
}

/* The variance is that of the column after the mean has replaced its missing values. A constant column becomes 0. */
static p2p_status
describe_column(const p2pi_profile *self, size_t i, p2p_column *out)
{
    const p2pi_column_profile *c = &self->columns[i];

    *out = (p2p_column){
        .name = c->name, .level_count = c->level_count, .levels = c->levels, .mean = c->mean, .offset = 0, .scale = 1
    };
    if (c->count == 0 && c->level_count == 0)
        return p2p_fail(P2P_EINVAL, "%s has only missing values: expected a value; skip=COLUMN leaves it out",
                        p2pi_profile_mention(self, i).s);
    if (i > 0 && c->count > 0 && self->scale != P2P_SCALE_NONE) {
        out->offset = self->scale == P2P_SCALE_STANDARD ? c->mean : c->low;
        out->scale = self->scale == P2P_SCALE_STANDARD ? sqrt(c->squares / (double)self->rows) : c->high - c->low;
        out->scale = out->scale == 0 ? 1 : out->scale;
    }
    if (!isfinite(out->mean) || !isfinite(out->scale))
        return p2p_fail(P2P_EINVAL, "%s: its values are too far apart: expected sums within the range of a double",
                        p2pi_profile_mention(self, i).s);
    return P2P_OK;
}

static p2p_status
describe_classes(const p2pi_profile *self, p2pi_arena *arena, p2p_schema *out)
{
    const size_t levels = self->columns[0].level_count;
    double *classes;

    out->class_count = levels > 0 ? levels : self->classes.count;
    if ((out->classes = classes = p2pi_arena_array(arena, out->class_count, sizeof *classes)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < out->class_count; i++)
        classes[i] = levels > 0 ? (double)i : self->classes.values[i];
    return P2P_OK;
}

p2p_status
p2pi_profile_schema(const p2pi_profile *self, p2pi_arena *arena, p2p_schema *out)
{
    p2p_column *columns = p2pi_arena_array(arena, self->count - 1, sizeof *columns);
    const char **units = p2pi_arena_array(arena, self->count - 1, sizeof *units);

    if (columns == NULL || units == NULL)
        return P2P_ENOMEM;
    *out = (p2p_schema){ .size = sizeof *out,
                         .features = p2pi_profile_features(self),
                         .column_count = self->count - 1,
                         .columns = columns,
                         .scale = self->scale,
                         .missing = self->missing,
                         .units = units };
    P2P_TRY(describe_column(self, 0, &out->label));
    for (size_t i = 0; i < out->column_count; i++) {
        units[i] = self->columns[i + 1].unit;
        P2P_TRY(describe_column(self, i + 1, &columns[i]));
    }
    return describe_classes(self, arena, out);
}

/* Returns the magnitude of a scaled numeric column. The profile does not count non-zero values, so all values are
 * assumed to be non-zero, except in a 0/1 column, which is recognised because its sum equals its sum of squares. */
static p2pi_column_size
size_of_numbers(const p2pi_profile *self, const p2pi_column_profile *c, const p2p_column *column)
{
    const double rows = (double)self->rows;
    const double mean = (c->mean - column->offset) / column->scale;
    const double squares = c->squares / column->scale / column->scale + rows * mean * mean;
    const bool is_indicator = fabs(squares - rows * mean) < 1e-9 * squares && mean < 1;

    return p2pi_column_size_of(squares, is_indicator ? squares : rows, rows);
}

/* The mean and variance of a numeric column after the scaling (value - offset) / spread. */
static p2pi_column_mean
mean_of_numbers(const p2pi_profile *self, const p2pi_column_profile *c, const p2p_column *column, size_t feature)
{
    return (p2pi_column_mean){ feature, (c->mean - column->offset) / column->scale,
                               c->squares / column->scale / column->scale / (double)self->rows };
}

p2p_status
p2pi_profile_sizes(const p2pi_profile *self, const p2p_schema *schema, p2pi_arena *arena, p2pi_column_sizes *out)
{
    if (self->count == 1)
        return p2pi_column_sizes_copy(out, &self->sizes, arena);
    *out = (p2pi_column_sizes){ .of = p2pi_arena_array(arena, schema->features, sizeof *out->of),
                                .means = p2pi_arena_array(arena, schema->features, sizeof *out->means) };
    if (out->of == NULL || out->means == NULL)
        return P2P_ENOMEM;
    for (size_t i = 1; i < self->count; i++) {
        const p2pi_column_profile *c = &self->columns[i];

        if (c->level_count == 0) {
            p2pi_column_sizes_add_mean(out, mean_of_numbers(self, c, &schema->columns[i - 1], out->count), 1);
            out->of[out->count++] = size_of_numbers(self, c, &schema->columns[i - 1]);
        }
        for (size_t k = 0; k < c->level_count; k++) {
            const double rows = (double)(k < c->tally_count ? c->tallies[k].rows : self->rows);
            const double share = k < c->tally_count ? rows / (double)self->rows : 0;

            p2pi_column_sizes_add_mean(out, (p2pi_column_mean){ out->count, share, share * (1 - share) }, share);
            out->of[out->count++] = p2pi_column_size_of(rows, rows, (double)self->rows);
        }
    }
    return P2P_OK;
}
