/* Single- and double-precision vectors, and basic linear algebra on them. */
#ifndef P2POPT_VECTOR_H
#define P2POPT_VECTOR_H

#include <p2popt/status.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The element type of a vector: float or double. */
typedef enum { P2P_F32 = 0, P2P_F64 = 1 } p2p_dtype;

/** A read-only view of `dim` contiguous entries. It does not own its data. This struct never changes. */
typedef struct {
    const void *data;
    size_t dim;
    p2p_dtype type;
} p2p_view;

/**
 * A dense one- or two-dimensional array in row-major order. With one axis, `cols` is 1. This struct never changes.
 */
typedef struct {
    void *data; /* rows * cols entries, from malloc */
    size_t rows, cols;
    int axes; /* 1 or 2 */
    p2p_dtype type;
} p2p_array;

/** A writable view of `dim` contiguous entries. It does not own its data. This struct never changes. */
typedef struct {
    void *data;
    size_t dim;
    p2p_dtype type;
} p2p_vec;

/** Return the size of one element in bytes: 4 or 8. */
P2P_API size_t p2p_dtype_size(p2p_dtype type);

/** Return the machine epsilon of an element type: FLT_EPSILON or DBL_EPSILON. */
P2P_API double p2p_dtype_epsilon(p2p_dtype type);

/** Return the name of an element type. The result is the static string "f32" or "f64". */
P2P_API const char *p2p_dtype_name(p2p_dtype type);

/** Return a read-only view of a vector, without copying its data. */
static inline p2p_view
p2p_view_of(p2p_vec v)
{
    p2p_view view = { v.data, v.dim, v.type };
    return view;
}

/* ---- vector operations. The operands of a call must have the same dimension and, except in p2p_vec_convert, the
 * same type. Otherwise the result is filled with NaN, and p2p_last_error gives the reason. Operands may be identical
 * but must not partly overlap. Sums are accumulated in double precision. These functions take at most O(dim) time,
 * allocate no memory and may be called from any thread.
 */

/** Set all entries of y to 0. */
P2P_API void p2p_vec_zero(p2p_vec y);
/** Set all entries of y to a. */
P2P_API void p2p_vec_fill(p2p_vec y, double a);
/** Copy x to y. */
P2P_API void p2p_vec_copy(p2p_vec y, p2p_view x);
/** Scale a vector: y = a y. */
P2P_API void p2p_vec_scale(p2p_vec y, double a);
/** Add a multiple of x to y: y += a x. */
P2P_API void p2p_vec_axpy(p2p_vec y, double a, p2p_view x);
/** Compute y = a x + b y. */
P2P_API void p2p_vec_axpby(p2p_vec y, double a, p2p_view x, double b);
/** Compute z = a x + b y. The output may be one of the inputs. */
P2P_API void p2p_vec_combine(p2p_vec z, double a, p2p_view x, double b, p2p_view y);
/** Compute z = a x + b y + c w in one pass. Terms are added from left to right, and z may be one of the inputs. */
P2P_API void p2p_vec_combine3(p2p_vec z, double a, p2p_view x, double b, p2p_view y, double c, p2p_view w);
/** Compute z = x - y. The output may be one of the inputs. */
P2P_API void p2p_vec_sub(p2p_vec z, p2p_view x, p2p_view y);
/** Return the inner product x'y. */
P2P_API double p2p_vec_dot(p2p_view x, p2p_view y);
/** Return the Euclidean norm ||x||_2. */
P2P_API double p2p_vec_norm2(p2p_view x);
/** Return the 1-norm, the sum of the absolute values of the entries. */
P2P_API double p2p_vec_norm1(p2p_view x);
/** Return the infinity norm, the largest absolute value of any entry. */
P2P_API double p2p_vec_norminf(p2p_view x);
/** Return the Euclidean distance ||x - y||_2. */
P2P_API double p2p_vec_distance(p2p_view x, p2p_view y);
/** Return the index of the first NaN or infinite entry, or x.dim if all entries are finite. */
P2P_API size_t p2p_vec_first_nonfinite(p2p_view x);
/** Return entry i as a double. The zero-based index is not checked. */
P2P_API double p2p_vec_get(p2p_view x, size_t i);
/** Set entry i, rounding the value to the type of y. The zero-based index is not checked. */
P2P_API void p2p_vec_set(p2p_vec y, size_t i, double value);
/** Copy x to y, converting to the element type of y. */
P2P_API void p2p_vec_convert(p2p_vec y, p2p_view x);

#ifdef __cplusplus
}
#endif
#endif
