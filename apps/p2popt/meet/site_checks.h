/* Validation for p2popt invite and p2popt join that the library cannot do itself. */
#ifndef SITE_CHECKS_H
#define SITE_CHECKS_H

#include "operate/node_request.h"
#include "operate/site_list.h"

/** Try the ports and the files of the node, so that a mistake shows before the meeting. P2P_EINVAL, P2P_EIO. */
p2p_status site_check_node(const node_request *node);

/** Returns true if the list is empty, or has the key. */
bool site_is_expected(const site_list *expected, const char *key);
/**
 * Check the option --expect: it names only members, and all other sites. An empty list passes.
 *
 * @return P2P_OK; P2P_EREFUSED.
 */
p2p_status site_check_members(const site_list *expected, const p2p_swarm *swarm, size_t own_rank);

#endif
