#define _GNU_SOURCE /* nftw */
#include "scratch_folder.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

p2p_status
scratch_folder_make(char path[FOLDER_MAX])
{
    const char *parent = getenv("TMPDIR");

    snprintf(path, FOLDER_MAX, "%s/p2popt-world-XXXXXX", parent != NULL ? parent : "/tmp");
    return mkdtemp(path) != NULL ? P2P_OK : p2p_fail(P2P_EIO, "%s: cannot be made", path);
}

static int
remove_entry(const char *path, const struct stat *about, int kind, struct FTW *walk)
{
    (void)about, (void)kind, (void)walk;
    return remove(path);
}

void
scratch_folder_remove(const char *path)
{
    if (path[0] != '\0')
        nftw(path, remove_entry, 2, FTW_DEPTH | FTW_PHYS);
}
