/*
 * The mark by which a restarted command knows its own result. It is a file NAME.owner with a digest.
 * A run with checkpoints keeps the digest of each file of its result beside them. A service writes again and again,
 * and may be killed at any time. It therefore keeps the digest of its description beside the result.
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
