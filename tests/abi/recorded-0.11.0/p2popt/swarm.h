#ifndef P2POPT_SWARM_H
#define P2POPT_SWARM_H
#include <p2popt/status.h>
#include <p2popt/topology.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct p2p_swarm p2p_swarm;
P2P_API p2p_status p2p_swarm_new(p2p_swarm **out);
P2P_API p2p_status p2p_swarm_read(p2p_swarm **out, const char *path);
P2P_API p2p_status p2p_swarm_from_text(p2p_swarm **out, const char *origin, const char *text);
P2P_API void p2p_swarm_destroy(p2p_swarm **self);
P2P_API p2p_status p2p_swarm_set(p2p_swarm *self, const char *name, const char *value);
P2P_API const char *p2p_swarm_get(const p2p_swarm *self, const char *name);
P2P_API p2p_status p2p_swarm_add(p2p_swarm *self, const char *endpoint, const char *public_key);
P2P_API size_t p2p_swarm_size(const p2p_swarm *self);
P2P_API p2p_status p2p_swarm_rank_of(const p2p_swarm *self, const char *public_key, size_t *rank);
enum { P2P_NAME_MAX = 64 };
P2P_API p2p_status p2p_swarm_topology(p2p_swarm *self, const p2p_topology **out);
typedef struct {
    char public_key[41];
    char secret_key[41];
} p2p_identity;
P2P_API p2p_status p2p_identity_read(p2p_identity *out, const char *path);
P2P_API p2p_status p2p_identity_new(p2p_identity *out);
P2P_API void p2p_identity_clear(p2p_identity *self);
typedef struct {
    char name[P2P_NAME_MAX];
    char endpoint[256];
    char public_key[41];
    char signing_key[41];
} p2p_peer;
P2P_API p2p_status p2p_identity_peer(const p2p_identity *self, const char *name, const char *endpoint, p2p_peer *out);
P2P_API p2p_status p2p_swarm_add_peer(p2p_swarm *self, const p2p_peer *peer);
#ifdef __cplusplus
}
#endif
#endif
