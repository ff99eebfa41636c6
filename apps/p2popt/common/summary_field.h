/* One line of a summary: a label, and a value that starts in a fixed column. */
#ifndef SUMMARY_FIELD_H
#define SUMMARY_FIELD_H

#include <p2popt/status.h>

/** Print one field on standard output. The label has at most 14 characters, and the format has no newline. */
void summary_field(const char *label, const char *format, ...) P2P_PRINTF(2, 3);

/** Print only the label of a field. The caller prints its value and the newline. */
void summary_begin_field(const char *label);

#endif
