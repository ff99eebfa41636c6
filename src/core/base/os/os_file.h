/*
 * Temporary files and locks. Each new descriptor is closed on exec. A function that fails returns -1 and sets errno.
 */
#ifndef P2PI_OS_FILE_H
#define P2PI_OS_FILE_H

#include "config.h"

#include <stddef.h>

/**
 * This text and the number of a descriptor are a path by which a process opens its file again.
 * Only on Linux does the new descriptor have its own position. FreeBSD needs fdescfs.
 */
#ifdef HAVE_PROC_SELF
#define P2PI_OS_OWN_DESCRIPTORS "/proc/self/fd/"
#else
#define P2PI_OS_OWN_DESCRIPTORS "/dev/fd/"
#endif

/** Make an empty file without a path. Its name serves only for debugging. Without memfd_create, it is in TMPDIR. */
int p2pi_os_memory_file(const char *name);

/**
 * Make an empty file, and write a path by which the processes of this user open it.
 *
 * On Linux, the file is in memory, and ends with its descriptor. Elsewhere it is in TMPDIR, and
 * p2pi_os_shared_file_close or the exit of the process removes it. A killed process leaves it there.
 */
int p2pi_os_shared_file(char *path, size_t cap);
void p2pi_os_shared_file_close(int fd, const char *path);

/**
 * Lock a file that is open for writing, until the descriptor is closed. Returns false and sets errno to EWOULDBLOCK if
 * another descriptor has the lock, or to another value if the file system has no locks.
 */
bool p2pi_os_try_lock(int fd);

#endif
