/* Builds short strings in fixed-size buffers, truncating on overflow (text.h). */
#include "core/base/text.h"

#include "core/base/decimal.h"
#include "core/base/utf8.h"

#include <string.h>

void
p2pi_text_vappend(char *text, size_t cap, const char *format, va_list args)
{
    size_t used = strlen(text);

    p2pi_vprint(text + used, cap - used, format, args);
}

void
p2pi_text_append(char *text, size_t cap, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    p2pi_text_vappend(text, cap, format, args);
    va_end(args);
}

void
p2pi_text_real(char *text, size_t cap, double value)
{
    const char *end;

    for (int digits = 6; digits <= 17; digits++) {
        p2pi_print(text, cap, "%.*g", digits, value);
        if (p2pi_decimal(text, &end) == value)
            return;
    }
}

bool
p2pi_code_is_control(uint32_t code)
{
    static const uint32_t controls[][2] = { { 0, 0x1f },        { 0x7f, 0x9f },     { 0x61c, 0x61c },
                                            { 0x200e, 0x200f }, { 0x2028, 0x202e }, { 0x2060, 0x206f },
                                            { 0xfeff, 0xfeff }, { 0xfff9, 0xfffb }, { 0xfffe, 0xffff } };

    for (size_t i = 0; i < sizeof controls / sizeof *controls && code >= controls[i][0]; i++)
        if (code <= controls[i][1])
            return true;
    return false;
}

/* Returns the bytes of the first character. A terminal may read a byte that is no UTF-8 as Latin-1. */
static size_t
read_character(const char *text, uint32_t *code)
{
    const size_t len = p2pi_utf8_read(text, code);

    if (len == 0)
        *code = (uint8_t)*text;
    return len > 0 ? len : 1;
}

void
p2pi_text_make_printable(char *text)
{
    char *end = text;
    uint32_t code;

    for (size_t len; *text != '\0'; text += len) {
        len = read_character(text, &code);
        if (p2pi_code_is_control(code) || (len == 1 && code >= 0x80))
            *end++ = '?';
        else
            end = (char *)memmove(end, text, len) + len;
    }
    *end = '\0';
}

bool
p2pi_text_is_printable(const char *text)
{
    for (uint32_t code; *text != '\0';) {
        text += read_character(text, &code);
        if (p2pi_code_is_control(code))
            return false;
    }
    return true;
}

bool
p2pi_text_is_plain_utf8(const char *text)
{
    uint32_t code;

    for (size_t len; *text != '\0'; text += len)
        if ((len = p2pi_utf8_read(text, &code)) == 0 || p2pi_code_is_control(code))
            return false;
    return true;
}
