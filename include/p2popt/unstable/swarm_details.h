/* The text of a swarm description, its nodes, and the weights of its sites. */
#ifndef P2POPT_SWARM_DETAILS_H
#define P2POPT_SWARM_DETAILS_H

#include <p2popt/card.h>
#include <p2popt/unstable/topology_details.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Write the description with a comment on every key; the file appears whole or not at all. */
P2P_API p2p_status p2p_swarm_write(const p2p_swarm *self, const char *path);

/** The text that p2p_swarm_write writes. The caller frees it. P2P_EINVAL: a node has no endpoint; P2P_ENOMEM. */
P2P_API p2p_status p2p_swarm_to_text(const p2p_swarm *self, char **text);

/** A new description with the keys of another one, and without nodes. It can be changed. P2P_ENOMEM. */
P2P_API p2p_status p2p_swarm_copy_settings(p2p_swarm **out, const p2p_swarm *from);

/** Give the nodes of a start to another description without nodes, for a run with other settings. P2P_EINVAL. */
P2P_API p2p_status p2p_swarm_copy_nodes(p2p_swarm *swarm, const p2p_swarm *from);

/** The keys of a description (method, compressor, topology, rounds, ...), with types, defaults, ranges, help. */
P2P_API const p2p_option *p2p_swarm_options(void);

/** The groups of the keys, in the order of --help. */
typedef enum {
    P2P_KEYS_COMMON,
    P2P_KEYS_DATA,
    P2P_KEYS_METHOD,
    P2P_KEYS_MESSAGES,
    P2P_KEYS_NETWORK,
    P2P_KEYS_FAILURES,
    P2P_KEYS_BYZANTINE,
    P2P_KEYS_OUTPUT,
    P2P_KEYS_UNLISTED /* the key is an option only of commands that name it */
} p2p_key_group;

/** A key as an option of a command. */
typedef struct {
    p2p_key_group group;
    const char *argument; /* NULL: it follows from the type */
} p2p_key_usage;

/** The usage of entry `index` of p2p_swarm_options(). */
P2P_API p2p_key_usage p2p_swarm_key_usage(size_t index);

/** Returns the former name of a renamed setting, which the library still accepts, or NULL if the setting has none. */
P2P_API const char *p2p_swarm_former_name(const char *key);

/**
 * Number f of Byzantine nodes that the aggregator tolerates. It is 0 for the mean, and without memory.
 * For a rule without the option f, it depends on the topology (p2popt-swarm(5)), and is 1 until that is built.
 */
P2P_API size_t p2p_swarm_tolerated(const p2p_swarm *self);

/**
 * Get the weights that a swarm with the setting max-byzantine gives to its sites. They follow the key rows, or else the shards
 * of a common file. Otherwise they are equal. The largest ones are cut, so that `max-byzantine` sites hold less than half.
 *
 * @param problem the function of one node, which knows the sizes of all shards. It may be NULL.
 * @param weights gets `nodes` numbers, which add up to 1.
 * @return P2P_OK; P2P_EINVAL: max-byzantine is 0, or the key rows has another length; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_weights(const p2p_swarm *swarm, const p2p_problem *problem, size_t nodes,
                                     double *weights);

/**
 * Call `map` for each file that the keys topology and mixing name. The description may be in use.
 *
 * @return P2P_OK; P2P_EINVAL, P2P_ENOSPC: a new path does not fit into its spec; an error of `map`.
 */
P2P_API p2p_status p2p_swarm_map_paths(p2p_swarm *self, p2p_path_fn *map, void *user);

/** Endpoint of a node, or NULL. */
P2P_API const char *p2p_swarm_endpoint(const p2p_swarm *self, size_t rank);

/** Z85 key of a node, or NULL. */
P2P_API const char *p2p_swarm_public_key(const p2p_swarm *self, size_t rank);

/** Z85 key that verifies the signatures of a node, or NULL. */
P2P_API const char *p2p_swarm_signing_key(const p2p_swarm *self, size_t rank);

/** Name of a node, or NULL. */
P2P_API const char *p2p_swarm_node_name(const p2p_swarm *self, size_t rank);

/** The text of p2p_swarm_label. */
typedef struct {
    char s[P2P_NAME_MAX + 32];
} p2p_node_label;

/** The words for a node in messages: "node 2 (bonn)", or "node 2" if it has no name or self is NULL. */
P2P_API p2p_node_label p2p_swarm_label(const p2p_swarm *self, size_t rank);

/**
 * Set the key that verifies the signatures of a node (p2p_identity_signing_key). A robust swarm with shard own needs
 * it, unless its graph is complete. P2P_EINVAL: no node, no key.
 */
P2P_API p2p_status p2p_swarm_set_signing_key(p2p_swarm *self, size_t rank, const char *key);

/**
 * Name a node, for logs and model files.
 *
 * @param name printable UTF-8 without a comma, and not only digits.
 * @return P2P_OK; P2P_EINVAL: there is no such node, the name is invalid, or another node has it.
 */
P2P_API p2p_status p2p_swarm_set_node_name(p2p_swarm *self, size_t rank, const char *name);

/** Derive the public key, in Z85, that verifies the signatures of a node. P2P_EINVAL. */
P2P_API p2p_status p2p_identity_signing_key(const p2p_identity *self, char key[41]);

/** Set the key admitter from a result of p2p_identity_signing_key. p2p_swarm_invite does this itself. P2P_EINVAL. */
P2P_API p2p_status p2p_swarm_set_admitter(p2p_swarm *self, const char *signing_key);

/**
 * Give the lowest empty seat to a node. p2p_swarm_invite_into does this for the holder of a ticket.
 *
 * @param seat set to the rank of the node.
 * @return P2P_OK; P2P_EREFUSED: the identity does not have the admitting key; P2P_ENOSPC: no seat is empty;
 *         P2P_EINVAL: the card is invalid, or a member has its key, name or endpoint; P2P_EIO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_fill_seat(p2p_swarm *self, const p2p_identity *admitter, const p2p_card *card,
                                       size_t *seat);

/** The text of p2p_swarm_code. */
typedef struct {
    char s[32];
} p2p_code;

/**
 * The swarm code: 120 bits of a hash of the nodes and of all keys except data, in six groups of four characters.
 * Sites with equal codes have the same members and settings. With seats, it covers only the founders. It is "" if swarm is NULL.
 */
P2P_API p2p_code p2p_swarm_code(const p2p_swarm *swarm);

#ifdef __cplusplus
}
#endif
#endif
