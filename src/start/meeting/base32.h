/* Lower-case, unpadded Base32 (RFC 4648), which can be selected with a double click and needs no shell quoting. */
#ifndef P2PI_BASE32_H
#define P2PI_BASE32_H

#include <stddef.h>
#include <stdint.h>

/** Write (8 len + 4) / 5 characters and a NUL. */
void p2pi_base32_encode(char *text, const uint8_t *bytes, size_t len);

/**
 * Ignores white space and the case of letters. Returns the number of bytes, or 0 if the text is invalid or too long.
 */
size_t p2pi_base32_decode(uint8_t *bytes, size_t cap, const char *text);

#endif
