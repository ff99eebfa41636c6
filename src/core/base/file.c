/* Reads whole files, and reads and writes bytes despite signals (file.h). */
#include "core/base/file.h"
#include "core/base/grow.h"
#include "core/base/text.h"

#include <p2popt/internal/save.h>

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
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
    FILE *stream;
    p2p_status st;

    *out = NULL;
    *len = 0;
    P2P_TRY(p2p_save_recover(path));
    if ((stream = p2pi_file_open(path)) == NULL)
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
