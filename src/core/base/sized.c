/*
 * Handles public structs that begin with their size, so that the application and the library can be compiled against
 * different versions of them (sized.h).
 */
#include "core/base/sized.h"

#include <string.h>

enum { BYTES_MAX = 4096 }; /* a larger size is taken for uninitialised memory */

static p2p_status
size_of(const char *what, const void *given, size_t least, size_t *size)
{
    if (given == NULL)
        return p2p_fail(P2P_EINVAL, "%s: NULL: expected a struct", what);
    memcpy(size, given, sizeof *size);
    if (*size >= least && *size <= BYTES_MAX && *size % sizeof(size_t) == 0)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "%s: size %zu: expected sizeof of the struct, at least %zu", what, *size, least);
}

p2p_status
p2pi_sized_read(const char *what, const void *given, size_t least, void *own, size_t size)
{
    size_t theirs = 0;

    P2P_TRY(size_of(what, given, least, &theirs));
    for (size_t i = size; i < theirs; i++)
        if (((const char *)given)[i] != 0)
            return p2p_fail(P2P_ENOTSUP, "%s: byte %zu is set, but this library knows only %zu: use a newer one",
                            what, i, size);
    memset(own, 0, size);
    memcpy(own, given, theirs < size ? theirs : size);
    memcpy(own, &size, sizeof size);
    return P2P_OK;
}

p2p_status
p2pi_sized_write(const char *what, void *given, size_t least, const void *own, size_t size)
{
    size_t theirs = 0;

    P2P_TRY(size_of(what, given, least, &theirs));
    memset(given, 0, theirs);
    memcpy(given, own, theirs < size ? theirs : size);
    memcpy(given, &theirs, sizeof theirs);
    return P2P_OK;
}
