/*
 * The swarm description: the settings that are equal at all nodes, and the addresses and keys of the nodes.
 *
 * Only one thread at a time may change it. Threads may share it after p2p_swarm_topology. If a required pointer is
 * NULL, a function returns P2P_EINVAL, NULL or 0.
 */
#ifndef P2POPT_SWARM_H
#define P2POPT_SWARM_H

#include <p2popt/status.h>
#include <p2popt/topology.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The description of a swarm. */
typedef struct p2p_swarm p2p_swarm;

/** An empty description with every default. */
P2P_API p2p_status p2p_swarm_new(p2p_swarm **out);

/** Read a description file (YAML, p2popt-swarm(5)). Errors: P2P_EIO, P2P_EPARSE with file:line. */
P2P_API p2p_status p2p_swarm_read(p2p_swarm **out, const char *path);

/** As p2p_swarm_read, from a text. `origin` stands for the name of the file in errors. It opens no file. */
P2P_API p2p_status p2p_swarm_from_text(p2p_swarm **out, const char *origin, const char *text);

/** Free the description, and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_swarm_destroy(p2p_swarm **self);

/** Set one key from text; checked as in the file. P2P_EINVAL or P2P_EPARSE lists what is allowed. */
P2P_API p2p_status p2p_swarm_set(p2p_swarm *self, const char *key, const char *value);
/** The value of a key as text, owned by self; NULL for an unknown key. */
P2P_API const char *p2p_swarm_get(const p2p_swarm *self, const char *key);

/**
 * Append a node; its rank is the number of nodes before it.
 *
 * @param endpoint   "tcp://HOST:PORT" or "ipc://PATH"; NULL for p2p_swarm_run, which needs none.
 * @param public_key 40 characters of Z85, or NULL if security is none.
 * @return P2P_OK; P2P_EINVAL (invalid key or endpoint); P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_add(p2p_swarm *self, const char *endpoint, const char *public_key);
/** Number of appended nodes. If there are none: the size of the topology, once it is built. */
P2P_API size_t p2p_swarm_size(const p2p_swarm *self);

/** Find the node that has a public key, such as that of the own p2p_identity. P2P_EREFUSED: there is none. */
P2P_API p2p_status p2p_swarm_rank_of(const p2p_swarm *self, const char *public_key, size_t *rank);

/** Bytes of the name of a node, with its NUL. */
enum { P2P_NAME_MAX = 64 };

/**
 * Check the description as a whole and build its topology (owned by self, the same at each call).
 *
 * From then on the description is fixed: p2p_swarm_set and p2p_swarm_add fail with P2P_EINVAL. Without nodes, the
 * topology's spec or file says how many there are.
 * @return P2P_OK; errors of p2p_topology_new, with file:line if the description was read.
 */
P2P_API p2p_status p2p_swarm_topology(p2p_swarm *self, const p2p_topology **out);

#ifdef __cplusplus
}
#endif
#endif
