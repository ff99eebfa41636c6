/* Parses the text of a cell as a number, a missing value or a word. */
#ifndef P2PI_CELLS_H
#define P2PI_CELLS_H

#include "core/base/span.h"

#include <string.h>

/** Size of the buffer of a name or a level. */
enum { P2PI_WORD = 256 };

typedef enum { P2PI_NO_NUMBER, P2PI_PLAIN_NUMBER, P2PI_COMMA_NUMBER } p2pi_number_form;

/** Read a finite number with a decimal point or a decimal comma. */
p2pi_number_form p2pi_cell_number(const char *text, double *value);

/** The default words for a missing value. NULL ends the list. */
extern const char *const p2pi_usual_missing[];

/** An empty cell is always missing. words: the option `na`; "": the usual words. */
bool p2pi_cell_is_missing(const char *text, const char *words);
/** The same for an entry of an array. NaN is always missing. A code also matches after rounding to float32. */
bool p2pi_number_is_missing(double value, const char *words);

/**
 * Copy a text as UTF-8 without control characters, and without blanks at its ends. Returns false if it is too long.
 *
 * @param latin set to true if a byte is not valid UTF-8. The byte is then read as Latin-1.
 */
bool p2pi_cell_word(char word[P2PI_WORD], const char *text, bool *latin);

/** Take the next word of an option with '/' between its words. Parentheses around a word are removed. */
bool p2pi_next_word(p2pi_span *list, p2pi_span *word);

#endif
