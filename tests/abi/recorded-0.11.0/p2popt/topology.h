#ifndef P2POPT_TOPOLOGY_H
#define P2POPT_TOPOLOGY_H
#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct p2p_topology p2p_topology;
typedef struct {
    size_t degree;
    const uint32_t *peers;
    const double *weights;
    double self_weight;
} p2p_neighbourhood;
enum {
    P2P_TOPOLOGY_VARIES = 1,
    P2P_TOPOLOGY_DIRECTED = 2,
    P2P_TOPOLOGY_PUSH = 4,
    P2P_TOPOLOGY_PAIRS = 8
};
enum { P2P_TOPOLOGY_NODES_MAX = 1 << 24, P2P_TOPOLOGY_EDGES_MAX = 1 << 27 };
P2P_API p2p_status p2p_topology_new(p2p_topology **out, const char *spec, const char *mixing, size_t nodes,
                                    uint64_t seed);
P2P_API void p2p_topology_destroy(p2p_topology **self);
P2P_API size_t p2p_topology_size(const p2p_topology *self);
P2P_API p2p_neighbourhood p2p_topology_at(const p2p_topology *self, size_t node);
#ifdef __cplusplus
}
#endif
#endif
