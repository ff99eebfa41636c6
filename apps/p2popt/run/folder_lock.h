/* Prevents two runs from using the same output or checkpoint folder. The locks end with the process. */
#ifndef FOLDER_LOCK_H
#define FOLDER_LOCK_H

#include <p2popt/internal/all.h>

enum { ALL_RANKS = -1 };

/**
 * Make both folders, and lock the files of one rank or of ALL_RANKS in them. Each folder may be NULL.
 *
 * @return P2P_OK; P2P_EIO: a folder cannot be made, or another process has the lock.
 */
p2p_status folders_lock(const char *output, const char *checkpoint, long long rank);
/** Make the folder of a site (site_folder.h), and lock the files of its meeting. Fails as folders_lock does. */
p2p_status folder_lock_site(const char *folder);
/** Release all locks, and remove each lock file that no other process uses. exit calls it, and a signal handler may. */
void folders_unlock(void);

/** Returns true if another process has locked this output folder. */
bool folder_is_locked(const char *output);

#endif
