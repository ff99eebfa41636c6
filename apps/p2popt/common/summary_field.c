/* One line of a summary: a label, and a value that starts in a fixed column. */
#include "common/summary_field.h"

#include "common/terminal.h"

#include <stdarg.h>
#include <stdio.h>

enum { VALUE_COLUMN = 16 };

void
summary_field(const char *label, const char *format, ...)
{
    char text[8192];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    terminal_field(stdout, VALUE_COLUMN, label, "%s", text);
}

void
summary_begin_field(const char *label)
{
    printf("%-*s", VALUE_COLUMN, label);
}
