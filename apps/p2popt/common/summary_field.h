/* One line of a summary: a label, and a value that starts in a fixed column. */
#ifndef SUMMARY_FIELD_H
#define SUMMARY_FIELD_H

#include "common/terminal.h"

#include <jansson.h>
#include <p2popt/status.h>

/** Print one field on standard output. The label has at most 14 characters, and the format has no newline. */
void summary_field(const char *label, const char *format, ...) P2P_PRINTF(2, 3);

/** Print the field Status, whose text is the word in its style, followed by the rest. */
void summary_status_field(const char *word, terminal_style style, const char *rest);

/** Collect the fields of this thread instead of printing them, so that the web page has the words of the terminal. */
void summary_capture_begin(void);
/** Returns the fields as the member `summary` in EVENTS of p2popt-web(7), or NULL without memory. */
json_t *summary_capture_end(void);

#endif
