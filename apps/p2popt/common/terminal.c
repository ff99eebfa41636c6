/* Terminal output: colours, width and line wrapping. */
#include "common/terminal.h"

#include "common/option_names.h"
#include "os_descriptor.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { USUAL_WIDTH = 80, WIDEST = 10000, CONTINUATION_INDENT = 6 };

bool
terminal_is_smart(FILE *out)
{
    const char *term = getenv("TERM");

    return isatty(fileno(out)) && term != NULL && term[0] != '\0' && strcmp(term, "dumb") != 0;
}

const char *
terminal_colour(FILE *out, terminal_style style)
{
    static const char *const sequences[] = {
        [STYLE_PLAIN] = "\033[0m", [STYLE_HEADING] = "\033[1m",  [STYLE_COMMAND] = "\033[36m",
        [STYLE_GOOD] = "\033[32m", [STYLE_ERROR] = "\033[1;31m",
    };
    const char *refused = getenv("NO_COLOR");

    return (refused == NULL || refused[0] == '\0') && terminal_is_smart(out) ? sequences[style] : "";
}

int
terminal_width(FILE *out)
{
    const char *given = getenv("COLUMNS");
    long width = given != NULL ? strtol(given, NULL, 10) : 0;

    if (width <= 0 || width > WIDEST)
        width = p2pi_os_terminal_width(fileno(out));
    return width > 0 ? (int)width : USUAL_WIDTH;
}

/*
 * Returns the length of the longest beginning of the text that fits and ends with a word. It has at least one word.
 */
static int
fitting_words(const char *text, int columns)
{
    int length = (int)strcspn(text, " ");

    for (int end = length; end <= columns; end += (int)strcspn(text + end, " ")) {
        length = end;
        end += (int)strspn(text + end, " ");
        if (text[end] == '\0')
            break;
    }
    return length;
}

void
terminal_wrap(FILE *out, int column, int indent, const char *text)
{
    const int width = terminal_width(out);

    do {
        int padding = column < indent ? indent - column : 0;
        const int length = fitting_words(text, width - column - padding);

        /* A long word, such as a URL, is indented less rather than broken. */
        if (column == 0 && padding + length > width && length <= width)
            padding = width - length;
        fprintf(out, "%*s%.*s\n", padding, "", length, text);
        text += length + (int)strspn(text + length, " ");
        column = 0;
    } while (*text != '\0');
}

static void P2P_PRINTF(4, 0) finish_line(FILE *out, int column, int indent, const char *format, va_list args)
{
    char text[8192];

    vsnprintf(text, sizeof text, format, args);
    if (isatty(fileno(out)))
        terminal_wrap(out, column, indent, with_options(text).s);
    else
        fprintf(out, "%s\n", with_options(text).s);
}

void
terminal_line(FILE *out, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    finish_line(out, 0, 0, format, args);
    va_end(args);
}

void
terminal_field(FILE *out, int column, const char *label, const char *format, ...)
{
    const int used = fprintf(out, "%-*s ", column - 1, label);
    va_list args;

    va_start(args, format);
    finish_line(out, used, column, format, args);
    va_end(args);
}

/* As fitting_words, but the line ends only before an option, which thus keeps its argument. */
static int
fitting_options(const char *line, int columns)
{
    const int backslash = 2;
    const char *end = strstr(line, " -");

    if ((int)strlen(line) <= columns || end == NULL)
        return (int)strlen(line);
    for (const char *next = end; next != NULL && next - line <= columns - backslash; next = strstr(next + 1, " -"))
        end = next;
    return (int)(end - line);
}

void
terminal_command(FILE *out, int indent, const char *line)
{
    const int width = terminal_width(out);

    for (int column = indent + 2; *line != '\0'; column = indent + CONTINUATION_INDENT) {
        const int length = fitting_options(line, width - column);
        const bool goes_on = line[length] != '\0';

        fprintf(out, "%*s%s%.*s%s%s\n", column, column == indent + 2 ? "$ " : "", terminal_colour(out, STYLE_COMMAND),
                length, line, goes_on ? " \\" : "", terminal_colour(out, STYLE_PLAIN));
        line += length + goes_on;
    }
}
