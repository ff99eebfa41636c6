/*
 * Protection of a site's private data set: its own file (shard=own), or any file but a bundled sample that a
 * configuration file declares to be shared. See p2popt-security(7).
 *
 * The limits, allow_disclosure and audit_log members of p2p_data_config are controlled by the site's operator, and
 * the swarm configuration cannot override them. `limits` is either "none" or a list of the following options, shown
 * with their defaults:
 *
 *     rows=11                 minimum number of rows at this site, and in a minibatch
 *     sites=1                 minimum number of sites
 *     level-rows=3            minimum number of rows for each level that occurs at this site
 *     allow-identifiers=no    send categories that seem to identify people; "none" does not imply yes
 *
 * No limits apply in a swarm with a single node.
 *
 * A node that violates a limit fails before its first round and tells the other sites why. If a required consent is
 * missing, p2p_node_new fails with P2P_EINVAL. Nodes under p2p_swarm_run or in a simulator all have the same owner,
 * so they require no consent and default to the limits "none".
 */
#ifndef P2POPT_PRIVACY_H
#define P2POPT_PRIVACY_H

#include <p2popt/internal/node_details.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Return whether the settings declare that all nodes share a data file other than a bundled sample. */
P2P_API int p2p_swarm_shares_user_file(const p2p_swarm *swarm);

/** Fail with P2P_EINVAL if the configuration file names a data file outside its folder, and the operator has not. */
P2P_API p2p_status p2p_swarm_check_data_file(const p2p_swarm *swarm);

/** The result of p2p_node_disclose. The caller must set `size`. */
typedef struct {
    size_t size;        /* sizeof(p2p_disclosure) */
    char *text;         /* human-readable list of everything that would leave the site; release with free() */
    char consent[1024]; /* why allow_disclosure is required (even if already set), or "" if it is not */
    p2p_error refusal;  /* the first limit that the data violate; its status is P2P_OK if there is none */
} p2p_disclosure;

/**
 * Perform a dry run: read the site's data and describe what the node would send, without opening a socket or writing
 * a file. A violated limit is reported in out->refusal.
 *
 * @param config supplies the swarm, rank and table members. The swarm need not contain endpoints or public keys.
 * @return P2P_OK; P2P_EINVAL or P2P_EPARSE if a limit is invalid or there is no `data` setting; an error of
 *     p2p_data_read.
 */
P2P_API p2p_status p2p_node_disclose(const p2p_node_config *config, p2p_disclosure *out);

#ifdef __cplusplus
}
#endif
#endif
