/* Prevents two runs from using the same output or checkpoint folder. */
#include "run/folder_lock.h"

#include "common/output_file.h"
#include "os_file.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

enum { RANKS = 1 << 29 }; /* Each use of a folder has this many bytes to lock, one for each rank. */

/* The descriptors of the output and the checkpoint folder stay open, because they hold the locks. */
static struct {
    const char *folder;
    int fd;
} held[2];

static bool
is_taken(const char *folder, long first, long long rank)
{
    const int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0)
        return false;
    held[first / RANKS].folder = folder;
    held[first / RANKS].fd = fd;
    if (rank == ALL_RANKS)
        return p2pi_os_lock_range(fd, first, RANKS);
    return p2pi_os_lock_range(fd, first + (long)(rank % RANKS), 1);
}

/* Another node may have locked a folder in which it has no file yet. */
static void
keep_shared_folders(void)
{
    for (long use = 0; use < 2; use++)
        if (held[use].folder != NULL && p2pi_os_range_is_locked(held[use].fd, use * RANKS, RANKS))
            output_keep_folders();
}

static p2p_status
lock(const char *option, const char *folder, long first, long long rank)
{
    if (folder != NULL && output_folder(folder) != P2P_OK)
        return p2p_fail(P2P_EIO, "%s; use %s to choose another directory", p2p_last_error(), option);
    if (folder == NULL || !is_taken(folder, first, rank))
        return P2P_OK;
    return p2p_fail(P2P_EIO,
                    "%s %s: another run is using this directory; wait for it to finish or choose another directory",
                    option, folder);
}

p2p_status
folders_lock(const char *output, const char *checkpoint, long long rank)
{
    p2p_status st = lock("--output", output, 0, rank);

    if (st == P2P_OK)
        st = lock("--checkpoint", checkpoint, RANKS, rank);
    atexit(keep_shared_folders); /* it runs before the removal of empty folders */
    return st;
}

bool
folder_is_locked(const char *output)
{
    const int fd = open(output, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool is_locked = fd >= 0 && p2pi_os_range_is_locked(fd, 0, RANKS);

    if (fd >= 0)
        close(fd);
    return is_locked;
}
