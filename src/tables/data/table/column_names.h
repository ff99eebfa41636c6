/* The names of the columns of a file. */
#ifndef P2PI_COLUMN_NAMES_H
#define P2PI_COLUMN_NAMES_H

#include "tables/data/formats/data_format.h"

#include <p2popt/schema.h>

/** Set grid->expected before the file is opened. The schema may be NULL. P2P_ENOMEM. */
p2p_status p2pi_names_expect(p2pi_grid *grid, const p2p_schema *schema);

/**
 * Make the names of an open file printable and distinct, and set grid->by_name. P2P_EPARSE, P2P_ENOMEM.
 *
 * @param keeps_spelling as for the columns of an older model, which may differ only in their spaces.
 */
p2p_status p2pi_names_clean(p2pi_grid *grid, bool keeps_spelling);

/** Returns the column whose name matches (words.h), or P2PI_NO_WORD. */
size_t p2pi_names_find(const p2pi_grid *grid, p2pi_span name);

#endif
