/* A model with cut points, logarithms, splines or interactions stores the raw columns and each feature's factors. */
#include "tables/model/study_model.h"

#include "core/base/json/json_values.h"
#include "core/base/text.h"
#include "tables/data/origin.h"
#include "tables/data/table/cells.h"
#include "tables/model/model_encode.h"
#include "tables/statistics/term_table.h"
#include "tables/study/study_tables.h"
#include "tables/study/study_terms.h"

#include <math.h>
#include <stdbool.h>

typedef struct {
    const p2p_study *study;
    const p2pi_study_model *model;
    const p2p_statistics *table;
    p2pi_study_site site; /* the view of the model */
    p2pi_arena *arena;
    p2pi_predictor predictor;
    p2p_schema schema;
    const char *classes[2];
    char label[300], data[2 * P2P_TEXT_MAX];
} model_parts;

/* Several sites pool no means that could fill a gap. */
static bool
has_means(const p2p_study *study)
{
    return study->setup.sites == 1;
}

static double
mean_of(const model_parts *p, size_t term)
{
    const p2pi_design *design = p->study->fits[p->model - p->study->plan->models].design;
    double sum = 0;

    if (!has_means(p->study))
        return NAN;
    for (size_t row = 0; row < design->rows; row++)
        sum += design->z[row * design->terms + term];
    return sum / (double)design->rows;
}

static p2p_status
list_columns(model_parts *p)
{
    const p2pi_study_site *site = &p->site;
    const p2pi_study_model *m = p->model;
    const p2p_term *first = p->table->terms + p->table->has_intercept, *next = first;
    const size_t features = p->table->term_count - (size_t)p->table->has_intercept;
    p2p_column *columns = p2pi_arena_array(p->arena, features, sizeof *columns);
    double *weights = p2pi_arena_array(p->arena, features, sizeof *weights);
    const double *x = p->study->fits[m - p->study->plan->models].x;
    size_t place = 1; /* in the design, which has an intercept and no reference levels */

    if (columns == NULL || weights == NULL)
        return P2P_ENOMEM;
    p->schema.columns = columns;
    p->schema.features = features;
    for (const p2pi_formula_term *term = m->terms; term < m->terms + m->term_count; term++) {
        const p2pi_level_names levels = site->levels[term->of[0].column];

        if (p2pi_term_has_reference(site, term)) {
            *columns++ = (p2p_column){ .name = site->study->columns[term->of[0].column].name,
                                       .level_count = levels.count,
                                       .levels = levels.names,
                                       .spread = 1 };
            next += levels.count;
            place += levels.count - 1;
        } else
            for (size_t k = 0; k < p2pi_term_width(site, term); k++)
                *columns++ = (p2p_column){ .name = next++->name, .mean = mean_of(p, place++), .spread = 1 };
    }
    p->schema.column_count = (size_t)(columns - p->schema.columns);
    for (size_t k = 0, term = 1; k < features; k++)
        weights[k] = first[k].is_reference ? 0 : x[term++];
    return p2pi_predictor_layer(&p->predictor, 1, features, weights, p->table->has_intercept ? x : NULL);
}

/* The event is the second class. */
static void
describe_classes(model_parts *p, p2pi_level_names codes, const char *event)
{
    double no, yes;

    p->classes[0] = codes.names[strcmp(codes.names[0], event) == 0];
    p->classes[1] = event;
    p->predictor.classes = 2;
    p->predictor.logits = true;
    p->predictor.label_step = 1;
    const bool are_numbers = p2pi_cell_number(p->classes[0], &no) == P2PI_PLAIN_NUMBER &&
                             p2pi_cell_number(event, &yes) == P2PI_PLAIN_NUMBER;
    if (are_numbers && fabs(no) < 1e9 && fabs(yes - no) == 1 && no == floor(no)) {
        p->predictor.first_label = no;
        p->predictor.label_step = yes - no;
    } else
        p->schema.label = (p2p_column){ .name = p->label, .level_count = 2, .levels = p->classes, .spread = 1 };
}

static void
describe_label(model_parts *p)
{
    const p2pi_variable outcome = p->model->outcome;
    const p2pi_study_column *c = &p->study->plan->columns[outcome.column];
    const p2pi_level_names codes = p->study->site->levels[outcome.column];

    p2pi_text_append(p->label, sizeof p->label, outcome.transform == P2PI_LOGARITHM ? "log(%s)" : "%s", c->name);
    p->schema.label.name = p->label;
    if (p->model->family == P2PI_POISSON)
        p->predictor.response = P2PI_RESPONSE_COUNT;
    else if (p->model->family == P2PI_COX)
        p->predictor.response = P2PI_RESPONSE_RISK;
    else if (p->model->family == P2PI_LOGISTIC && codes.count == 2)
        describe_classes(p, codes, c->event);
    else if (p->model->family == P2PI_LOGISTIC) {
        p->predictor.response = P2PI_RESPONSE_PROBABILITY;
        p->schema.label.name = NULL;
    }
}

/* A prediction needs the words for missing values, and the offset. */
static p2p_status
describe_data(model_parts *p)
{
    const p2pi_variable offset = p->model->offset;
    p2pi_origin origin;
    p2pi_span option;

    P2P_TRY(p2pi_origin_find(&origin, p->study->setup.data));
    p2pi_text_append(p->data, sizeof p->data, "csv:missing=error");
    while (origin.options.len > 0 && p2pi_span_next(&origin.options, ',', &option))
        if (strncmp(option.at, "na=", 3) == 0)
            p2pi_text_append(p->data, sizeof p->data, ",%.*s", (int)option.len, option.at);
    if (offset.column != P2PI_NO_INDEX)
        p2pi_text_append(p->data, sizeof p->data, ",%s=(%s)",
                         offset.transform == P2PI_LOGARITHM ? "exposure" : "offset",
                         p->study->plan->columns[offset.column].name);
    p2pi_text_append(p->data, sizeof p->data, ":*");
    return P2P_OK;
}

/* ---- factors */

static const char *
source_of(const p2pi_study_column *c)
{
    return c->kind == P2PI_DECLARED_SITE ? c->name : c->source;
}

static json_t *
interval_json(const p2pi_study_column *c, size_t level)
{
    return json_pack("[o, o]", json_number(level > 0 ? c->points[level - 1] : NAN),
                     json_number(level < c->point_count ? c->points[level] : NAN));
}

static json_t *
dropped_json(const p2pi_study_column *c, p2pi_level_names kept)
{
    json_t *list = json_array();

    for (size_t k = 0; k < c->level_count; k++)
        if (p2pi_level_index(kept.names, kept.count, c->levels[k]) == P2PI_NO_INDEX)
            json_array_append_new(list, interval_json(c, k));
    return list;
}

/* k counts the kept levels with the reference, or the pieces of a spline from 1. */
static json_t *
factor_json(const model_parts *p, p2pi_variable v, size_t k)
{
    const p2pi_study_column *c = &p->study->plan->columns[v.column];
    const p2pi_level_names kept = p->site.levels[v.column];
    json_t *knots;

    if (c->kind == P2PI_DECLARED_CUTS)
        return json_pack("{s:s, s:o, s:o}", "column", c->source, "interval", interval_json(c, kept.numbers[k]),
                         "dropped", dropped_json(c, kept));
    if (c->kind != P2PI_DECLARED_NUMBER)
        return json_pack("{s:s, s:o}", "column", source_of(c), "level", json_text(kept.names[k]));
    if (v.transform != P2PI_SPLINE)
        return json_pack("{s:s, s:b}", "column", c->source, "log", v.transform == P2PI_LOGARITHM);
    knots = json_array();
    for (size_t i = 0; i < c->point_count; i++)
        json_array_append_new(knots, json_real(c->points[i]));
    return json_pack("{s:s, s:o, s:I}", "column", c->source, "knots", knots, "piece", (json_int_t)k);
}

static void
add_factors(const model_parts *p, const p2pi_formula_term *term, json_t *lists)
{
    if (p2pi_term_has_reference(&p->site, term))
        json_array_append_new(lists, json_pack("[o]", factor_json(p, term->of[0], 0)));
    for (size_t k = 0; k < p2pi_term_width(&p->site, term); k++) {
        json_t *list = json_array();

        for (size_t i = 0, rest = k; i < term->count; i++) {
            const size_t width = p2pi_variable_width(&p->site, term->of[i]);

            json_array_append_new(list, factor_json(p, term->of[i], 1 + rest % width));
            rest /= width;
        }
        json_array_append_new(lists, list);
    }
}

/* Several columns of the study may have one source. */
static void
add_raw_column(const model_parts *p, size_t column, json_t *list)
{
    const p2pi_study_column *c = &p->study->plan->columns[column];
    const p2pi_level_names kept = p->site.levels[column];
    const bool has_levels = p2pi_has_codes(c) || c->kind == P2PI_DECLARED_SITE;

    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *name = json_string_value(json_object_get(json_array_get(list, i), "name"));

        if (name != NULL && strcmp(name, source_of(c)) == 0)
            return;
    }
    json_array_append_new(list, p2pi_column_encode(&(p2p_column){ .name = source_of(c),
                                                                  .level_count = has_levels ? kept.count : 0,
                                                                  .levels = kept.names,
                                                                  .mean = NAN,
                                                                  .spread = 1 }));
}

/* Returns false without memory. */
static bool
describe_factors(const model_parts *p, json_t *document)
{
    const p2pi_formula_term *first = p->model->terms, *end = first + p->model->term_count;
    json_t *columns = json_object_get(document, "columns"), *lists;
    bool is_derived = false;

    for (const p2pi_formula_term *term = first; term < end; term++)
        is_derived |= term->count > 1 || term->of[0].transform != P2PI_AS_IT_IS ||
                      p->study->plan->columns[term->of[0].column].kind == P2PI_DECLARED_CUTS;
    if (!is_derived)
        return true;
    json_array_clear(columns);
    lists = json_array();
    for (const p2pi_formula_term *term = first; term < end; term++) {
        add_raw_column(p, term->of[0].column, columns);
        add_factors(p, term, lists);
    }
    return json_object_set_new(document, "factors", lists) == 0 &&
           json_object_set_new(document, "missing", json_string("error")) == 0;
}

/* ---- the document */

static json_t *
encode(const model_parts *p)
{
    const p2p_training training = { .size = sizeof training,
                                    .problem = p->model->formula,
                                    .data = p->data,
                                    .nodes = p->study->setup.sites,
                                    .value = NAN,
                                    .tolerance = NAN,
                                    .reached = P2P_TOLERANCE_REACHED,
                                    .end = P2P_END_TOLERANCE };
    json_t *document = p2pi_model_encode(&p->predictor, &p->schema, NULL, &training);

    if (json_object_set_new(document, "statistics", p2pi_term_table_json(p->table)) == 0 &&
        describe_factors(p, document))
        return document;
    json_decref(document);
    return NULL;
}

p2p_status
p2pi_study_model_json(const p2p_study *study, size_t model, json_t **out)
{
    model_parts p = { .study = study,
                      .model = &study->plan->models[model],
                      .table = &study->tables[model],
                      .site = p2pi_site_of_model(study->site, model),
                      .predictor = { .kind = P2P_MODEL_LINEAR },
                      .schema = { .size = sizeof p.schema,
                                  .missing = has_means(study) ? P2P_MISSING_DROP : P2P_MISSING_ERROR,
                                  .site_count = study->setup.sites,
                                  .site_rows = study->site_rows,
                                  .site_names = study->setup.names } };
    p2p_status st = p2pi_arena_new(&p.arena);

    *out = NULL;
    describe_label(&p);
    if (st == P2P_OK)
        st = list_columns(&p);
    if (st == P2P_OK)
        st = describe_data(&p);
    if (st == P2P_OK && (*out = encode(&p)) == NULL)
        st = p2p_fail(P2P_ENOMEM, "no memory for the model %s", p.model->name);
    p2pi_predictor_clear(&p.predictor);
    p2pi_arena_destroy(&p.arena);
    return st;
}
