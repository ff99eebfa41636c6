/* The Newton-Schulz iteration of Muon. Source: Jordan et al. 2024, kellerjordan.github.io/posts/muon. */
#ifndef P2PI_ORTHOGONALISE_H
#define P2PI_ORTHOGONALISE_H

#include "core/method/automatic.h"

/** Returns the entries of work space for a layer, or 0 if it is no matrix. */
size_t p2pi_orthogonalise_work(const p2p_layer *layer);

/**
 * Make the singular values of u nearly equal. Its singular vectors and its Frobenius norm stay.
 * u has the shape of the layer. It is not changed if it is no matrix.
 */
void p2pi_orthogonalise(p2p_vec u, const p2p_layer *layer, p2p_vec work);

#endif
