/*
 * Appends a constant categorical column "site" to an open file, so that a model can include a fixed effect per site.
 */
#ifndef P2PI_SITE_COLUMN_H
#define P2PI_SITE_COLUMN_H

#include "tables/data/formats/data_format.h"

/**
 * Replace the format and the grid by wrappers that add the new column at the end.
 *
 * @param name the value of its cells, which is copied.
 * @return P2P_OK; P2P_EINVAL if the file has no header or already has such a column; P2P_ENOMEM.
 */
p2p_status p2pi_site_column_add(const p2pi_format **format, p2pi_grid *grid, const char *name);

#endif
