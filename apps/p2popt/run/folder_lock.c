#define _GNU_SOURCE /* F_OFD_SETLK */
#include "run/folder_lock.h"

#include "common/output_file.h"

#include <fcntl.h>

enum { RANKS = 1 << 29 }; /* Each use of a folder has this many bytes to lock, one for each rank. */

/*
 * A folder can only have read locks. A process therefore takes one, and then asks if a write lock would conflict with
 * another process. The descriptor stays open. A file system without locks refuses no run.
 */
static int
is_taken(const char *folder, struct flock range)
{
    const int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct flock other = range;

    other.l_type = F_WRLCK;
    return fd >= 0 && fcntl(fd, F_OFD_SETLK, &range) == 0 && fcntl(fd, F_OFD_GETLK, &other) == 0 &&
           other.l_type != F_UNLCK;
}

static p2p_status
lock(const char *option, const char *folder, off_t first, long long rank)
{
    const struct flock range = { .l_type = F_RDLCK,
                                 .l_start = first + (rank == ALL_RANKS ? 0 : (off_t)(rank % RANKS)),
                                 .l_len = rank == ALL_RANKS ? RANKS : 1 };
    const p2p_status st = folder != NULL ? output_folder(folder) : P2P_OK;

    if (folder == NULL || st != P2P_OK || !is_taken(folder, range))
        return st;
    return p2p_fail(P2P_EIO, "%s %s: another run is using this folder: wait for its end, or name another folder",
                    option, folder);
}

p2p_status
folders_lock(const char *output, const char *checkpoint, long long rank)
{
    const p2p_status st = lock("--output", output, 0, rank);

    return st == P2P_OK ? lock("--checkpoint", checkpoint, RANKS, rank) : st;
}
