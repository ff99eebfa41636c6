/*
 * The swarm configuration: the shared settings, and the nodes' addresses and public keys. It is the in-memory form of
 * swarm.yaml; see p2popt-swarm(5).
 *
 * Only one thread at a time may modify a configuration, but threads may share it once p2p_swarm_topology has frozen
 * it. If a required pointer is NULL, functions return P2P_EINVAL, NULL or 0.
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

/** An opaque handle for a swarm configuration. */
typedef struct p2p_swarm p2p_swarm;

/**
 * Create a configuration with default settings and no nodes.
 *
 * @param out receives the configuration, which the caller frees with p2p_swarm_destroy, or NULL on error.
 * @return P2P_OK; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_new(p2p_swarm **out);

/**
 * Read a configuration from a YAML file. p2popt-swarm(5) describes the format.
 *
 * The data and graph files that it names must be in its folder. To use another file, set its path with p2p_swarm_set.
 *
 * @param out receives the configuration, which the caller frees with p2p_swarm_destroy.
 * @return P2P_OK; P2P_EIO if the file cannot be read; P2P_EPARSE if it is malformed, with the file and line in the
 *     message; P2P_ENOTSUP in a build without libyaml.
 */
P2P_API p2p_status p2p_swarm_read(p2p_swarm **out, const char *path);

/**
 * Parse a configuration from a YAML string. This works like p2p_swarm_read but opens no file, and `origin` replaces
 * the file name in error messages.
 */
P2P_API p2p_status p2p_swarm_from_text(p2p_swarm **out, const char *origin, const char *text);

/** Free a configuration and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_swarm_destroy(p2p_swarm **self);

/**
 * Change one setting of a configuration.
 *
 * @param name the name of a setting in p2popt-swarm(5), such as "topology".
 * @param value the value as it would appear in the file, of at most 255 bytes. It is copied.
 * @return P2P_OK; P2P_EINVAL or P2P_EPARSE if the name or value is invalid; P2P_EINVAL if the configuration is
 *     frozen.
 */
P2P_API p2p_status p2p_swarm_set(p2p_swarm *self, const char *name, const char *value);
/**
 * Return the value of a setting as text, or NULL if there is no such setting. The string belongs to the
 * configuration, and may change when that is modified.
 */
P2P_API const char *p2p_swarm_get(const p2p_swarm *self, const char *name);

/**
 * Append a node to a configuration. Nodes get their ranks in the order in which they are added, starting at 0. Both
 * strings are copied.
 *
 * @param endpoint "tcp://HOST:PORT" or "ipc://PATH", or "nat" or "relay://HOST:PORT" for a node that cannot accept
 *     connections. It may be NULL for p2p_swarm_run.
 * @param public_key 40 Z85 characters, or NULL if the swarm does not use encryption.
 * @return P2P_OK; P2P_EINVAL if the endpoint or key is invalid, or the configuration is frozen; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_add(p2p_swarm *self, const char *endpoint, const char *public_key);
/**
 * Return the number of ranks in a swarm. With dynamic membership, this includes the vacant seats. If no nodes were
 * added, it is the size of the topology once that has been built, and 0 before.
 */
P2P_API size_t p2p_swarm_size(const p2p_swarm *self);

/** Find the rank of the node with a given public key. Returns P2P_EREFUSED if no node has that key. */
P2P_API p2p_status p2p_swarm_rank_of(const p2p_swarm *self, const char *public_key, size_t *rank);

/** The maximum size of a node's name in bytes, including the terminating NUL. */
enum { P2P_NAME_MAX = 64 };

/**
 * Validate and freeze a configuration, and get its topology. Afterwards, p2p_swarm_set and p2p_swarm_add fail with
 * P2P_EINVAL. If no nodes were added, the topology's options or file determine their number.
 *
 * @param out receives the topology, which belongs to the configuration and is the same on every call.
 * @return P2P_OK, or an error as for p2p_topology_new. If the configuration came from a file, the message names the
 *     file and line.
 */
P2P_API p2p_status p2p_swarm_topology(p2p_swarm *self, const p2p_topology **out);

/* ---- keys */

/** A node's CURVE key pair, as NUL-terminated Z85 strings. This struct never changes. */
typedef struct {
    char public_key[41];
    char secret_key[41];
} p2p_identity;

/**
 * Read a key pair from a secret key file. The file is a CZMQ certificate in ZPL format, such as the
 * node-0.cert_secret that p2popt-init(1) writes. Error messages never contain the secret key.
 *
 * @return P2P_OK; P2P_EIO if the file cannot be read; P2P_EPARSE if it is malformed; P2P_EREFUSED if its group or
 *     other users have read or write permission.
 */
P2P_API p2p_status p2p_identity_read(p2p_identity *out, const char *path);
/** Generate a random key pair. Returns P2P_EIO if ZeroMQ cannot generate one. */
P2P_API p2p_status p2p_identity_new(p2p_identity *out);
/** Erase a key pair from memory. */
P2P_API void p2p_identity_clear(p2p_identity *self);

/**
 * A peer record: the name, address and public keys of a node. It tells others how to reach and
 * recognise the node, and contains no secrets. All members are NUL-terminated. This struct never changes.
 */
typedef struct {
    char name[P2P_NAME_MAX]; /* "" if the node has no name */
    char endpoint[256];      /* as for p2p_swarm_add, or "" for none; never ipc:// in an invitation */
    char public_key[41];     /* public CURVE key for encrypted connections, in Z85 */
    char signing_key[41];    /* public key that verifies the node's signatures, in Z85 */
} p2p_peer;

/**
 * Make the peer record of the node that holds this key pair, for the other nodes to pass to p2p_swarm_add_peer. The
 * public signing key is derived from the secret key, so only this node can make the record.
 *
 * @param name the node's name, or NULL.
 * @param endpoint the node's address, as for p2p_swarm_add, or NULL.
 * @param out receives the record.
 * @return P2P_OK; P2P_EINVAL if the secret key is invalid, or a string is too long for the record.
 */
P2P_API p2p_status p2p_identity_peer(const p2p_identity *self, const char *name, const char *endpoint, p2p_peer *out);

/**
 * Append the node of a peer record to a configuration. Unlike p2p_swarm_add, this also sets the node's name and its
 * signing key, which a Byzantine-robust swarm needs unless its graph is complete. The record is copied.
 *
 * A name must be unique and consist of printable UTF-8, without commas and not only of digits.
 *
 * @return P2P_OK; P2P_EINVAL if a member of the record is invalid or the configuration is frozen, in which case no
 *     node is added; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_add_peer(p2p_swarm *self, const p2p_peer *peer);

#ifdef __cplusplus
}
#endif
#endif
