/* Parses the YAML definition of a study, leaving the model formulas to formula.c. */
#include "core/base/decimal.h"
#include "core/base/fail.h"
#include "core/base/text.h"
#include "tables/data/table/cells.h"
#include "tables/study/formula.h"

#include <math.h>
#include <p2popt/unstable/suggestion.h>
#include <string.h>
#include <yaml.h>

enum { ENTRIES_MAX = 256 /* of a list or a mapping */, KEYS_MAX = 6, MODEL_NAME_MAX = 64 };

typedef struct {
    yaml_document_t document;
    p2pi_study *study;
    size_t line; /* of the node that was read last, for errors */
} study_reader;

/* ---- nodes. A key that is absent has the node NULL */

static yaml_node_t *
node_at(study_reader *r, int index)
{
    return yaml_document_get_node(&r->document, index);
}

static bool
is_a(study_reader *r, const yaml_node_t *node, yaml_node_type_t type)
{
    if (node != NULL)
        r->line = node->start_mark.line + 1;
    return node != NULL && node->type == type;
}

/* Returns 0 for another type, or for too many entries. */
static size_t
count_of(study_reader *r, const yaml_node_t *node, yaml_node_type_t type)
{
    ptrdiff_t count;

    if (!is_a(r, node, type))
        return 0;
    count = type == YAML_MAPPING_NODE ? node->data.mapping.pairs.top - node->data.mapping.pairs.start
                                      : node->data.sequence.items.top - node->data.sequence.items.start;
    return count <= ENTRIES_MAX ? (size_t)count : 0;
}

static const yaml_node_t *
item_of(study_reader *r, const yaml_node_t *list, size_t i)
{
    return node_at(r, list->data.sequence.items.start[i]);
}

/* Returns "" for another type, or for a text that a terminal would not show. */
static const char *
text_of(study_reader *r, const yaml_node_t *node)
{
    const char *text = is_a(r, node, YAML_SCALAR_NODE) ? (const char *)node->data.scalar.value : "";

    return p2pi_text_is_plain_utf8(text) ? text : "";
}

static p2p_status
read_text(study_reader *r, const yaml_node_t *node, const char *what, const char **out)
{
    if (*text_of(r, node) == '\0')
        return p2p_fail(P2P_EPARSE, "expected %s", what);
    return (*out = p2pi_arena_text(r->study->arena, text_of(r, node))) != NULL ? P2P_OK : P2P_ENOMEM;
}

static p2p_status
read_pair(study_reader *r, const yaml_node_t *mapping, size_t i, const char **key, const yaml_node_t **value)
{
    const yaml_node_pair_t *pairs = mapping->data.mapping.pairs.start;

    *value = node_at(r, pairs[i].value);
    P2P_TRY(read_text(r, node_at(r, pairs[i].key), "a name", key));
    for (size_t k = 0; k < i; k++)
        if (strcmp((const char *)node_at(r, pairs[k].key)->data.scalar.value, *key) == 0)
            return p2p_fail(P2P_EPARSE, "\"%.64s\" is given twice: expected it once", *key);
    return P2P_OK;
}

/* values[k] gets the node of key k in a list such as "range|knots". */
static p2p_status
read_keys(study_reader *r, const yaml_node_t *mapping, const char *keys, const yaml_node_t *values[KEYS_MAX])
{
    if (!is_a(r, mapping, YAML_MAPPING_NODE))
        return p2p_fail(P2P_EPARSE, "expected a mapping with the keys %s", keys);
    for (size_t i = 0; mapping->data.mapping.pairs.start + i < mapping->data.mapping.pairs.top; i++) {
        p2pi_span rest = p2pi_span_of(keys), allowed;
        const yaml_node_t *value;
        const char *key = "";
        size_t k = 0;
        bool is_known = false;

        P2P_TRY(read_pair(r, mapping, i, &key, &value));
        while (p2pi_span_next(&rest, '|', &allowed) && !(is_known = p2pi_span_is(allowed, key)))
            k++;
        if (!is_known)
            return p2p_fail(P2P_EPARSE, "key \"%.40s\": expected %s%s", key, keys,
                            p2p_suggest(&(p2p_suggestion){ 0 }, key, strlen(key), keys));
        values[k] = value;
    }
    return P2P_OK;
}

static p2p_status
read_choice(study_reader *r, const yaml_node_t *node, const char *no, const char *yes, bool *out)
{
    if (node == NULL || (*out = strcmp(text_of(r, node), yes) == 0) || strcmp(text_of(r, node), no) == 0)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "\"%.40s\": expected %s or %s", text_of(r, node), no, yes);
}

/* Returns NaN for a text that is not a number. */
static double
number_of(study_reader *r, const yaml_node_t *node)
{
    const char *text = text_of(r, node);
    double value;

    if (strcmp(text + (*text == '-'), ".inf") == 0)
        return *text == '-' ? -INFINITY : INFINITY;
    return p2pi_cell_number(text, &value) == P2PI_PLAIN_NUMBER ? value : NAN;
}

static p2p_status
read_interval(study_reader *r, const yaml_node_t *node, double *low, double *high)
{
    if (count_of(r, node, YAML_SEQUENCE_NODE) == 2 &&
        (*low = number_of(r, item_of(r, node, 0))) <= (*high = number_of(r, item_of(r, node, 1))))
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "expected a minimum and a maximum, such as [18, 110] or [0, .inf]");
}

/* ---- columns */

static p2p_status
read_points(study_reader *r, const yaml_node_t *node, size_t least, p2pi_study_column *c)
{
    size_t valid = 0;

    c->point_count = count_of(r, node, YAML_SEQUENCE_NODE);
    if ((c->points = p2pi_arena_array(r->study->arena, c->point_count, sizeof *c->points)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < c->point_count; k++) {
        c->points[k] = number_of(r, item_of(r, node, k));
        valid += isfinite(c->points[k]) && (k == 0 || c->points[k] > c->points[k - 1]);
    }
    if (valid == c->point_count && valid >= least)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "expected a list of %zu to %d ascending numbers", least, ENTRIES_MAX);
}

static p2p_status
name_intervals(p2pi_arena *arena, p2pi_study_column *c)
{
    c->kind = P2PI_DECLARED_CUTS;
    c->level_count = c->point_count + 1;
    if ((c->levels = p2pi_arena_array(arena, c->level_count, sizeof *c->levels)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < c->level_count; k++) {
        char name[64];

        if (k == 0)
            p2pi_print(name, sizeof name, "up to %.15g", c->points[0]);
        else if (k == c->point_count)
            p2pi_print(name, sizeof name, "over %.15g", c->points[k - 1]);
        else
            p2pi_print(name, sizeof name, "%.15g to %.15g", c->points[k - 1], c->points[k]);
        c->levels[k] = p2pi_arena_text(arena, name);
    }
    return p2pi_arena_status(arena);
}

static p2p_status
read_codes(study_reader *r, const yaml_node_t *node, p2pi_study_column *c)
{
    const size_t count = count_of(r, node, YAML_SEQUENCE_NODE);

    c->kind = strcmp(text_of(r, node), "any") == 0 ? P2PI_DECLARED_POOLED : P2PI_DECLARED_CODES;
    if (c->kind == P2PI_DECLARED_CODES && count < 2)
        return p2p_fail(P2P_EPARSE, "expected a list of 2 to %d codes, or any", ENTRIES_MAX);
    if ((c->levels = p2pi_arena_array(r->study->arena, count, sizeof *c->levels)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < count; c->level_count = ++k) {
        P2P_TRY(read_text(r, item_of(r, node, k), "a code", &c->levels[k]));
        if (p2pi_level_index(c->levels, k, c->levels[k]) != P2PI_NO_INDEX)
            return p2p_fail(P2P_EPARSE, "the code \"%.40s\" is given twice: expected it once", c->levels[k]);
    }
    return P2P_OK;
}

static p2p_status
read_level(study_reader *r, const yaml_node_t *node, const p2pi_study_column *c, size_t *level)
{
    if ((*level = p2pi_level_index(c->levels, c->level_count, text_of(r, node))) != P2PI_NO_INDEX)
        return P2P_OK;
    if (c->level_count == 0)
        return p2p_fail(P2P_EPARSE, "%s has no list of codes: expected one for a condition", c->name);
    return p2p_fail(P2P_EPARSE, "\"%.40s\": expected a level of %s, such as \"%.40s\"", text_of(r, node), c->name,
                    c->levels[0]);
}

static p2p_status
read_column(study_reader *r, const yaml_node_t *node, p2pi_study_column *c)
{
    enum { RANGE, KNOTS, CUTS, OF, CODES, EVENT };
    const yaml_node_t *v[KEYS_MAX] = { NULL };

    P2P_TRY(read_keys(r, node, "range|knots|cuts|of|codes|event", v));
    *c = (p2pi_study_column){ .name = c->name, .source = c->name, .low = -INFINITY, .high = INFINITY };
    const bool mixes_kinds = v[CODES] && (v[RANGE] || v[KNOTS] || v[CUTS]);
    const bool lacks_key = (v[OF] && !v[CUTS]) || (v[EVENT] && !v[CODES]);
    if (mixes_kinds || (v[KNOTS] && v[CUTS]) || lacks_key)
        return p2p_fail(
            P2P_EPARSE,
            "these keys cannot be combined: expected {range, knots}, {range, cuts, of} or {codes, event}");
    if (v[RANGE])
        P2P_TRY(read_interval(r, v[RANGE], &c->low, &c->high));
    if (v[KNOTS])
        P2P_TRY(read_points(r, v[KNOTS], 3, c));
    if (v[CUTS])
        P2P_TRY(read_points(r, v[CUTS], 1, c));
    if (v[OF])
        P2P_TRY(read_text(r, v[OF], "a column of the data set", &c->source));
    if (v[CODES])
        P2P_TRY(read_codes(r, v[CODES], c));
    if (v[EVENT])
        P2P_TRY(read_text(r, v[EVENT], "a code", &c->event));
    if (v[EVENT] && c->kind == P2PI_DECLARED_CODES)
        return read_level(r, v[EVENT], c, &(size_t){ 0 });
    return v[CUTS] ? name_intervals(r->study->arena, c) : P2P_OK;
}

/* The data reader assigns a single type to each column. */
static p2p_status
check_source(const p2pi_study *s, const p2pi_study_column *c)
{
    for (const p2pi_study_column *other = s->columns; other < c; other++)
        if (strcmp(other->source, c->source) == 0 && p2pi_has_codes(other) != p2pi_has_codes(c))
            return p2p_fail(P2P_EPARSE, "%s has codes and cuts: expected only one of them", c->source);
    return P2P_OK;
}

static p2p_status
read_columns(study_reader *r, const yaml_node_t *node)
{
    p2pi_study *s = r->study;

    if ((s->column_count = count_of(r, node, YAML_MAPPING_NODE)) == 0)
        return p2p_fail(P2P_EPARSE, "columns: expected 1 to %d, such as age: {range: [18, 110]}", ENTRIES_MAX);
    if ((s->columns = p2pi_arena_array(s->arena, s->column_count + 1, sizeof *s->columns)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < s->column_count; i++) {
        p2pi_study_column *c = &s->columns[i];
        const yaml_node_t *value;
        p2p_status st;

        P2P_TRY(read_pair(r, node, i, &c->name, &value));
        st = read_column(r, value, c);
        if (st == P2P_OK)
            st = check_source(s, c);
        if (st != P2P_OK)
            return p2pi_fail_context(st, "column %.64s", c->name);
    }
    return P2P_OK;
}

/* ---- conditions */

static p2p_status
read_condition(study_reader *r, const yaml_node_t *node, p2pi_condition *out)
{
    const p2pi_study_column *c = &r->study->columns[out->column];
    const size_t count = count_of(r, node, YAML_SEQUENCE_NODE);

    if (c->kind == P2PI_DECLARED_NUMBER)
        return read_interval(r, node, &out->low, &out->high);
    if ((out->has_level = p2pi_arena_take(r->study->arena, c->level_count)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0, level; i == 0 || i < count; i++) {
        if (read_level(r, count > 0 ? item_of(r, node, i) : node, c, &level) != P2P_OK)
            return P2P_EPARSE;
        out->has_level[level] = 1;
    }
    return P2P_OK;
}

/* The list is in the order of the columns, so equal conditions have equal texts. */
static p2p_status
read_conditions(study_reader *r, const yaml_node_t *node, p2pi_condition **list)
{
    const size_t count = count_of(r, node, YAML_MAPPING_NODE);

    if (node != NULL && count == 0)
        return p2p_fail(P2P_EPARSE, "expected conditions such as {age: [18, 80], grade: 3}");
    for (size_t i = 0; i < count; i++) {
        p2pi_condition *c = p2pi_arena_take(r->study->arena, sizeof *c), **place = list;
        const yaml_node_t *value;
        const char *name = "";

        if (c == NULL)
            return P2P_ENOMEM;
        P2P_TRY(read_pair(r, node, i, &name, &value));
        P2P_TRY(p2pi_study_find(r->study, p2pi_span_of(name), &c->column));
        P2P_TRY(read_condition(r, value, c));
        while (*place != NULL && (*place)->column < c->column)
            place = &(*place)->next;
        c->next = *place;
        *place = c;
    }
    return P2P_OK;
}

static p2p_status
name_subgroup(const p2pi_study *s, p2pi_study_model *m)
{
    char text[1024] = "";

    for (const p2pi_condition *w = m->where; w != NULL; w = w->next) {
        const p2pi_study_column *c = &s->columns[w->column];

        p2pi_text_append(text, sizeof text, "%s%s", w != m->where ? " and " : "", c->name);
        if (w->has_level == NULL)
            p2pi_text_append(text, sizeof text, " from %.15g to %.15g", w->low, w->high);
        for (size_t k = 0, named = 0; k < c->level_count; k++)
            if (w->has_level != NULL && w->has_level[k])
                p2pi_text_append(text, sizeof text, "%s%s", named++ > 0 ? "/" : "=", c->levels[k]);
    }
    if (strlen(text) + 1 == sizeof text)
        return p2p_fail(P2P_EPARSE, "where is too long: expected fewer than %zu bytes", sizeof text);
    return (m->subgroup = p2pi_arena_text(s->arena, text)) != NULL ? P2P_OK : P2P_ENOMEM;
}

/* ---- models */

/* The name becomes that of a folder. */
static bool
is_model_name(const char *name)
{
    return strlen(name) <= MODEL_NAME_MAX &&
           name[strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-")] == '\0';
}

static p2p_status
read_model(study_reader *r, const yaml_node_t *node, p2pi_study_model *m)
{
    enum { FORMULA, WHERE, ERRORS };
    const yaml_node_t *v[KEYS_MAX] = { NULL };

    if (!is_model_name(m->name))
        return p2p_fail(P2P_EPARSE, "expected a name of up to %d letters, digits, _ and -", MODEL_NAME_MAX);
    if (!is_a(r, node, YAML_MAPPING_NODE))
        v[FORMULA] = node;
    else
        P2P_TRY(read_keys(r, node, "formula|where|errors", v));
    P2P_TRY(read_text(r, v[FORMULA], "a formula, such as logistic(ill) ~ age + sex", &m->formula));
    P2P_TRY(p2pi_formula_parse(r->study, m));
    P2P_TRY(read_conditions(r, v[WHERE], &m->where));
    m->is_robust = m->family == P2PI_POISSON;
    m->takes_larger_error = m->is_robust && v[ERRORS] == NULL;
    P2P_TRY(read_choice(r, v[ERRORS], "model", "robust", &m->is_robust));
    if (m->is_robust && m->family == P2PI_COX)
        return p2p_fail(P2P_EPARSE, "a Cox model has no robust errors: expected errors: model");
    return name_subgroup(r->study, m);
}

static p2p_status
read_models(study_reader *r, const yaml_node_t *node)
{
    p2pi_study *s = r->study;

    if ((s->model_count = count_of(r, node, YAML_MAPPING_NODE)) == 0)
        return p2p_fail(P2P_EPARSE, "models: expected 1 to %d, such as crude: logistic(ill) ~ age", ENTRIES_MAX);
    if ((s->models = p2pi_arena_array(s->arena, s->model_count, sizeof *s->models)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < s->model_count; i++) {
        const yaml_node_t *value;
        p2p_status st;

        P2P_TRY(read_pair(r, node, i, &s->models[i].name, &value));
        st = read_model(r, value, &s->models[i]);
        if (st != P2P_OK)
            return p2pi_fail_context(st, "model %.64s", s->models[i].name);
    }
    return P2P_OK;
}

/* ---- the file */

static p2p_status
read_table1(study_reader *r, const yaml_node_t *node)
{
    p2pi_study *s = r->study;
    const char *name = text_of(r, node);

    s->groups = P2PI_NO_INDEX;
    if (!(s->has_table1 = node != NULL) || strcmp(name, "all") == 0)
        return P2P_OK;
    if (p2pi_study_find(s, p2pi_span_of(name), &s->groups) == P2P_OK &&
        s->columns[s->groups].kind != P2PI_DECLARED_NUMBER)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "table1: \"%.64s\": expected all, site, or a column with codes or cuts", name);
}

static p2p_status
read_study(study_reader *r)
{
    enum { COLUMNS, COHORT, TABLE1, MODELS, SUMS };
    const yaml_node_t *v[KEYS_MAX] = { NULL };

    P2P_TRY(read_keys(r, yaml_document_get_root_node(&r->document), "columns|cohort|table1|models|sums", v));
    P2P_TRY(read_columns(r, v[COLUMNS]));
    P2P_TRY(read_conditions(r, v[COHORT], &r->study->cohort));
    P2P_TRY(read_table1(r, v[TABLE1]));
    P2P_TRY(read_models(r, v[MODELS]));
    return read_choice(r, v[SUMS], "noisy", "exact", &r->study->is_exact);
}

static p2p_status
load(study_reader *r, yaml_parser_t *parser)
{
    if (yaml_parser_load(parser, &r->document))
        return P2P_OK;
    r->line = parser->problem_mark.line + 1;
    return p2p_fail(P2P_EPARSE, "%s", parser->problem != NULL ? parser->problem : "expected YAML");
}

/* An operator would take a second document for a part of the study. */
static p2p_status
read_stream(study_reader *r, yaml_parser_t *parser)
{
    p2p_status st;

    P2P_TRY(load(r, parser));
    st = read_study(r);
    yaml_document_delete(&r->document);
    P2P_TRY(st);
    P2P_TRY(load(r, parser));
    if (yaml_document_get_root_node(&r->document) != NULL) {
        r->line = r->document.start_mark.line + 1;
        st = p2p_fail(P2P_EPARSE, "a second document begins: expected one");
    }
    yaml_document_delete(&r->document);
    return st;
}

p2p_status
p2pi_study_parse(p2pi_study **out, const char *origin, const char *text)
{
    study_reader r = { .line = 1 };
    yaml_parser_t parser;
    p2pi_arena *arena;
    p2p_status st;

    *out = NULL;
    if (strlen(text) > P2PI_STUDY_BYTES)
        return p2p_fail(P2P_EPARSE, "%s: %zu bytes: expected at most %d", origin, strlen(text), P2PI_STUDY_BYTES);
    P2P_TRY(p2pi_arena_new(&arena));
    if ((r.study = p2pi_arena_take(arena, sizeof *r.study)) == NULL || !yaml_parser_initialize(&parser)) {
        p2pi_arena_destroy(&arena);
        return p2pi_fail_memory(origin, sizeof parser);
    }
    r.study->arena = arena;
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, strlen(text));
    st = read_stream(&r, &parser);
    yaml_parser_delete(&parser);
    if (st != P2P_OK)
        p2pi_study_destroy(&r.study);
    *out = r.study;
    if (st == P2P_OK)
        return P2P_OK;
    return p2pi_fail_context(st, "%s:%zu", origin, r.line);
}
