/*
 * Rejects options that would have no effect given the value of another option, such as `every` without schedule=step
 * (idle_options.h).
 */
#include "core/base/idle_options.h"

#include "core/base/option_value.h"
#include "core/base/spec.h"

#include <p2popt/unstable/method.h>
#include <string.h>

#define MOMENTS "adam|adamw|amsgrad|adam-amsgrad|lamb|lans"

typedef struct {
    const char *key, *with;
    const char *words;  /* values of `with` that give `key` an effect. NULL: all except the default */
    const char *member; /* NULL: each table that has both options */
} rule;

static const rule rules[] = {
    { "every", "schedule", "step", NULL },
    { "factor", "schedule", "step", NULL },
    { "total", "schedule", "cosine|poly", NULL },
    { "least", "schedule", "cosine|poly", NULL },
    { "slope", "schedule", "inv|sqrt", NULL },
    { "power", "schedule", "poly", NULL },
    { "beta", "optimiser", "heavy-ball|nesterov|add|muon|" MOMENTS, NULL },
    { "beta2", "optimiser", MOMENTS, NULL },
    { "eps", "optimiser", MOMENTS, NULL },
    { "decoupled", "optimiser", "sgd|heavy-ball|nesterov|add|muon|adam|amsgrad|adam-amsgrad", NULL },
    { "damp", "optimiser", "heavy-ball|nesterov|add|muon", NULL },
    { "ratio-least", "optimiser", "lamb|lans", NULL },
    { "ratio-most", "optimiser", "lamb|lans", NULL },
    { "optimiser", "source", "gradient|momentum|delta|gate", NULL },
    { "momentum", "source", "momentum|global-momentum|local-momentum", NULL },
    { "lambda", "source", "global-momentum|local-momentum", NULL },
    { "tau", "source", "delta|gate", NULL },
    { "glr", "source", "delta|gate", NULL },
    { "ef-rescale", "ef", "auto|yes", NULL },
    { "rate", "estimator", "shift", NULL },
    { "width", "collective", "flat-onebit", NULL },
    { "down-mode", "down", NULL, NULL },
    { "exponent", "alloc", "column", "laser" },

    { "c", "mode", "rel|abs", "fosgd" },
    { "lambda", "rel", "0", "threshold" },
    { "share", "tau", "auto", "fastsgd" },
    { "every", "adapt", "1|2", "sidco" },
    { "tol", "adapt", "1|2", "sidco" },
    { "scale", "k", NULL, "maxnorm" },
    { "scale", "k", NULL, "multiscale" },
    { "b", "tau", "auto", "clipped-gossip" },
    { "churn-every", "churn", NULL, "sim" },
    { "churn-for", "churn", NULL, "sim" },
    { "restarts-only", "churn", NULL, "sim" },
    { "cut-for", "cut", NULL, "sim" },
    { "cut-every", "cut-for", NULL, "sim" },
    { "one-way", "cut", NULL, "sim" },
    { "batch-shuffle", "batch", NULL, "swarm" },
};

static p2p_status
check_rule(const rule *r, const char *family, const p2p_component_info *entry, const void *param)
{
    const p2p_option *o = p2pi_option_find(entry->options, p2pi_span_of(r->key));
    const p2p_option *with = p2pi_option_find(entry->options, p2pi_span_of(r->with));
    char value[P2P_TEXT_MAX], word[P2P_TEXT_MAX];

    if (o == NULL || with == NULL || p2pi_option_is_usual(o, param))
        return P2P_OK;
    p2pi_option_format(with, param, word, sizeof word);
    p2pi_option_format(o, param, value, sizeof value);
    if (r->words == NULL && p2pi_option_is_usual(with, param))
        return p2p_fail(P2P_EINVAL, "%s %s=%s has no effect with %s=%s: expected another value of %s",
                        p2pi_option_place(family, entry->name).s, r->key, value, r->with, word, r->with);
    if (r->words != NULL && with->type != P2P_OPT_TEXT && !p2pi_is_among(p2pi_span_of(word), r->words))
        return p2p_fail(P2P_EINVAL, "%s %s=%s has no effect with %s=%s: expected %s=%s",
                        p2pi_option_place(family, entry->name).s, r->key, value, r->with, word, r->with, r->words);
    return P2P_OK;
}

p2p_status
p2pi_idle_options_check(const char *family, const p2p_component_info *entry, const void *param)
{
    for (const rule *r = rules; entry->options != NULL && r < rules + sizeof rules / sizeof *rules; r++)
        if (r->member == NULL || strcmp(r->member, entry->name) == 0)
            P2P_TRY(check_rule(r, family, entry, param));
    return P2P_OK;
}

p2p_status
p2p_options_parse(const char *family, const p2p_component_info *entry, const char *text, void *param)
{
    P2P_TRY(p2pi_spec_parse(family, entry, p2pi_span_of(text), param));
    return p2pi_idle_options_check(family, entry, param);
}
