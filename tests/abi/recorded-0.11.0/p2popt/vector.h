#ifndef P2POPT_VECTOR_H
#define P2POPT_VECTOR_H
#include <p2popt/status.h>
#include <stddef.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef enum { P2P_F32 = 0, P2P_F64 = 1 } p2p_dtype;
typedef struct {
    const void *data;
    size_t dim;
    p2p_dtype type;
} p2p_view;
typedef struct {
    void *data;
    size_t rows, cols;
    int axes;
    p2p_dtype type;
} p2p_array;
typedef struct {
    void *data;
    size_t dim;
    p2p_dtype type;
} p2p_vec;
P2P_API size_t p2p_dtype_size(p2p_dtype type);
P2P_API double p2p_dtype_epsilon(p2p_dtype type);
P2P_API const char *p2p_dtype_name(p2p_dtype type);
static inline p2p_view
p2p_view_of(p2p_vec v)
{
    p2p_view view = { v.data, v.dim, v.type };
    return view;
}
P2P_API void p2p_vec_zero(p2p_vec y);
P2P_API void p2p_vec_fill(p2p_vec y, double a);
P2P_API void p2p_vec_copy(p2p_vec y, p2p_view x);
P2P_API void p2p_vec_scale(p2p_vec y, double a);
P2P_API void p2p_vec_axpy(p2p_vec y, double a, p2p_view x);
P2P_API void p2p_vec_axpby(p2p_vec y, double a, p2p_view x, double b);
P2P_API void p2p_vec_combine(p2p_vec z, double a, p2p_view x, double b, p2p_view y);
P2P_API void p2p_vec_combine3(p2p_vec z, double a, p2p_view x, double b, p2p_view y, double c, p2p_view w);
P2P_API void p2p_vec_sub(p2p_vec z, p2p_view x, p2p_view y);
P2P_API double p2p_vec_dot(p2p_view x, p2p_view y);
P2P_API double p2p_vec_norm2(p2p_view x);
P2P_API double p2p_vec_norm1(p2p_view x);
P2P_API double p2p_vec_norminf(p2p_view x);
P2P_API double p2p_vec_distance(p2p_view x, p2p_view y);
P2P_API size_t p2p_vec_first_nonfinite(p2p_view x);
P2P_API double p2p_vec_get(p2p_view x, size_t i);
P2P_API void p2p_vec_set(p2p_vec y, size_t i, double value);
P2P_API void p2p_vec_convert(p2p_vec y, p2p_view x);
#ifdef __cplusplus
}
#endif
#endif
