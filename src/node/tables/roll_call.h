/*
 * The first two sums of a masked run. They carry the facts that each site reveals about itself. A site writes its facts
 * into its own entries, and leaves the other entries 0.
 *
 *     roll call   for each site: the number of its run, the bytes of its outline, and its seal
 *     outlines    of all sites (data/profile_shares.h, data/profile_bytes.h), 4 bytes in each entry
 *
 * A seal is a random nonce, and a hash of the nonce and the table under the secret key of the site. It means nothing to
 * the other sites. They keep it, so a site that starts again can find out whether its table has changed.
 */
#ifndef P2PI_ROLL_CALL_H
#define P2PI_ROLL_CALL_H

#include "data/profile.h"
#include "node/core/node_state.h"

typedef struct p2pi_roll_call p2pi_roll_call;

/**
 * @param site     NULL: the sites do not pool their columns, so there are no outlines.
 * @param identity NULL: the seal is 0, and only another outline shows a change.
 * @param digest   of the table, with len bytes.
 * @return P2P_OK; P2P_ENOTSUP: the outline is too long; P2P_ENOMEM.
 */
p2p_status p2pi_roll_call_new(p2pi_roll_call **out, const p2pi_node_state *node, const p2pi_profile *site,
                              const p2p_identity *identity, const void *digest, size_t len);
/** Wipe the secret. self may be NULL. */
void p2pi_roll_call_free(p2pi_roll_call *self);

size_t p2pi_roll_call_count(const p2pi_roll_call *self);
void p2pi_roll_call_share(const p2pi_roll_call *self, double *share);
/** *run is set to the largest number of a run. P2P_EREFUSED: the table has changed. P2P_EPROTO. */
p2p_status p2pi_roll_call_use(p2pi_roll_call *self, const double *sums, double *run);

size_t p2pi_outlines_count(const p2pi_roll_call *self);
void p2pi_outlines_share(const p2pi_roll_call *self, double *share);
/**
 * Add the outlines. The pool points into the arena of the node. `rows` gets the rows of each site.
 *
 * @return P2P_OK; P2P_EREFUSED: the columns of two sites differ, or the table has changed; P2P_EPROTO; P2P_ENOMEM.
 */
p2p_status p2pi_outlines_use(const p2pi_roll_call *self, const double *sums, p2pi_profile *pool, size_t *rows);

#endif
