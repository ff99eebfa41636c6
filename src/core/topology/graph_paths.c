/*
 * Finds the paths in a spec. The options `path` and `file` hold one path, `files` several, and `graph` a nested spec.
 */
#include "core/topology/graph_paths.h"

#include "core/base/option_value.h"
#include "core/base/text.h"
#include "core/topology/generator.h"

#include <stdio.h>
#include <string.h>

typedef struct {
    const char *family;
    p2p_path_fn *map;
    void *user;
    const char *rest; /* the part of the old spec that the new one still lacks */
    char spec[P2PI_SPEC_MAX];
} mapping;

/* Applies the callback to each path in the list, and substitutes its result in the spec. */
static p2p_status
map_list(mapping *self, p2pi_span list, char separator)
{
    for (p2pi_span item; list.len > 0 && p2pi_span_next(&list, separator, &item);) {
        const p2pi_span old = p2pi_span_unwrap(item);
        p2p_text path;

        snprintf(path.s, sizeof path.s, "%.*s", (int)old.len, old.at);
        P2P_TRY(self->map(self->user, &path));
        if (old.len == item.len && strpbrk(path.s, (char[]){ ',', separator, 0 }) != NULL &&
            !p2pi_span_is(old, path.s))
            return p2p_fail(P2P_EINVAL,
                            "%s: path %s: expected a directory name without a comma (and, in a list, without +)",
                            self->family, path.s);
        p2pi_text_append(self->spec, sizeof self->spec, "%.*s%s", (int)(old.at - self->rest), self->rest, path.s);
        self->rest = old.at + old.len;
    }
    return P2P_OK;
}

static p2p_status
map_spec(mapping *self, p2pi_span spec)
{
    const p2p_component_info *(*entry)(size_t) =
        strcmp(self->family, "mixing") == 0 ? p2pi_mixing_entry : p2pi_topology_entry;
    p2pi_span name, options, piece;
    size_t i;

    p2pi_spec_split(p2pi_span_unwrap(spec), &name, &options);
    if (p2pi_spec_find(self->family, name, entry, &i) != P2P_OK || entry(i)->options == NULL)
        return P2P_OK;
    while (p2pi_span_next(&options, ',', &piece)) {
        p2pi_span value = piece, key;

        p2pi_span_next(&value, '=', &key);
        if (value.at == NULL || p2pi_option_find(entry(i)->options, key) == NULL) {
            key = p2pi_option_key(entry(i)->options);
            value = piece;
        }
        if (p2pi_span_is(key, "graph"))
            P2P_TRY(map_spec(self, value));
        else if (p2pi_span_is(key, "files"))
            P2P_TRY(map_list(self, value, '+'));
        else if (p2pi_span_is(key, "path") || p2pi_span_is(key, "file"))
            P2P_TRY(map_list(self, value, ','));
    }
    return P2P_OK;
}

p2p_status
p2pi_graph_paths_map(const char *family, p2p_text *spec, p2p_path_fn *map, void *user)
{
    mapping self = { .family = family, .map = map, .user = user, .rest = spec->s };

    P2P_TRY(map_spec(&self, p2pi_span_of(spec->s)));
    p2pi_text_append(self.spec, sizeof self.spec, "%s", self.rest);
    if (strlen(self.spec) >= sizeof spec->s)
        return p2p_fail(P2P_ENOSPC,
                        "%s %.80s...: expected fewer than %d bytes, including the directories of its files", family,
                        self.spec, P2P_TEXT_MAX);
    strcpy(spec->s, self.spec);
    return P2P_OK;
}
