/*
 * Saves one or several files so that, after a failed write, a kill or a power cut, a folder has either all the old
 * ones or all the new ones. Every stored file is written this way, except for logs, which only grow.
 *
 *     p2p_save save = { 0 };
 *
 *     return p2p_save_finish(&save, add_files(&save));
 *
 * Several processes and threads may save in one folder at once. A save with files in several folders first writes all
 * of them, and then switches one folder after another. All functions fail with P2P_EIO or P2P_ENOMEM.
 */
#ifndef P2POPT_SAVE_H
#define P2POPT_SAVE_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdio.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct p2p_save_state p2p_save_state;

/** It starts zeroed, and must be passed to p2p_save_finish. */
typedef struct {
    /** Nonzero: each prefix of the changes leaves a valid folder, so they need not take effect together. */
    int is_stepwise;
    p2p_save_state *state;
} p2p_save;

/** Who may read a file. One that replaces another keeps the owner, group and mode of that, unless it is secret. */
typedef enum {
    P2P_FILE_PLAIN,   /* a new file has the mode that the umask allows */
    P2P_FILE_PRIVATE, /* a new file has mode 0600 */
    P2P_FILE_SECRET   /* the group and others never have access */
} p2p_file_access;

/**
 * Add a file. A symbolic link is followed, and a device or a pipe receives its bytes in p2p_save_finish.
 *
 * @param stream receives the stream for the contents, which is valid until the next call for this save. That call
 *     also reports any failed write.
 */
P2P_API p2p_status p2p_save_open(p2p_save *self, const char *path, p2p_file_access access, FILE **stream);
/** Add a plain file with these contents. */
P2P_API p2p_status p2p_save_bytes(p2p_save *self, const char *path, const void *bytes, size_t len);
/** Add a copy of the file `from` with its mode, if it exists. The copy is a hard link where that is possible. */
P2P_API p2p_status p2p_save_copy(p2p_save *self, const char *from, const char *path);
/** Add the removal of a file, if it exists. */
P2P_API p2p_status p2p_save_remove(p2p_save *self, const char *path);

/**
 * If `status` is P2P_OK, apply the changes in the order of their addition. Otherwise discard them and return `status`.
 * The save is empty afterwards.
 */
P2P_API p2p_status p2p_save_finish(p2p_save *self, p2p_status status);

/**
 * Complete any interrupted save in the folder of a file, and remove the temporary files of killed processes. Call it
 * before reading a file that is saved with others, as the readers of models, configurations and keys do.
 *
 * @return P2P_OK; P2P_EIO if a newer version of this file cannot be put in place.
 */
P2P_API p2p_status p2p_save_recover(const char *path);

#ifdef __cplusplus
}
#endif
#endif
