/* Creates a built-in problem from its spec and data. */
#include "tables/problems/built_in.h"

#include "core/base/fail.h"
#include "core/base/option_value.h"
#include "core/base/spec.h"
#include "core/base/spec_reader.h"
#include "tables/data/differences.h"
#include "tables/data/table/auxiliary_columns.h"

#include <stdlib.h>
#include <string.h>

/* The value of lambda=auto, except for a user's tabular data. */
static const double DEFAULT_PENALTY = 1e-3;

#define P2P_PROBLEM(name) extern const p2pi_problem_vt p2pi_problem_##name;
#include "tables/problems/problems.def"
#undef P2P_PROBLEM

static const p2pi_problem_vt *const members[] = {
#define P2P_PROBLEM(name) &p2pi_problem_##name,
#include "tables/problems/problems.def"
#undef P2P_PROBLEM
};

enum { MEMBERS = sizeof members / sizeof members[0] };

const p2p_component_info *
p2pi_problem_entry(size_t i)
{
    return i < MEMBERS ? &members[i]->entry : NULL;
}

p2p_status
p2pi_problem_option(const p2p_spec *spec, const char *key, int64_t *value)
{
    const p2p_option *option = p2pi_option_find(spec->row->options, p2pi_span_of(key));
    p2pi_span name, options;
    char *param;
    p2p_status st;

    if (option == NULL)
        return P2P_OK;
    if ((param = malloc(spec->row->param_size)) == NULL)
        return p2pi_fail_memory("spec", spec->row->param_size);
    p2pi_spec_split(p2pi_span_of(spec->s), &name, &options);
    st = p2pi_spec_parse("problem", spec->row, options, param);
    if (st == P2P_OK)
        memcpy(value, param + option->offset, sizeof *value);
    free(param);
    return st;
}

/* An internal trait of a spec: the labels are classes. */
enum { SPEC_CLASSES = 1 << 30 };
/* The first choice of the option `loss`, whose other choices turn a classifier into a regression. */
enum { CLASS_LOSS = 0 };

p2p_status
p2pi_problem_spec(const char *text, p2p_spec *out)
{
    int64_t intercept = P2P_AUTO_INT, loss = CLASS_LOSS;
    size_t i;

    P2P_TRY(p2pi_spec_read("problem", p2pi_problem_entry, text, out, &i));
    P2P_TRY(p2pi_problem_option(out, "intercept", &intercept));
    P2P_TRY(p2pi_problem_option(out, "loss", &loss));
    out->traits = members[i]->traits & P2PI_PROBLEM_VALUES ? P2P_SPEC_VALUES : 0;
    out->traits |= members[i]->traits & P2PI_PROBLEM_INDICES ? P2P_SPEC_INDICES : 0;
    out->traits |= members[i]->flags & P2P_PROBLEM_CONSENSUS ? P2P_SPEC_AVERAGES : 0;
    out->traits |= intercept == 0 ? P2P_SPEC_NO_INTERCEPT : 0;
    out->traits |= members[i]->accuracy != NULL && loss == CLASS_LOSS ? SPEC_CLASSES : 0;
    return P2P_OK;
}

bool
p2pi_problem_has_classes(const char *spec)
{
    p2p_spec parsed;

    return p2pi_problem_spec(spec, &parsed) == P2P_OK && (parsed.traits & SPEC_CLASSES);
}

/* ---- making */

/* Name and options, with every option at its default or as given. */
static p2p_status
parse(p2p_problem *self, const char *spec)
{
    p2pi_span name, options;
    size_t index;

    p2pi_spec_split(p2pi_span_of(spec), &name, &options);
    P2P_TRY(p2pi_spec_find("problem", name, p2pi_problem_entry, &index));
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

/* Returns the option lambda, or NULL if there is none. It also returns NULL if the option's range excludes 0, written
 * "(0", because such a problem chooses its own default in `open`. */
static double *
usual_penalty(const p2p_problem *self)
{
    const p2p_option *option = p2pi_option_find(self->vt->entry.options, p2pi_span_of("lambda"));

    return option != NULL && option->min[0] != '(' ? option_named(self, "lambda") : NULL;
}

/*
 * A user's tabular data default to the model that statistical software fits. Other data keep the model used in the
 * literature, whose optima are on record.
 */
static p2p_status
complete_options(p2p_problem *self)
{
    const bool is_table = self->data != NULL && self->data->whole->is_user_table;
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
        *lambda = DEFAULT_PENALTY;
    self->spec = p2pi_arena_text(self->arena, canonical);
    return self->spec ? P2P_OK : P2P_ENOMEM;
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

static void
describe_shards(p2p_problem *self)
{
    self->shards.rows = self->data->schema.site_rows;
    self->shards.count = self->data->schema.site_count;
    self->shards.total = self->data->total;
    self->shards.are_claimed = self->data->own;
}

/* Whether this is a convex linear model on unscaled user data: a tabular file, or in-memory rows, which are
 * recognised by their empty summary. */
static bool
has_raw_columns(const p2p_problem *self)
{
    if (!(self->vt->traits & P2PI_PROBLEM_LINEAR) || (self->flags & (P2P_PROBLEM_NONCONVEX | P2P_PROBLEM_VI)))
        return false;
    return self->data->schema.scale == P2P_SCALE_NONE &&
           (self->data->whole->is_user_table || self->data->whole->read.summary[0] == '\0');
}

/* Returns the number of coefficients, without the reference levels and the empty columns. */
static size_t
count_unknowns(const p2p_problem *self)
{
    size_t unknowns = 0;

    for (size_t k = 0; k < self->dim; k++)
        unknowns += !p2pi_problem_is_empty_column(self, k) && !p2pi_problem_is_reference(self, k);
    return unknowns;
}

static p2p_status
open_built_in(p2p_problem *self)
{
    const unsigned traits = self->vt->traits;
    const int64_t *weights = option_named(self, "weights");

    if (self->data != NULL && (traits & P2PI_PROBLEM_VALUES))
        P2P_TRY(refuse_text(&self->data->schema));
    if (self->data != NULL && self->data->schema.label.level_count > 0 && !p2pi_problem_has_classes(self->spec))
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
        describe_shards(self);
        self->weighs_samples = weights != NULL && *weights == P2PI_WEIGHTS_SAMPLES;
        if (self->weighs_samples)
            self->weight = (double)self->nodes * (double)self->samples / (double)self->data->total;
    } else if (self->data != NULL && !(traits & P2PI_PROBLEM_VALUES)) {
        return p2p_fail(P2P_EINVAL, "generates its own data: expected no data set");
    }
    self->flags |= self->vt->flags;
    P2P_TRY(self->vt->open(self));
    self->has_raw_columns = self->data != NULL && has_raw_columns(self);
    if (self->data != NULL && p2pi_problem_is_plain(self)) {
        self->is_ols = self->labels.loss == P2PI_SQUARES;
        self->is_wide = self->data->total > 0 && self->data->total < count_unknowns(self);
    }
    if (isinf(self->weight)) /* the total of rows is 0: not known */
        return p2p_fail(
            P2P_EINVAL,
            "weights=samples: the total number of rows is not known: expected weights=nodes, or shard=own:rows=N");
    return P2P_OK;
}

/* Rejects data options that the problem would ignore, and an identifier column in an unpenalised regression. */
static p2p_status
check_data_options(const p2p_problem *self)
{
    static const char *const takers[] = { [P2PI_WEIGHTS] = "a linear model, such as logistic",
                                          [P2PI_OFFSETS] = "a linear model, such as poisson",
                                          [P2PI_TRIALS] = "logistic" };

    for (size_t kind = 0; self->data != NULL && kind < P2PI_AUXILIARIES; kind++)
        if (self->data->auxiliary[kind] != NULL && !(self->vt->auxiliaries >> kind & 1))
            return p2p_fail(P2P_EINVAL, "takes no data option %s%s: expected %s", p2pi_auxiliary_key(kind),
                            kind == P2PI_OFFSETS ? " or exposure" : "", takers[kind]);
    if (self->data != NULL && self->data->whole->references != NULL && !p2pi_problem_is_plain(self))
        return p2p_fail(
            P2P_EINVAL,
            "keeps all levels, so the data option reference has no effect: expected a regression without a penalty");
    if (self->data != NULL && self->data->whole->read.identifier[0] != '\0' && p2pi_problem_is_plain(self))
        return p2p_fail(P2P_EINVAL,
                        "column %s seems to identify the rows: expected the data option skip=COLUMN to leave it out, "
                        "or use=COLUMN/... to list all terms",
                        self->data->whole->read.identifier);
    return P2P_OK;
}

p2p_status
p2p_problem_new_builtin(p2p_problem **out, const char *spec, const p2p_data *data, p2p_dtype type, size_t node,
                        size_t nodes, uint64_t seed)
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
    st = p2pi_arena_new(&self->arena);
    if (st == P2P_OK)
        st = parse(self, spec);
    if (st == P2P_OK)
        st = complete_options(self);
    if (st == P2P_OK && data != NULL && !(self->vt->traits & P2PI_PROBLEM_VALUES))
        st = p2pi_differences_refuse(data->differences, &data->schema);
    if (st == P2P_OK) {
        st = open_built_in(self);
        if (st == P2P_OK)
            st = check_data_options(self);
        if (st != P2P_OK)
            p2pi_fail_context(st, "problem \"%s\"", self->vt->entry.name);
    }
    if (st == P2P_OK)
        st = p2pi_problem_make_scratch(self);
    if (st != P2P_OK)
        p2p_problem_destroy(&self);
    *out = self;
    return st;
}
