/* Short names for the vector kernels on doubles. */
#ifndef P2PI_VECTOR_SHORTHAND_H
#define P2PI_VECTOR_SHORTHAND_H

#include <p2popt/vector.h>

static inline p2p_vec
p2pi_doubles(double *data, size_t dim)
{
    return (p2p_vec){ data, dim, P2P_F64 };
}

static inline double
p2pi_inner(p2p_vec x, p2p_vec y)
{
    return p2p_vec_dot(p2p_view_of(x), p2p_view_of(y));
}

static inline double
p2pi_length(p2p_vec x)
{
    return p2p_vec_norm2(p2p_view_of(x));
}

/** y += a x */
static inline void
p2pi_add(p2p_vec y, double a, p2p_vec x)
{
    p2p_vec_axpy(y, a, p2p_view_of(x));
}

#endif
