/* A row of a data file, in any format. */
#ifndef P2PI_RECORDS_H
#define P2PI_RECORDS_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

/** Numbers that a row may have in addition to its label (table/auxiliary_columns.h). */
enum { P2PI_WEIGHTS, P2PI_OFFSETS, P2PI_TRIALS, P2PI_AUXILIARIES };

/**
 * The arrays are owned by the reader and valid for one visit. Until feature_map.h converts it, a tabular row has one
 * entry per column, with text represented by its level index and a missing value by NaN.
 */
typedef struct {
    double label;
    size_t count;            /* entries */
    const uint32_t *columns; /* ascending from 0; NULL: 0 .. count - 1 */
    const double *values;
    uint32_t site;           /* level index in the partitioning column */
    const double *auxiliary; /* P2PI_AUXILIARIES numbers; NULL: the file has none */
} p2pi_record;

/** Receives each row of a file. An error ends the reading. */
typedef p2p_status p2pi_visit_row(void *user, const p2pi_record *row);

#endif
