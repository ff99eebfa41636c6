/* A private folder in $TMPDIR, or in /tmp. */
#include "config.h"

#include "common/temporary_folder.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { OPEN_FOLDERS_MAX = 4 };

p2p_status
temporary_folder_make(temporary_folder *self, const char *purpose)
{
    const char *base = getenv("TMPDIR");
    const int length = snprintf(self->path, sizeof self->path, "%s/p2popt-%s-XXXXXX",
                                base != NULL && *base != '\0' ? base : "/tmp", purpose);
    const bool fits = (size_t)length < sizeof self->path;

    if (fits && mkdtemp(self->path) != NULL)
        return P2P_OK;
    p2p_fail(P2P_EIO, "TMPDIR: cannot create the private folder %s: %s", self->path,
             strerror(fits ? errno : ENAMETOOLONG));
    self->path[0] = '\0';
    return P2P_EIO;
}

static int
remove_entry(const char *path, const struct stat *about, int type, struct FTW *place)
{
    (void)about, (void)type, (void)place;
    return remove(path);
}

void
temporary_folder_remove(temporary_folder *self)
{
    if (self->path[0] != '\0')
        nftw(self->path, remove_entry, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS);
    self->path[0] = '\0';
}
