/*
 * Prevents two runs from using the same output or checkpoint folder, by POSIX record locks on a file in it. NFS passes
 * those to its server, whereas it shows a lock on the folder itself only on one machine. If the file cannot be
 * created, or the file system has no locks, the run goes ahead without them.
 */
#include "run/folder_lock.h"

#include "common/output_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOCK_FILE "%s/.p2popt-lock"

/*
 * The bytes of the file. GUARD is held for a moment while a process takes its lock or removes the file, so that
 * nobody locks a file that has lost its name. The output and the checkpoints have one byte for each rank.
 */
enum { RANKS = 1 << 29, GUARD = 0, SITE = 1, OUTPUT = 2, CHECKPOINTS = OUTPUT + RANKS };
enum { PATH_SIZE = 4200, FOLDERS_MAX = 3 };

typedef struct {
    char path[PATH_SIZE];
    int fd;
} lock_file;

/* Closing any descriptor of a file ends all locks of the process on it, so each file is opened only once. */
static lock_file held[FOLDERS_MAX];
static volatile size_t held_count;

/* A count of 0 extends to the end. Returns false and sets errno after an error. */
static bool
set_lock(int fd, int command, short type, long first, long count)
{
    struct flock range = { .l_type = type, .l_whence = SEEK_SET, .l_start = first, .l_len = count };
    int result;

    while ((result = fcntl(fd, command, &range)) != 0 && errno == EINTR)
        continue;
    return result == 0;
}

static bool
is_locked_by_other(int fd, long first, long count)
{
    struct flock range = { .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = first, .l_len = count };

    return fcntl(fd, F_GETLK, &range) == 0 && range.l_type != F_UNLCK;
}

static bool
has_name(int fd, const char *path)
{
    struct stat opened, named;

    return fstat(fd, &opened) == 0 && lstat(path, &named) == 0 && opened.st_dev == named.st_dev &&
           opened.st_ino == named.st_ino;
}

/* Returns the descriptor that this process has for the file, or -1. */
static int
find_held(const char *path)
{
    for (size_t i = 0; i < held_count; i++)
        if (has_name(held[i].fd, path))
            return held[i].fd;
    return -1;
}

void
folders_unlock(void)
{
    while (held_count > 0) {
        const lock_file *file = &held[--held_count];

        set_lock(file->fd, F_SETLKW, F_WRLCK, GUARD, 1);
        if (has_name(file->fd, file->path) && !is_locked_by_other(file->fd, SITE, 0))
            unlink(file->path);
        close(file->fd);
    }
}

/* Everybody who can reach the folder may lock it, whoever has created the file. Returns -1 after an error. */
static int
open_lock_file(const char *path)
{
    int fd;

    do {
        if ((fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0666)) >= 0)
            fchmod(fd, 0666);
        if (fd >= 0 || errno != EEXIST)
            return fd;
    } while ((fd = open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC)) < 0 && errno == ENOENT);
    return fd;
}

/* Returns the descriptor of the file, with GUARD locked, or -1. */
static int
enter(const char *path)
{
    int fd = find_held(path);

    if (fd >= 0 || held_count == FOLDERS_MAX)
        return fd; /* the file cannot be removed while this process has a lock in it */
    while ((fd = open_lock_file(path)) >= 0 && set_lock(fd, F_SETLKW, F_WRLCK, GUARD, 1) && !has_name(fd, path))
        close(fd);
    if (fd < 0)
        return -1;
    held[held_count].fd = fd;
    snprintf(held[held_count].path, PATH_SIZE, "%s", path);
    held_count++;
    atexit(folders_unlock); /* it runs before the removal of the empty folders that have been made so far */
    return fd;
}

static bool
is_taken(const char *folder, long first, long count)
{
    char path[PATH_SIZE];

    snprintf(path, sizeof path, LOCK_FILE, folder);
    const int fd = enter(path);

    if (fd < 0)
        return false;
    const bool conflicts = !set_lock(fd, F_SETLK, F_WRLCK, first, count) && (errno == EAGAIN || errno == EACCES);

    set_lock(fd, F_SETLK, F_UNLCK, GUARD, 1);
    return conflicts;
}

static p2p_status
lock_ranks(const char *option, const char *folder, long first, long long rank)
{
    if (folder == NULL)
        return P2P_OK;
    if (output_folder(folder) != P2P_OK)
        return p2p_fail(P2P_EIO, "%s; use %s to choose another directory", p2p_last_error(), option);
    if (rank == ALL_RANKS ? !is_taken(folder, first, RANKS) : !is_taken(folder, first + (long)(rank % RANKS), 1))
        return P2P_OK;
    return p2p_fail(P2P_EIO,
                    "%s %s: another run is using this directory; wait for it to finish or choose another directory",
                    option, folder);
}

p2p_status
folders_lock(const char *output, const char *checkpoint, long long rank)
{
    P2P_TRY(lock_ranks("--output", output, OUTPUT, rank));
    return lock_ranks("--checkpoint", checkpoint, CHECKPOINTS, rank);
}

p2p_status
folder_lock_site(const char *folder)
{
    P2P_TRY(output_folder(folder));
    if (is_taken(folder, SITE, 1))
        return p2p_fail(P2P_EIO, "%s: another site is using this folder: choose another one with --output", folder);
    return P2P_OK;
}

bool
folder_is_locked(const char *output)
{
    char path[PATH_SIZE];

    snprintf(path, sizeof path, LOCK_FILE, output);
    const int own = find_held(path), fd = own >= 0 ? own : open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const bool is_locked = fd >= 0 && is_locked_by_other(fd, OUTPUT, RANKS);

    if (fd >= 0 && own < 0)
        close(fd);
    return is_locked;
}
