/* Symmetric matrices as vectors. */
#ifndef P2PI_SYMMETRIC_H
#define P2PI_SYMMETRIC_H

#include <p2popt/vector.h>
#include <stddef.h>

/** Returns the smallest n for which a packed n x n matrix (p2p_symmetric_pack) has at least dim entries. */
size_t p2pi_symmetric_side(size_t dim);

#endif
