/* A row of a data file, in any format. */
#ifndef P2PI_RECORDS_H
#define P2PI_RECORDS_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

/** Numbers that a row may have in addition to its label (table/auxiliary_columns.h). */
enum { P2PI_WEIGHTS, P2PI_OFFSETS, P2PI_TRIALS, P2PI_TIMES, P2PI_AUXILIARIES };

/**
 * The arrays belong to the reader, and are valid during one visit. The row of a table has one entry for each column
 * until feature_map.h converts it. Text is then the number of its level, and a missing value is NaN.
 */
typedef struct {
    double label;
    size_t count;            /* entries */
    const uint32_t *columns; /* ascending from 0; NULL: 0 .. count - 1 */
    const double *values;
    uint32_t site;           /* level in the column of the shard rule */
    const double *auxiliary; /* P2PI_AUXILIARIES numbers; NULL: the file has none */
} p2pi_record;

/** Receives each row of a file. An error ends the reading. */
typedef p2p_status p2pi_visit_row(void *user, const p2pi_record *row);

#endif
