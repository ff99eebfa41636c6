/* Inline p2p_vec_get and p2p_vec_set, for loops in which the calls would dominate the running time. */
#ifndef P2PI_VECTOR_ENTRY_H
#define P2PI_VECTOR_ENTRY_H

#include <p2popt/vector.h>

static inline double
p2pi_vector_entry(p2p_view x, size_t i)
{
    return x.type == P2P_F32 ? ((const float *)x.data)[i] : ((const double *)x.data)[i];
}

static inline void
p2pi_set_entry(p2p_vec y, size_t i, double value)
{
    if (y.type == P2P_F32)
        ((float *)y.data)[i] = (float)value;
    else
        ((double *)y.data)[i] = value;
}

#endif
