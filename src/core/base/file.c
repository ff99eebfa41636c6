/* Files are replaced atomically by writing a temporary file, calling fsync and renaming it. */
#include "core/base/file.h"
#include "core/base/grow.h"
#include "core/base/text.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

FILE *
p2pi_file_open(const char *path)
{
    FILE *stream;

    while ((stream = fopen(path, "rbe")) == NULL && errno == EINTR)
        continue;
    return stream;
}

size_t
p2pi_file_get(FILE *stream, void *bytes, size_t len)
{
    size_t got = 0;

    while ((got += fread((char *)bytes + got, 1, len - got, stream)) < len && ferror(stream) && errno == EINTR)
        clearerr(stream);
    return got;
}

bool
p2pi_file_put(int fd, const void *bytes, size_t len)
{
    for (size_t done = 0; done < len;) {
        const ssize_t written = write(fd, (const char *)bytes + done, len - done);

        if (written < 0 && errno != EINTR)
            return false;
        done += written > 0 ? (size_t)written : 0;
    }
    return true;
}

/* Resolve symbolic links. A path that cannot be resolved is copied unchanged. */
static p2p_status
follow(const char *path, char *out, size_t cap)
{
    char *target = realpath(path, NULL);
    const char *text = target != NULL ? target : path;
    p2p_status st = P2P_OK;

    if (strlen(text) >= cap)
        st = p2p_fail(P2P_EIO, "%.60s...: the path is longer than %zu bytes", text, cap - 1);
    else
        strcpy(out, text);
    free(target);
    return st;
}

/* /dev/stdout may lead to a file that others write to. */
static bool
is_no_file(const char *path)
{
    struct stat about;
    const bool is_device = strncmp(path, "/dev/", 5) == 0 && strncmp(path, "/dev/shm/", 9) != 0;

    return is_device || (stat(path, &about) == 0 && !S_ISREG(about.st_mode) && !S_ISDIR(about.st_mode));
}

/* A thread cannot read the umask safely, so open applies it to a second file with the name that mkstemp has found. */
static int
open_temporary(char *name, mode_t mode)
{
    const int fd = mkstemp(name);

    if (fd < 0 || mode != P2PI_FILE_UMASK)
        return fd;
    close(fd);
    unlink(name);
    return open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
}

/* A stream loses its buffer if a signal interrupts its write, so the bytes for a pipe are collected in memory. */
static FILE *
begin_in_place(p2pi_new_file *out)
{
    while ((out->fd = open(out->path, O_WRONLY | O_APPEND | O_CLOEXEC)) < 0 && errno == EINTR)
        continue;
    return out->fd >= 0 ? open_memstream(&out->bytes, &out->len) : NULL;
}

static FILE *
begin_temporary(p2pi_new_file *out, mode_t mode)
{
    snprintf(out->temporary, sizeof out->temporary, "%s.XXXXXX", out->path);
    if ((out->fd = open_temporary(out->temporary, mode)) < 0)
        out->temporary[0] = '\0';
    return out->fd >= 0 && (mode == P2PI_FILE_UMASK || fchmod(out->fd, mode) == 0) ? fdopen(out->fd, "wb") : NULL;
}

p2p_status
p2pi_file_begin(p2pi_new_file *out, const char *path, mode_t mode)
{
    p2p_status st;

    memset(out, 0, sizeof *out);
    P2P_TRY(follow(path, out->path, sizeof out->path));
    out->stream = is_no_file(path) || is_no_file(out->path) ? begin_in_place(out) : begin_temporary(out, mode);
    if (out->stream != NULL)
        return P2P_OK;
    st = p2p_fail(P2P_EIO, "%s: cannot be written: %s", path, strerror(errno));
    if (out->fd >= 0)
        close(out->fd);
    p2pi_file_abandon(out);
    return st;
}

static void
sync_folder(const char *path)
{
    char folder[4096];
    int fd;

    strcpy(folder, path);
    if ((fd = open(dirname(folder), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) >= 0) {
        fsync(fd);
        close(fd);
    }
}

const char *
p2pi_file_sync(const p2pi_new_file *file)
{
    if (ferror(file->stream)) /* an earlier write failed, and errno may have changed since then */
        return "the file is incomplete: is the disk full?";
    if (fflush(file->stream) != 0 || (file->temporary[0] != '\0' && fsync(fileno(file->stream)) != 0))
        return strerror(errno);
    return NULL;
}

/* Returns false after an error. */
static bool
close_stream(p2pi_new_file *file)
{
    const bool closed = fclose(file->stream) == 0;

    file->stream = NULL;
    if (file->temporary[0] == '\0') {
        free(file->bytes);
        close(file->fd);
    }
    return closed;
}

p2p_status
p2pi_file_commit(p2pi_new_file *file)
{
    const bool in_place = file->temporary[0] == '\0';
    const char *why = p2pi_file_sync(file);

    if (why == NULL && in_place && !p2pi_file_put(file->fd, file->bytes, file->len))
        why = strerror(errno);
    if (!close_stream(file) && why == NULL)
        why = strerror(errno);
    if (why == NULL && !in_place && rename(file->temporary, file->path) != 0)
        why = strerror(errno);
    if (why != NULL) {
        p2p_fail(P2P_EIO, "%s: cannot be written: %s", file->path, why);
        p2pi_file_abandon(file);
        return P2P_EIO;
    }
    file->temporary[0] = '\0';
    if (!in_place)
        sync_folder(file->path);
    return P2P_OK;
}

void
p2pi_file_abandon(p2pi_new_file *file)
{
    if (file->stream != NULL)
        close_stream(file);
    if (file->temporary[0] != '\0')
        unlink(file->temporary);
    file->temporary[0] = '\0';
}

static p2p_status
read_stream(FILE *stream, const char *path, size_t limit, uint8_t **bytes, size_t *len)
{
    size_t used = 0, capacity = 0, got;

    do {
        P2P_TRY(p2pi_grow(path, bytes, &capacity, used + 2, 1));
        got = p2pi_file_get(stream, *bytes + used, capacity - used - 1);
        if ((used += got) > limit)
            return p2p_fail(P2P_EIO, "%s: larger than the limit of %zu bytes", path, limit);
    } while (got > 0);
    if (ferror(stream))
        return p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno));
    (*bytes)[used] = '\0';
    *len = used;
    return P2P_OK;
}

p2p_status
p2pi_file_read(const char *path, size_t limit, uint8_t **out, size_t *len)
{
    FILE *stream = p2pi_file_open(path);
    p2p_status st;

    *out = NULL;
    *len = 0;
    if (stream == NULL)
        return p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno));
    st = read_stream(stream, path, limit, out, len);
    if (st != P2P_OK) {
        free(*out);
        *out = NULL;
    }
    fclose(stream);
    return st;
}

size_t
p2pi_file_stem(const char *path, const char *suffix)
{
    const size_t len = strlen(path), tail = strlen(suffix);

    return len > tail && strcasecmp(path + len - tail, suffix) == 0 ? len - tail : 0;
}

bool
p2pi_file_list(const char *folder, const char *const *suffixes, char *text, size_t cap)
{
    struct dirent **files = NULL;
    const int count = scandir(folder, &files, NULL, alphasort);

    for (int i = 0; i < count; i++) {
        for (size_t k = 0, stem; suffixes[k] != NULL; k++)
            if ((stem = p2pi_file_stem(files[i]->d_name, suffixes[k])) > 0)
                p2pi_text_append(text, cap, "%s%.*s", text[0] ? ", " : "", (int)stem, files[i]->d_name);
        free(files[i]);
    }
    free(files);
    return count >= 0;
}
