/* Spec strings "name:key=value,key=value" parsed into parameter structs by option tables (spec.h). */
#include "core/base/spec.h"

#include "core/base/catalogue.h"
#include "core/base/common_names.h"
#include "core/base/fail.h"
#include "core/base/left_out.h"
#include "core/base/option_value.h"
#include "core/base/spec_reader.h"
#include "core/base/text.h"

#include <p2popt/internal/suggestion.h>
#include <stdlib.h>
#include <string.h>

/* A longer list of names would hide the rest of an error message. */
enum { LIST_MAX = 100 };

void
p2pi_spec_split(p2pi_span spec, p2pi_span *name, p2pi_span *options)
{
    *options = spec;
    p2pi_span_next(options, ':', name);
    if (options->at == NULL)
        options->at = "";
}

bool
p2pi_spec_has_key(p2pi_span options, const char *key)
{
    for (p2pi_span option, name; p2pi_span_next(&options, ',', &option);)
        if (p2pi_span_next(&option, '=', &name) && p2pi_span_is(name, key))
            return true;
    return false;
}

static p2p_status
unknown_name(const char *family, p2pi_span name, const p2p_component_info *(*at)(size_t))
{
    const int shown = (int)(name.len > 80 ? 80 : name.len);
    p2p_suggestion best = { 0 };
    char all[2 * LIST_MAX] = "";

    for (size_t i = 0; at(i) != NULL; i++) {
        p2pi_text_append(all, sizeof all, "%s%s", i ? ", " : "", at(i)->name);
        p2p_suggest(&best, name.at, name.len, at(i)->name);
    }
    if (strlen(all) <= LIST_MAX)
        return p2p_fail(P2P_EPARSE, "%s \"%.*s\": unknown; expected one of: %s%s", family, shown, name.at, all,
                        best.text);
    if (best.text[0] != '\0')
        return p2p_fail(P2P_EPARSE, "%s \"%.*s\": unknown%s", family, shown, name.at, best.text);
    return p2p_fail(P2P_EPARSE, "%s \"%.*s\": unknown; \"p2popt list %s\" prints the names", family, shown, name.at,
                    family);
}

p2p_status
p2pi_spec_find(const char *family, p2pi_span name, const p2p_component_info *(*at)(size_t), size_t *index)
{
    const char *own = p2pi_name_for_common(family, name);

    for (size_t i = 0; at(i) != NULL; i++)
        if (p2pi_span_is(name, at(i)->name)) {
            *index = i;
            return P2P_OK;
        }
    if (p2pi_catalogue_has(family, name))
        return p2p_fail(P2P_ENOTSUP, "%s \"%.*s\": " P2PI_LEFT_OUT("catalogue", "--enable-catalogue"), family,
                        (int)name.len, name.at);
    return own != NULL ? p2pi_spec_find(family, p2pi_span_of(own), at, index) : unknown_name(family, name, at);
}

static const p2p_option *
find_key(const p2p_component_info *entry, p2pi_span key)
{
    const p2p_option *option = p2pi_option_find(entry->options, key);
    const char *own = p2pi_name_for_common("option", key);

    return option == NULL && own != NULL ? p2pi_option_find(entry->options, p2pi_span_of(own)) : option;
}

static p2p_status
unknown_key(const char *family, const p2p_component_info *entry, p2pi_span key)
{
    p2p_suggestion best = { 0 };
    char all[512] = "";
    const p2p_option *o;

    for (o = entry->options; o != NULL && o->key != NULL; o++) {
        p2pi_span k = p2pi_option_key(o);

        p2pi_text_append(all, sizeof all, "%s%.*s", all[0] ? ", " : "", (int)k.len, k.at);
        p2p_suggest(&best, key.at, key.len, o->key);
    }
    if (strlen(all) > LIST_MAX && best.text[0] != '\0')
        return p2p_fail(P2P_EPARSE, "%s \"%s\": unknown option \"%.*s\"%s", family, entry->name, (int)key.len, key.at,
                        best.text);
    return p2p_fail(P2P_EPARSE, "%s \"%s\": unknown option \"%.*s\"; %s%s%s", family, entry->name,
                    (int)(key.len > 80 ? 80 : key.len), key.at, all[0] ? "allowed: " : "it has none", all, best.text);
}

p2p_status
p2pi_spec_parse(const char *family, const p2p_component_info *entry, p2pi_span options, void *param)
{
    uint64_t seen = 0;
    const p2p_option *o;
    p2pi_span piece;

    memset(param, 0, entry->param_size);
    for (o = entry->options; o != NULL && o->key != NULL; o++)
        P2P_TRY(p2pi_option_set(family, entry->name, o, p2pi_span_of(o->value), param));
    if (options.len == 0)
        return P2P_OK;
    while (p2pi_span_next(&options, ',', &piece)) {
        p2pi_span key, value = piece;

        p2pi_span_next(&value, '=', &key);
        if ((o = find_key(entry, key)) == NULL)
            return unknown_key(family, entry, key);
        if (value.at == NULL)
            return p2p_fail(P2P_EPARSE, "%s \"%s\": option \"%.*s\" has no value; write %.*s=VALUE", family,
                            entry->name, (int)key.len, key.at, (int)key.len, key.at);
        if (seen >> (o - entry->options) & 1)
            return p2p_fail(P2P_EPARSE, "%s \"%s\": option \"%.*s\" is given twice", family, entry->name,
                            (int)key.len, key.at);
        seen |= UINT64_C(1) << (o - entry->options);
        P2P_TRY(p2pi_option_set(family, entry->name, o, value, param));
    }
    return P2P_OK;
}

/* Whether a text would end at a comma of its own. */
static bool
needs_parentheses(const char *text)
{
    p2pi_span rest = p2pi_span_of(text), first;

    p2pi_span_next(&rest, ',', &first);
    return text[first.len] == ',';
}

void
p2pi_spec_format(const p2p_component_info *entry, const void *param, char *text, size_t cap)
{
    const p2p_option *o;
    char separator = ':';

    text[0] = '\0';
    p2pi_text_append(text, cap, "%s", entry->name);
    for (o = entry->options; o != NULL && o->key != NULL; o++) {
        char given[P2P_TEXT_MAX];
        p2pi_span key = p2pi_option_key(o);

        if (!p2pi_option_is_usual(o, param)) {
            p2pi_option_format(o, param, given, sizeof given);
            p2pi_text_append(text, cap, needs_parentheses(given) ? "%c%.*s=(%s)" : "%c%.*s=%s", separator,
                             (int)key.len, key.at, given);
            separator = ',';
        }
    }
}

p2p_status
p2pi_spec_fill(p2p_spec *out, const char *canonical, const p2p_component_info *row, unsigned traits)
{
    *out = (p2p_spec){ "", row, traits };
    if (strlen(canonical) >= sizeof out->s)
        return p2p_fail(P2P_EINVAL, "spec \"%.40s...\": expected at most %zu characters", canonical,
                        sizeof out->s - 1);
    strcpy(out->s, canonical);
    return P2P_OK;
}

p2p_status
p2pi_spec_read(const char *family, const p2p_component_info *(*at)(size_t), const char *text, p2p_spec *out,
               size_t *index)
{
    char canonical[P2PI_SPEC_MAX];
    p2pi_span name, options;
    void *param;
    p2p_status st;

    p2pi_spec_split(p2pi_span_of(text), &name, &options);
    P2P_TRY(p2pi_spec_find(family, name, at, index));
    if ((param = malloc(at(*index)->param_size + 1)) == NULL)
        return p2pi_fail_memory("spec", at(*index)->param_size);
    st = p2pi_spec_parse(family, at(*index), options, param);
    if (st == P2P_OK)
        p2pi_spec_format(at(*index), param, canonical, sizeof canonical);
    free(param);
    P2P_TRY(st);
    return p2pi_spec_fill(out, canonical, at(*index), 0);
}
