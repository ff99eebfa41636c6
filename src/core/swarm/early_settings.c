/* Translates the settings of configuration files from before 0.11.0. See early_settings.h. */
#include "core/swarm/early_settings.h"

#include "core/base/spec.h"
#include "core/base/text.h"

#include <p2popt/internal/swarm_details.h>
#include <string.h>

static const struct {
    const char *early, *present;
} names[] = {
    { "admitter", "admission-key" },
    { "every", "round-duration" },
    { "layer", "layer-compressors" },
    { "own-entries", "allow-unprotected-variables" },
    { "part", "chunk-size" },
    { "patience", "straggler-timeout" },
    { "round-timeout-most", "max-round-timeout" },
    { "rows", "site-rows" },
    { "seats", "max-nodes" },
    { "tolerate", "max-byzantine" },
};

static const struct {
    const char *setting, *early, *present;
} values[] = {
    { "allow-unprotected-variables", "allow", "yes" },
    { "allow-unprotected-variables", "refuse", "no" },
    { "rounds", "never", "unlimited" },
    { "straggler-timeout", "never", "none" },
};

static const struct {
    const char *name, *key, *value;
} compressor_defaults[] = { { "topk", "k", "1%" }, { "randk", "k", "1%" }, { "qinf", "bits", "2" } };

const char *
p2pi_early_name(const char *name)
{
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(name, names[i].early) == 0)
            return names[i].present;
    return NULL;
}

const char *
p2pi_early_value(const char *setting, const char *value)
{
    for (size_t i = 0; i < sizeof values / sizeof *values; i++)
        if (strcmp(setting, values[i].setting) == 0 && strcmp(value, values[i].early) == 0)
            return values[i].present;
    return NULL;
}

/* ---- defaults */

/* Append the compressor or other word at the start of `text`, with its early default. Returns the bytes consumed. */
static size_t
append_word(char out[P2PI_SPEC_MAX], const char *text)
{
    const p2pi_span word = { text, strcspn(text, ":=,;|+()") };
    const bool has_options = text[word.len] == ':';
    const char *rest = text + word.len + has_options;
    const p2pi_span options = { rest, has_options ? strcspn(rest, ";|+)") : 0 };

    for (size_t i = 0; i < sizeof compressor_defaults / sizeof *compressor_defaults; i++)
        if (p2pi_span_is(word, compressor_defaults[i].name) && *rest != '=' &&
            !p2pi_spec_has_key(options, compressor_defaults[i].key)) {
            p2pi_text_append(out, P2PI_SPEC_MAX, "%s:%s=%s%s", compressor_defaults[i].name,
                             compressor_defaults[i].key, compressor_defaults[i].value, options.len > 0 ? "," : "");
            return (size_t)(rest - text);
        }
    p2pi_text_append(out, P2PI_SPEC_MAX, "%.*s", (int)word.len + 1, text);
    return word.len + (text[word.len] != '\0');
}

static void
complete_compressors(char out[P2PI_SPEC_MAX], const char *text)
{
    *out = '\0';
    while (*text != '\0')
        text += append_word(out, text);
}

/* The options of a method can be compressors, which need parentheses if they contain a comma. */
static void
complete_method(char out[P2PI_SPEC_MAX], const char *spec)
{
    p2pi_span name, options, option, key;
    bool lacks_total = false;
    char separator = ':';

    p2pi_spec_split(p2pi_span_of(spec), &name, &options);
    const bool has_total = p2pi_spec_has_key(options, "total");

    *out = '\0';
    p2pi_text_append(out, P2PI_SPEC_MAX, "%.*s", (int)name.len, name.at);
    for (; options.len > 0 && p2pi_span_next(&options, ',', &option); separator = ',') {
        char written[P2PI_SPEC_MAX] = "", value[P2PI_SPEC_MAX];

        p2pi_span_next(&option, '=', &key);
        p2pi_text_append(written, sizeof written, "%.*s", (int)option.len, option.at);
        complete_compressors(value, written);
        const bool wraps = value[0] != '(' && strcmp(value, written) != 0 && strchr(value, ',') != NULL;

        p2pi_text_append(out, P2PI_SPEC_MAX, wraps ? "%c%.*s=(%s)" : "%c%.*s=%s", separator, (int)key.len, key.at,
                         value);
        lacks_total |= !has_total && p2pi_span_is(key, "schedule") && p2pi_is_among(option, "cosine|poly");
    }
    if (lacks_total)
        p2pi_text_append(out, P2PI_SPEC_MAX, ",total=1000");
}

static p2p_status
complete(p2p_swarm *swarm, const char *setting, void (*complete_text)(char out[P2PI_SPEC_MAX], const char *text))
{
    unsigned *line = &swarm->line[p2pi_swarm_find(setting) - p2p_swarm_options()];
    const unsigned written_in = *line;
    char text[P2PI_SPEC_MAX];

    if (!p2pi_swarm_is_given(swarm, setting))
        return P2P_OK;
    complete_text(text, p2p_swarm_get(swarm, setting));
    const p2p_status st = p2p_swarm_set(swarm, setting, text);

    *line = written_in;
    if (st != P2P_OK)
        return p2pi_swarm_blame(swarm, setting, st);
    return P2P_OK;
}

p2p_status
p2pi_early_defaults_apply(p2p_swarm *swarm)
{
    const p2pi_configuration *v = &swarm->values;
    const bool has_fixed_rounds = v->rounds != P2P_AUTO_INT && !v->is_continuous;

    P2P_TRY(complete(swarm, "compressor", complete_compressors));
    P2P_TRY(complete(swarm, "layer-compressors", complete_compressors));
    P2P_TRY(complete(swarm, "method", complete_method));
    /* An application, for which the file names no data, ran all the rounds that it was given. */
    if (has_fixed_rounds && v->data.s[0] == '\0' && !p2pi_swarm_is_given(swarm, "tolerance"))
        return p2p_swarm_set(swarm, "tolerance", "0");
    return P2P_OK;
}
