/* Decides from a survey how a column is used. See SHORT FORM in p2popt-data(7). */
#ifndef P2PI_COLUMN_VERDICT_H
#define P2PI_COLUMN_VERDICT_H

#include "tables/data/table/column_survey.h"

typedef enum {
    P2PI_COLUMN_PLAIN,   /* the reader needs no option */
    P2PI_COLUMN_CODES,   /* numbers and words, which are all categories */
    P2PI_COLUMN_SPOILED, /* numbers, and a few words that may be typing errors */
    P2PI_COLUMN_EMPTY,
    P2PI_COLUMN_GAPS, /* it depends on the other columns, so only column_gaps.h finds it */
    P2PI_COLUMN_CONSTANT,
    P2PI_COLUMN_IDENTIFIER,
    P2PI_COLUMN_FREE_TEXT /* too many or too long texts for categories */
} p2pi_column_quality;

/** For column i of the survey. Column 0, the label, is never an identifier. */
p2pi_column_quality p2pi_column_verdict(const p2pi_survey *survey, size_t i);

/** Find them among the features, unless an option or the configuration confirms those. P2P_ENOMEM. */
p2p_status p2pi_table_find_identifiers(const p2pi_table *table, p2pi_identifiers *out);

/**
 * Returns true if the categories of a column seem to identify people, whatever the options say. `name` is NULL if
 * the file has no header. `numbers` holds the categories, or is NULL for text.
 */
bool p2pi_categories_are_identifiers(const char *name, size_t count, size_t rows, const double *numbers);

/** Returns true if a column has words, and all of them stand for a missing value, such as "." or "unknown". */
bool p2pi_column_has_markers(const p2pi_column_facts *c);

#endif
