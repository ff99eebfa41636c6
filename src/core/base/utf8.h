/* UTF-8 (RFC 3629), independent of the locale. */
#ifndef P2PI_UTF8_H
#define P2PI_UTF8_H

#include <stddef.h>
#include <stdint.h>

/** Write a character, and return its length of 1 to 4 bytes. An invalid code becomes U+FFFD. */
size_t p2pi_utf8_write(char *out, uint32_t code);
/** Read the first character of a NUL-terminated text. Returns its length, or 0 if the bytes are invalid. */
size_t p2pi_utf8_read(const char *text, uint32_t *code);

#endif
