/*
 * Honest nodes must compute the same columns and the same metric from the reports of all sites. A Byzantine site
 * could split them by sending different reports to different nodes. PROTOCOL.md: Byzantine nodes. Test:
 * equivocation_cannot_split_the_sites.
 *
 * Interactive consistency: each node has an input of bytes, and all honest nodes get the same list of all inputs.
 * The list has the input of each honest node. For a Byzantine node it has one of the versions that it has sent, or none.
 * This holds with more than 3 f nodes, if the messages of honest nodes arrive within round-timeout.
 *
 * The nodes post their inputs (bulletin.h), and then agree on a digest for each node. A phase has three exchanges:
 *
 *     vote    each node posts its digest
 *     echo    it posts the digest that has n - f votes. It takes one with f + 1 echoes, and is sure with n - f
 *     king    a node that is not sure takes the digest of the king
 *
 * The first phase has no king, and leaves only one candidate besides "none". The kings of f + 1 further phases choose
 * between these two. A node posts a copy of an input if a vote shows that another node lacks it.
 * The workers of a star depend on their root, so only the root collects the inputs, and there are no exchanges.
 *
 * Sources: Turpin, Coan, Information Processing Letters 18(2), 1984; Berman, Garay, Perry, FOCS 1989.
 */
#ifndef P2PI_BYZANTINE_AGREEMENT_H
#define P2PI_BYZANTINE_AGREEMENT_H

#include "core/node/byzantine/bulletin.h"

typedef struct p2pi_byzantine_agreement p2pi_byzantine_agreement;

/** The function sets `indices` and `forwards` of the config. Errors of p2pi_bulletin_new. */
p2p_status p2pi_byzantine_agreement_new(p2pi_byzantine_agreement **out, const p2pi_node_state *node,
                                        p2pi_outbox *outbox, p2pi_bulletin_config config);
void p2pi_byzantine_agreement_destroy(p2pi_byzantine_agreement **self);

/** The rules for an agreement after the rounds. Several agreements may share them. */
typedef struct {
    size_t f;
    double seconds;   /* the wait for the last f inputs */
    bool *is_excused; /* by rank: the node is not awaited. An agreement adds the nodes that miss an exchange */
} p2pi_late_inputs;

/**
 * Use these rules, which are borrowed, instead of those of the start. Call this at once, on a complete graph. An exchange
 * that equals the previous one of its author is then sent as an empty post, which saves most bytes if all are honest.
 */
void p2pi_byzantine_agreement_after_rounds(p2pi_byzantine_agreement *self, const p2pi_late_inputs *late);

/** Returns the most seconds by which an attacker can make one honest node complete the list later than another one. */
double p2pi_byzantine_agreement_spread(const p2pi_byzantine_agreement *self);

/** The caller passes the messages of this bulletin. */
p2pi_bulletin *p2pi_byzantine_agreement_bulletin(p2pi_byzantine_agreement *self);
/** The number of Byzantine nodes that the list tolerates: that of the node, and less than half of all nodes. */
size_t p2pi_byzantine_agreement_tolerated(const p2pi_byzantine_agreement *self);

/** Returns true if this node has given its input. */
bool p2pi_byzantine_agreement_has_begun(const p2pi_byzantine_agreement *self);
/** Give the input, after the handshakes. Errors of p2pi_bulletin_post. */
p2p_status p2pi_byzantine_agreement_begin(p2pi_byzantine_agreement *self, const void *bytes, size_t len);
/**
 * Close the exchanges that are due. *done: the list is complete.
 * P2P_ETIMEDOUT: too many nodes are silent; P2P_ENOMEM.
 */
p2p_status p2pi_byzantine_agreement_advance(p2pi_byzantine_agreement *self, int *done);

/** Returns true during the first round-timeout of the last exchange. Other nodes may be done already. */
bool p2pi_byzantine_agreement_is_ending(const p2pi_byzantine_agreement *self);

/** The input of a node in the complete list, or NULL. */
const p2pi_post *p2pi_byzantine_agreement_get(const p2pi_byzantine_agreement *self, size_t rank);

#endif
