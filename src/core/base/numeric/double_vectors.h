/* Arrays of doubles as operands of the vector kernels. The names are short, so only .c files include this header. */
#ifndef P2PI_DOUBLE_VECTORS_H
#define P2PI_DOUBLE_VECTORS_H

#include <p2popt/vector.h>

static inline p2p_view
view(size_t dim, const double *x)
{
    return (p2p_view){ x, dim, P2P_F64 };
}

static inline p2p_vec
vec(size_t dim, double *x)
{
    return (p2p_vec){ x, dim, P2P_F64 };
}

static inline double
dot(size_t dim, const double *x, const double *y)
{
    return p2p_vec_dot(view(dim, x), view(dim, y));
}

#endif
