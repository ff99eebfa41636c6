/* Reads and writes of bytes, and of whole files. Waiting on a pipe resumes after a signal. */
#ifndef P2PI_FILE_H
#define P2PI_FILE_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/** As fopen for reading, and as fread of bytes. */
FILE *p2pi_file_open(const char *path);
size_t p2pi_file_get(FILE *stream, void *bytes, size_t len);
/** Write all bytes. Returns false after an error, and sets errno. */
bool p2pi_file_put(int fd, const void *bytes, size_t len);

/**
 * Read a whole file of at most limit bytes, after p2p_save_recover. *out is from malloc, and a NUL follows. P2P_EIO,
 * P2P_ENOMEM.
 */
p2p_status p2pi_file_read(const char *path, size_t limit, uint8_t **out, size_t *len);

/** Length of a path without the suffix. 0 if the path does not end with the suffix, in any case. */
size_t p2pi_file_stem(const char *path, const char *suffix);

/**
 * Append the sorted stems of a folder's files with these suffixes (NULL ends them). False: the folder is unreadable.
 */
bool p2pi_file_list(const char *folder, const char *const *suffixes, char *text, size_t cap);

#endif
