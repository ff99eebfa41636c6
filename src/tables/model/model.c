/* Creates, reads and writes trained models. */
#include "core/base/fail.h"
#include "core/base/file.h"
#include "core/base/host.h"
#include "core/base/sized.h"
#include "tables/model/model_decode.h"
#include "tables/model/model_encode.h"
#include "tables/model/model_json.h"
#include "tables/model/model_npz.h"
#include "tables/statistics/dependent_terms.h"
#include "tables/statistics/families.h"
#include "tables/statistics/separated_terms.h"
#include "tables/statistics/term_table.h"

#include <math.h>
#include <p2popt/internal/data_details.h>
#include <p2popt/internal/statistics.h>
#include <p2popt/unstable/oracle.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static p2p_status
allocate(p2p_model **out)
{
    p2p_model *self = *out = calloc(1, sizeof *self);

    if (self == NULL)
        return p2pi_fail_memory("model", sizeof *self);
    self->schema.size = sizeof self->schema;
    self->info = (p2p_model_info){ .size = sizeof self->info, .schema = &self->schema };
    return p2pi_arena_new(&self->arena);
}

/* Publishes the arrays, or destroys the model after an error. */
static p2p_status
finish(p2p_model **self, p2p_status st)
{
    if (st != P2P_OK) {
        p2p_model_destroy(self);
        return st;
    }
    (*self)->info.arrays = (*self)->predictor.arrays;
    (*self)->info.array_count = (*self)->predictor.count;
    return P2P_OK;
}

void
p2p_model_destroy(p2p_model **self)
{
    if (self == NULL || *self == NULL)
        return;
    p2pi_predictor_clear(&(*self)->predictor);
    p2pi_arena_destroy(&(*self)->arena);
    json_decref((*self)->document);
    free(*self);
    *self = NULL;
}

const p2p_model_info *
p2p_model_describe(const p2p_model *self)
{
    return &self->info;
}

const p2p_coefficient_table *
p2p_model_statistics(const p2p_model *self)
{
    return self != NULL ? self->statistics : NULL;
}

/* ---- the model of a problem */

static p2p_status
take_training(p2p_training *own, const p2p_training *given, const p2p_problem *problem)
{
    *own = (p2p_training){ .value = NAN };
    if (given != NULL)
        P2P_TRY(p2pi_sized_read("p2p_training", given, sizeof(p2p_training), own, sizeof *own));
    if (problem != NULL && own->problem == NULL)
        own->problem = p2p_problem_spec(problem);
    if (problem != NULL && own->nodes == 0)
        own->nodes = problem->nodes;
    for (size_t i = 0; i < own->absence_count; i++)
        if (own->absences[i].rank >= own->nodes)
            return p2p_fail(P2P_EINVAL, "training: absence of node %u: expected a rank below %zu",
                            (unsigned)own->absences[i].rank, own->nodes);
    for (size_t i = 0; i < own->missing_count; i++)
        if (own->missing[i] >= own->nodes)
            return p2p_fail(P2P_EINVAL, "training: missing node %u: expected a rank below %zu",
                            (unsigned)own->missing[i], own->nodes);
    for (size_t i = 0; i < own->share_count; i++)
        if (own->shares[i].rank >= own->nodes)
            return p2p_fail(P2P_EINVAL, "training: share of node %u: expected a rank below %zu",
                            (unsigned)own->shares[i].rank, own->nodes);
    return P2P_OK;
}

/* In-memory data have no column metadata unless the application supplies it. */
static p2p_status
name_columns(p2p_schema *schema, const p2p_column *columns)
{
    if (schema->column_count > 0)
        return p2p_fail(P2P_EINVAL, "training: columns: expected NULL, because the data set defines its columns");
    for (size_t c = 0; c < schema->features; c++)
        if (columns[c].name == NULL || columns[c].level_count > 0 || !isfinite(columns[c].mean))
            return p2p_fail(P2P_EINVAL, "training: column %zu: expected a name, a finite mean and no levels", c);
    schema->columns = columns;
    schema->units = NULL;
    schema->column_count = schema->features;
    return P2P_OK;
}

/* data may be NULL. Returns false without memory. */
static bool
add_dropped(p2p_model *self, const p2p_data *data)
{
    return data == NULL || data->whole->dropped_count == 0 ||
           p2pi_model_add_dropped(self->document, data->whole->dropped, data->whole->dropped_count);
}

/*
 * A difference between the sites can spoil the estimates, so each warning is a caveat. Returns false without memory.
 */
static bool
add_statistics(p2p_model *self, const p2p_problem *problem, const p2p_training *training, p2pi_missing_terms missing)
{
    json_t *table;

    if (!p2pi_has_coefficient_table(problem))
        return true;
    table = p2pi_term_table_encode(problem, &self->predictor, json_object_get(self->document, "features"), training,
                                   missing);
    return json_object_set_new(self->document, "statistics", table) == 0 &&
           json_array_extend(json_object_get(table, "caveats"), json_object_get(self->document, "warnings")) == 0;
}

static p2p_status
take_solution(p2p_model *self, const p2p_problem *problem, const double *x, const p2p_training *training)
{
    const bool predicts = problem != NULL && problem->vt != NULL && problem->vt->describe != NULL;
    const p2p_data *data = problem != NULL ? problem->data : NULL;
    p2p_schema schema = data != NULL ? *p2p_data_schema(data) : (p2p_schema){ 0 };
    p2pi_missing_terms missing = { 0 };

    if (predicts && p2pi_has_coefficient_table(problem)) {
        double *copy = p2pi_arena_array(self->arena, problem->dim, sizeof *copy);

        missing.is_separated = p2pi_arena_array(self->arena, problem->dim, sizeof *missing.is_separated);
        missing.is_dependent = p2pi_arena_array(self->arena, problem->dim, sizeof *missing.is_dependent);
        P2P_TRY(p2pi_arena_status(self->arena));
        p2pi_separated_terms_find(problem, training, x, missing.is_separated);
        P2P_TRY(p2pi_dependent_terms_remove(problem, training, x, copy, &missing));
        x = copy;
    }
    if (predicts)
        P2P_TRY(problem->vt->describe(problem, x, &self->predictor));
    if (predicts)
        p2pi_predictor_unscale(&self->predictor, problem);
    if (training->columns != NULL)
        P2P_TRY(name_columns(&schema, training->columns));
    self->document = p2pi_model_encode(&self->predictor, data != NULL ? &schema : NULL,
                                       data != NULL ? data->differences : NULL, training);
    if (self->document == NULL || !add_dropped(self, data) ||
        (predicts && !add_statistics(self, problem, training, missing)))
        return p2p_fail(P2P_ENOMEM, "no memory for the model");
    return predicts ? p2pi_model_decode(self) : P2P_OK;
}

p2p_status
p2p_model_of_run(p2p_model **out, const p2p_problem *problem, const double *x, const p2p_training *given)
{
    p2p_training training;
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || (problem != NULL && x == NULL))
        return p2pi_fail_null(__func__);
    st = allocate(out);
    if (st == P2P_OK)
        st = take_training(&training, given, problem);
    if (st == P2P_OK)
        st = take_solution(*out, problem, x, &training);
    return finish(out, st);
}

p2p_status
p2p_model_new(p2p_model **out, const p2p_problem *problem, const double *x)
{
    return p2p_model_of_run(out, problem, x, NULL);
}

/* ---- files */

static p2p_status
take_file(p2p_model *self, const char *path)
{
    p2p_status st;

    P2P_TRY(p2pi_json_read(&self->document, path));
    st = p2pi_model_decode(self);
    if (st == P2P_OK)
        st = p2pi_model_decode_arrays(self, path);
    if (st == P2P_OK)
        return P2P_OK;
    return p2pi_fail_context(st, "%s", path);
}

/* Returns true if the model has a file of arrays, and `path` is no longer the file that `before` describes. */
static bool
may_be_mixed(const p2p_model *self, const char *path, const struct stat *before)
{
    struct stat now;

    if (self == NULL || json_object_get(self->document, "layers") == NULL || !S_ISREG(before->st_mode))
        return false;
    return p2p_save_recover(path) == P2P_OK && stat(path, &now) == 0 &&
           (now.st_ino != before->st_ino || now.st_mtime != before->st_mtime);
}

/* A node in continuous mode may save a new model between the reading of the JSON file and of its arrays. */
p2p_status
p2p_model_read(p2p_model **out, const char *path)
{
    struct stat before;
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || path == NULL)
        return p2pi_fail_null(__func__);
    do {
        p2p_model_destroy(out);
        if (stat(path, &before) != 0)
            before = (struct stat){ 0 };
        st = allocate(out);
        if (st == P2P_OK)
            st = take_file(*out, path);
    } while (may_be_mixed(*out, path, &before));
    return finish(out, st);
}

/* Adds the JSON file, whose member "layers" names the array file `npz`. That name must be valid UTF-8. */
static p2p_status
save_document(const p2p_model *self, p2p_save *save, const char *path, const char *npz)
{
    const char *slash = strrchr(npz, '/');
    json_t *copy = json_copy(self->document);
    p2p_status st;

    if (json_object_set_new(copy, "layers", json_string(slash != NULL ? slash + 1 : npz)))
        st = p2p_fail(P2P_EIO, "%s: cannot be written: out of memory, or the name is not UTF-8", path);
    else
        st = p2pi_json_save(copy, save, path);
    json_decref(copy);
    return st;
}

p2p_status
p2p_model_save(const p2p_model *self, p2p_save *save, const char *path)
{
    char npz[4104];
    const size_t stem = p2pi_file_stem(path, ".json");

    if (json_object_get(self->document, "layers") == NULL)
        return p2pi_json_save(self->document, save, path);
    snprintf(npz, sizeof npz, "%.*s.npz", (int)(stem > 0 ? stem : strlen(path)), path);
    P2P_TRY(p2pi_predictor_save(&self->predictor, save, npz));
    return save_document(self, save, path, npz);
}

p2p_status
p2p_model_write(const p2p_model *self, const char *path)
{
    p2p_save save = { 0 };

    if (self == NULL || path == NULL)
        return p2pi_fail_null(__func__);
    return p2p_save_finish(&save, p2p_model_save(self, &save, path));
}
