/*
 * Locates installed data files by searching the folders in $P2POPT_DATADIR, then relative to the library, and finally
 * the folder chosen at configure time.
 */
#include "config.h"

#include <p2popt/internal/data_details.h>

#include "core/base/os/os_process.h"
#include "core/base/spec.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Write the path within one folder. Returns true if the file exists. */
static bool
found(char *path, size_t cap, p2pi_span folder, const char *relative)
{
    int len = snprintf(path, cap, "%.*s/%s", (int)folder.len, folder.at, relative);

    return folder.len > 0 && len >= 0 && (size_t)len < cap && access(path, F_OK) == 0;
}

/* An installation may have moved, as the package of pip has. */
static bool
found_beside_library(char *path, size_t cap, const char *relative)
{
    const char *library = p2pi_os_own_library(), *slash = library != NULL ? strrchr(library, '/') : NULL;
    char folder[PATH_MAX], share[PATH_MAX];

    if (slash == NULL || snprintf(folder, sizeof folder, "%.*s/../share/p2popt", (int)(slash - library), library) >=
                             (int)sizeof folder)
        return false;
    return realpath(folder, share) != NULL && found(path, cap, p2pi_span_of(share), relative);
}

p2p_status
p2p_data_locate(char *path, size_t cap, const char *relative)
{
    const char *given = getenv("P2POPT_DATADIR");
    p2pi_span rest = p2pi_span_of(given ? given : ""), folder = { NULL, 0 };
    int len;

    while (p2pi_span_next(&rest, ':', &folder))
        if (found(path, cap, folder, relative))
            return P2P_OK;
    if (found_beside_library(path, cap, relative) || found(path, cap, p2pi_span_of(P2P_DATADIR), relative))
        return P2P_OK;
    /* No folder has the file. The result is the path that an installed file would have. */
    len = snprintf(path, cap, "%s/%s", P2P_DATADIR, relative);
    if (len < 0 || (size_t)len >= cap)
        return p2p_fail(P2P_ENOSPC, "%s/%s: the path is longer than %zu bytes", P2P_DATADIR, relative, cap - 1);
    return P2P_OK;
}
