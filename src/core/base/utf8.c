/* UTF-8 (RFC 3629), independent of the locale (utf8.h). */
#include "core/base/utf8.h"

/* Returns 0 for a code point that is not a valid character. */
static size_t
length_of(uint32_t code)
{
    if (code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
        return 0;
    return 1 + (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
}

size_t
p2pi_utf8_write(char *out, uint32_t code)
{
    static const uint8_t lead[] = { 0, 0, 0xc0, 0xe0, 0xf0 };
    const size_t len = length_of(code);

    if (len == 0)
        return p2pi_utf8_write(out, 0xfffd);
    for (size_t i = len - 1; i > 0; i--, code >>= 6)
        out[i] = (char)(0x80 | (code & 0x3f));
    out[0] = (char)(lead[len] | code);
    return len;
}

/*
 * The first byte gives the length, and each continuation byte 10xxxxxx six bits. The last test rejects overlong
 * forms.
 */
size_t
p2pi_utf8_read(const char *text, uint32_t *code)
{
    const uint8_t *at = (const uint8_t *)text;
    const size_t len = 1 + (*at >= 0xc0) + (*at >= 0xe0) + (*at >= 0xf0);

    *code = len == 1 ? *at : *at & (0xffu >> len);
    for (size_t i = 1; i < len; i++) {
        if ((at[i] & 0xc0) != 0x80)
            return 0;
        *code = *code << 6 | (at[i] & 0x3f);
    }
    return length_of(*code) == len ? len : 0;
}
