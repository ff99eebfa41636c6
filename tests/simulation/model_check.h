/* The invariant of results: the numbers of a model.json hold for the rows of the sites that it names. */
#ifndef MODEL_CHECK_H
#define MODEL_CHECK_H

#include "site_tables.h"

/**
 * Compare the objective and the verdict of a file with the independent solver.
 *
 * @param tables one for each of `count` sites.
 * @return P2P_OK; P2P_EPROTO with the number that is false; P2P_EIO.
 */
p2p_status model_check(const char *path, const site_table *const *tables, size_t count);

#endif
