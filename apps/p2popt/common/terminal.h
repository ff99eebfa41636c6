/* Terminal output: colours, width and line wrapping. */
#ifndef TERMINAL_H
#define TERMINAL_H

#include <p2popt/status.h>
#include <stdio.h>

typedef enum { STYLE_PLAIN, STYLE_HEADING, STYLE_COMMAND, STYLE_GOOD, STYLE_ERROR } terminal_style;

/**
 * Returns the escape sequence that begins a style. STYLE_PLAIN ends a style.
 * It is "" if the stream is no terminal, if NO_COLOR is set, or if TERM is dumb or missing.
 */
const char *terminal_colour(FILE *out, terminal_style style);

/** Returns true if the stream is a terminal that understands escape sequences. */
bool terminal_is_smart(FILE *out);

/** Returns the number of columns: COLUMNS, else the width of the terminal, else 80. */
int terminal_width(FILE *out);

/**
 * Print a text and a newline, and break it at spaces so that it fits the width. A word is never broken.
 *
 * @param column columns that the caller has already filled in the first line.
 * @param indent column at which the text begins in every line.
 */
void terminal_wrap(FILE *out, int column, int indent, const char *text);

/** Print a line and its newline. A terminal gets it wrapped. A file gets it whole, so that grep finds it. */
void terminal_line(FILE *out, const char *format, ...) P2P_PRINTF(2, 3);

/** Print a label, and a text from a column on. As in terminal_line, only a terminal gets the text wrapped. */
void terminal_field(FILE *out, int column, const char *label, const char *format, ...) P2P_PRINTF(4, 5);

/** Print "$ LINE" after `indent` spaces. A long line continues after a backslash, so that a shell still reads it. */
void terminal_command(FILE *out, int indent, const char *line);

#endif
