/*
 * The metric of the columns (core/aggregate/column_precond.h) of sites with their own files, or that of the Hessians
 * (robust_precond.h). The graph is complete.
 *
 * The nodes agree on the list of their moments (byzantine_agreement.h). Each node then computes
 * the same metric. A node that restarts or joins later takes a whitener that f + 1 neighbours have sent.
 *
 * The messages have the kind COLUMNS, and follow those of column_statistics.h:
 *
 *     4 (1 byte); posts (byzantine/bulletin.h). The input of a node is its moments, 8 bytes each
 *     5 (1 byte); the whitener, 8 bytes for each entry. Without them, the message is a request for it
 */
#ifndef P2PI_MOMENT_AGREEMENT_H
#define P2PI_MOMENT_AGREEMENT_H

#include "core/aggregate/column_precond.h"
#include "core/node/common/outbox.h"

/** Bytes of the longest payload. */
enum { P2PI_MOMENT_AGREEMENT_BYTES = 1 << 20 };

typedef struct p2pi_moment_agreement p2pi_moment_agreement;

/** It keeps the posts of faster sites from now on. Errors of p2pi_byzantine_agreement_new. */
p2p_status p2pi_moment_agreement_new(p2pi_moment_agreement **out, const p2pi_node_state *node, p2pi_outbox *outbox);
/** self may be NULL. */
void p2pi_moment_agreement_free(p2pi_moment_agreement *self);

/** Returns true if a COLUMNS message belongs to this agreement. */
bool p2pi_moment_agreement_owns(const p2pi_node_message *message);
/** Process such a message. Returns P2PI_INVALID, P2PI_ACCEPTED or no change. */
p2pi_change p2pi_moment_agreement_take(p2pi_moment_agreement *self, const p2pi_node_message *message);

/**
 * Begin with the moments of this site. P2P_ENOMEM.
 *
 * @param metric  gets its whitener. It is borrowed, as are the other arguments.
 * @param moments are overwritten.
 * @param weights as for p2pi_column_precond_find.
 */
p2p_status p2pi_moment_agreement_begin(p2pi_moment_agreement *self, p2pi_column_precond *precond, double *moments,
                                       const double *weights);
/** Call this until the node ends. is_greeted: the handshakes are complete. Errors of p2pi_byzantine_agreement_advance. */
p2p_status p2pi_moment_agreement_advance(p2pi_moment_agreement *self, bool is_greeted);
/** Returns true if it has begun, and is not done. */
bool p2pi_moment_agreement_is_open(const p2pi_moment_agreement *self);
/** Returns true if the metric has its whitener. */
bool p2pi_moment_agreement_is_done(const p2pi_moment_agreement *self);

#endif
