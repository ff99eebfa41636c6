/* Subsets of a data set in memory. */
#ifndef P2PI_SPLIT_H
#define P2PI_SPLIT_H

#include "data/dataset.h"

/**
 * Copy the rows j with groups[j] == group, as the rows of a single node.
 *
 * @param others 1: copy all other rows instead.
 * @param out    owned by the caller; NULL if there are no such rows, and on error. P2P_ENOMEM.
 */
p2p_status p2pi_data_select(p2p_data **out, const p2p_data *whole, const uint8_t *groups, uint8_t group, int others);

#endif
