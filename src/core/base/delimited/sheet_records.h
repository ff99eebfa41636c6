/* Visits the records below the header of a sheet, whether or not they are rows. */
#ifndef P2PI_SHEET_RECORDS_H
#define P2PI_SHEET_RECORDS_H

#include "core/base/delimited/sheet.h"

/** Receives a record that is neither empty nor a comment. It lasts until the function returns. */
typedef p2p_status p2pi_visit_record(void *user, const p2pi_sheet_record *record);

/** Visit the records in the file. */
p2p_status p2pi_sheet_records(const p2pi_sheet *self, p2pi_visit_record *visit, void *user);
/** Visit only those in the head, which needs no reading. */
p2p_status p2pi_sheet_head_records(const p2pi_sheet *self, p2pi_visit_record *visit, void *user);

/** Returns true if the record has all columns of the table, and nothing beside them. */
bool p2pi_sheet_fits(const p2pi_sheet *self, const p2pi_sheet_record *record);
/** Returns true if the record repeats a line of the header, as after joining two files. */
bool p2pi_sheet_repeats_header(const p2pi_sheet *self, const p2pi_sheet_record *record);

#endif
