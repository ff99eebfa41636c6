/* Inline access to a vector entry, for loops in which calls to p2p_vec_get would dominate the running time. */
#ifndef P2PI_VECTOR_ENTRY_H
#define P2PI_VECTOR_ENTRY_H

#include <p2popt/vector.h>

static inline double
p2pi_vector_entry(p2p_view x, size_t i)
{
    return x.type == P2P_F32 ? ((const float *)x.data)[i] : ((const double *)x.data)[i];
}

#endif
