#include "base/text.h"

#include "base/decimal.h"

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

size_t
p2pi_text_control(const char *text)
{
    const unsigned char *at = (const unsigned char *)text;

    if (at[0] == 0xc2 && at[1] >= 0x80 && at[1] <= 0x9f)
        return 2;
    return at[0] < ' ' || at[0] == 0x7f;
}

int
p2pi_text_is_printable(const char *text)
{
    for (; *text != '\0'; text++)
        if (p2pi_text_control(text) > 0)
            return 0;
    return 1;
}

/* Returns the code point at *text and advances, or returns 0 for an invalid sequence. */
static unsigned long
next_code_point(const unsigned char **text)
{
    static const unsigned long least[] = { 0, 0x80, 0x800, 0x10000 };
    const unsigned first = *(*text)++;
    const unsigned further = (first >= 0xc0) + (first >= 0xe0) + (first >= 0xf0);
    unsigned long point = further > 0 ? first & (0x3fu >> further) : first;

    if (first >= 0xf8 || (first & 0xc0) == 0x80)
        return 0;
    for (unsigned i = 0; i < further; i++) {
        if ((**text & 0xc0) != 0x80)
            return 0;
        point = point << 6 | (*(*text)++ & 0x3fu);
    }
    return point < least[further] || point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff) ? 0 : point;
}

int
p2pi_text_is_plain_utf8(const char *text)
{
    static const unsigned long controls[][2] = { { 0, 0x1f },        { 0x7f, 0x9f },     { 0x200e, 0x200f },
                                                 { 0x2028, 0x202e }, { 0x2060, 0x206f }, { 0xfeff, 0xfeff },
                                                 { 0xfffe, 0xffff } };

    for (const unsigned char *at = (const unsigned char *)text; *at != '\0';) {
        const unsigned long point = next_code_point(&at);

        for (size_t i = 0; i < sizeof controls / sizeof *controls; i++)
            if (point >= controls[i][0] && point <= controls[i][1])
                return 0;
    }
    return 1;
}
