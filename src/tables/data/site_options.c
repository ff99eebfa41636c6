/*
 * Splits data options into those shared by all sites and those specific to one site's file, and recombines them
 * (site_options.h).
 */
#include "tables/data/site_options.h"

#include "core/base/decimal.h"
#include "core/base/fail.h"
#include "core/base/option_value.h"
#include "core/base/text.h"

enum { SPEC_SIZE = 2 * P2P_TEXT_MAX };

static p2pi_span
key_of(p2pi_span option)
{
    p2pi_span key;

    p2pi_span_next(&option, '=', &key);
    return key;
}

static void
append_option(char *spec, size_t cap, p2pi_span option)
{
    p2pi_text_append(spec, cap, "%s%.*s", spec[strlen(spec) - 1] == ':' ? "" : ",", (int)option.len, option.at);
}

p2p_text
p2pi_options_shared(const p2pi_origin *origin, const char *except)
{
    p2p_text spec = { "" };

    p2pi_text_append(spec.s, sizeof spec.s, "%s:", origin->format->entry.name);
    for (p2pi_span rest = origin->options, option; rest.len > 0 && p2pi_span_next(&rest, ',', &option);)
        if (!p2pi_is_among(key_of(option), except))
            append_option(spec.s, sizeof spec.s, option);
        else if (strncmp(option.at, "na=auto", strlen("na=auto")) == 0)
            append_option(spec.s, sizeof spec.s, p2pi_span_of("na=auto"));
    return spec;
}

/* Returns true if a shared option applies to this site's file. It does not if the site sets the option itself, or if
 * it is a reading option that the file's format lacks, such as a delimiter for NumPy arrays. */
static bool
applies(p2pi_span key, const p2pi_origin *own)
{
    char name[P2P_TEXT_MAX];

    p2pi_print(name, sizeof name, "%.*s", (int)key.len, key.at);
    if (p2pi_spec_has_key(own->options, name))
        return false;
    return !p2pi_is_among(key, P2PI_READING_OPTIONS "|header") ||
           p2pi_option_find(own->format->entry.options, key) != NULL;
}

/* Crafted options could become a path, so the result is parsed again. */
p2p_status
p2pi_options_join(p2p_text *out, p2pi_span shared, const char *file)
{
    char spec[SPEC_SIZE] = "";
    p2pi_origin own, result;
    p2p_status st;

    P2P_TRY(p2pi_origin_find(&own, file));
    p2pi_text_append(spec, sizeof spec, "%s:%.*s", own.format->entry.name, (int)own.options.len, own.options.at);
    for (p2pi_span rest = shared, option; rest.len > 0 && p2pi_span_next(&rest, ',', &option);)
        if (applies(key_of(option), &own))
            append_option(spec, sizeof spec, option);
    p2pi_text_append(spec, sizeof spec, "%s%s", spec[strlen(spec) - 1] == ':' ? "" : ":", own.input.path);
    if (p2pi_print(out->s, sizeof out->s, "%s", shared.len > 0 ? spec : file) >= P2P_TEXT_MAX)
        return p2p_fail(P2P_EINVAL, "%s: the path and the swarm's data options exceed %d bytes: shorten the path",
                        file, P2P_TEXT_MAX - 1);
    st = p2pi_origin_find(&result, out->s);
    if (st != P2P_OK)
        return p2pi_fail_context(st, "%s with the swarm's data options", file);
    if (strcmp(result.input.path, own.input.path) != 0)
        return p2p_fail(P2P_EPROTO, "the inviter's data setting names a file: expected only options");
    return P2P_OK;
}
