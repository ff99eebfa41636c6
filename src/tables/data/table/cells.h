/* Parses the text of a cell as a number, a missing value or a word. */
#ifndef P2PI_CELLS_H
#define P2PI_CELLS_H

#include "core/base/words.h"

#include <string.h>

/** Read a finite number with a decimal point or a decimal comma, from a text that has no column to decide its format. */
bool p2pi_cell_number(const char *text, double *value);

/** The default words for a missing value. NULL ends the list. */
extern const char *const p2pi_usual_missing[];

/** An empty cell is always missing. words: the option `na`; "": the usual words. */
bool p2pi_cell_is_missing(const char *text, const char *words);
/** The same for an entry of an array. NaN is always missing. A code also matches after rounding to float32. */
bool p2pi_number_is_missing(double value, const char *words);

/** Returns true for a word that stands for a missing value among numbers, such as "." or "unknown". */
bool p2pi_cell_is_marker(const char *text);

/** Take the next word of an option with '/' between its words. Parentheses around a word are removed. */
bool p2pi_next_word(p2pi_span *list, p2pi_span *word);

#endif
