/* Creates data sets in memory (p2p_data), and gives access to their sizes, labels, schema and sites. */
#include "tables/data/dataset.h"

#include "core/base/fail.h"
#include "tables/data/class_shares.h"
#include "tables/data/profile.h"
#include "tables/data/scan.h"
#include "tables/data/schemas.h"

#include <math.h>
#include <p2popt/internal/data_details.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

p2p_status
p2pi_data_make(p2p_data **out, p2pi_data_arrays *storage, size_t rows, size_t cols, bool dense, size_t entries)
{
    p2p_data *self;

    *out = NULL;
    memset(storage, 0, sizeof *storage);
    if (dense && ckd_mul(&entries, rows, cols))
        return p2pi_fail_memory("data", SIZE_MAX);
    if ((self = calloc(1, sizeof *self)) == NULL)
        return p2pi_fail_memory("data", sizeof *self);
    if (p2pi_arena_new(&self->arena) != P2P_OK ||
        (storage->values = p2pi_arena_array(self->arena, entries, sizeof *storage->values)) == NULL ||
        (storage->labels = p2pi_arena_array(self->arena, rows, sizeof *storage->labels)) == NULL)
        goto fail;
    if (!dense && ((storage->columns = p2pi_arena_array(self->arena, entries, sizeof *storage->columns)) == NULL ||
                   (storage->starts = p2pi_arena_array(self->arena, rows + 1, sizeof *storage->starts)) == NULL))
        goto fail;
    self->rows = (p2pi_rows){ .rows = rows,
                              .cols = cols,
                              .values = storage->values,
                              .columns = storage->columns,
                              .starts = storage->starts,
                              .ones = 0 };
    self->labels = storage->labels;
    self->total = rows;
    self->is_in_order = 1;
    *out = self;
    return P2P_OK;
fail:
    p2p_data_destroy(&self);
    return P2P_ENOMEM;
}

p2p_status
p2pi_data_add_auxiliary(p2p_data *self, size_t kind)
{
    if (self->auxiliary[kind] == NULL)
        self->auxiliary[kind] = p2pi_arena_array(self->arena, self->rows.rows, sizeof(double));
    return p2pi_arena_status(self->arena);
}

p2p_status
p2pi_data_describe(p2p_data *self, const p2p_schema *schema)
{
    p2pi_whole_set *whole = self->whole = calloc(1, sizeof *whole);

    if (whole == NULL)
        return p2pi_fail_memory("data", sizeof *whole);
    whole->users = 1;
    self->schema = *schema;
    self->schema.size = sizeof *schema;
    self->classes = p2pi_classes_of(schema->classes, schema->class_count);
    if (p2pi_arena_new(&whole->arena) != P2P_OK || p2pi_schema_keep(&self->schema, whole->arena) != P2P_OK)
        return P2P_ENOMEM;
    return p2pi_ranges_begin(&whole->ranges, schema->features, whole->arena);
}

void
p2pi_data_inherit(p2p_data *self, const p2p_data *from)
{
    self->whole = from->whole;
    self->schema = from->schema;
    self->classes = from->classes;
    self->own = from->own;
    self->differences = from->differences;
    __atomic_add_fetch(&self->whole->users, 1, __ATOMIC_RELAXED);
}

p2p_status
p2pi_data_borrow(p2p_data **out, const p2p_data *from)
{
    if ((*out = malloc(sizeof **out)) == NULL)
        return p2pi_fail_memory("data", sizeof **out);
    **out = *from;
    p2pi_data_inherit(*out, from);
    if (p2pi_arena_new(&(*out)->arena) != P2P_OK)
        p2p_data_destroy(out);
    return *out != NULL ? P2P_OK : P2P_ENOMEM;
}

p2p_status
p2pi_data_keep_sites(p2p_data *self, const p2pi_sites *sites, size_t rows)
{
    p2pi_arena *arena = self->whole->arena;
    const char **names;
    uint32_t *of_row;

    if (sites->count == 0)
        return P2P_OK;
    if ((names = p2pi_arena_array(arena, sites->count, sizeof *names)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < sites->count; i++)
        names[i] = p2pi_arena_text(arena, sites->names[i]);
    self->whole->site_names = names;
    if (rows == self->rows.rows && (of_row = p2pi_arena_array(arena, rows, sizeof *of_row)) != NULL)
        self->sites = (p2pi_sites){ .column = p2pi_arena_text(arena, sites->column),
                                    .count = sites->count,
                                    .names = names,
                                    .of_row = memcpy(of_row, sites->of_row, rows * sizeof *of_row) };
    return p2pi_arena_status(arena);
}

p2p_status
p2pi_data_count_sites(p2p_data *self, size_t nodes)
{
    self->schema.site_count = nodes;
    self->schema.site_names = NULL;
    self->schema.site_rows = self->site_rows = p2pi_arena_array(self->arena, nodes, sizeof *self->site_rows);
    return p2pi_arena_status(self->arena);
}

/* ---- from memory */

static p2pi_record
record_at(const p2pi_rows *a, size_t j)
{
    if (a->starts == NULL)
        return (p2pi_record){ .count = a->cols, .values = a->values + j * a->cols };
    return (p2pi_record){ .count = a->starts[j + 1] - a->starts[j],
                          .columns = a->columns + a->starts[j],
                          .values = a->values + a->starts[j] };
}

static p2p_status
check_row(const p2pi_rows *a, size_t j)
{
    const p2pi_record row = record_at(a, j);

    for (size_t k = 0, least = 0; k < row.count; k++) {
        const size_t feature = row.columns != NULL ? row.columns[k] : k;

        if (feature < least || feature >= a->cols)
            return p2p_fail(P2P_EINVAL, "data: row %zu, feature %zu: expected ascending numbers below %zu", j,
                            feature, a->cols);
        if (!isfinite(row.values[k]))
            return p2p_fail(P2P_EINVAL, "data: row %zu, feature %zu: not finite", j, feature);
        least = feature + 1;
    }
    return P2P_OK;
}

static p2p_status
check_rows(const p2pi_rows *a, const double *labels)
{
    if (a->rows == 0 || a->cols == 0)
        return p2p_fail(P2P_EINVAL, "data: %zu rows of %zu features: expected at least one of each", a->rows,
                        a->cols);
    for (size_t j = 0; a->starts != NULL && j <= a->rows; j++)
        if (j == 0 ? a->starts[0] != 0 : a->starts[j] < a->starts[j - 1])
            return p2p_fail(P2P_EINVAL, "data: starts[%zu] is %zu: expected ascending offsets from 0", j,
                            a->starts[j]);
    for (size_t j = 0; j < a->rows; j++) {
        P2P_TRY(check_row(a, j));
        if (labels != NULL && !isfinite(labels[j]))
            return p2p_fail(P2P_EINVAL, "data: label of row %zu: not finite", j);
    }
    return P2P_OK;
}

static p2p_status
find_sizes(p2p_data *self)
{
    p2pi_column_sums sums = { 0 };
    p2p_status st = P2P_OK;

    for (size_t j = 0; j < self->rows.rows && st == P2P_OK; j++) {
        const p2pi_record row = record_at(&self->rows, j);

        st = p2pi_column_sums_add(&sums, &row);
    }
    if (st == P2P_OK)
        st = p2pi_column_sums_sizes(&sums, self->whole->arena, &self->whole->sizes);
    free(sums.of);
    return st;
}

static p2p_status
describe_rows(p2p_data *self)
{
    const p2pi_rows *a = &self->rows;
    p2pi_class_list classes = { 0 };
    p2pi_column_profile labels = { 0 };
    p2p_schema schema = { .features = a->cols, .label.scale = 1, .classes = classes.values };

    p2pi_class_list_add(&classes, self->labels, a->rows);
    schema.class_count = classes.count;
    if (p2pi_data_describe(self, &schema) != P2P_OK || p2pi_data_count_sites(self, 1) != P2P_OK)
        return P2P_ENOMEM;
    self->site_rows[0] = a->rows;
    for (size_t j = 0; j < a->rows; j++) {
        const p2pi_record row = record_at(a, j);

        self->schema.label.mean += self->labels[j] / (double)a->rows;
        p2pi_profile_add(&labels, self->labels[j]);
        p2pi_ranges_add(&self->whole->ranges, &row);
    }
    self->whole->label_deviation = sqrt(labels.squares / (double)a->rows);
    p2pi_ranges_end(&self->whole->ranges);
    P2P_TRY(p2pi_class_shares_count(self, self->labels, a->rows));
    return find_sizes(self);
}

static p2p_status
copy_rows(p2p_data **out, const p2pi_rows *a, const double *labels)
{
    const size_t entries = a->starts != NULL ? a->starts[a->rows] : a->rows * a->cols;
    p2pi_data_arrays storage;
    p2p_status st;

    *out = NULL;
    P2P_TRY(check_rows(a, labels));
    P2P_TRY(p2pi_data_make(out, &storage, a->rows, a->cols, a->starts == NULL, entries));
    memcpy(storage.values, a->values, entries * sizeof *a->values);
    for (size_t j = 0; j < a->rows; j++)
        storage.labels[j] = labels != NULL ? labels[j] : NAN;
    if (a->starts != NULL) {
        memcpy(storage.columns, a->columns, entries * sizeof *a->columns);
        memcpy(storage.starts, a->starts, (a->rows + 1) * sizeof *a->starts);
    }
    st = describe_rows(*out);
    if (st != P2P_OK)
        p2p_data_destroy(out);
    return st;
}

p2p_status
p2p_data_from_dense(p2p_data **out, size_t rows, size_t features, const double *a, const double *labels)
{
    return copy_rows(out, &(p2pi_rows){ .rows = rows, .cols = features, .values = a }, labels);
}

p2p_status
p2p_data_from_sparse(p2p_data **out, size_t rows, size_t features, const size_t *starts, const uint32_t *columns,
                     const double *values, const double *labels)
{
    return copy_rows(
        out,
        &(p2pi_rows){
            .rows = rows, .cols = features, .values = values, .columns = columns, .starts = starts, .ones = 0 },
        labels);
}

/* ---- any data set */

static void
release(p2pi_whole_set *whole)
{
    if (whole == NULL || __atomic_sub_fetch(&whole->users, 1, __ATOMIC_ACQ_REL) > 0)
        return;
    p2pi_scan_destroy(&whole->scan);
    p2pi_arena_destroy(&whole->arena);
    free(whole);
}

void
p2p_data_destroy(p2p_data **self)
{
    if (*self == NULL)
        return;
    release((*self)->whole);
    p2pi_arena_destroy(&(*self)->arena);
    free(*self);
    *self = NULL;
}

size_t
p2p_data_rows(const p2p_data *self)
{
    return self->rows.rows;
}

size_t
p2p_data_features(const p2p_data *self)
{
    return self->rows.cols;
}

/* The label-flipping attack: reverses the order of the classes, or negates numeric labels. */
p2p_status
p2pi_data_flip_labels(p2p_data *self)
{
    const double sum = self->classes.count > 0 ? self->classes.low + self->classes.high : 0;
    double *flipped = p2pi_arena_array(self->arena, self->rows.rows, sizeof *flipped);

    if (flipped == NULL)
        return P2P_ENOMEM;
    for (size_t j = 0; j < self->rows.rows; j++)
        flipped[j] = sum - self->labels[j];
    self->labels = flipped;
    return P2P_OK;
}

const double *
p2p_data_labels(const p2p_data *self)
{
    return self->labels;
}

const char *
p2p_data_unequal(const p2p_data *self)
{
    return self->whole->unequal;
}

const char *
p2p_data_summary(const p2p_data *self)
{
    return self->whole->read.summary;
}

const char *
p2p_data_guess(const p2p_data *self, size_t i)
{
    return i < self->whole->read.guesses.count ? self->whole->read.guesses.text[i] : NULL;
}

const p2p_schema *
p2p_data_schema(const p2p_data *self)
{
    return &self->schema;
}

size_t
p2p_data_sites(const p2p_data *self)
{
    return self->sites.count;
}
