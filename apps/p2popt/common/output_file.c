/* The output folders of a command, and short forms of the calls that save files in them. */
#include "common/output_file.h"

#include <errno.h>
#include <fcntl.h>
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
output_open(p2p_save *save, const char *folder, const char *name, FILE **stream)
{
    char path[4200];

    snprintf(path, sizeof path, "%s/%s", folder, name);
    return p2p_save_open(save, path, P2P_FILE_PLAIN, stream);
}

p2p_status
output_write(const char *path, const void *bytes, size_t len)
{
    p2p_save save = { 0 };

    return p2p_save_finish(&save, p2p_save_bytes(&save, path, bytes, len));
}

bool
output_exists(const char *path)
{
    struct stat about;

    return p2p_save_recover(path) != P2P_OK || lstat(path, &about) == 0;
}
