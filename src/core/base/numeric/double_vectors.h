/*
 * Shorthands that wrap arrays of doubles as operands of the vector kernels. Their names have no prefix, so do not
 * include this file from a module's interface.
 */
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

/** Returns vector i of an array that begins with `first`. */
static inline p2p_vec
p2pi_nth(p2p_vec first, size_t i)
{
    return vec(first.dim, (double *)first.data + i * first.dim);
}

/** y = x. The types may differ. */
static inline void
p2pi_assign(p2p_vec y, p2p_vec x)
{
    p2p_vec_convert(y, p2p_view_of(x));
}

/** Returns true if x is finite, and so are sums of the squares of such vectors. */
static inline bool
p2pi_is_moderate(p2p_vec x)
{
    return p2pi_length(x) < 1e140;
}

#endif
