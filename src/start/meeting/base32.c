/* Lower-case, unpadded Base32 (RFC 4648), which can be selected with a double click and needs no shell quoting. */
#include "start/meeting/base32.h"

#include <string.h>

static const char alphabet[] = "abcdefghijklmnopqrstuvwxyz234567";

/* Write one character per 5 bits, and a NUL. The low `bits` bits of `pending` are those not yet written. */
void
p2pi_base32_encode(char *text, const uint8_t *bytes, size_t len)
{
    unsigned pending = 0, bits = 0;

    for (size_t i = 0; i < len; i++) {
        pending = pending << 8 | bytes[i];
        for (bits += 8; bits >= 5; bits -= 5)
            *text++ = alphabet[pending >> (bits - 5) & 31];
    }
    if (bits > 0)
        *text++ = alphabet[pending << (5 - bits) & 31];
    *text = '\0';
}

/*
 * Returns the number of bytes, or 0 if the text is invalid or too long. Case and white space are ignored. The padding
 * bits must be 0, so that the encoding is unique.
 */
size_t
p2pi_base32_decode(uint8_t *bytes, size_t cap, const char *text)
{
    unsigned pending = 0, bits = 0;
    size_t len = 0;

    for (; *text != '\0'; text++) {
        const char *digit = strchr(alphabet, *text >= 'A' && *text <= 'Z' ? *text - 'A' + 'a' : *text);

        if (strchr(" \t\r\n", *text) != NULL)
            continue;
        if (digit == NULL || (bits >= 3 && len == cap))
            return 0;
        pending = pending << 5 | (unsigned)(digit - alphabet);
        if ((bits += 5) >= 8) {
            bits -= 8;
            bytes[len++] = (uint8_t)(pending >> bits);
        }
    }
    return bits < 5 && (pending & ((1u << bits) - 1)) == 0 ? len : 0;
}
