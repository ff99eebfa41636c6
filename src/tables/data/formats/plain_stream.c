/* Replaces gzip_stream.c in a build without zlib, and reads only uncompressed files (byte_stream.h). */
#include "tables/data/formats/byte_stream.h"

#include "core/base/left_out.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static p2p_status
unreadable(const p2pi_byte_stream *self)
{
    return p2p_fail(P2P_EIO, "%s: cannot be read: %s", self->path, strerror(errno));
}

p2p_status
p2pi_byte_stream_require_gzip(const char *path)
{
    return p2p_fail(P2P_ENOTSUP, "%s: " P2PI_LEFT_OUT("gzip", "--enable-formats"), path);
}

p2p_status
p2pi_byte_stream_open(p2pi_byte_stream *out, const char *file, const char *path)
{
    *out = (p2pi_byte_stream){ path, fopen(file, "rbe") };
    return out->file != NULL ? P2P_OK : unreadable(out);
}

p2p_status
p2pi_byte_stream_read(p2pi_byte_stream *self, char *bytes, size_t cap, size_t line, size_t *got)
{
    *got = fread(bytes, 1, cap, self->file);
    if (ferror((FILE *)self->file))
        return unreadable(self);
    if (line == 0 && *got >= 2 && memcmp(bytes, "\x1F\x8B", 2) == 0)
        return p2pi_byte_stream_require_gzip(self->path);
    return P2P_OK;
}

double
p2pi_byte_stream_offset(const p2pi_byte_stream *self)
{
    return (double)ftell(self->file);
}

void
p2pi_byte_stream_close(p2pi_byte_stream *self)
{
    fclose(self->file);
}
