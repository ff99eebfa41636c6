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

int
p2pi_text_is_printable(const char *text)
{
    for (; *text != '\0'; text++)
        if ((unsigned char)*text < ' ' || *text == 0x7f)
            return 0;
    return 1;
}
