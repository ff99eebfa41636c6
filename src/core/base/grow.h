/* Arrays that grow by doubling. */
#ifndef P2PI_GROW_H
#define P2PI_GROW_H

#include "core/base/fail.h"

#include <stdlib.h>
#include <string.h>

/**
 * Make space for `count` entries of `size` bytes. After P2P_ENOMEM, which names `what`, the array is unchanged.
 *
 * @param array address of a pointer that is NULL or from malloc.
 * @param capacity  number of entries that are allocated.
 */
static inline p2p_status
p2pi_grow(const char *what, void *array, size_t *capacity, size_t count, size_t size)
{
    size_t wanted = *capacity > 0 ? *capacity : 64;
    void *entries;

    if (count <= *capacity)
        return P2P_OK;
    while (wanted < count)
        wanted *= 2;
    memcpy(&entries, array, sizeof entries);
    if ((entries = realloc(entries, wanted * size)) == NULL)
        return p2pi_fail_memory(what, wanted * size);
    memcpy(array, &entries, sizeof entries);
    *capacity = wanted;
    return P2P_OK;
}

#endif
