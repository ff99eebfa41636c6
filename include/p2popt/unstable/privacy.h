/*
 * The protection of the own table of a site (shard=own). See p2popt-privacy(7).
 *
 * The members limits, allow_unmasked, accept_findings and sent_log of p2p_table_config belong to the operator of the
 * site. No swarm description changes them. `limits` is "none", or a list of these options:
 *
 *     rows=11          minimum rows at this site
 *     sites=1          minimum number of sites. A study of two sites needs the consent
 *     level-rows=3     minimum rows at this site of each level, unless there are none
 *     sums=200         maximum number of sums that the table gives, over all its studies
 *
 * In a study, `rows` and `level-rows` are limits only if they are given. Their defaults give findings.
 *
 * A node that breaks a limit fails before its first round, and the other sites learn the reason. Without a consent that
 * it needs, p2p_node_new fails with P2P_EINVAL. The nodes of p2p_swarm_run and of a simulator have one owner, so they
 * need no consent, keep no record, and have the default limits "none".
 */
#ifndef P2POPT_PRIVACY_H
#define P2POPT_PRIVACY_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The result of p2p_node_disclose. The program sets `size`; p2p_node_disclose sets the other members. */
typedef struct {
    size_t size;       /* sizeof(p2p_disclosure) */
    char *text;        /* everything that would leave the site, as lines for people. The caller frees it */
    char consent[512]; /* why the node needs allow_unmasked, whether it is set or not; "": it does not */
    p2p_error refusal; /* the first limit that the table breaks; status P2P_OK: none */
    size_t findings;   /* of a study, which `text` lists. With any, the node needs accept_findings */
} p2p_disclosure;

/**
 * A dry run: read the table, and describe what the node would send. It opens no socket, and writes no file.
 *
 * @param config its swarm, rank and table are used. The swarm needs no endpoints and no keys.
 * @return P2P_OK; P2P_EINVAL, P2P_EPARSE: a wrong limit, or the shard rule is not `own`; P2P_EIO: the record is
 *         unreadable; the errors of p2p_data_read.
 */
P2P_API p2p_status p2p_node_disclose(const p2p_node_config *config, p2p_disclosure *out);

#ifdef __cplusplus
}
#endif
#endif
