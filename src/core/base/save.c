/* Writes the files of a save into a stage in each of their folders (staging.h), or into memory for a device. */
#include <p2popt/internal/save.h>

#include "core/base/fail.h"
#include "core/base/file.h"
#include "core/base/staging.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A folder or a device that the save changes. */
typedef struct destination {
    struct destination *next;
    bool is_device;
    char path[P2PI_PATH_SIZE];
    p2pi_staging stage;   /* of a folder */
    struct stat identity; /* of a folder */
    char *bytes;          /* for a device. A stream to a pipe would lose its buffer if a signal interrupted it */
    size_t len;
} destination;

struct p2p_save_state {
    destination *first, **end;
    FILE *stream;              /* of the last file; NULL: closed */
    char path[P2PI_PATH_SIZE]; /* of that file */
};

static p2p_status
cannot_write(const char *path)
{
    return p2p_fail(P2P_EIO, "%.1000s: cannot be written: %s", path, strerror(errno));
}

/* Flush the last file to the disk. A stream in memory has no descriptor. */
static p2p_status
close_stream(p2p_save_state *self)
{
    FILE *stream = self->stream;
    p2p_status st = P2P_OK;

    if (stream == NULL)
        return P2P_OK;
    self->stream = NULL;
    if (ferror(stream)) /* an earlier write failed, and errno may have changed since then */
        st = p2p_fail(P2P_EIO, "%s: cannot be written: the file is incomplete: is the disk full?", self->path);
    else if (fflush(stream) != 0 || (fileno(stream) >= 0 && fsync(fileno(stream)) != 0))
        st = cannot_write(self->path);
    if (fclose(stream) != 0 && st == P2P_OK)
        st = cannot_write(self->path);
    return st;
}

static p2p_status
begin_change(p2p_save *self, const char *path)
{
    if (self->state == NULL) {
        if ((self->state = calloc(1, sizeof *self->state)) == NULL)
            return p2pi_fail_memory(path, sizeof *self->state);
        self->state->end = &self->state->first;
    }
    P2P_TRY(close_stream(self->state));
    snprintf(self->state->path, sizeof self->state->path, "%s", path);
    return p2p_save_recover(path);
}

/* ---- destinations. Their functions set errno if they fail. */

static destination *
add_destination(p2p_save_state *self, const char *path, bool is_device)
{
    destination *added = calloc(1, sizeof *added);

    if (added == NULL)
        return NULL;
    if (!is_device && (stat(path, &added->identity) != 0 || !p2pi_staging_open(&added->stage, path))) {
        free(added);
        return NULL;
    }
    added->is_device = is_device;
    snprintf(added->path, sizeof added->path, "%s", path);
    *self->end = added;
    self->end = &added->next;
    return added;
}

/* Get the path at which to create the change to `target`. */
static bool
stage_change(p2p_save_state *self, const char *target, char change[P2PI_PATH_SIZE])
{
    char folder[P2PI_PATH_SIZE];
    const char *name = p2pi_path_split(folder, target);
    destination *to = self->first;
    struct stat about;

    if (name[0] == '\0' || (lstat(target, &about) == 0 && S_ISDIR(about.st_mode))) {
        errno = target[0] != '\0' ? EISDIR : ENOENT;
        return false;
    }
    if (stat(folder, &about) != 0)
        return false;
    while (to != NULL && (to->identity.st_dev != about.st_dev || to->identity.st_ino != about.st_ino))
        to = to->next;
    if (to == NULL)
        to = add_destination(self, folder, false);
    return to != NULL && p2pi_staging_next(&to->stage, name, change);
}

/* /dev/stdout may lead to a file that others write to. */
static bool
is_device(const char *path)
{
    struct stat about;

    if (strncmp(path, "/dev/", 5) == 0 && strncmp(path, "/dev/shm/", 9) != 0)
        return true;
    return stat(path, &about) == 0 && !S_ISREG(about.st_mode) && !S_ISDIR(about.st_mode);
}

static p2p_status
write_device(const destination *device)
{
    int fd;

    while ((fd = open(device->path, O_WRONLY | O_APPEND | O_CLOEXEC)) < 0 && errno == EINTR)
        continue;
    if (fd < 0)
        return cannot_write(device->path);
    const p2p_status st = p2pi_file_put(fd, device->bytes, device->len) ? P2P_OK : cannot_write(device->path);

    close(fd);
    return st;
}

/* ---- changes */

/* Only root can give a file away, and only a member can set its group. Another group must not inherit the access. */
static void
inherit_access(int fd, const struct stat *from, mode_t allowed)
{
    const bool has_group = fchown(fd, from->st_uid, from->st_gid) == 0 || fchown(fd, (uid_t)-1, from->st_gid) == 0;
    const mode_t beyond_others = S_IRWXG & ~(from->st_mode << 3);

    fchmod(fd, from->st_mode & allowed & ~(has_group ? 0 : beyond_others)); /* some file systems have no modes */
}

/* The file takes its owner, group and mode from `like`, if that exists. */
static bool
create_file(p2p_save_state *self, const char *change, const char *like, p2p_file_access access)
{
    struct stat about;
    const bool inherits = stat(like, &about) == 0;
    const mode_t mode = access == P2P_FILE_PLAIN && !inherits ? 0666 : 0600;
    const int fd = open(change, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);

    if (fd < 0)
        return false;
    if (inherits)
        inherit_access(fd, &about, access == P2P_FILE_SECRET ? 0700 : 0777);
    if ((self->stream = fdopen(fd, "wb")) == NULL)
        close(fd);
    return self->stream != NULL;
}

p2p_status
p2p_save_open(p2p_save *self, const char *path, p2p_file_access access, FILE **stream)
{
    char target[P2PI_PATH_SIZE], change[P2PI_PATH_SIZE];
    destination *device;

    *stream = NULL;
    P2P_TRY(begin_change(self, path));
    if (is_device(path)) {
        if ((device = add_destination(self->state, path, true)) != NULL)
            self->state->stream = open_memstream(&device->bytes, &device->len);
    } else if (p2pi_path_follow(target, path) && stage_change(self->state, target, change))
        create_file(self->state, change, target, access);
    *stream = self->state->stream;
    return *stream != NULL ? P2P_OK : cannot_write(path);
}

p2p_status
p2p_save_bytes(p2p_save *self, const char *path, const void *bytes, size_t len)
{
    FILE *stream;

    P2P_TRY(p2p_save_open(self, path, P2P_FILE_PLAIN, &stream));
    return fwrite(bytes, 1, len, stream) == len ? P2P_OK : cannot_write(path);
}

static bool
copy_bytes(FILE *from, FILE *to)
{
    char block[BUFSIZ];

    for (size_t got; (got = p2pi_file_get(from, block, sizeof block)) > 0;)
        if (fwrite(block, 1, got, to) < got)
            return false;
    return !ferror(from);
}

p2p_status
p2p_save_copy(p2p_save *self, const char *from, const char *path)
{
    char target[P2PI_PATH_SIZE], change[P2PI_PATH_SIZE];

    P2P_TRY(begin_change(self, path));
    if (is_device(from))
        return P2P_OK;
    FILE *source = p2pi_file_open(from);

    if (source == NULL)
        return errno == ENOENT ? P2P_OK : p2p_fail(P2P_EIO, "%s: cannot be read: %s", from, strerror(errno));
    bool ok = p2pi_path_follow(target, path) && stage_change(self->state, target, change);

    if (ok && linkat(AT_FDCWD, from, AT_FDCWD, change, AT_SYMLINK_FOLLOW) != 0)
        ok = create_file(self->state, change, from, P2P_FILE_PRIVATE) && copy_bytes(source, self->state->stream);
    const p2p_status st = ok ? P2P_OK : cannot_write(path);

    fclose(source);
    return st;
}

p2p_status
p2p_save_remove(p2p_save *self, const char *path)
{
    char change[P2PI_PATH_SIZE];
    struct stat about;

    P2P_TRY(begin_change(self, path));
    if (lstat(path, &about) != 0 || S_ISDIR(about.st_mode))
        return P2P_OK;
    return stage_change(self->state, path, change) && mkdir(change, 0777) == 0 ? P2P_OK : cannot_write(path);
}

p2p_status
p2p_save_finish(p2p_save *self, p2p_status status)
{
    p2p_save_state *state = self->state;
    p2p_status st = status;

    if (state == NULL)
        return st;
    if (st == P2P_OK)
        st = close_stream(state);
    else if (state->stream != NULL)
        fclose(state->stream);
    for (destination *to = state->first, *next; to != NULL; to = next) {
        if (st == P2P_OK)
            st = to->is_device ? write_device(to) : p2pi_staging_apply(&to->stage, self->is_stepwise);
        if (!to->is_device)
            p2pi_staging_close(&to->stage);
        next = to->next;
        free(to->bytes);
        free(to);
    }
    free(state);
    self->state = NULL;
    return st;
}
