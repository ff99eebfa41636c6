/* The CRC-32 of ISO 3309, which gzip and PNG also use (crc32.h). */
#include "core/base/crc32.h"

#include <pthread.h>

/* A header that is taken byte by byte costs a quarter of a small round. These tables take SLICE bytes at once. */
enum { SLICE = 12 };
static uint32_t slices[SLICE][256]; /* remainder of a byte that is followed by k zero bytes */

static void
make_slices(void)
{
    const uint32_t reversed_polynomial = 0xEDB88320;

    for (uint32_t b = 0; b < 256; b++) {
        slices[0][b] = b;
        for (int bit = 0; bit < 8; bit++)
            slices[0][b] = slices[0][b] >> 1 ^ (slices[0][b] & 1 ? reversed_polynomial : 0);
    }
    for (size_t k = 1; k < SLICE; k++)
        for (size_t b = 0; b < 256; b++)
            slices[k][b] = slices[0][slices[k - 1][b] & 255] ^ slices[k - 1][b] >> 8;
}

/* Slicing: slices[k][b] is the CRC of the byte b followed by k zero bytes, so SLICE lookups are independent. */
uint32_t
p2pi_crc32(uint32_t crc, const void *data, size_t len)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    const uint8_t *bytes = data;

    pthread_once(&once, make_slices);
    crc = ~crc;
    for (; len >= SLICE; len -= SLICE, bytes += SLICE) {
        uint32_t next = 0;

#pragma GCC unroll 12
        for (size_t k = 0; k < SLICE; k++, crc >>= 8)
            next ^= slices[SLICE - 1 - k][(bytes[k] ^ crc) & 255];
        crc = next;
    }
    for (size_t k = 0; k < len; k++)
        crc = slices[0][(bytes[k] ^ crc) & 255] ^ crc >> 8;
    return ~crc;
}
