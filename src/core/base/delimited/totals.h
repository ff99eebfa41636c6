/* Recognises the rows of a spreadsheet that hold the sums or means of other rows. */
#ifndef P2PI_TOTALS_H
#define P2PI_TOTALS_H

#include <p2popt/status.h>
#include <stddef.h>

typedef struct {
    size_t width, rows;
    struct p2pi_column_total *columns;
} p2pi_running_sums;

/** P2P_ENOMEM. */
p2p_status p2pi_totals_begin(p2pi_running_sums *out, size_t width);
void p2pi_totals_clear(p2pi_running_sums *self);

/* In these rows, NaN stands for a cell that is no number. */

void p2pi_totals_add(p2pi_running_sums *self, const double *row);
/** Begin the group of rows that the next subtotal covers. */
void p2pi_totals_end_group(p2pi_running_sums *self);
/** Returns true if column k has had a number. */
bool p2pi_totals_is_numeric(const p2pi_running_sums *self, size_t k);

/** Returns true if all cells are numbers within the range of their columns, which is no totals row. */
bool p2pi_totals_is_ordinary(const p2pi_running_sums *self, const double *row);

typedef enum { P2PI_NO_LABEL, P2PI_LABEL_OF_SUMS, P2PI_LABEL_OF_STATISTICS } p2pi_row_label;

/** Finds whether the first word of the row is a label such as "Total", or one such as "Average" or "Max". */
p2pi_row_label p2pi_totals_label(const char *const *texts, size_t width);
/** Returns true if the row has a label of sums, and the sums of all rows so far or of the current group. */
bool p2pi_totals_are_labelled(const p2pi_running_sums *self, const char *const *texts, const double *row);
/** Returns true if the row has a label of statistics, and the means of all rows so far. */
bool p2pi_totals_are_means(const p2pi_running_sums *self, const char *const *texts, const double *row);
/** For a row without a label: returns true if it has the sums of all rows so far, and chance cannot explain that. */
bool p2pi_totals_are_evident(const p2pi_running_sums *self, const double *row);
/** The same for the first row and all others. */
bool p2pi_totals_come_first(const p2pi_running_sums *self);

#endif
