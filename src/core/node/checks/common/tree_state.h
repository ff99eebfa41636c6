/*
 * The state of the tree that carries the convergence checks (checker.h): the current wave, what is pending on each edge,
 * and the result. Everything numerical belongs to its judge, which is opaque here (core/judge/interface/judge.h).
 */
#ifndef P2PI_TREE_STATE_H
#define P2PI_TREE_STATE_H

#include "core/base/assertion.h"
#include "core/node/checks/common/check_message.h"
#include "core/node/checks/common/checker.h"

/** Bits of `pending`: what the node expects from a neighbour, or must send to it in the next hop. */
enum {
    P2PI_AWAITS_SUM = 1, /* the sum of this child is still missing */
    P2PI_SENDS_WAVE = 2, /* START, POINT or END, depending on the current wave */
    P2PI_SENDS_SUM = 4,  /* the complete sum, to the parent */
    P2PI_SENDS_DATA_DIGESTS = 8,
    P2PI_SENDS_PRECOND = 16,
    P2PI_SENDS_NEWS = P2PI_SENDS_DATA_DIGESTS | P2PI_SENDS_PRECOND /* these stay pending when a new wave begins */
};

/* Number of data digests retained, because new roots may start checks before an earlier END arrives. Not tuned. */
enum { P2PI_DATA_DIGESTS = 8 };

/**
 * The gradient that the checks have requested from an application-driven loop (check_gradients.c).
 *
 *     NO_REQUEST    -> TERMS_ASKED    p2pi_checker_request hands out a point for the terms of this node
 *     TERMS_ASKED   -> NO_REQUEST     the gradient arrives, or a new evaluation point makes it obsolete
 *     either        -> CONFIRM_DUE    the point of an END must be verified against the data digest (check_end.c)
 *     CONFIRM_DUE   -> CONFIRM_ASKED  p2pi_checker_request hands out that point
 *     CONFIRM_ASKED -> NO_REQUEST     the gradient arrives and is compared with the digest
 *
 * A gradient that arrives in NO_REQUEST or CONFIRM_DUE answers an obsolete request and is ignored. The CONFIRM states
 * occur only in the wave END, and delay the verdict.
 */
typedef enum { P2PI_NO_REQUEST, P2PI_TERMS_ASKED, P2PI_CONFIRM_DUE, P2PI_CONFIRM_ASKED } p2pi_check_request;

/**
 * The checkpointed state. It contains no pointers, and `pending` and `sites` follow it in memory. `wave` changes as follows:
 *
 *     any but END -> START      the root starts a check, or the parent's START arrives
 *     START       -> ITERATES   a round ends with the countdown at 0, and the node copies its iterate
 *     any but END -> GRADIENTS  the root chooses an evaluation point, or POINT arrives
 *     any         -> END        the root's result ends the run, or END arrives from any neighbour
 *     any         -> NO_WAVE    p2pi_checker_reset, for example when a root resigns
 */
typedef struct {
    p2pi_check_id check;
    p2pi_check_id evaluated;  /* the latest check whose point this node has received since it joined */
    uint32_t wave;            /* NO_WAVE, START, ITERATES, GRADIENTS or END */
    uint32_t countdown;       /* hops until the iterate is copied (START) or the run ends (END) */
    uint32_t terms_in;        /* GRADIENTS: hops until all nodes compute their terms (check_gradients.c) */
    uint32_t adding;          /* the node is still collecting the sum of this wave */
    uint32_t is_on_time;      /* the node copies its iterate in the same round as the root */
    uint32_t has_point;       /* `point` is the point that `result` refers to (check_end.c) */
    uint64_t hops, copied;    /* hops closed so far, and their number when the iterate was copied */
    uint64_t repeat_at;       /* root: hop at which the sum is overdue, or the repair is repeated */
    uint64_t contributors;    /* nodes in the sum; too few yield no result (p2pi_check_includes_enough) */
    p2pi_check_result result; /* of the previous check or, in the wave END, of the one that ends the run */
} p2pi_wave_progress;

/** The tree over which the waves travel: that of the newest repair, or else the common tree (tree_repair.c). */
typedef struct {
    size_t parent;  /* P2PI_NOBODY: the node is the root, or knows none */
    bool *is_child; /* per neighbour */
    bool is_root;   /* this node coordinates the checks */
    p2pi_root_term term;
    bool is_collecting; /* a repair is still collecting the gradients of `check` */
    p2pi_check_id check;
    uint8_t *sites; /* collecting repair: sites that the root has counted or this node has forwarded */
} p2pi_check_route;

/** The coding of the sums of a trip. The vectors have doubles, and are allocated when needed (trip_sums.c). */
typedef struct {
    p2p_vec sent;     /* the reference for the sums that this node sends */
    size_t sent_to;   /* the neighbour that shares it */
    uint64_t sent_at; /* the timestamp of the trip that last changed it; 0: there is no reference */
    p2p_vec work;
    uint8_t *code;
} p2pi_trip;

typedef struct p2pi_tree_repair p2pi_tree_repair;
typedef struct p2pi_precond_broadcast p2pi_precond_broadcast;

struct p2pi_checker {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    unsigned flags; /* P2PI_CHECKS_* */

    /* The judge, and what it shows of its state. */
    p2pi_judge *judge;
    p2pi_check_vectors vectors;
    const p2pi_point_request *point_request;
    const p2pi_precond *precond;

    /* The parts with private state. They live in the node's arena, and are not checkpointed. */
    p2pi_tree_repair *repair;
    const p2pi_check_route *route; /* what the other parts may read of `repair` */
    p2pi_precond_broadcast *broadcast;

    /* The current wave. */
    p2pi_wave_progress *s;
    uint8_t *pending;          /* P2PI_AWAITS_SUM and P2PI_SENDS_* bits per neighbour */
    uint8_t *sites;            /* rank set of the sites in the GRADIENTS sum */
    uint8_t *missing;          /* rank set of the sites excluded from the result */
    bool is_alone_in_sum;      /* the sum holds only local terms, which this process computed */
    uint64_t measured_with;    /* `timestamp` of the preconditioner used for the local terms */
    unsigned refusals;         /* root: consecutive sums of too few iterates */
    p2p_status deferred_error; /* from an evaluation between hops, which the next hop returns */
    p2pi_check_request request;
    uint32_t asked_in;           /* round of the latest request to an application-driven loop */
    uint64_t bits;               /* that the method has sent up to the latest hop */
    p2pi_scores unpacked_scores; /* final check: of the last unpacked packet */
    const p2pi_engine *engine;   /* final check: holds the reference vectors, once the rounds are over */
    p2pi_trip trip;

    p2pi_check_data_digest data_digest;                     /* the one that this site deposits with its neighbours */
    p2pi_check_data_digest data_digests[P2PI_DATA_DIGESTS]; /* this site's recent digests, newest first */
    uint64_t outdated;                                      /* as in p2pi_check_message */
    bool lacks_start;                                       /* the node has seen no START since it joined */

    /* The first check. */
    bool is_deferred;   /* the method has postponed the first check (p2pi_checker_defer) */
    bool was_deferred;  /* it has done so at some time */
    bool repeats;       /* a finished run has resumed, and its solution is being checked again */
    bool had_converged; /* with `repeats`: that run had met its tolerance */

    bool heard_of_standby; /* a child has reported a past standby, which this node may have missed or forgotten */

    struct {
        p2pi_packet *kept[2]; /* buffered waves, newer first; a neighbour is at most one hop ahead */
        p2pi_check_data_digest data_digest;
        uint32_t point;      /* digest of the neighbour's evaluation point; 0: unknown */
        p2p_vec heard;       /* the reference for its sums in a trip (trip_sums.c); no data: none yet */
        bool sent_stale_end; /* its latest END was discarded; see p2pi_check_is_stale_end */
    } of[];
};

/** Returns true for the final check, which follows the rounds of a run with noisy gradients. */
static inline bool
p2pi_check_is_final(const p2pi_checker *self)
{
    return (self->flags & P2PI_CHECKS_FINAL) != 0;
}

/** Returns true if vectors are delta-coded: above P2PI_SMALL_DIM_MAX entries, except in the final check. */
static inline bool
p2pi_check_sends_differences(const p2pi_checker *self)
{
    return self->vectors.former_point.data != NULL;
}

/** Returns true if the local terms lack a gradient. */
static inline bool
p2pi_check_needs_gradient(const p2pi_checker *self)
{
    return p2pi_terms_need(self->judge) != P2PI_NEEDS_NOTHING;
}

static inline size_t
p2pi_check_vector_bytes(const p2pi_checker *self)
{
    return self->node->dim * p2p_dtype_size(self->node->type);
}

static inline bool
p2pi_check_is_root(const p2pi_checker *self)
{
    return self->route->is_root;
}

/** Returns true if the node must not yet compute its terms at the point. A collecting repair never waits. */
static inline bool
p2pi_check_postpones_terms(const p2pi_checker *self)
{
    return self->s->wave == P2PI_WAVE_GRADIENTS && self->s->terms_in > 0 && !self->route->is_collecting;
}

/** Returns true if this node, or one that has sent it a sum, knows of a link that has been on standby. */
static inline bool
p2pi_check_knows_standby(const p2pi_checker *self)
{
    return self->node->graph.had_standby || self->heard_of_standby;
}

/** Returns true if a repair is collecting the gradients of this check. */
static inline bool
p2pi_check_is_repairing(const p2pi_checker *self, p2pi_check_id check)
{
    const p2pi_check_id *called = &self->route->check;

    return self->route->is_collecting && check.tree == called->tree && check.timestamp == called->timestamp &&
           check.point_digest == called->point_digest;
}

/** Returns true if a check is under way. It is suspended while the common tree differs from the one it started on. */
static inline bool
p2pi_check_is_in_progress(const p2pi_checker *self)
{
    const uint32_t wave = self->s->wave;

    return wave != P2PI_NO_WAVE && wave != P2PI_WAVE_END && self->s->check.tree == self->node->tree.digest;
}

/** Returns true if a node rejoined with different data during the check `timestamp` (data_digests.c). */
static inline bool
p2pi_check_is_outdated(const p2pi_checker *self, uint64_t timestamp)
{
    return self->outdated > 0 && self->outdated == timestamp;
}

/**
 * Returns the logical time of a hop. The final check uses the round limit as its round, because after a stop request
 * the nodes may enter it in different rounds.
 */
static inline uint64_t
p2pi_check_time(const p2pi_checker *self, size_t hop)
{
    const uint64_t round = p2pi_check_is_final(self) ? (uint64_t)self->node->values->rounds : self->node->round;

    return round << 32 | hop;
}

/* ---- tree_state.c */

/** Returns the maximum duration of a check in hops, provided that no node is absent or late. */
uint64_t p2pi_check_hops_max(const p2pi_checker *self);
/** Returns what the judge may know of the protocol. */
p2pi_check_facts p2pi_check_facts_of(const p2pi_checker *self);
/** Call p2pi_judge_start_over. */
void p2pi_check_restart_judge(p2pi_checker *self);

#endif
