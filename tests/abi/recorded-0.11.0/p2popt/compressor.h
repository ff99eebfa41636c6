#ifndef P2POPT_COMPRESSOR_H
#define P2POPT_COMPRESSOR_H
#include <p2popt/option.h>
#include <p2popt/random.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
enum {
    P2P_COMPRESSOR_UNBIASED = 1,
    P2P_COMPRESSOR_CONTRACTIVE = 2,
    P2P_COMPRESSOR_ABSOLUTE = 4,
    P2P_COMPRESSOR_LINEAR = 8,
    P2P_COMPRESSOR_ADDITIVE = 16,
    P2P_COMPRESSOR_SHARED = 32,
    P2P_COMPRESSOR_STATEFUL = 64,
    P2P_COMPRESSOR_SPARSE = 128,
    P2P_COMPRESSOR_RANDOM = 256,
    P2P_COMPRESSOR_LOSSLESS = 512,
    P2P_COMPRESSOR_ADAPTIVE =
        2048,
    P2P_COMPRESSOR_TRACKED = 1024,
    P2P_COMPRESSOR_CORRELATED =
        8192,
    P2P_COMPRESSOR_REDUCIBLE = 4096,
    P2P_COMPRESSOR_MAX_NORM = 16384
};
typedef struct {
    size_t dim;
    p2p_dtype type;
    size_t nodes;
} p2p_vector_shape;
typedef struct {
    uint64_t seed;
    uint32_t node, round, slot;
    double scale;
} p2p_message_context;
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
P2P_API p2p_status p2p_compressor_new(p2p_compressor **out, const char *spec, const p2p_vector_shape *shape);
P2P_API void p2p_compressor_destroy(p2p_compressor **self);
P2P_API const p2p_compressor_constants *p2p_compressor_constants_of(const p2p_compressor *self);
P2P_API size_t p2p_compressor_bound(const p2p_compressor *self);
P2P_API int p2p_compressor_state(const p2p_compressor *self, size_t index, const char **name, p2p_vec *value);
P2P_API p2p_status p2p_compressor_encode(p2p_compressor *self, p2p_view x, const p2p_message_context *env,
                                         uint8_t *buf, size_t cap, size_t *len);
P2P_API p2p_status p2p_compressor_decode(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf,
                                         size_t len, p2p_vec y);
P2P_API p2p_status p2p_compressor_axpy(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf,
                                       size_t len, int trusted, double a, p2p_vec y);
typedef struct {
    size_t size;
    const void *param;
    p2p_random random;
    p2p_random shared;
    void *work;
} p2p_compressor_call;
typedef struct {
    size_t size;
    p2p_component_info entry;
    size_t work_size;
    p2p_status (*open)(const void *param, const p2p_vector_shape *shape, size_t *bound,
                       p2p_compressor_constants *constants);
    p2p_status (*encode)(p2p_compressor_call *call, p2p_view x, uint8_t *buf, size_t *len);
    p2p_status (*decode)(p2p_compressor_call *call, const uint8_t *buf, size_t len, p2p_vec y);
} p2p_compressor_definition;
P2P_API p2p_status p2p_compressor_register(const p2p_compressor_definition *definition);
#ifdef __cplusplus
}
#endif
#endif
