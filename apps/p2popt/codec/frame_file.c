/* File handling for frames, the self-describing form of a compressed vector. */
#include "codec/frame_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { HEADER = 16 };

static p2p_status
cannot_read(const char *path)
{
    return p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno));
}

p2p_status
frame_file_read(const char *path, uint8_t **bytes, size_t *len)
{
    FILE *f = fopen(path, "rb");
    struct stat info;
    p2p_status st = P2P_OK;

    *bytes = NULL;
    if (f == NULL || fstat(fileno(f), &info) != 0)
        st = cannot_read(path);
    else if (!S_ISREG(info.st_mode) || info.st_size < HEADER || info.st_size > (off_t)UINT32_MAX + HEADER)
        st = p2p_fail(P2P_EPARSE, "%s: not a frame: expected a file of 16 bytes to 4 GiB", path);
    else if ((*bytes = malloc((size_t)info.st_size)) == NULL)
        st = p2p_fail(P2P_ENOMEM, "%s: no memory for %lld bytes", path, (long long)info.st_size);
    else if ((*len = fread(*bytes, 1, (size_t)info.st_size, f)) != (size_t)info.st_size)
        st = cannot_read(path);
    if (f != NULL)
        fclose(f);
    if (st != P2P_OK) {
        free(*bytes);
        *bytes = NULL;
    }
    return st;
}

p2p_status
frame_file_shape(const char *path, const uint8_t *bytes, size_t len, size_t *dim, p2p_dtype *type)
{
    if (len < HEADER || bytes[0] != 0xC5 || bytes[1] != 1)
        return p2p_fail(P2P_EPARSE, "%s: not a frame of version 1: expected it to start with the bytes c5 01", path);
    *dim = bytes[8] | bytes[9] << 8 | bytes[10] << 16 | (size_t)bytes[11] << 24;
    *type = (bytes[4] & 15) == P2P_F32 ? P2P_F32 : P2P_F64;
    if (*dim == 0 || (bytes[4] & 15) > P2P_F64)
        return p2p_fail(P2P_EPARSE,
                        "%s: a frame of dimension %zu and element type %d: expected at least 1, and 0 or 1", path,
                        *dim, bytes[4] & 15);
    return P2P_OK;
}
