/* Reads a plain or gzip-compressed file through zlib (byte_stream.h). */
#include "tables/data/formats/byte_stream.h"

#include "core/base/fail.h"

#include <errno.h>
#include <string.h>
#include <zlib.h>

p2p_status
p2pi_byte_stream_require_gzip(const char *path)
{
    (void)path;
    return P2P_OK;
}

p2p_status
p2pi_byte_stream_open(p2pi_byte_stream *out, const char *file, const char *path, size_t chunk)
{
    errno = 0;
    *out = (p2pi_byte_stream){ path, gzopen(file, "rbe") };
    if (out->file == NULL)
        return errno == 0 || errno == ENOMEM ? p2pi_fail_memory(path, chunk)
                                             : p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno));
    gzbuffer(out->file, (unsigned)chunk);
    return P2P_OK;
}

/* zlib detects a truncated file only at its end. */
p2p_status
p2pi_byte_stream_read(p2pi_byte_stream *self, char *bytes, size_t cap, size_t line, size_t *got)
{
    const int count = gzread(self->file, bytes, (unsigned)cap);
    int code;
    const char *text = gzerror(self->file, &code);

    *got = count > 0 ? (size_t)count : 0;
    if (code == Z_OK || code == Z_STREAM_END)
        return P2P_OK;
    if (code == Z_ERRNO)
        return p2p_fail(P2P_EIO, "%s: cannot be read: %s", self->path, strerror(errno));
    if (code == Z_BUF_ERROR)
        return p2p_fail(P2P_EIO, "%s: the compressed file is truncated", self->path);
    return p2p_fail(P2P_EIO, "%s: the compressed file is damaged after line %zu (%s)", self->path, line, text);
}

double
p2pi_byte_stream_offset(const p2pi_byte_stream *self)
{
    return (double)gzoffset(self->file);
}

void
p2pi_byte_stream_close(p2pi_byte_stream *self)
{
    gzclose(self->file);
}
