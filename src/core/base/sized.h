/*
 * Versioned structs. Public structs begin with their size, so that the application and the library can be compiled
 * against different versions of them.
 */
#ifndef P2PI_SIZED_H
#define P2PI_SIZED_H

#include <p2popt/status.h>
#include <stddef.h>

/** Size of a struct up to the end of a member. */
#define P2PI_SIZE_WITH(type, member) (offsetof(type, member) + sizeof(((type *)0)->member))

/**
 * Copy the caller's struct into `own`, which has `size` bytes. Members missing from the caller's version become 0.
 *
 * @param what  name of the struct in the message.
 * @param least minimum size.
 * @return P2P_OK; P2P_EINVAL: an impossible size; P2P_ENOTSUP: a member that the library lacks is not 0.
 */
p2p_status p2pi_sized_read(const char *what, const void *given, size_t least, void *own, size_t size);

/** As p2pi_sized_read, but ignore the bytes after the first `size` instead of requiring them to be 0. */
p2p_status p2pi_sized_read_prefix(const char *what, const void *given, size_t least, void *own, size_t size);

/** Fill the caller's struct from `own`, preserving its size. Members unknown to the library become 0. P2P_EINVAL. */
p2p_status p2pi_sized_write(const char *what, void *given, const void *own, size_t size);

#endif
