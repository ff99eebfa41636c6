/* Converts the cells of a tabular file to records of numbers, levels and missing values. */
#ifndef P2PI_TABLE_ROWS_H
#define P2PI_TABLE_ROWS_H

#include "tables/data/table/column_roles.h"
#include "tables/data/table/levels.h"
#include "tables/data/table/missing_codes.h"

/** Observations from the latest pass. */
typedef struct {
    size_t rows, dropped; /* rows includes the dropped rows */
    size_t weightless;    /* further rows that are left out, because their weight or their trials are 0 */
    size_t gaps;          /* missing features of the other rows */
} p2pi_table_counts;

typedef struct {
    const p2pi_format *format;
    p2pi_grid grid;
    p2pi_roles roles;
    p2pi_levels *levels; /* of all columns of the grid. A level has the same number in each pass */
    p2p_missing missing;
    bool for_schema;  /* no row is dropped, and labels may be missing */
    bool lacks_means; /* of the schema, so no option can fill a gap */
    p2pi_table_counts counts;
    size_t scanned_rows; /* counts.rows of the first pass, where later passes stop; 0 until it has ended */
    double *values;
    p2pi_extremes *extremes; /* in the order of roles.used; NULL after the first pass */
} p2pi_table;

/**
 * Open a tabular file and select its columns. *self must be zeroed first, and closed even after an error.
 *
 * @param site   the partitioning column, or "".
 * @param schema the columns to read, or NULL to select them by the input's options.
 */
p2p_status p2pi_table_open(p2pi_table *self, const p2pi_format *format, const p2pi_input *input, const char *site,
                           const p2p_schema *schema, p2pi_guesses *guesses);
void p2pi_table_close(p2pi_table *self);

/** Returns true if cell k of the row is a missing value. */
bool p2pi_table_is_missing(const p2pi_table *self, const p2pi_cells *row, size_t k);

/** After a pass: fails with P2P_EPARSE if a number in column k has two readings. */
p2p_status p2pi_table_check_numbers(const p2pi_table *self, size_t k);
/** Returns the unit of the numbers in column k, or "". */
const char *p2pi_table_unit(const p2pi_table *self, size_t k);

/** Visit all rows that are not dropped. The first pass warns of codes. P2P_EPARSE names the row and the column. */
p2p_status p2pi_table_read(p2pi_table *self, p2pi_visit_row *visit, void *user);

#endif
