/* Double-precision vectors for tree-lbfgs, which computes in doubles regardless of the problem's element type. */
#ifndef P2PI_DOUBLES_H
#define P2PI_DOUBLES_H

#include "core/base/numeric/double_vectors.h"

#include <p2popt/unstable/method.h>

/** Allocate an array of vectors with the size of the iterate. name: in checkpoints; NULL: they are scratch. */
static inline p2p_status
p2pi_doubles_new(p2p_method_context *m, const char *name, size_t count, p2p_vec *first)
{
    const size_t bytes = (count > 0 ? count : 1) * m->x.dim * sizeof(double);

    *first = vec(m->x.dim, name != NULL ? p2p_state_bytes(m, name, bytes) : p2p_method_alloc(m, bytes));
    return first->data != NULL ? P2P_OK : P2P_ENOMEM;
}

#endif
