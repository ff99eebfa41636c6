/*
 * Replaces several files of a folder together, by a redo log that is itself a folder (staging.h):
 *
 *     .p2popt-save-UID/HOST.ID            locked by the writer, so that others can tell whether it is alive
 *     .p2popt-save-UID/HOST.ID.changes/   the *stage*, with an entry NNNNNNIDNAME for the NNNNNNth change, to NAME
 *     .p2popt-commit/                     a complete stage, whose entries are being moved into place
 *
 * Renaming the stage to .p2popt-commit commits the save. Before that, recovery deletes the stage, and afterwards it
 * applies the remaining entries. Each entry has a unique name and is consumed by one rename, so any number of
 * processes can apply them at once, without a lock. A rename fails if its target is a folder with entries, which
 * makes the saves of a folder take effect one after another. A single change needs no log.
 */
#include "core/base/staging.h"

#include "core/base/os/os_file.h"

#include <p2popt/internal/save.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define STAGES "%s/.p2popt-save-%lu"
#define COMMIT "%s/.p2popt-commit"
#define CHANGES ".changes"

enum { ID_LENGTH = 6, PREFIX_LENGTH = 6 + ID_LENGTH, HOST_SIZE = 64 };
/* Attempts at a step that another process can obstruct for a moment, and the nanoseconds between two of them. */
enum { ATTEMPTS_MAX = 200, PAUSE = 10 * 1000 * 1000 };
/* Some network file systems show a lock only on its own machine. Far longer than a save takes. */
enum { FOREIGN_STAGE_SECONDS = 3600 };

/* ---- paths */

static bool
fits(int len)
{
    if (len >= P2PI_PATH_SIZE)
        errno = ENAMETOOLONG;
    return len < P2PI_PATH_SIZE;
}

#define FORMAT_PATH(path, ...) fits(snprintf(path, P2PI_PATH_SIZE, __VA_ARGS__))

bool
p2pi_path_follow(char out[P2PI_PATH_SIZE], const char *path)
{
    struct stat about;
    char *target = lstat(path, &about) == 0 && S_ISLNK(about.st_mode) ? realpath(path, NULL) : NULL;
    const bool ok = FORMAT_PATH(out, "%s", target != NULL ? target : path);

    free(target);
    return ok;
}

const char *
p2pi_path_split(char folder[P2PI_PATH_SIZE], const char *path)
{
    const char *slash = strrchr(path, '/');

    if (slash == NULL) {
        strcpy(folder, ".");
        return path;
    }
    FORMAT_PATH(folder, "%.*s", slash > path ? (int)(slash - path) : 1, path);
    return slash + 1;
}

/* In a sticky folder such as /tmp, another user must not get this process to replace its own files. */
static bool
is_trusted(const char *folder, const char *subfolder)
{
    struct stat outer, inner;

    if (lstat(subfolder, &inner) != 0 || stat(folder, &outer) != 0)
        return false;
    errno = EPERM;
    return S_ISDIR(inner.st_mode) && (inner.st_uid == geteuid() || !(outer.st_mode & S_ISVTX));
}

static void
get_host(char host[HOST_SIZE])
{
    memset(host, 0, HOST_SIZE);
    gethostname(host, HOST_SIZE - 1);
    if (host[0] == '\0' || host[0] == '.' || strchr(host, '/') != NULL)
        strcpy(host, "localhost");
}

static void
pause_briefly(void)
{
    nanosleep(&(struct timespec){ .tv_nsec = PAUSE }, NULL);
}

/* Some folders cannot be read, and some file systems cannot synchronise them. */
static bool
sync_folder(const char *folder)
{
    const int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int error = fd >= 0 && fsync(fd) != 0 ? errno : 0;

    if (fd >= 0)
        close(fd);
    errno = error;
    return error != EIO && error != ENOSPC && error != EDQUOT;
}

/* ---- changes */

/* The changes in a stage, in their order. */
typedef struct {
    struct dirent **entries;
    int count; /* negative: the stage cannot be read */
} change_list;

static int
is_change(const struct dirent *entry)
{
    return entry->d_name[0] != '.' && strlen(entry->d_name) > PREFIX_LENGTH;
}

static change_list
list_changes(const char *stage)
{
    change_list list = { NULL, 0 };

    list.count = scandir(stage, &list.entries, is_change, alphasort);
    return list;
}

static void
free_changes(change_list list)
{
    for (int i = 0; i < list.count; i++)
        free(list.entries[i]);
    free(list.entries);
}

/*
 * A file is removed by moving it into the entry. If a process is delayed here while another one completes the save,
 * the entry is gone, so it cannot remove a later file of that name. ENOENT shows that the work has been done.
 */
static bool
apply_removal(const char *change, const char *target)
{
    char removed[P2PI_PATH_SIZE];

    if (!FORMAT_PATH(removed, "%s/removed", change) || (rename(target, removed) != 0 && errno != ENOENT))
        return false;
    unlink(removed);
    rmdir(change); /* the file cannot return, so a failure is harmless */
    return true;
}

static bool
apply_change(const char *stage, const char *entry, const char *folder)
{
    char change[P2PI_PATH_SIZE], target[P2PI_PATH_SIZE];
    struct stat about;

    if (!FORMAT_PATH(change, "%s/%s", stage, entry) || !FORMAT_PATH(target, "%s/%s", folder, entry + PREFIX_LENGTH))
        return false;
    if (lstat(change, &about) != 0)
        return errno == ENOENT;
    if (S_ISDIR(about.st_mode))
        return apply_removal(change, target);
    if (rename(change, target) != 0)
        return errno == ENOENT;
    unlink(change); /* rename does nothing if both are links to one file */
    return true;
}

/* Stops at the first failure. */
static bool
apply_changes(const char *stage, const char *folder)
{
    const change_list list = list_changes(stage);
    bool ok = list.count >= 0;

    for (int i = 0; ok && i < list.count; i++)
        ok = apply_change(stage, list.entries[i]->d_name, folder);
    free_changes(list);
    return ok;
}

static void
remove_stage(const char *lock)
{
    char stage[P2PI_PATH_SIZE], change[P2PI_PATH_SIZE];

    if (!FORMAT_PATH(stage, "%s" CHANGES, lock))
        return;
    const change_list list = list_changes(stage);

    for (int i = 0; i < list.count; i++)
        if (FORMAT_PATH(change, "%s/%s", stage, list.entries[i]->d_name))
            remove(change);
    free_changes(list);
    if (rmdir(stage) == 0 || errno == ENOENT)
        unlink(lock);
}

/* ---- recovery */

/* Apply the committed save of a folder, if there is one. The commit must reach the disk before any of its changes. */
static bool
complete_commit(const char *folder)
{
    char commit[P2PI_PATH_SIZE];

    if (!FORMAT_PATH(commit, COMMIT, folder))
        return false;
    if (is_trusted(folder, commit) && sync_folder(folder) && apply_changes(commit, folder))
        return rmdir(commit) == 0 || errno == ENOENT;
    return errno == ENOENT;
}

static bool
is_abandoned(int lock, const char *name)
{
    char host[HOST_SIZE];
    struct stat about;

    get_host(host);
    const bool is_local = strlen(name) == strlen(host) + 1 + ID_LENGTH && strncmp(name, host, strlen(host)) == 0;

    if (fstat(lock, &about) != 0 || (!is_local && difftime(time(NULL), about.st_mtime) < FOREIGN_STAGE_SECONDS))
        return false;
    return p2pi_os_try_lock(lock);
}

static void
remove_abandoned_stages(const char *folder)
{
    char stages[P2PI_PATH_SIZE], lock[P2PI_PATH_SIZE];
    DIR *list;

    if (!FORMAT_PATH(stages, STAGES, folder, (unsigned long)geteuid()) || !is_trusted(folder, stages) ||
        (list = opendir(stages)) == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(list)) != NULL;) {
        /* A folder cannot be opened for writing, so this finds only the locks. */
        const int fd = FORMAT_PATH(lock, "%s/%s", stages, entry->d_name) ? open(lock, O_RDWR | O_CLOEXEC) : -1;

        if (fd < 0)
            continue;
        if (is_abandoned(fd, entry->d_name))
            remove_stage(lock);
        close(fd);
    }
    closedir(list);
    rmdir(stages);
}

static bool
is_pending(const char *folder, const char *name)
{
    char commit[P2PI_PATH_SIZE];
    const change_list list = FORMAT_PATH(commit, COMMIT, folder) ? list_changes(commit) : (change_list){ NULL, 0 };
    bool is_found = false;

    for (int i = 0; i < list.count; i++)
        is_found |= strcmp(list.entries[i]->d_name + PREFIX_LENGTH, name) == 0;
    free_changes(list);
    return is_found;
}

/* A reader without the right to write waits for the writer, which may still be alive. */
p2p_status
p2p_save_recover(const char *path)
{
    char target[P2PI_PATH_SIZE], folder[P2PI_PATH_SIZE];

    if (!p2pi_path_follow(target, path))
        return P2P_OK;
    const char *name = p2pi_path_split(folder, target);

    remove_abandoned_stages(folder);
    for (int attempts = 1; !complete_commit(folder); attempts++) {
        const int error = errno;

        if (!is_pending(folder, name))
            break;
        if (attempts == ATTEMPTS_MAX)
            return p2p_fail(P2P_EIO, "%s: the interrupted save in " COMMIT " cannot be completed: %s", path, folder,
                            strerror(error));
        pause_briefly();
    }
    return P2P_OK;
}

/* ---- a stage */

/*
 * Fails with ENOENT if another process has removed the empty folder of the stages, or has taken the new lock for an
 * abandoned one. On a file system without locks, the save works, but nobody removes the stage after a kill.
 */
static bool
create_lock(p2pi_staging *self, const char *stages)
{
    char host[HOST_SIZE];

    get_host(host);
    if (mkdir(stages, 0700) != 0 && errno != EEXIST)
        return false;
    if (!is_trusted(self->folder, stages) || !FORMAT_PATH(self->lock, "%s/%s.XXXXXX", stages, host) ||
        (self->fd = mkstemp(self->lock)) < 0)
        return false;
    fcntl(self->fd, F_SETFD, FD_CLOEXEC);
    if ((p2pi_os_try_lock(self->fd) || errno != EWOULDBLOCK) && access(self->lock, F_OK) == 0)
        return true;
    close(self->fd);
    errno = ENOENT;
    return false;
}

bool
p2pi_staging_open(p2pi_staging *self, const char *folder)
{
    char stages[P2PI_PATH_SIZE];
    bool ok = false;

    *self = (p2pi_staging){ .fd = -1 };
    if (!FORMAT_PATH(self->folder, "%s", folder) || !FORMAT_PATH(stages, STAGES, folder, (unsigned long)geteuid()))
        return false;
    for (int attempts = 0; !ok && attempts < ATTEMPTS_MAX; attempts++)
        if (!(ok = create_lock(self, stages)) && errno != ENOENT)
            break;
    if (ok && FORMAT_PATH(self->changes, "%s" CHANGES, self->lock) && mkdir(self->changes, 0777) == 0)
        return true;
    const int error = errno;

    if (ok)
        p2pi_staging_close(self);
    else
        rmdir(stages);
    errno = error;
    return false;
}

bool
p2pi_staging_next(p2pi_staging *self, const char *name, char change[P2PI_PATH_SIZE])
{
    const char *id = self->lock + strlen(self->lock) - ID_LENGTH;

    return FORMAT_PATH(self->last, "%06u%s%s", self->count++, id, name) &&
           FORMAT_PATH(change, "%s/%s", self->changes, self->last);
}

/* Rename the stage to `commit`. An earlier save that still has that name is completed first. */
static bool
publish(const p2pi_staging *self, const char *commit)
{
    if (!sync_folder(self->changes))
        return false;
    for (int failures = 0; rename(self->changes, commit) != 0;) {
        if (errno != ENOTEMPTY && errno != EEXIST && errno != EPERM)
            return false;
        const bool is_forbidden = errno == EPERM; /* perhaps only because the earlier save is another user's */

        if (complete_commit(self->folder) && !is_forbidden)
            continue;
        if (++failures == ATTEMPTS_MAX)
            return false;
        pause_briefly();
    }
    return true;
}

static p2p_status
apply_together(const p2pi_staging *self)
{
    char commit[P2PI_PATH_SIZE], last[P2PI_PATH_SIZE];

    if (!FORMAT_PATH(commit, COMMIT, self->folder) || !FORMAT_PATH(last, "%s/%s", commit, self->last) ||
        !publish(self, commit))
        return p2p_fail(P2P_EIO, "%s: cannot be written: %s", commit, strerror(errno));
    const int error = complete_commit(self->folder) ? 0 : errno;

    /* If another process has completed this save, the error concerns a later one. */
    if (error != 0 && access(last, F_OK) == 0)
        return p2p_fail(P2P_EIO, "%s: the new files cannot be put in place: %s; the next command that uses them will",
                        commit, strerror(error));
    return P2P_OK;
}

p2p_status
p2pi_staging_apply(const p2pi_staging *self, bool is_stepwise)
{
    const bool needs_log = self->count > 1 && !is_stepwise;

    if (needs_log)
        P2P_TRY(apply_together(self));
    if ((needs_log || apply_changes(self->changes, self->folder)) && sync_folder(self->folder))
        return P2P_OK;
    return p2p_fail(P2P_EIO, "%s/%s: cannot be written: %s", self->folder, self->last + PREFIX_LENGTH,
                    strerror(errno));
}

/* NFS keeps a deleted file under another name until it is closed, so the folder of the stages is removed last. */
void
p2pi_staging_close(const p2pi_staging *self)
{
    char stages[P2PI_PATH_SIZE];

    remove_stage(self->lock);
    close(self->fd);
    p2pi_path_split(stages, self->lock);
    rmdir(stages);
    complete_commit(self->folder); /* a second attempt, if applying this save has failed */
}
