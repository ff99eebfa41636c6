#ifndef P2POPT_COMPRESSOR_H
#define P2POPT_COMPRESSOR_H
#include <p2popt/option.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
enum {
    P2P_UNBIASED = 1,
    P2P_CONTRACTIVE = 2,
    P2P_ABSOLUTE = 4,
    P2P_LINEAR = 8,
    P2P_ADDITIVE = 16,
    P2P_SHARED = 32,
    P2P_STATEFUL = 64,
    P2P_SPARSE = 128,
    P2P_RANDOM = 256,
    P2P_LOSSLESS = 512,
    P2P_ADAPTIVE = 2048,
    P2P_TRACKED = 1024,
    P2P_CORRELATED = 8192,
    P2P_REDUCIBLE = 4096,
    P2P_MAX_NORM = 16384
};
typedef struct {
    size_t dim;
    p2p_dtype type;
    size_t nodes;
} p2p_shape;
typedef struct {
    uint64_t seed;
    uint32_t node, round, slot;
    double scale;
} p2p_env;
typedef struct {
    size_t size;
    unsigned traits;
    double omega, delta;
    double error2;
    double range;
    double bits_nominal;
    double bias, variance;
} p2p_compressor_constants;
typedef struct p2p_compressor p2p_compressor;
P2P_API p2p_status p2p_compressor_new(p2p_compressor **out, const char *spec, const p2p_shape *shape);
P2P_API void p2p_compressor_destroy(p2p_compressor **self);
P2P_API const p2p_compressor_constants *p2p_compressor_constants_of(const p2p_compressor *self);
P2P_API double p2p_compressor_weighted_error(const p2p_compressor *self, const double *diagonal, double largest,
                                             double *omega);
P2P_API size_t p2p_compressor_bound(const p2p_compressor *self);
P2P_API int p2p_compressor_state(const p2p_compressor *self, size_t index, const char **name, p2p_vec *value);
P2P_API p2p_status p2p_compressor_encode(p2p_compressor *self, p2p_view x, const p2p_env *env, uint8_t *buf,
                                         size_t cap, size_t *len);
P2P_API p2p_status p2p_compressor_decode(p2p_compressor *self, const p2p_env *env, const uint8_t *buf, size_t len,
                                         p2p_vec y);
P2P_API p2p_status p2p_compressor_axpy(p2p_compressor *self, const p2p_env *env, const uint8_t *buf, size_t len,
                                       int trusted, double a, p2p_vec y);
P2P_API void p2p_symmetric_pack(size_t n, const double *matrix, p2p_vec packed);
P2P_API void p2p_symmetric_unpack(size_t n, p2p_view packed, double *matrix);
#ifdef __cplusplus
}
#endif
#endif
