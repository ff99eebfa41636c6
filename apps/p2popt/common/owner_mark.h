/*
 * Ownership marks, which let a restarted command recognise the results that it wrote earlier. A mark is a file
 * NAME.owner that contains a digest. A run with checkpoints stores the digest of each result file next to the
 * checkpoints. In continuous mode, the result is rewritten repeatedly and the process may be killed at any time, so a
 * digest of the configuration is stored next to the result instead.
 */
#ifndef OWNER_MARK_H
#define OWNER_MARK_H

#include <stdbool.h>
#include <stdint.h>

/** Returns false if the mark cannot be written, and sets errno. A crash may leave a part, which matches nothing. */
bool owner_mark_write(const char *folder, const char *name, uint64_t digest);
bool owner_mark_matches(const char *folder, const char *name, uint64_t digest);
void owner_mark_remove(const char *folder, const char *name);

#endif
