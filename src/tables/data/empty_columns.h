/* Handles columns that are entirely empty at a site. Unlike other read errors, this one concerns all sites. */
#ifndef P2PI_EMPTY_COLUMNS_H
#define P2PI_EMPTY_COLUMNS_H

#include "tables/data/scan.h"

/**
 * Call this after the scan of a file has failed.
 *
 * @return P2P_EREFUSED if an empty column explains the failure. The message has the column and the remedy, but no
 *         cell, so other sites may read it. Otherwise P2P_OK, and the last error may have changed.
 */
p2p_status p2pi_empty_column_refuse(const char *path, p2pi_table_owner *owner);

#endif
