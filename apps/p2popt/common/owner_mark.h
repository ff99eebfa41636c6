/*
 * Ownership marks, which let a restarted command recognise the results that it wrote earlier. A mark is a file
 * NAME.owner that contains a digest. A run with checkpoints stores the digest of each result file next to the
 * checkpoints. In continuous mode, the result is rewritten repeatedly and the process may be killed at any time, so a
 * digest of the configuration is stored next to the result instead.
 */
#ifndef OWNER_MARK_H
#define OWNER_MARK_H

#include <p2popt/internal/save.h>
#include <stdint.h>

/** Add a mark to a save, or save it alone. P2P_EIO. */
p2p_status owner_mark_save(p2p_save *save, const char *folder, const char *name, uint64_t digest);
p2p_status owner_mark_write(const char *folder, const char *name, uint64_t digest);
bool owner_mark_matches(const char *folder, const char *name, uint64_t digest);
void owner_mark_remove(const char *folder, const char *name);

#endif
