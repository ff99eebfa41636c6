/* Options of the graph generators and the mixing weights. */
#include "core/topology/generator.h"

#include "core/base/option_value.h"
#include "core/base/text.h"

/* With `bare`, the key of the first option may be omitted, so that file:PATH means file:path=PATH. */
p2p_status
p2pi_topology_parse(const char *family, const p2p_component_info *entry, bool bare, p2pi_span options, void *param)
{
    char whole[2 * P2P_TEXT_MAX] = "";
    p2pi_span pieces = options, first, key;

    if (options.len == 0 || !bare)
        return p2pi_spec_parse(family, entry, options, param);
    p2pi_span_next(&pieces, ',', &first);
    p2pi_span_next(&first, '=', &key);
    if (first.at != NULL && p2pi_option_find(entry->options, key) != NULL)
        return p2pi_spec_parse(family, entry, options, param);
    if (options.len > P2P_TEXT_MAX)
        return p2p_fail(P2P_EPARSE, "%s \"%s\": \"%.40s...\": expected at most %d characters", family, entry->name,
                        options.at, P2P_TEXT_MAX);
    p2pi_text_append(whole, sizeof whole, "%s=%.*s", entry->options[0].key, (int)options.len, options.at);
    return p2pi_spec_parse(family, entry, p2pi_span_of(whole), param);
}

/* Writes the canonical spec. With `bare`, it omits the key of the first option. */
void
p2pi_topology_format(const p2p_component_info *entry, bool bare, const void *param, char *text, size_t cap)
{
    p2pi_spec_format(entry, param, text, cap);
    if (bare && !p2pi_option_is_usual(entry->options, param))
        memmove(strchr(text, ':') + 1, strchr(text, '=') + 1, strlen(strchr(text, '=')));
}
