/*
 * Pools column statistics in the presence of up to f > 0 Byzantine nodes, any of which could forge a partial sum.
 *
 * The nodes run Byzantine agreement on the list of their profiles (byzantine_agreement.h). From that list, each
 * computes the same confirmed profile (tables/data/confirmed_profile.h) and the same differences between sites. A
 * node that restarts or joins late accepts a result once f + 1 neighbours have sent it.
 */
#ifndef P2PI_ROBUST_COLUMNS_H
#define P2PI_ROBUST_COLUMNS_H

#include "core/node/byzantine/bulletin.h"
#include "tables/data/confirmed_profile.h"

typedef struct p2pi_robust_columns p2pi_robust_columns;

/** Errors of p2pi_byzantine_agreement_new. */
p2p_status p2pi_robust_columns_new(p2pi_robust_columns **out, const p2pi_node_state *node, p2pi_outbox *outbox,
                                   const p2pi_bulletin_config *config);
/** End the agreement, and free its posts and its result. self may be NULL. */
void p2pi_robust_columns_close(p2pi_robust_columns *self);

/** The caller passes the messages of this bulletin. NULL: the agreement is closed. */
p2pi_bulletin *p2pi_robust_columns_bulletin(p2pi_robust_columns *self);

typedef struct {
    const p2pi_profile *profile; /* NULL: the agreement goes on */
    size_t *rows;                /* gets the number that each node has stated, or 0 */
    uint32_t *checksums;         /* likewise for the checksums of their rows. It must hold this node's */
    p2pi_differences *differences;
} p2pi_robust_result;

/** Call this after the handshakes, until there is a result. Errors of the agreement and of p2pi_profiles_confirm. */
p2p_status p2pi_robust_columns_advance(p2pi_robust_columns *self, const p2pi_profile *own, p2pi_robust_result *out);

/** Note the result of neighbour i. Returns true if f + 1 neighbours have sent these bytes. */
bool p2pi_robust_columns_confirms(p2pi_robust_columns *self, size_t i, const uint8_t *bytes, size_t len);

/** Check a result against the profile of this node, and warn of its levels that the result lacks. P2P_EREFUSED. */
p2p_status p2pi_robust_columns_accept(const p2pi_robust_columns *self, const p2pi_profile *result,
                                      const p2pi_profile *own);

#endif
