/*
 * Reads a plain or gzip-compressed file (byte_stream.h). It calls zlib's inflate, because gzread silently ignores
 * whatever follows the last member, such as rows that were appended without compression.
 */
#include "tables/data/formats/byte_stream.h"

#include "core/base/fail.h"
#include "tables/data/formats/expansion.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

enum { CHUNK = 1 << 14, GZIP_WINDOW = 16 + MAX_WBITS };

typedef struct {
    FILE *file;
    bool is_gzip;
    bool is_between;       /* a member has ended, and the next one has not begun */
    uint64_t packed, size; /* bytes that were read, and that were unpacked */
    z_stream z;
    unsigned char bytes[CHUNK];
} gzip_file;

p2p_status
p2pi_byte_stream_require_gzip(const char *path)
{
    (void)path;
    return P2P_OK;
}

static p2p_status
unreadable(const p2pi_byte_stream *self)
{
    return p2p_fail(P2P_EIO, "%s: cannot be read: %s", self->path, strerror(errno));
}

static p2p_status
read_file(const p2pi_byte_stream *self, void *bytes, size_t cap, size_t *got)
{
    gzip_file *g = self->file;

    g->packed += *got = fread(bytes, 1, cap, g->file);
    return ferror(g->file) ? unreadable(self) : P2P_OK;
}

/* z.avail_in stays 0 only at the end of the file. */
static p2p_status
refill(const p2pi_byte_stream *self)
{
    gzip_file *g = self->file;
    size_t got;

    if (g->z.avail_in > 0)
        return P2P_OK;
    P2P_TRY(read_file(self, g->bytes, CHUNK, &got));
    g->z.next_in = g->bytes;
    g->z.avail_in = (uInt)got;
    return P2P_OK;
}

p2p_status
p2pi_byte_stream_open(p2pi_byte_stream *out, const char *file, const char *path)
{
    gzip_file *g = calloc(1, sizeof *g);
    p2p_status st;

    if (g == NULL)
        return p2pi_fail_memory(path, sizeof *g);
    *out = (p2pi_byte_stream){ path, g };
    st = (g->file = fopen(file, "rbe")) != NULL ? refill(out) : unreadable(out);
    g->is_gzip = g->z.avail_in >= 2 && memcmp(g->bytes, "\x1F\x8B", 2) == 0;
    if (g->is_gzip && inflateInit2(&g->z, GZIP_WINDOW) != Z_OK)
        st = p2pi_fail_memory(path, (size_t)1 << MAX_WBITS);
    if (st != P2P_OK)
        p2pi_byte_stream_close(out);
    return st;
}

/* Like gzip, this accepts the zeros with which tapes and some archivers pad a file. */
static p2p_status
begin_member(const p2pi_byte_stream *self, size_t line)
{
    gzip_file *g = self->file;

    for (; g->z.avail_in > 0 && *g->z.next_in == 0; g->z.avail_in--)
        g->z.next_in++;
    if (g->z.avail_in == 0)
        return P2P_OK;
    if (*g->z.next_in != 0x1F)
        return p2p_fail(P2P_EIO,
                        "%s: trailing data after the compressed part, which ends after line %zu: expected all rows "
                        "to be compressed, as by gzip <NEW >>FILE",
                        self->path, line);
    g->is_between = false;
    inflateReset(&g->z);
    return P2P_OK;
}

static p2p_status
unpack(const p2pi_byte_stream *self, size_t line)
{
    gzip_file *g = self->file;
    const int code = inflate(&g->z, Z_NO_FLUSH);

    g->is_between = code == Z_STREAM_END;
    if (code == Z_OK || code == Z_STREAM_END)
        return P2P_OK;
    if (code == Z_MEM_ERROR)
        return p2pi_fail_memory(self->path, (size_t)1 << MAX_WBITS);
    if (code == Z_BUF_ERROR)
        return p2p_fail(P2P_EIO, "%s: the compressed file is truncated", self->path);
    return p2p_fail(P2P_EIO, "%s: the compressed file is damaged after line %zu (%s)", self->path, line,
                    g->z.msg != NULL ? g->z.msg : "invalid data");
}

static p2p_status
read_gzip(const p2pi_byte_stream *self, char *bytes, size_t cap, size_t line, size_t *got)
{
    gzip_file *g = self->file;

    g->z.next_out = (Bytef *)bytes;
    g->z.avail_out = (uInt)cap;
    while (g->z.avail_out == cap) {
        P2P_TRY(refill(self));
        if (g->is_between && g->z.avail_in == 0)
            break;
        P2P_TRY(g->is_between ? begin_member(self, line) : unpack(self, line));
    }
    g->size += *got = cap - g->z.avail_out;
    return p2pi_expansion_check(self->path, g->packed, g->size);
}

p2p_status
p2pi_byte_stream_read(p2pi_byte_stream *self, char *bytes, size_t cap, size_t line, size_t *got)
{
    gzip_file *g = self->file;

    if (g->is_gzip)
        return read_gzip(self, bytes, cap, line, got);
    if (g->z.avail_in == 0)
        return read_file(self, bytes, cap, got);
    *got = g->z.avail_in < cap ? g->z.avail_in : cap;
    memcpy(bytes, g->z.next_in, *got);
    g->z.next_in += *got;
    g->z.avail_in -= (uInt)*got;
    return P2P_OK;
}

double
p2pi_byte_stream_offset(const p2pi_byte_stream *self)
{
    const gzip_file *g = self->file;

    return (double)(g->packed - g->z.avail_in);
}

void
p2pi_byte_stream_close(p2pi_byte_stream *self)
{
    gzip_file *g = self->file;

    if (g->is_gzip)
        inflateEnd(&g->z);
    if (g->file != NULL)
        fclose(g->file);
    free(g);
}
