/* The digest that binds a checkpoint to the data of its node. */
#ifndef P2PI_ROWS_DIGEST_H
#define P2PI_ROWS_DIGEST_H

#include "core/node/state/checkpoints.h"

#include <p2popt/data.h>

/** BLAKE2b of the rows and the columns in their order, of the labels, and of the number of rows of all nodes. */
p2pi_rows_digest p2pi_rows_digest_of(const p2p_data *data);

#endif
