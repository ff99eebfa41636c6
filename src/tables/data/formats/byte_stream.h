/* Byte input from a text file. gzip_stream.c decompresses gzip input, whereas plain_stream.c rejects it. */
#ifndef P2PI_BYTE_STREAM_H
#define P2PI_BYTE_STREAM_H

#include <p2popt/status.h>
#include <stddef.h>

typedef struct {
    const char *path; /* for errors */
    void *file;
} p2pi_byte_stream;

/** P2P_ENOTSUP: the build has no zlib. The message begins with `path`. */
p2p_status p2pi_byte_stream_require_gzip(const char *path);

/** After an error there is nothing to close. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_byte_stream_open(p2pi_byte_stream *out, const char *file, const char *path);

/**
 * Read up to `cap` bytes. *got is 0 at the end.
 *
 * @param line the number of lines so far, for errors.
 * @return P2P_OK; P2P_EIO (also damaged compression); P2P_EPARSE: it expands too much; P2P_ENOTSUP: the build has no zlib.
 */
p2p_status p2pi_byte_stream_read(p2pi_byte_stream *self, char *bytes, size_t cap, size_t line, size_t *got);

/** The position in the file, before unpacking. */
double p2pi_byte_stream_offset(const p2pi_byte_stream *self);

void p2pi_byte_stream_close(p2pi_byte_stream *self);

#endif
