/* Problems as objects: made from a spec or from a user's table. */
#include "problem/problems.h"

#include "base/fail.h"
#include "base/option_value.h"
#include "base/sized.h"
#include "base/spec.h"
#include "base/spec_reader.h"
#include "data/table/auxiliary_columns.h"

#include <p2popt/unstable/node_details.h>
#include <stdlib.h>
#include <sys/param.h>

#define P2P_PROBLEM(name) extern const p2pi_problem_vt p2pi_problem_##name;
#include "problem/problems.def"
#undef P2P_PROBLEM

static const p2pi_problem_vt *const members[] = {
#define P2P_PROBLEM(name) &p2pi_problem_##name,
#include "problem/problems.def"
#undef P2P_PROBLEM
};

enum { MEMBERS = sizeof members / sizeof members[0] };

const p2p_entry *
p2pi_problem_entry(size_t i)
{
    return i < MEMBERS ? &members[i]->entry : NULL;
}

const p2pi_problem_vt *
p2pi_problem_named(const char *spec)
{
    p2pi_span name, options;
    size_t index;

    p2pi_spec_split(p2pi_span_of(spec), &name, &options);
    return p2pi_spec_find("problem", name, p2pi_problem_entry, &index) == P2P_OK ? members[index] : NULL;
}

p2p_status
p2pi_problem_spec(const char *text, p2p_spec *out)
{
    size_t i;
    const p2p_status st = p2pi_spec_read("problem", p2pi_problem_entry, text, out, &i);

    if (st == P2P_OK)
        out->traits = (members[i]->traits & P2PI_PROBLEM_VALUES ? P2P_SPEC_VALUES : 0) |
                      (strstr(out->s, "intercept=0") != NULL ? P2P_SPEC_NO_INTERCEPT : 0);
    return st;
}

/* ---- making */

/* Name and options, with every option at its default or as given. */
static p2p_status
parse(p2p_problem *self, const char *spec)
{
    p2pi_span name, options;
    size_t index;
    p2p_status st;

    p2pi_spec_split(p2pi_span_of(spec), &name, &options);
    if ((st = p2pi_spec_find("problem", name, p2pi_problem_entry, &index)) != P2P_OK)
        return st;
    self->vt = members[index];
    if ((self->state = p2pi_arena_take(self->arena, self->vt->state_size)) == NULL)
        return P2P_ENOMEM;
    return p2pi_spec_parse("problem", &self->vt->entry, options, self->state);
}

/* Returns NULL if the problem lacks this option. */
static void *
option_named(const p2p_problem *self, const char *key)
{
    const p2p_option *option = p2pi_option_find(self->vt->entry.options, p2pi_span_of(key));

    return option != NULL ? (char *)self->state + option->offset : NULL;
}

/* Returns NULL if the problem has no penalty. Also if it excludes 0, because its `open` then chooses the penalty. */
static double *
usual_penalty(const p2p_problem *self)
{
    const p2p_option *option = p2pi_option_find(self->vt->entry.options, p2pi_span_of("lambda"));

    return option != NULL && option->min[0] != '(' ? option_named(self, "lambda") : NULL;
}

/* A table gets the model of statistical software. Other data keep that of the papers, whose optima are recorded. */
static p2p_status
complete_options(p2p_problem *self)
{
    const int is_table = self->data != NULL && self->data->whole->is_user_table;
    int64_t *weights = option_named(self, "weights"), *intercept = option_named(self, "intercept");
    double *lambda = usual_penalty(self);
    char canonical[P2PI_SPEC_MAX];

    self->may_weigh_samples = weights != NULL && *weights != P2PI_WEIGHTS_NODES;
    if (is_table && weights != NULL && *weights == P2PI_WEIGHTS_AUTO) {
        self->lacks_total = self->data->total == 0;
        *weights = self->lacks_total ? P2PI_WEIGHTS_NODES : P2PI_WEIGHTS_SAMPLES;
    }
    if (is_table && intercept != NULL && *intercept == P2P_AUTO_INT)
        *intercept = 1;
    if (is_table && lambda != NULL && p2p_is_auto(*lambda))
        *lambda = 0;
    p2pi_spec_format(&self->vt->entry, self->state, canonical, sizeof canonical);
    if (intercept != NULL && *intercept == P2P_AUTO_INT)
        *intercept = 0;
    if (lambda != NULL && p2p_is_auto(*lambda))
        *lambda = 1e-3;
    self->spec = p2pi_arena_text(self->arena, canonical);
    return self->spec ? P2P_OK : P2P_ENOMEM;
}

/* What a node of floats and minibatches need, once dim and samples are known. */
static p2p_status
make_scratch(p2p_problem *self)
{
    if (self->samples > 0 &&
        (self->permutation = p2pi_arena_array(self->arena, self->samples, sizeof *self->permutation)) == NULL)
        return P2P_ENOMEM;
    if (self->type == P2P_F64 || self->vt == NULL)
        return P2P_OK;
    self->x = p2pi_arena_array(self->arena, self->dim, sizeof *self->x);
    self->g = p2pi_arena_array(self->arena, self->dim, sizeof *self->g);
    return self->x && self->g ? P2P_OK : P2P_ENOMEM;
}

/* In a matrix of values, the label is a column like the others. */
static p2p_status
refuse_text(const p2p_schema *schema)
{
    for (size_t k = 0; k <= schema->column_count; k++) {
        const p2p_column *column = k > 0 ? &schema->columns[k - 1] : &schema->label;

        if (column->level_count > 0)
            return p2p_fail(
                P2P_EINVAL,
                "a column has text, such as \"%.40s\": expected numbers; csv:skip=COLUMN:FILE leaves it out",
                column->levels[0]);
    }
    return P2P_OK;
}

static p2p_status
open_built_in(p2p_problem *self)
{
    const unsigned traits = self->vt->traits;
    const int64_t *weights = option_named(self, "weights");
    p2p_status st;

    if (self->data != NULL && (traits & P2PI_PROBLEM_VALUES) && (st = refuse_text(&self->data->schema)) != P2P_OK)
        return st;
    if (self->data != NULL && self->data->schema.label.level_count > 0 && !p2pi_problem_has_classes(self->vt))
        return p2p_fail(
            P2P_EINVAL,
            "the labels are text, such as \"%.40s\": expected numbers; csv:label=COLUMN:FILE selects another column",
            self->data->schema.label.levels[0]);
    if (traits & P2PI_PROBLEM_DATA) {
        if (self->data == NULL)
            return p2p_fail(P2P_EINVAL, "needs a data set");
        if (self->data->own && (traits & P2PI_PROBLEM_WHOLE))
            return p2p_fail(P2P_EINVAL, "depends on the rows of all nodes: expected a shard rule other than own");
        self->samples = self->data->rows.rows;
        self->weighs_samples = weights != NULL && *weights == P2PI_WEIGHTS_SAMPLES;
        if (self->weighs_samples)
            self->weight = (double)self->nodes * (double)self->samples / (double)self->data->total;
    } else if (self->data != NULL && !(traits & P2PI_PROBLEM_VALUES))
        return p2p_fail(P2P_EINVAL, "draws its own data: expected no data set");
    if ((st = self->vt->open(self)) == P2P_OK && isinf(self->weight)) /* the total of rows is 0: not known */
        return p2p_fail(
            P2P_EINVAL,
            "weights=samples: the total number of rows is not known: expected weights=nodes, or shard=own:rows=N");
    return st;
}

/* No option of the data may stay without an effect, and no identifier may become a term. */
static p2p_status
check_data_options(const p2p_problem *self)
{
    static const char *const takers[] = { [P2PI_WEIGHTS] = "a linear model, such as logistic",
                                          [P2PI_OFFSETS] = "a linear model, such as poisson",
                                          [P2PI_TRIALS] = "logistic",
                                          [P2PI_TIMES] = "a study with a Cox model" };

    for (size_t kind = 0; self->data != NULL && kind < P2PI_AUXILIARIES; kind++)
        if (self->data->auxiliary[kind] != NULL && !(self->vt->auxiliaries >> kind & 1))
            return p2p_fail(P2P_EINVAL, "takes no data option %s%s: expected %s", p2pi_auxiliary_key(kind),
                            kind == P2PI_OFFSETS ? " or exposure" : "", takers[kind]);
    if (self->data != NULL && self->data->whole->references != NULL && !p2pi_problem_is_plain(self))
        return p2p_fail(
            P2P_EINVAL,
            "keeps all levels, so the data option reference does nothing: expected a regression without a penalty");
    if (self->data != NULL && self->data->whole->read.identifier[0] != '\0' && p2pi_problem_is_plain(self))
        return p2p_fail(P2P_EINVAL,
                        "column %s seems to identify the rows: expected the data option skip=COLUMN to leave it out, "
                        "or use=COLUMN/... to list all terms",
                        self->data->whole->read.identifier);
    return P2P_OK;
}

p2p_status
p2p_problem_new(p2p_problem **out, const char *spec, const p2p_data *data, p2p_dtype type, size_t node, size_t nodes,
                uint64_t seed)
{
    p2p_problem *self;
    p2p_status st;

    *out = NULL;
    if (nodes == 0 || node >= nodes)
        return p2p_fail(P2P_EINVAL, "problem \"%s\": node %zu of %zu: expected a node below the number of nodes",
                        spec, node, nodes);
    if ((self = calloc(1, sizeof *self)) == NULL)
        return p2pi_fail_memory("problem", sizeof *self);
    *self = (p2p_problem){ .type = type, .data = data, .node = node, .nodes = nodes, .seed = seed, .weight = 1 };
    if ((st = p2pi_arena_new(&self->arena)) == P2P_OK && (st = parse(self, spec)) == P2P_OK &&
        (st = complete_options(self)) == P2P_OK &&
        ((st = open_built_in(self)) != P2P_OK || (st = check_data_options(self)) != P2P_OK))
        p2pi_fail_context(st, "problem \"%s\"", self->vt->entry.name);
    if (st != P2P_OK || (st = make_scratch(self)) != P2P_OK)
        p2p_problem_destroy(&self);
    *out = self;
    return st;
}

static p2p_status
check_table(const p2p_problem_vt *table)
{
    size_t offset = 0;

    if (table->grad == NULL || table->layers == NULL || table->layer_count == 0)
        return p2p_fail(P2P_EINVAL, "problem table: grad and at least one layer are required");
    if (table->set != NULL && table->prox != NULL)
        return p2p_fail(P2P_EINVAL, "problem table: set and prox: expected at most one of them");
    if ((table->lower != NULL || table->upper != NULL) && table->prox != NULL)
        return p2p_fail(P2P_EINVAL, "problem table: bounds and prox: expected at most one of them");
    for (size_t i = 0; i < table->layer_count; i++) {
        const p2p_layer *layer = &table->layers[i];
        size_t entries;

        if (layer->name == NULL || layer->rows == 0 || layer->cols == 0 || layer->offset != offset ||
            __builtin_mul_overflow(layer->rows, layer->cols, &entries) ||
            __builtin_add_overflow(offset, entries, &offset))
            return p2p_fail(P2P_EINVAL, "problem table: layer %zu: expected a name, rows and cols, and offset %zu", i,
                            offset);
    }
    if (offset > PTRDIFF_MAX / sizeof(double))
        return p2p_fail(P2P_EINVAL, "problem table: %zu entries: expected at most %zu", offset,
                        PTRDIFF_MAX / sizeof(double));
    return P2P_OK;
}

static p2p_status
open_set(p2p_problem *self, const p2p_problem_vt *table)
{
    p2p_status st = p2pi_problem_set(self, table->set != NULL ? table->set : "none");

    if (st != P2P_OK || (table->lower == NULL && table->upper == NULL))
        return st;
    st = p2pi_domain_set_bounds(&self->domain, self->arena, table->lower, table->upper);
    self->flags |= self->domain.active ? P2P_PROBLEM_PROX : 0;
    return st;
}

/* The layers and the set are copied: the table's pointers to them are not used again. */
static p2p_status
open_table(p2p_problem *self, const p2p_problem_vt *table)
{
    self->flags = table->flags | (table->prox != NULL ? P2P_PROBLEM_PROX : 0);
    self->samples = table->samples;
    self->smoothness = table->smoothness;
    self->convexity = table->convexity;
    for (const p2p_layer *l = table->layers; l < table->layers + table->layer_count; l++) {
        const char *name = p2pi_arena_text(self->arena, l->name);

        if (name == NULL || p2pi_problem_layer(self, name, l->rows, l->cols, l->flags) != P2P_OK)
            return P2P_ENOMEM; /* check_table has excluded an overflow */
    }
    return open_set(self, table);
}

p2p_status
p2p_problem_callback(p2p_problem **out, const p2p_problem_vt *given, void *user, p2p_dtype type)
{
    p2p_problem_vt table;
    p2p_problem *self;
    p2p_status st;

    *out = NULL;
    st = p2pi_sized_read("problem table", given, P2PI_SIZE_WITH(p2p_problem_vt, grad), &table, sizeof table);
    if (st != P2P_OK || (st = check_table(&table)) != P2P_OK)
        return st;
    if ((self = calloc(1, sizeof *self)) == NULL)
        return p2pi_fail_memory("problem", sizeof *self);
    *self = (p2p_problem){ .user = table, .user_data = user, .type = type, .weight = 1, .spec = "callback" };
    if ((st = p2pi_arena_new(&self->arena)) != P2P_OK || (st = open_table(self, &table)) != P2P_OK ||
        (st = make_scratch(self)) != P2P_OK)
        p2p_problem_destroy(&self);
    *out = self;
    return st;
}

p2p_problem *
p2p_problem_share(p2p_problem *self)
{
    self->other_owners++;
    return self;
}

void
p2p_problem_destroy(p2p_problem **self)
{
    if (*self != NULL && (*self)->other_owners-- == 0) {
        p2pi_arena_destroy(&(*self)->arena);
        free(*self);
    }
    *self = NULL;
}

static p2p_status
no_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)x, (void)idx, (void)count, (void)g;
    return p2p_fail(P2P_ENOTSUP, "a part of the layers has no gradient of its own: use the point functions");
}

/* A layer that is cut becomes one column. */
p2p_status
p2pi_problem_of_range(p2p_problem **out, const p2p_problem *whole, size_t from, size_t dim)
{
    p2p_layer *layers = malloc(whole->layer_count * sizeof *layers);
    p2p_problem_vt table = { sizeof table, layers, 0, whole->samples, whole->flags, .grad = no_gradient };
    p2p_status st;

    if (layers == NULL)
        return p2pi_fail_memory("problem", whole->layer_count * sizeof *layers);
    for (const p2p_layer *l = whole->layers; l < whole->layers + whole->layer_count; l++) {
        const size_t first = MAX(l->offset, from), end = MIN(l->offset + l->rows * l->cols, from + dim);
        const size_t cols = end - first == l->rows * l->cols ? l->cols : 1;

        if (first < end)
            layers[table.layer_count++] = (p2p_layer){ l->name, (end - first) / cols, cols, first - from, l->flags };
    }
    st = p2p_problem_callback(out, &table, NULL, whole->type);
    free(layers);
    return st;
}

/* ---- what it is */

int
p2pi_problem_is_built_in(const p2p_problem *self)
{
    return self->vt != NULL;
}

size_t
p2p_problem_dim(const p2p_problem *self)
{
    return self->dim;
}

p2p_dtype
p2p_problem_type(const p2p_problem *self)
{
    return self->type;
}

size_t
p2p_problem_samples(const p2p_problem *self)
{
    return self->samples;
}

unsigned
p2p_problem_flags(const p2p_problem *self)
{
    return self->flags;
}

const char *
p2p_problem_spec(const p2p_problem *self)
{
    return self->spec;
}

const char *
p2p_problem_notice(const p2p_problem *self)
{
    return self->notice != NULL ? self->notice : "";
}

const char *
p2p_problem_entry_name(const p2p_problem *self, size_t k)
{
    return self->entry_names != NULL && k < self->dim ? self->entry_names[k] : NULL;
}

int
p2p_problem_is_matrix(const p2p_problem *self)
{
    return self->data != NULL && (self->vt->traits & P2PI_PROBLEM_VALUES) && (self->flags & P2P_PROBLEM_GAME);
}

void
p2p_problem_layers(const p2p_problem *self, size_t *count, const p2p_layer **layers)
{
    *count = self->layer_count;
    *layers = self->layers;
}
