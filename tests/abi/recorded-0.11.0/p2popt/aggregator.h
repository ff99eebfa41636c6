#ifndef P2POPT_AGGREGATOR_H
#define P2POPT_AGGREGATOR_H
#include <p2popt/option.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct p2p_aggregator p2p_aggregator;
P2P_API p2p_status p2p_aggregator_new(p2p_aggregator **out, const char *spec, size_t count, size_t dim,
                                      p2p_dtype type);
P2P_API void p2p_aggregator_destroy(p2p_aggregator **self);
P2P_API p2p_status p2p_aggregator_apply(p2p_aggregator *self, p2p_view own, size_t count, const p2p_view *vectors,
                                        const double *weights, p2p_vec z);
typedef struct {
    size_t size;
    size_t count;
    const p2p_view *vectors;
    const double *weights;
    int own;
    size_t attackers;
    uint64_t seed;
    uint32_t round;
    void *work;
} p2p_aggregator_input;
typedef struct {
    size_t size;
    p2p_component_info entry;
    unsigned vectors_per_attacker, extra_vectors;
    const char *breakdown;
    size_t work_size;
    void (*apply)(const void *param, const p2p_aggregator_input *in, p2p_vec z);
} p2p_aggregator_definition;
P2P_API p2p_status p2p_aggregator_register(const p2p_aggregator_definition *definition);
#ifdef __cplusplus
}
#endif
#endif
