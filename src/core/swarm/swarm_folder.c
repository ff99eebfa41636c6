/*
 * A configuration usually comes from another site, whose author could otherwise select any file that this account can
 * read (a confused deputy). Paths are compared after symbolic links are resolved, because the author may also have
 * supplied the folder. Test: shared_files.sh.
 */
#include "core/swarm/swarm_folder.h"

#include "core/base/fail.h"
#include "core/topology/graph_paths.h"

#include <p2popt/internal/swarm_details.h>

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool
resolve_folder_of(const char *path, char resolved[PATH_MAX])
{
    const char *slash = strrchr(path, '/');
    char folder[PATH_MAX];

    snprintf(folder, sizeof folder, "%.*s.", slash != NULL ? (int)(slash + 1 - path) : 0, path);
    return realpath(folder, resolved) != NULL;
}

/* A data set that is split into parts has no file of its own name, so the folder of a missing file counts. */
static bool
is_beside(const char *configuration, const char *path)
{
    char folder[PATH_MAX], place[PATH_MAX];

    if (!resolve_folder_of(configuration, folder))
        return false;
    if (realpath(path, place) == NULL && (access(path, F_OK) == 0 || !resolve_folder_of(path, place)))
        return false;
    const size_t length = strcmp(folder, "/") == 0 ? 0 : strlen(folder);

    return strncmp(place, folder, length) == 0 && (place[length] == '/' || place[length] == '\0');
}

void
p2p_swarm_trust_paths(p2p_swarm *self)
{
    self->confines_paths = false;
}

p2p_status
p2pi_swarm_check_path(const p2p_swarm *self, size_t setting, const char *path, const char *remedy)
{
    const bool is_from_file = self->line[setting] != 0;

    if (!self->confines_paths || self->is_launched || !is_from_file || is_beside(self->path, path))
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "%s is outside the folder of the configuration: if it is the right file, %s", path,
                    remedy);
}

typedef struct {
    const p2p_swarm *swarm;
    size_t setting;
} graph_setting;

/* A name without a file is that of an installed topology. */
static p2p_status
check_graph_file(void *user, p2p_text *path)
{
    const graph_setting *graph = user;

    if (strchr(path->s, '/') == NULL && access(path->s, F_OK) != 0)
        return P2P_OK;
    return p2pi_swarm_check_path(graph->swarm, graph->setting, path->s, "copy it there and name the copy");
}

p2p_status
p2pi_swarm_check_graph_files(const p2p_swarm *self, const char **setting)
{
    static const char *const names[] = { "topology", "mixing" };
    static const size_t indices[] = { P2PI_SETTING_topology, P2PI_SETTING_mixing };

    for (size_t k = 0; self->confines_paths && k < sizeof names / sizeof *names; k++) {
        graph_setting graph = { self, indices[k] };
        p2p_text spec;

        strcpy(spec.s, self->text[indices[k]]);
        const p2p_status st = p2pi_graph_paths_map(names[k], &spec, check_graph_file, &graph);

        if (st != P2P_OK) {
            *setting = names[k];
            return st;
        }
    }
    return P2P_OK;
}
