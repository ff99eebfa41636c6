#ifndef P2POPT_RANDOM_H
#define P2POPT_RANDOM_H
#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
enum {
    P2P_STREAM_DATA = 0,
    P2P_STREAM_BATCH = 1,
    P2P_STREAM_COMPRESS = 2,
    P2P_STREAM_TOPOLOGY = 3,
    P2P_STREAM_ATTACK = 4,
    P2P_STREAM_METHOD = 5,
    P2P_STREAM_CHANNEL = 6,
    P2P_STREAM_INIT = 7,
    P2P_STREAM_SHARED = 8
};
#define P2P_NODE_SHARED UINT32_C(0xFFFFFFFF)
typedef struct {
    uint64_t seed;
    uint32_t node, round, stream;
    uint64_t next;
} p2p_random;
P2P_API p2p_random p2p_random_open(uint64_t seed, uint32_t node, uint32_t round, uint32_t stream);
P2P_API void p2p_random_words(p2p_random *r, size_t count, uint32_t *out);
P2P_API void p2p_random_uniform(p2p_random *r, size_t count, double *out);
P2P_API void p2p_random_normal(p2p_random *r, size_t count, double *out);
P2P_API void p2p_random_permutation(p2p_random *r, size_t count, size_t *out);
#ifdef __cplusplus
}
#endif
#endif
