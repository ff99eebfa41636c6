/* Atomic file writes and whole-file reads. Waiting on a pipe resumes after a signal. */
#ifndef P2PI_FILE_H
#define P2PI_FILE_H

#include <p2popt/status.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

/** A file that is written under a temporary name in its folder. A device or a pipe is written at the end. */
typedef struct {
    FILE *stream;
    char path[4096];      /* with symbolic links followed, so that these stay */
    char temporary[4104]; /* "": written in place */
    int fd;               /* in place: the device or the pipe. The stream then writes to the next two members */
    char *bytes;
    size_t len;
} p2pi_new_file;

/** As mode: the permissions that fopen would give. */
enum { P2PI_FILE_UMASK = 0 };

/** Start writing; mode is the permission bits of the file (0600), or P2PI_FILE_UMASK. P2P_EIO. */
p2p_status p2pi_file_begin(p2pi_new_file *out, const char *path, mode_t mode);
/** Flush and fsync. Returns NULL, or the reason of the failure. */
const char *p2pi_file_sync(const p2pi_new_file *file);
/** Flush, fsync, rename into place, fsync the folder. An error removes the temporary file. P2P_EIO. */
p2p_status p2pi_file_commit(p2pi_new_file *file);
/** Remove the temporary file. Safe after commit. */
void p2pi_file_abandon(p2pi_new_file *file);

/** As fopen for reading, and as fread of bytes. */
FILE *p2pi_file_open(const char *path);
size_t p2pi_file_get(FILE *stream, void *bytes, size_t len);
/** Write all bytes. Returns false after an error, and sets errno. */
bool p2pi_file_put(int fd, const void *bytes, size_t len);

/** Read a whole file of at most limit bytes. *out is from malloc, and a NUL follows. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_file_read(const char *path, size_t limit, uint8_t **out, size_t *len);

/** Length of a path without the suffix. 0 if the path does not end with the suffix, in any case. */
size_t p2pi_file_stem(const char *path, const char *suffix);

/**
 * Append the sorted stems of a folder's files with these suffixes (NULL ends them). False: the folder is unreadable.
 */
bool p2pi_file_list(const char *folder, const char *const *suffixes, char *text, size_t cap);

#endif
