/*
 * The end of a robust run: the nodes agree on the posts of all sites, and each node computes the same figure from them
 * (core/certificate/error_bound.h). PROTOCOL.md: "The post".
 *
 * A *pass* is one agreement of byzantine_agreement.h. The next pass follows from the agreed list, so it is equal at all nodes:
 *
 *     posts           each site gives its post, with the digest of its model
 *     models          only if the digests differ, because an attacker has equivocated in the last rounds. The nodes take
 *                     the trimmed mean of all models, and repeat the posts once
 *     confirmations   only for a logistic bound. Each site tests its rows, and may amend its post (core/certificate/row_terms.h)
 *
 * An input has a *subject*, which is the digest of the model or of all earlier inputs. An input with another subject
 * than most others counts as missing. Each wait has a limit, and there are at most 4 f + 7 passes.
 *
 * Other nodes have NULL for this component, which the functions accept unless they need a post that has begun.
 */
#ifndef P2PI_FINAL_STATS_H
#define P2PI_FINAL_STATS_H

#include "core/certificate/local_stats.h"
#include "core/node/common/outbox.h"

/* Requests to stop a robust run count as one if they arrive within these seconds. Tuned. */
enum { P2PI_ROBUST_STOP_SECONDS = 1 };

typedef struct p2pi_final_stats p2pi_final_stats;

typedef struct {
    p2p_problem *problem; /* borrowed */
    p2pi_site_stats_shape shape;
    double weight; /* of this site */
    double limit;  /* of the figure */
} p2pi_final_stats_setup;

typedef struct {
    double error_bound;     /* NaN: more than f posts are missing */
    const bool *is_covered; /* by rank */
    bool is_met;            /* the figure meets its limit */
} p2pi_proved;

/** Returns the bytes of the longest payload for this problem, which may be NULL. */
size_t p2pi_final_stats_longest(const p2pi_node_state *node, const p2p_problem *problem);
/** Send all neighbours the message that this node takes no part, so that they do not wait. */
void p2pi_final_stats_decline(const p2pi_node_state *node, p2pi_outbox *outbox);

/** It keeps the posts of faster sites from now on. The graph is complete. NULL: P2P_ENOMEM. */
p2pi_final_stats *p2pi_final_stats_new(const p2pi_node_state *node, p2pi_outbox *outbox,
                                       p2pi_final_stats_setup setup);
void p2pi_final_stats_free(p2pi_final_stats *self);

/** A round is complete, and no stop is requested. A neighbour that has ended alone learns that this node goes on. */
void p2pi_final_stats_round(p2pi_final_stats *self);
/** Process a POST message. Returns P2PI_INVALID or no change. */
p2pi_change p2pi_final_stats_take(p2pi_final_stats *self, const p2pi_node_message *message);

/** The rounds are over. x is copied, and start is borrowed. seconds: the wait for the last f inputs of a pass. */
void p2pi_final_stats_begin(p2pi_final_stats *self, p2p_view x, p2p_view start, double seconds);
/** Returns the own post while it waits for the caller to answer its questions, and else NULL. */
p2pi_local_stats *p2pi_final_stats_questions(const p2pi_final_stats *self);
/** The questions are answered. With an error in `status`, the post of this site is missing. */
void p2pi_final_stats_give(p2pi_final_stats *self, p2p_status status);
/** Call this after each message and at each tick. */
void p2pi_final_stats_advance(p2pi_final_stats *self);
/** End without a figure, unless the passes are over. */
void p2pi_final_stats_give_up(p2pi_final_stats *self);

/** Returns true from the end of the rounds until the passes are over. */
bool p2pi_final_stats_are_open(const p2pi_final_stats *self);
/** Returns the result when the passes are over, and else NULL. */
const p2pi_proved *p2pi_final_stats_result(const p2pi_final_stats *self);
/** Returns the model of the posts. No data: they have not begun. */
p2p_view p2pi_final_stats_model(const p2pi_final_stats *self);

#endif
