/* Zero-copy slices of a vector: n entries starting at index `at`. */
#ifndef P2PI_SUBVECTOR_H
#define P2PI_SUBVECTOR_H

#include <p2popt/vector.h>

static inline p2p_view
p2pi_subview(p2p_view x, size_t at, size_t n)
{
    return (p2p_view){ (const char *)x.data + at * p2p_dtype_size(x.type), n, x.type };
}

static inline p2p_vec
p2pi_subvector(p2p_vec y, size_t at, size_t n)
{
    return (p2p_vec){ (char *)y.data + at * p2p_dtype_size(y.type), n, y.type };
}

#endif
