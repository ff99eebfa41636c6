/* The CRC-32 of ISO 3309, which gzip and PNG also use. */
#ifndef P2PI_CRC32_H
#define P2PI_CRC32_H

#include <stddef.h>
#include <stdint.h>

/** crc: the result for the preceding bytes, or 0. */
uint32_t p2pi_crc32(uint32_t crc, const void *data, size_t len);

#endif
