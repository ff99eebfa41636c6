/*
 * The variables of the parameter search: one factor for each automatic step-like option of a method, which multiplies
 * the value from its formula (factors.h). The search tries them on a synthetic quadratic, the surrogate, so a setting
 * "fits" only if that can model it.
 */
#include "core/search/factors.h"

#include "core/base/decimal.h"
#include "core/base/fail.h"
#include "core/base/option_value.h"
#include "core/method/method_family.h"
#include "core/method/method_tables.h"
#include "core/problem/prox.h"

#include <stdlib.h>

typedef struct {
    p2p_method_options *values; /* of all options */
    const p2p_option *option[P2PI_FACTORS_MAX];
    size_t count;
} unknowns;

/* ---- the scope */

/* A custom method's callbacks may run outside its node only if the method allows it. */
static bool
method_fits(const p2p_method *method)
{
    return (method->traits & P2P_METHOD_SEARCH) || p2pi_method_is_built_in(method);
}

/* The surrogate models a minimisation, a variational inequality or a consensus problem, without Byzantine nodes. */
static bool
swarm_fits(const p2pi_engine_config *c)
{
    const unsigned other = P2P_PROBLEM_CONSENSUS | (c->table->traits & P2P_METHOD_VI ? 0 : P2P_PROBLEM_VI);

    if (c->aggregator != NULL)
        return false;
    return (c->table->traits & P2P_METHOD_CONSENSUS) ||
           (c->smoothness > 0 && !(p2p_problem_flags(c->problem) & other));
}

/* Clipping and sets depend on the scale of x, and move the optimum of the surrogate. */
static bool
options_fit(const p2p_method_options *o)
{
    p2pi_prox prox;
    const bool clips = o->clip != 0 || o->clip_value != 0;

    if (o->step > 0 || clips)
        return false;
    return o->prox.s[0] == '\0' ||
           (p2pi_prox_parse(&prox, p2pi_span_of(o->prox.s)) == P2P_OK && p2pi_prox_is_free(&prox));
}

/*
 * Only the method's default optimiser is searched, because a quadratic does not predict the step size of others.
 * Adam's, for example, depends on the scale of x.
 */
static bool
optimiser_fits(const p2p_component_info *entry, const void *values)
{
    const p2p_option *o = entry->options != NULL ? p2pi_option_find(entry->options, p2pi_span_of("optimiser")) : NULL;

    return o == NULL || p2pi_option_is_usual(o, values);
}

/*
 * With an error floor, the best step size depends on the required accuracy. A short run says little about a step size
 * that changes. Some methods for variational inequalities depend on the similarity of the nodes, which the surrogate
 * does not model.
 */
static bool
speed_is_predictable(const p2pi_engine_config *c, const p2p_method_options *o)
{
    const unsigned traits = c->table->traits;
    const bool exact = (traits & P2P_METHOD_SEARCH) || ((traits & P2P_METHOD_EXACT) && !(traits & P2P_METHOD_VI));
    const bool noisy = c->batch.samples > 0 || c->noisy_rounds > 0 || c->channel != NULL;
    const bool constant = p2pi_schedule_is_constant(&o->schedule);

    return exact && !noisy && constant && optimiser_fits(&c->table->entry, o);
}

/* ---- the options */

static double
value_of(const p2p_method_options *values, const p2p_option *o)
{
    return *(const double *)((const char *)values + o->offset);
}

/*
 * Lists the step-like options that are set to auto, or none if the surrogate cannot model the run. The caller frees
 * out->values, also after an error.
 */
static p2p_status
find_unknowns(const p2pi_engine_config *config, unknowns *out)
{
    const p2p_component_info *entry = &config->table->entry;
    const char *colon = strchr(config->method, ':');

    *out = (unknowns){ .values = malloc(entry->param_size) };
    if (out->values == NULL)
        return p2pi_fail_memory("search", entry->param_size);
    P2P_TRY(p2p_options_parse("method", entry, colon != NULL ? colon + 1 : "", out->values));
    if (!method_fits(config->table) || !swarm_fits(config) || !options_fit(out->values))
        return P2P_OK;
    for (const p2p_option *o = entry->options; o != NULL && o->key != NULL && out->count < P2PI_FACTORS_MAX; o++)
        if (o->type == P2P_OPT_STEP && p2p_is_auto(value_of(out->values, o)))
            out->option[out->count++] = o;
    return P2P_OK;
}

p2p_status
p2pi_factors_scope(const p2pi_engine_config *config, p2pi_scope *out)
{
    unknowns u;
    const p2p_status st = find_unknowns(config, &u);

    *out = (p2pi_scope){ u.count, u.count > 0 && speed_is_predictable(config, u.values), 0 };
    for (size_t i = 1; i < u.count; i++)
        out->gossips |= strcmp(u.option[i]->key, "gossip") == 0;
    free(u.values);
    return st;
}

p2p_status
p2pi_factors_values(const p2pi_engine_config *config, const p2p_method_options *options, double *values)
{
    unknowns u;
    const p2p_status st = find_unknowns(config, &u);

    for (size_t i = 0; i < u.count; i++)
        values[i] = value_of(options, u.option[i]);
    free(u.values);
    return st;
}

/*
 * Writes the method's spec with each searched option set to auto*FACTOR. With `multiply`, the factors compound with
 * those already in the spec.
 */
static p2p_status
write_spec(const p2pi_engine_config *config, const double *factors, bool multiply, char spec[P2PI_SPEC_MAX])
{
    const p2p_component_info *entry = &config->table->entry;
    unknowns u;
    p2p_status st = find_unknowns(config, &u);

    for (size_t i = 0; i < u.count && st == P2P_OK; i++) {
        const double given = multiply ? p2p_auto_factor(value_of(u.values, u.option[i])) : 1;
        char text[40];

        p2pi_print(text, sizeof text, "auto*%.9g", given * factors[i]);
        st = p2pi_option_set("method", entry->name, u.option[i], p2pi_span_of(text), u.values);
    }
    if (st == P2P_OK)
        p2pi_spec_format(entry, u.values, spec, P2PI_SPEC_MAX);
    free(u.values);
    return st;
}

p2p_status
p2pi_factors_replace(const p2pi_engine_config *config, const double *factors, char spec[P2PI_SPEC_MAX])
{
    return write_spec(config, factors, false, spec);
}

p2p_status
p2pi_factors_multiply(const p2pi_engine_config *config, const double *factors, char spec[P2PI_SPEC_MAX])
{
    return write_spec(config, factors, true, spec);
}
