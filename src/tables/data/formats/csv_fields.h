/* Splits the lines of a text file into fields, with RFC 4180 quoting. */
#ifndef P2PI_CSV_FIELDS_H
#define P2PI_CSV_FIELDS_H

#include "tables/data/formats/data_format.h"

extern const char *const p2pi_csv_suffixes[];

/**
 * Visit all records, the header included. Empty lines are skipped. Fields have no quotes, and no blanks outside them.
 * A line break between quotes becomes a blank.
 *
 * @param delimiter ' ' stands for any number of blanks and tabs.
 */
p2p_status p2pi_csv_fields(const p2pi_input *input, char delimiter, p2pi_visit_cells *visit, void *user);

#endif
