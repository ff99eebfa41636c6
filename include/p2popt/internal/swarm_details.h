/*
 * Serialisation and inspection of a swarm configuration: its settings, members and site weights. Strings returned by
 * the member accessors are owned by the swarm.
 */
#ifndef P2POPT_SWARM_DETAILS_H
#define P2POPT_SWARM_DETAILS_H

#include <p2popt/internal/save.h>
#include <p2popt/internal/topology_details.h>
#include <p2popt/problem.h>
#include <p2popt/swarm.h>
#include <p2popt/unstable/spec_traits.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Return the parsed value of a setting, owned by self, or NULL if the setting is unknown or not a spec. Use
 * p2p_swarm_get for the original text.
 */
P2P_API const p2p_spec *p2p_swarm_spec(const p2p_swarm *self, const char *setting);

/** Return whether a method with these p2p_spec.traits is exact, given whether its messages are compressed. */
static inline int
p2p_is_exact_method(unsigned traits, int is_compressed)
{
    return (traits & P2P_SPEC_EXACT) || ((traits & P2P_SPEC_EXACT_IF_LOSSLESS) && !is_compressed);
}

/**
 * Write the configuration to a YAML file atomically, with an explanatory comment on each setting.
 *
 * @return P2P_OK; P2P_EINVAL if a node has no endpoint; P2P_EIO.
 */
P2P_API p2p_status p2p_swarm_write(const p2p_swarm *self, const char *path);
/** Like p2p_swarm_write, as a part of a save. */
P2P_API p2p_status p2p_swarm_save(const p2p_swarm *self, p2p_save *save, const char *path);

/**
 * Like p2p_swarm_write, but store the YAML in *text, which the caller releases with free().
 *
 * @return P2P_OK; P2P_EINVAL if a node has no endpoint; P2P_ENOMEM. On error, *text is NULL.
 */
P2P_API p2p_status p2p_swarm_to_text(const p2p_swarm *self, char **text);

/**
 * Create a modifiable configuration with the settings and columns of `from`, but no nodes. The caller owns
 * *out. Fails with P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_copy_settings(p2p_swarm **out, const p2p_swarm *from);

/**
 * Copy the nodes and seats of `from` to `swarm`, so that the same members can run with different settings. Fails with
 * P2P_EINVAL if `swarm` already has nodes.
 */
P2P_API p2p_status p2p_swarm_copy_nodes(p2p_swarm *swarm, const p2p_swarm *from);

/**
 * Return a static array that gives the type, default, range and help text of every setting. It ends with an entry
 * whose key is NULL.
 */
P2P_API const p2p_option *p2p_swarm_options(void);

/** The groups of settings, in the order in which --help shows them. */
typedef enum {
    P2P_SETTINGS_COMMON,
    P2P_SETTINGS_DATA,
    P2P_SETTINGS_METHOD,
    P2P_SETTINGS_MESSAGES,
    P2P_SETTINGS_NETWORK,
    P2P_SETTINGS_FAILURES,
    P2P_SETTINGS_BYZANTINE,
    P2P_SETTINGS_OUTPUT,
    P2P_SETTINGS_UNLISTED /* offered only by commands that list the setting explicitly */
} p2p_setting_group;

/** How a setting is presented as a command-line option. */
typedef struct {
    p2p_setting_group group;
    const char *argument; /* placeholder for the value, or NULL to derive it from the type */
} p2p_setting_usage;

/** Return the presentation of p2p_swarm_options()[index]. An index out of range gives P2P_SETTINGS_UNLISTED. */
P2P_API p2p_setting_usage p2p_swarm_setting_usage(size_t index);

/**
 * Return the number f of Byzantine nodes that the aggregator tolerates; 0 for the mean, or if memory runs out. For an
 * aggregator without an `f` option, it depends on the topology (p2popt-byzantine(7)), and is 1 until that is built.
 */
P2P_API size_t p2p_swarm_tolerated(const p2p_swarm *self);

/**
 * If the topology is directed, but the method uses each edge in both directions (P2P_METHOD_SKIPS_STRAGGLERS), return
 * its name, which is a static string without options. Return NULL otherwise, and until the topology is built.
 */
P2P_API const char *p2p_swarm_two_way_topology(const p2p_swarm *self);

/**
 * Compute the site weights of a swarm with `max-byzantine`. They are proportional to the `site-rows` setting or, failing
 * that, to the shard sizes of a shared file, and are otherwise equal. The largest weights are capped so that any
 * `max-byzantine` sites together hold less than half of the total.
 *
 * @param problem the problem of any one node, which supplies the shard sizes; may be NULL.
 * @param weights receives `nodes` values that sum to 1.
 * @return P2P_OK; P2P_EINVAL if `max-byzantine` or nodes is 0, or `site-rows` does not have `nodes` entries; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_weights(const p2p_swarm *swarm, const p2p_problem *problem, size_t nodes,
                                     double *weights);

/**
 * Call `map` for each file named in the `topology` and `mixing` settings, and store the paths that it returns. This
 * is allowed even while the configuration is in use.
 *
 * @return P2P_OK; P2P_EINVAL or P2P_ENOSPC if a new path cannot be represented in its spec; an error of `map`.
 */
P2P_API p2p_status p2p_swarm_map_paths(p2p_swarm *self, p2p_path_fn *map, void *user);

/** Let a configuration that this process's own user has written name files outside its folder. */
P2P_API void p2p_swarm_trust_paths(p2p_swarm *self);

/** Return a node's endpoint, or NULL if it has none. */
P2P_API const char *p2p_swarm_endpoint(const p2p_swarm *self, size_t rank);

/** Return 1 if only this machine can reach an endpoint: it is ipc://, inproc://, or tcp:// on a loopback address. */
P2P_API int p2p_endpoint_is_local(const char *endpoint);

/** Return a node's CURVE public key in Z85, or NULL if it has none. */
P2P_API const char *p2p_swarm_public_key(const p2p_swarm *self, size_t rank);

/** Return a node's public signing key in Z85, or NULL if it has none. */
P2P_API const char *p2p_swarm_signing_key(const p2p_swarm *self, size_t rank);

/** Return a node's name, or NULL if it has none. */
P2P_API const char *p2p_swarm_node_name(const p2p_swarm *self, size_t rank);

/**
 * Return the rank of the node with a name that a user has typed, or SIZE_MAX. If no name has the same bytes, letter
 * case and the Unicode normal form are ignored, provided that only one node matches.
 */
P2P_API size_t p2p_swarm_find_name(const p2p_swarm *self, const char *name);

/** Refuse neighbours that give another hash of the names of their model's tensors. The default, 0, is no hash. */
P2P_API void p2p_swarm_set_tensor_names(p2p_swarm *self, uint64_t hash);

/** The text of p2p_swarm_label. */
typedef struct {
    char s[P2P_NAME_MAX + 32];
} p2p_node_label;

/** Return a label for use in messages: "node 2 (bonn)", or "node 2" if the node has no name or self is NULL. */
P2P_API p2p_node_label p2p_swarm_label(const p2p_swarm *self, size_t rank);

/**
 * Set a node's public signing key (see p2p_identity_signing_key), which is copied. A Byzantine-robust swarm with
 * shard=own requires signing keys unless its graph is complete.
 *
 * @return P2P_OK; P2P_EINVAL if the rank is out of range, the key is not 40 characters of Z85, or the configuration
 *     is in use.
 */
P2P_API p2p_status p2p_swarm_set_signing_key(p2p_swarm *self, size_t rank, const char *key);

/**
 * Name a node for logs and model files.
 *
 * @param name fewer than P2P_NAME_MAX bytes of printable UTF-8, without commas and not consisting only of digits. It
 *     is copied.
 * @return P2P_OK; P2P_EINVAL if the rank is out of range, the name is invalid or taken, or the configuration is in
 *     use.
 */
P2P_API p2p_status p2p_swarm_set_node_name(p2p_swarm *self, size_t rank, const char *name);

/**
 * Append an unnamed node whose key pair this process holds, using p2p_identity_peer and p2p_swarm_add_peer. If
 * `identity` is NULL, the node has no keys.
 */
P2P_API p2p_status p2p_swarm_add_key_pair(p2p_swarm *self, const char *endpoint, const p2p_identity *identity);

/** Derive an identity's public signing key, as 40 characters of Z85 and a NUL. Fails with P2P_EINVAL. */
P2P_API p2p_status p2p_identity_signing_key(const p2p_identity *self, char key[41]);

/**
 * Set `admission-key`, the authority that admits new members, to a key from p2p_identity_signing_key followed by a fresh
 * random identifier. p2p_swarm_invite does this automatically. Fails with P2P_EINVAL.
 */
P2P_API p2p_status p2p_swarm_set_admitter(p2p_swarm *self, const char *signing_key);

/**
 * Assign the lowest empty seat to a node by signing its peer record, as p2p_swarm_invite_into does for a ticket
 * holder.
 *
 * @param seat receives the node's rank.
 * @return P2P_OK; P2P_EREFUSED if the identity is not the swarm's admitter; P2P_ENOSPC if all seats are taken;
 *     P2P_EINVAL if the record is invalid or a member already uses its key, name or endpoint; P2P_EIO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_fill_seat(p2p_swarm *self, const p2p_identity *admitter, const p2p_peer *record,
                                       size_t *seat);

/** The text of p2p_swarm_code. */
typedef struct {
    char s[32];
} p2p_code;

/**
 * Return the swarm code, a fingerprint that operators compare to confirm that their sites have the same members and
 * settings. It is a 120-bit hash of the nodes and all settings except `data`, written as six groups of
 * four characters. With dynamic membership, only the founders are included. The code is "" if swarm is NULL.
 */
P2P_API p2p_code p2p_swarm_code(const p2p_swarm *swarm);

#ifdef __cplusplus
}
#endif
#endif
