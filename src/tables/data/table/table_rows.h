/* Converts the cells of a tabular file to records of numbers, levels and missing values. */
#ifndef P2PI_TABLE_ROWS_H
#define P2PI_TABLE_ROWS_H

#include "tables/data/table/column_roles.h"
#include "tables/data/table/levels.h"
#include "tables/data/table/missing_codes.h"

/** The points in the numbers of a column. A later constant replaces an earlier one. */
typedef enum { P2PI_NO_POINTS, P2PI_MAYBE_THOUSANDS, P2PI_SURE_POINTS } p2pi_points;

/** Observations from the latest pass. */
typedef struct {
    size_t rows, dropped; /* rows includes the dropped rows */
    size_t weightless;    /* further rows that are left out, because their weight or their trials are 0 */
    size_t gaps;          /* missing features of the other rows */
    size_t point, comma;  /* first row with this decimal mark; 0: none */
    bool sure_comma;      /* a comma cannot be a separator of thousands */
} p2pi_table_counts;

typedef struct {
    const p2pi_format *format;
    p2pi_grid grid;
    p2pi_roles roles;
    p2pi_levels *levels; /* of all columns of the grid. A level has the same number in each pass */
    p2pi_points *points; /* of all columns of the grid; found only with semicolons and decimal=auto */
    p2p_missing missing;
    bool for_schema;  /* no row is dropped, and labels may be missing */
    bool lacks_means; /* of the schema, so no option can fill a gap */
    bool latin;       /* some text is not valid UTF-8 */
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

/** Visit all rows that are not dropped. The first pass warns of codes. P2P_EPARSE names the row and the column. */
p2p_status p2pi_table_read(p2pi_table *self, p2pi_visit_row *visit, void *user);

#endif
