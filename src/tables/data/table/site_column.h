/* Adds the column "site" to an open table. It has the same text in all rows, so its levels are effects of the sites. */
#ifndef P2PI_SITE_COLUMN_H
#define P2PI_SITE_COLUMN_H

#include "tables/data/formats/data_format.h"

/**
 * Replace the format and the grid by those of the wider table. The new column is the last one.
 *
 * @param name the text of its cells, which is copied.
 * @return P2P_OK; P2P_EINVAL: the table has no header, or has such a column; P2P_ENOMEM.
 */
p2p_status p2pi_site_column_add(const p2pi_format **format, p2pi_grid *grid, const char *name);

#endif
