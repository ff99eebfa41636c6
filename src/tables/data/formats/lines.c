/* Reads a plain or gzip-compressed text file line by line (lines.h). */
#include "tables/data/formats/lines.h"

#include "core/base/file.h"
#include "tables/data/formats/byte_stream.h"
#include "tables/data/passes.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PARTS_MAX = 999 };

typedef struct {
    unsigned part, parts; /* this file, from 0, and all files of the data set */
    double bytes;         /* size of the file; 0: unknown */
    p2pi_byte_stream stream;
} file_part;

/* A data set may be split into files such as a.1of3.csv, a.2of3.csv and a.3of3.csv. Returns the number of parts, or 0
 * if there is no first part. */
static unsigned
count_parts(const char *stem, size_t stem_len, const char *suffix)
{
    char path[P2PI_PATH_MAX];

    for (unsigned k = 1; k <= PARTS_MAX; k++) {
        int len = snprintf(path, sizeof path, "%.*s.1of%u%s", (int)stem_len, stem, k, suffix);

        if (len > 0 && (size_t)len < sizeof path && access(path, F_OK) == 0)
            return k;
    }
    return 0;
}

bool
p2pi_lines_has_parts(const char *path, const char *const *suffixes)
{
    for (size_t i = 0; suffixes[i] != NULL; i++)
        if (count_parts(path, strlen(path), suffixes[i]) > 0)
            return true;
    return false;
}

static p2p_status
read_bytes(void *user, char *bytes, size_t cap, size_t line, size_t *got)
{
    file_part *self = user;

    P2P_TRY(p2pi_byte_stream_read(&self->stream, bytes, cap, line, got));
    if (self->bytes == 0)
        return p2pi_pass_check();
    return p2pi_pass_advance((self->part + p2pi_byte_stream_offset(&self->stream) / self->bytes) / self->parts);
}

/* `path` is the name of the file in messages. */
static p2p_status
read_part(const p2pi_input *input, const char *file, const char *path, file_part part, p2pi_visit_line *visit,
          void *user)
{
    const p2pi_text_source source = { .path = path,
                                      .encoding = input->param.encoding.s,
                                      .may_grow = input->may_grow && part.part + 1 == part.parts,
                                      .is_unfinished = input->is_unfinished,
                                      .read = read_bytes,
                                      .stream = &part };
    struct stat about;
    p2p_status st;

    P2P_TRY(p2pi_byte_stream_open(&part.stream, file, path));
    part.bytes = stat(file, &about) == 0 ? (double)about.st_size : 0;
    st = p2pi_text_lines(&source, visit, user);
    p2pi_byte_stream_close(&part.stream);
    return st;
}

p2p_status
p2pi_lines_read(const p2pi_input *input, const char *const *suffixes, p2pi_visit_line *visit, void *user)
{
    const char *path = input->file;
    char name[P2PI_PATH_MAX];

    for (; *suffixes != NULL && access(path, F_OK) != 0; suffixes++) {
        const size_t before = p2pi_file_stem(path, *suffixes), stem = before > 0 ? before : strlen(path);
        const unsigned parts = count_parts(path, stem, *suffixes);

        for (unsigned k = 1; k <= parts; k++) {
            if (snprintf(name, sizeof name, "%.*s.%uof%u%s", (int)stem, path, k, parts, *suffixes) >= P2PI_PATH_MAX)
                return p2p_fail(P2P_EIO, "%.60s...: the path is longer than %d bytes", path, P2PI_PATH_MAX - 1);
            P2P_TRY(read_part(input, name, name, (file_part){ .part = k - 1, .parts = parts }, visit, user));
        }
        if (parts > 0)
            return P2P_OK;
    }
    return read_part(input, path, input->path, (file_part){ .parts = 1 }, visit, user);
}
