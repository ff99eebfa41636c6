/* Reads a plain or gzip-compressed text file line by line (lines.h). */
#include "tables/data/formats/lines.h"

#include "core/base/fail.h"
#include "core/base/file.h"
#include "core/base/grow.h"
#include "tables/data/formats/byte_stream.h"
#include "tables/data/passes.h"

#include <errno.h>
#include <iconv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CHUNK = 1 << 16, PARTS_MAX = 999 };
enum { ENCODED = CHUNK / 16 }; /* bytes in another encoding, whose UTF-8 surely fits into a chunk */

typedef struct {
    const char *path;
    p2pi_visit_line *visit;
    void *user;
    bool may_grow;        /* as in p2pi_input */
    unsigned part, parts; /* this file, from 0, and all files of the data set */
    double bytes;         /* size of the file; 0: unknown */
    p2pi_byte_stream stream;
    size_t number; /* of the line read last, from 1 */
    char *buffer;  /* an incomplete line, then a chunk */
    size_t capacity;
    const char *encoding; /* "": the bytes are not converted */
    iconv_t converter;
    char encoded[ENCODED];
    size_t unconverted; /* bytes of an incomplete character at the start of `encoded` */
} line_reader;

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

/*
 * Passes a line to the visitor without its carriage return or UTF-8 byte order mark, and adds the position to a parse
 * error.
 */
static p2p_status
visit_line(line_reader *self, char *line, size_t len)
{
    p2p_status st;

    self->number++;
    if (len > 0 && line[len - 1] == '\r')
        len--;
    line[len] = '\0';
    if (strlen(line) != len)
        return p2p_fail(P2P_EPARSE, "%s:%zu: a NUL byte: expected text in UTF-8, not UTF-16, or encoding=utf-16",
                        self->path, self->number);
    if (self->number == 1 && strncmp(line, "\xEF\xBB\xBF", 3) == 0)
        line += 3;
    st = self->visit(self->user, line);
    return st == P2P_EPARSE ? p2pi_fail_context(st, "%s:%zu", self->path, self->number) : st;
}

/* Read up to CHUNK bytes of UTF-8. *got is 0 only at the end of the file. */
static p2p_status
read_text(line_reader *self, char *out, size_t *got)
{
    size_t space = CHUNK, more = 1;

    if (self->encoding[0] == '\0')
        return p2pi_byte_stream_read(&self->stream, out, CHUNK, self->number, got);
    while (space == CHUNK && more > 0) {
        char *in = self->encoded;

        P2P_TRY(p2pi_byte_stream_read(&self->stream, in + self->unconverted, ENCODED - self->unconverted,
                                      self->number, &more));
        self->unconverted += more;
        if (iconv(self->converter, &in, &self->unconverted, &out, &space) == (size_t)-1 &&
            (errno != EINVAL || more == 0))
            return p2p_fail(P2P_EPARSE, "%s: invalid bytes after line %zu: expected text in the encoding %s",
                            self->path, self->number, self->encoding);
        memmove(self->encoded, in, self->unconverted);
    }
    *got = CHUNK - space;
    return P2P_OK;
}

static p2p_status
read_chunks(line_reader *self)
{
    size_t held = 0; /* bytes of the incomplete line */

    for (;;) {
        char *line, *at, *end;
        size_t got;

        P2P_TRY(p2pi_grow(self->path, &self->buffer, &self->capacity, held + CHUNK, 1));
        line = self->buffer;
        at = line + held;
        P2P_TRY(read_text(self, at, &got));
        if (got == 0)
            return held > 0 && !self->may_grow ? visit_line(self, line, held) : P2P_OK;
        for (end = at + got; (at = memchr(at, '\n', (size_t)(end - at))) != NULL; line = ++at)
            P2P_TRY(visit_line(self, line, (size_t)(at - line)));
        if (self->bytes > 0)
            p2pi_pass_advance((self->part + p2pi_byte_stream_offset(&self->stream) / self->bytes) / self->parts);
        held = (size_t)(end - line);
        if (line > self->buffer)
            memmove(self->buffer, line, held);
    }
}

static p2p_status
read_file(const char *file, line_reader self)
{
    struct stat about;
    p2p_status st;

    P2P_TRY(p2pi_byte_stream_open(&self.stream, file, self.path, CHUNK));
    self.bytes = stat(file, &about) == 0 ? (double)about.st_size : 0;
    if (self.encoding[0] == '\0') {
        st = read_chunks(&self);
    } else if ((intptr_t)(self.converter = iconv_open("UTF-8", self.encoding)) == -1) {
        st = p2p_fail(P2P_EINVAL,
                      "encoding=%.40s: expected a name that iconv -l lists, such as utf-16 or windows-1252",
                      self.encoding);
    } else {
        st = read_chunks(&self);
        iconv_close(self.converter);
    }
    p2pi_byte_stream_close(&self.stream);
    free(self.buffer);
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
            P2P_TRY(read_file(name, (line_reader){ .path = name,
                                                   .visit = visit,
                                                   .user = user,
                                                   .part = k - 1,
                                                   .parts = parts,
                                                   .may_grow = input->may_grow && k == parts,
                                                   .encoding = input->param.encoding.s }));
        }
        if (parts > 0)
            return P2P_OK;
    }
    return read_file(path, (line_reader){ .path = input->path,
                                          .visit = visit,
                                          .user = user,
                                          .parts = 1,
                                          .may_grow = input->may_grow,
                                          .encoding = input->param.encoding.s });
}
