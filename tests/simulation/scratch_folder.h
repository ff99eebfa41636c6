/* Temporary folders for the files of the sites. */
#ifndef SCRATCH_FOLDER_H
#define SCRATCH_FOLDER_H

#include <p2popt/status.h>

enum { FOLDER_MAX = 1024 };

/** Make a new folder in TMPDIR. P2P_EIO. */
p2p_status scratch_folder_make(char path[FOLDER_MAX]);
/** Remove a folder with all its files. "": none. */
void scratch_folder_remove(const char *path);

#endif
