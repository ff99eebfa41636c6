/* A private folder in $TMPDIR, or in /tmp. */
#ifndef TEMPORARY_FOLDER_H
#define TEMPORARY_FOLDER_H

#include <p2popt/internal/all.h>

typedef struct {
    char path[512]; /* "": there is no folder */
} temporary_folder;

/** Make the folder p2popt-PURPOSE-XXXXXX, with mode 0700. P2P_EIO. */
p2p_status temporary_folder_make(temporary_folder *self, const char *purpose);

/** Remove the folder with its contents, if there is one. */
void temporary_folder_remove(temporary_folder *self);

#endif
