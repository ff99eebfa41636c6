/* Converts the records of a file into the features and labels of a schema (feature_map.h). */
#include "tables/data/feature_map.h"

#include <math.h>

/* One column of the schema. */
typedef struct {
    p2p_column column;
    size_t source;  /* column of the profile */
    uint32_t first; /* index of its first feature */
    int keeps_zero;
    size_t known;   /* levels of the file */
    double *places; /* by number of these levels: index in the schema, or NaN */
} conversion;

struct p2pi_features {
    size_t count; /* columns without the label; 0: the records stay as they are */
    uint32_t *indices;
    double *values;
    conversion label, columns[];
};

static void
report_unknown(const conversion *self, p2pi_scan *scan)
{
    const p2pi_levels *levels = p2pi_scan_levels(scan, self->source);
    const char *example = NULL;
    size_t count = 0;

    for (size_t i = 0; i < levels->count; i++)
        if (isnan(self->places[levels->sorted[i].number]) && count++ == 0)
            example = levels->sorted[i].word;
    if (count > 0)
        p2pi_guess(&scan->guesses, "%s has %zu level%s unknown to the model, such as \"%.40s\": %s",
                   p2pi_profile_mention(&scan->profile, self->source).s, count, p2pi_plural(count), example,
                   self->source > 0 ? "all features of the column are 0 in these rows" : "these rows have no label");
}

/* A file that has both mW and MW may mean different things by them, even if the schema knows only one. */
static double
place_in(const p2p_column *column, const p2pi_word_index *known, const p2pi_levels *levels, const char *word)
{
    const size_t place = p2pi_word_index_find(known, word);

    if (place == P2PI_NO_WORD)
        return NAN;
    const char *level = column->levels[place];

    return p2pi_levels_find(levels, level) == P2PI_NO_WORD || p2pi_words_are_one(level, word) ? (double)place : NAN;
}

static p2p_status
check_unit(const p2pi_scan *scan, size_t source, const char *wanted)
{
    const p2pi_column_profile *c = &scan->profile.columns[source];
    const char *own = c->unit != NULL ? c->unit : "";

    if (c->count == 0 || p2pi_units_agree(own, wanted != NULL ? wanted : ""))
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "%s: %s has numbers with %s%s: expected them with %s%.24s, as in the model's data",
                    scan->origin.input.path, p2pi_profile_mention(&scan->profile, source).s,
                    c->unit != NULL ? "the unit " : "no unit", own, wanted != NULL ? "the unit " : "no unit",
                    wanted != NULL ? wanted : "");
}

/* Maps each level found in the file to its position in the schema's column, or to NAN if the schema lacks it. */
static p2p_status
prepare_conversion(conversion *self, p2pi_scan *scan, const p2p_column *column, size_t source)
{
    const p2pi_levels *levels = p2pi_scan_levels(scan, source);
    p2pi_word_index known;

    *self = (conversion){
        .column = *column, .source = source, .keeps_zero = p2pi_scan_keeps_zero(scan, source), .known = levels->count
    };
    if ((self->places = p2pi_arena_array(scan->arena, levels->count, sizeof *self->places)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_word_index_reserve(&known, levels->count > 0 ? column->level_count : 0, scan->arena));
    for (size_t i = 0; levels->count > 0 && i < column->level_count; i++)
        P2P_TRY(p2pi_word_index_add(&known, column->levels[i]));
    for (size_t number = 0; number < levels->count; number++)
        self->places[number] = place_in(column, &known, levels, p2pi_levels_at(levels, number)->word);
    report_unknown(self, scan);
    return P2P_OK;
}

/* A file that was opened with the schema already has its columns in this order. */
static p2p_status
prepare_columns(p2pi_features *self, p2pi_scan *scan, const p2p_schema *schema)
{
    static const p2p_column plain = { .scale = 1 };
    uint32_t first = 0;

    for (size_t i = 0; i < self->count; i++) {
        const p2p_column *c = schema->column_count > 0 ? &schema->columns[i] : &plain;
        const size_t source = scan->table.for_schema ? i + 1 : p2pi_profile_find(&scan->profile, c->name, i + 1);

        if (scan->table.for_schema)
            P2P_TRY(check_unit(scan, source, schema->units != NULL && c != &plain ? schema->units[i] : NULL));
        if (prepare_conversion(&self->columns[i], scan, c, source) != P2P_OK)
            return P2P_ENOMEM;
        self->columns[i].first = first;
        first += c->level_count > 0 ? (uint32_t)c->level_count : 1;
    }
    return prepare_conversion(&self->label, scan, &schema->label, 0);
}

static p2p_status
check_sparse(const p2pi_scan *scan, const p2p_schema *schema)
{
    const char *path = scan->origin.input.path;

    if (schema->column_count > 0)
        return p2p_fail(P2P_EINVAL, "%s: LIBSVM text: expected a CSV file with the model's columns", path);
    if (schema->features == 0)
        return p2p_fail(P2P_EPARSE, "%s: its rows contain no features", path);
    if (scan->profile.width > schema->features)
        return p2p_fail(P2P_EINVAL, "%s: has %zu features: expected at most the %zu of the model", path,
                        scan->profile.width, schema->features);
    return P2P_OK;
}

p2p_status
p2pi_features_new(p2pi_features **out, p2pi_scan *scan, const p2p_schema *schema)
{
    const size_t count = scan->profile.count - 1;
    p2pi_features *self = *out = p2pi_arena_take(scan->arena, sizeof *self + count * sizeof(conversion));

    if (self == NULL || (self->indices = p2pi_arena_array(scan->arena, count, sizeof *self->indices)) == NULL ||
        (self->values = p2pi_arena_array(scan->arena, count, sizeof *self->values)) == NULL)
        return P2P_ENOMEM;
    self->count = count;
    return p2pi_scan_is_table(scan) ? prepare_columns(self, scan, schema) : check_sparse(scan, schema);
}

/* Returns the schema's index of a level of the file, or NaN for a missing value or an unknown level. The file may
 * have gained levels since the scan. */
static double
place_of(const conversion *self, double level)
{
    return level >= 0 && level < (double)self->known ? self->places[(size_t)level] : NAN;
}

double
p2pi_features_label(const p2pi_features *self, double label)
{
    return self->label.column.level_count > 0 ? place_of(&self->label, label) : label;
}

/* Imputes and scales the numeric columns, and one-hot encodes the categorical ones. An unknown level gives no 1. */
p2pi_record
p2pi_features_of(const p2pi_features *self, const p2pi_record *row)
{
    size_t n = 0;

    if (self->count == 0)
        return *row;
    for (const conversion *c = self->columns; c < self->columns + self->count; c++) {
        const double value = row->values[c->source - 1];

        self->indices[n] = c->first;
        if (c->column.level_count == 0)
            self->values[n] = ((isnan(value) ? c->column.mean : value) - c->column.offset) / c->column.scale;
        else if ((self->values[n] = !isnan(place_of(c, value))) != 0)
            self->indices[n] += (uint32_t)place_of(c, value);
        n += (value != 0) | c->keeps_zero;
    }
    return (p2pi_record){ .label = p2pi_features_label(self, row->label),
                          .count = n,
                          .columns = self->indices,
                          .values = self->values,
                          .site = row->site,
                          .auxiliary = row->auxiliary };
}
