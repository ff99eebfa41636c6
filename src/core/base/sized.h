/*
 * Versioned structs. Public structs begin with their size, so that the application and the library can be compiled
 * against different versions of them.
 */
#ifndef P2PI_SIZED_H
#define P2PI_SIZED_H

#include <p2popt/status.h>
#include <stddef.h>

/**
 * The size of a struct up to the end of a member. The minimum size of an installed struct is written with its last
 * member in release 0.11.0, so that it stays the same when the struct grows. An internal struct uses sizeof, because
 * its callers are compiled with the library.
 */
#define P2PI_SIZE_WITH(type, member) (offsetof(type, member) + sizeof(((type *)0)->member))

/**
 * Copy the caller's struct into `own`, which has `size` bytes. Members missing from the caller's version become 0.
 *
 * @param what  name of the struct in the message.
 * @param least minimum size.
 * @return P2P_OK; P2P_EINVAL: an impossible size; P2P_ENOTSUP: a member that the library lacks is not 0.
 */
p2p_status p2pi_sized_read(const char *what, const void *given, size_t least, void *own, size_t size);

/**
 * Fill the caller's struct from `own`, preserving its size. Members unknown to the library become 0. Returns
 * P2P_EINVAL if that size is impossible or below `least`.
 */
p2p_status p2pi_sized_write(const char *what, void *given, size_t least, const void *own, size_t size);

#endif
