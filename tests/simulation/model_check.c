#include "model_check.h"

#include "cluster.h"

#include <jansson.h>
#include <math.h>
#include <string.h>

static const double rounding = 1e-12;

/* NaN: the member is null. */
static double
number_of(const json_t *object, const char *key)
{
    const json_t *member = json_object_get(object, key);

    return json_is_number(member) ? json_number_value(member) : NAN;
}

static bool
has_text(const json_t *object, const char *key, const char *expected)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text != NULL && strcmp(text, expected) == 0;
}

static p2p_status
check_numbers(const json_t *model, const site_table *const *named, size_t count)
{
    const json_t *verdict = json_object_get(model, "verdict");
    /* In continuous mode, each model comes from a check that has succeeded. */
    const bool reached = has_text(model, "end", "tolerance") || json_object_get(model, "check") != NULL;
    const bool has_bound = reached && has_text(verdict, "measure", "suboptimality-bound");
    const double f = number_of(model, "objective"), bound = has_bound ? number_of(verdict, "optimality") : NAN;
    const double tolerance = number_of(verdict, "tolerance");
    double x[FEATURES], value, gap;

    for (size_t k = 0; k < FEATURES; k++)
        if (!isfinite(x[k] = number_of(json_object_get(model, "coefficients"), feature_names[k])))
            return p2p_fail(P2P_EPROTO, "\"%s\" has no coefficient", feature_names[k]);
    value = tables_value(named, count, x);
    gap = value - tables_minimum(named, count);
    if (reached && (!(gap <= tolerance + rounding) || bound > tolerance || isnan(f)))
        return p2p_fail(P2P_EPROTO, "the run has converged with f = %g, f - f* = %g and the bound %g", f, gap, bound);
    if (gap > bound + rounding)
        return p2p_fail(P2P_EPROTO, "the bound is %g, but f - f* is %g for the %zu named sites", bound, gap, count);
    if (fabs(f - value) > rounding * value && !json_is_true(json_object_get(model, "objective_is_estimate")))
        return p2p_fail(P2P_EPROTO, "f is %.15g, expected %.15g for the %zu named sites", f, value, count);
    return P2P_OK;
}

static p2p_status
check_model(const json_t *model, const site_table *const *tables, size_t count)
{
    const json_t *sites = json_object_get(model, "sites");
    const site_table *named[CLUSTER_MAX];
    size_t present = 0;

    for (size_t i = 0; i < count; i++) {
        const json_t *site = json_array_get(sites, i);

        if (!json_is_true(json_object_get(site, "contributed")))
            continue;
        if (number_of(site, "rows") != (double)tables[i]->rows)
            return p2p_fail(P2P_EPROTO, "site %zu has %g rows, expected %zu", i, number_of(site, "rows"),
                            tables[i]->rows);
        named[present++] = tables[i];
    }
    return present > 0 ? check_numbers(model, named, present) : p2p_fail(P2P_EPROTO, "no site has contributed");
}

p2p_status
model_check(const char *path, const site_table *const *tables, size_t count)
{
    json_error_t error;
    json_t *model = json_load_file(path, 0, &error);
    const p2p_status st = model != NULL ? check_model(model, tables, count) : p2p_fail(P2P_EIO, "%s", error.text);

    json_decref(model);
    return st;
}
