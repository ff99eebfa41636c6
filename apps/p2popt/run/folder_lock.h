/*
 * Prevents two runs from using the same output or checkpoint folder. The lock needs no lock file, and is released
 * when the process exits.
 */
#ifndef FOLDER_LOCK_H
#define FOLDER_LOCK_H

#include <p2popt/internal/all.h>

#include <stdbool.h>

enum { ALL_RANKS = -1 };

/**
 * Make both folders, and lock the files of one rank or of ALL_RANKS in them. Each folder may be NULL.
 *
 * @return P2P_OK; P2P_EIO: a folder cannot be made, or another process on this machine has the lock.
 */
p2p_status folders_lock(const char *output, const char *checkpoint, long long rank);

/** Returns true if a process on this machine has locked this output folder. */
bool folder_is_locked(const char *output);

#endif
