/* Atomic file output: the contents are written to NAME.part in the same folder, which is renamed when complete. */
#include "common/output_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

typedef struct made_folder {
    const struct made_folder *earlier;
    char path[];
} made_folder;

/* The folders that this process has made. A folder comes before its parent. */
static const made_folder *made;
static bool keeps_folders;

void
output_remove_empty_folders(void)
{
    for (const made_folder *folder = made; folder != NULL && !keeps_folders; folder = folder->earlier)
        rmdir(folder->path);
}

void
output_keep_folders(void)
{
    keeps_folders = true;
}

static bool
make_folder(const char *path)
{
    made_folder *folder;

    if (mkdir(path, 0777) != 0)
        return false;
    if ((folder = malloc(sizeof *folder + strlen(path) + 1)) == NULL)
        return true;
    if (made == NULL)
        atexit(output_remove_empty_folders);
    strcpy(folder->path, path);
    folder->earlier = made;
    made = folder;
    return true;
}

static p2p_status
make_parent(const char *folder)
{
    const char *end = strrchr(folder, '/');
    char *parent;
    p2p_status st;

    if (end == NULL || end == folder)
        return P2P_OK;
    if ((parent = strndup(folder, (size_t)(end - folder))) == NULL)
        return p2p_fail(P2P_ENOMEM, "%s: no memory", folder);
    st = output_folder(parent);
    free(parent);
    return st;
}

p2p_status
output_folder(const char *folder)
{
    struct stat about;

    if (make_folder(folder))
        return P2P_OK;
    if (errno == ENOENT)
        P2P_TRY(make_parent(folder));
    if (make_folder(folder))
        return P2P_OK;
    if (errno != EEXIST)
        return p2p_fail(P2P_EIO, "%s: %s", folder, strerror(errno));
    if (stat(folder, &about) != 0 || !S_ISDIR(about.st_mode))
        return p2p_fail(P2P_EIO, "%s: not a folder", folder);
    /* Report the error now, and not when a long run writes its first file. */
    if (faccessat(AT_FDCWD, folder, W_OK | X_OK, AT_EACCESS) != 0)
        return p2p_fail(P2P_EIO, "%s: cannot create files there: %s", folder, strerror(errno));
    return P2P_OK;
}

p2p_status
output_begin(output_file *self, const char *folder, const char *name)
{
    char path[sizeof self->path + 1];

    snprintf(path, sizeof path, "%s/%s", folder, name);
    return output_begin_path(self, path);
}

p2p_status
output_begin_path(output_file *self, const char *path)
{
    self->stream = NULL;
    if ((size_t)snprintf(self->path, sizeof self->path, "%s", path) >= sizeof self->path)
        return p2p_fail(P2P_EIO, "%.60s...: the name is too long", path);
    snprintf(self->part, sizeof self->part, "%s.part", self->path);
    if ((self->stream = fopen(self->part, "we")) == NULL)
        return p2p_fail(P2P_EIO, "%s: %s", self->part, strerror(errno));
    return P2P_OK;
}

p2p_status
output_commit(output_file *self)
{
    const char *why = NULL;

    if (ferror(self->stream)) /* an earlier write failed, and errno may have changed since then */
        why = "the file is incomplete: is the disk full?";
    else if (fflush(self->stream) != 0 || fsync(fileno(self->stream)) != 0)
        why = strerror(errno);
    if (fclose(self->stream) != 0 && why == NULL)
        why = strerror(errno);
    self->stream = NULL;
    if (why == NULL && rename(self->part, self->path) == 0)
        return P2P_OK;
    if (why == NULL)
        why = strerror(errno);
    p2p_fail(P2P_EIO, "%s: %s", self->path, why);
    unlink(self->part);
    return P2P_EIO;
}

p2p_status
output_write(const char *path, const void *bytes, size_t len)
{
    output_file file;

    P2P_TRY(output_begin_path(&file, path));
    fwrite(bytes, 1, len, file.stream);
    return output_commit(&file);
}

p2p_status
output_commit_with(output_file *self, const p2p_array *array, const char *path)
{
    const p2p_status text = output_commit(self);
    char why[sizeof self->path + 256];

    snprintf(why, sizeof why, "%s", p2p_last_error());
    if (p2p_array_write(array, path) == P2P_OK)
        return text == P2P_OK ? P2P_OK : p2p_fail(P2P_EIO, "%s", why);
    return text == P2P_OK ? P2P_EIO : p2p_fail(P2P_EIO, "%s; %s", why, p2p_last_error());
}

void
output_abandon(output_file *self)
{
    if (self->stream == NULL)
        return;
    fclose(self->stream);
    self->stream = NULL;
    unlink(self->part);
}
