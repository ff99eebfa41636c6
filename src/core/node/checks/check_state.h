/*
 * The state of the optimality checks (optimality.h). Each of its files calls only files further down in this list:
 *
 *     optimality.c       the waves
 *     check_kinds.c      chooses the kind
 *     kind_*.c           the operations of a kind (check_kind.h)
 *     tree_repair.c      collects a sum around faults, and moves the role of the root
 *     check_decision.c      the result of complete sums, and the time of the next check
 *     evaluation_point.c      from the iterates to the point
 *     check_gradients.c  computes the gradients, or asks for them
 *     check_end.c        the end of the run, and the verdict
 *     criterion_*.c       the figure and its goal (criteria.h)
 *     precond_update.c  the estimate of the error, and the next metric
 *     check_rounding.c   rounds the point and the metric, so that their differences are short
 *     check_packets.c    makes, checks and keeps the packets
 *     delta_coding.c  sends vectors as differences, and the factor in the code of factor_code.c
 *     precond_sketch.c     orders the sketches, and gives their sum to the next metric
 *     precond_broadcast.c     takes the metric, and passes it on
 *     check_state.c      the memory, and checkpoints
 */
#ifndef P2PI_CHECK_STATE_H
#define P2PI_CHECK_STATE_H

#include "core/base/assertion.h"
#include "core/node/checks/kinds/check_kind.h"
#include "core/node/checks/stopping/check_schedule.h"
#include "core/node/checks/stopping/slope_test.h"
#include "core/preconditioner/game_cycle.h"
#include "core/preconditioner/game_ray.h"
#include "core/preconditioner/newton_step.h"
#include "core/problem/spans.h"

/** Bits of the duties towards a neighbour. */
enum {
    P2PI_AWAITS_SUM = 1, /* the sum of this child is still missing */
    P2PI_SENDS_WAVE = 2, /* the start, the point or the end */
    P2PI_SENDS_SUM = 4,  /* the complete sum, to the parent */
    P2PI_SENDS_DATA_DIGESTS = 8,
    P2PI_SENDS_PRECOND = 16,
    P2PI_SENDS_NEWS = P2PI_SENDS_DATA_DIGESTS | P2PI_SENDS_PRECOND /* these duties outlast a wave */
};

/** Backtracking steps in one check. The last one returns to the origin of the metric. Tuned. */
enum { P2PI_BACKTRACKS_MOST = 3 };
enum { P2PI_GOOD_GAIN = 100 }; /* factor by which the figure falls between two checks of an epoch that does well */

enum { P2PI_DATA_DIGESTS = 8 }; /* checks that new roots may begin before an earlier end arrives. Not tuned */

/**
 * The gradient that the checks have requested from an application-driven loop (check_gradients.c).
 *
 *     NO_REQUEST    -> TERMS_ASKED    p2pi_optimality_need hands out a point for the terms of this node
 *     TERMS_ASKED   -> NO_REQUEST     the gradient arrives, or a new evaluation point makes it obsolete
 *     either        -> CONFIRM_DUE    the point of an END must be verified against the data digest (check_end.c)
 *     CONFIRM_DUE   -> CONFIRM_ASKED  p2pi_optimality_need hands out that point
 *     CONFIRM_ASKED -> NO_REQUEST     the gradient arrives and is compared with the digest
 *
 * A gradient that arrives in NO_REQUEST or CONFIRM_DUE answers an obsolete request and is ignored. The CONFIRM states
 * occur only in the wave END, and delay the verdict.
 */
typedef enum { P2PI_NO_REQUEST, P2PI_TERMS_ASKED, P2PI_CONFIRM_DUE, P2PI_CONFIRM_ASKED } p2pi_check_request;

/** This part has no pointers, so that a checkpoint can copy it. Its arrays follow it. */
typedef struct {
    p2pi_check_name check;
    p2pi_check_name evaluated; /* the last check whose gradient this node has computed since it joined */
    uint32_t wave;             /* none, START, ITERATES, GRADIENTS or END */
    uint32_t countdown;        /* of START and END */
    uint32_t adding;           /* the sum of this wave is not complete */
    uint32_t is_on_time;       /* the node copies its iterate in the same round as the root */
    uint32_t has_point;        /* the point is that of the result */
    uint32_t is_trial;         /* the root has set small entries of the point to 0 */
    uint32_t measures;         /* the nodes measure for the next metric at the point */
    uint32_t is_close;         /* at the root: the residual is small, so the next checks measure the curvature */
    uint32_t has_start;        /* the point is x_0, and no check has tested it */
    uint32_t has_last_iterate; /* in the wave START: the sum is the iterate of the last round */
    uint32_t is_slow;          /* at the root, with P2PI_CHECKS_WAIT: the run needs epochs */
    uint32_t backtracks;       /* at the root: from the mean of the iterates towards the origin of the metric */
    uint32_t bits;             /* to which the iterates and the point of this check are rounded; 0: they are exact */
    uint64_t hops, copied;     /* hops so far; hops before the iterate was copied */
    uint64_t repeat_at;        /* at the root: hop at which the sum is overdue */
    uint64_t terms;            /* nodes in the sum */
    double bound, nodes;       /* for reports: the last figure, and the nodes that it includes */
    double first;              /* from the first bound of the run, for the floor of the later ones; 0: none */
    p2pi_check_result result;  /* of the previous check, or of the last one */
    p2pi_findings found;       /* of the last result whose point this node has */
    p2pi_evidence evidence;
    p2pi_check_history history;
    p2pi_game_ray ray;       /* at the root of a game */
    p2pi_sketch_order order; /* of this check */
    double step;             /* the step size of the method */
    uint64_t sketched_at;    /* at the root: the round of the last check with a sketch */
    p2pi_sketch_units units; /* at the root */
} p2pi_check_progress;

struct p2pi_optimality {
    const p2pi_node_state *node;
    const p2pi_check_kind *kind;
    p2pi_outbox *outbox;
    p2p_problem *problem;
    p2pi_check_progress *s;
    unsigned flags;           /* P2PI_CHECKS_* */
    p2p_vec point, sum, work; /* of the check; the sum of the current wave; scratch and the received vector */
    p2p_vec start;            /* x_0; no entries: the problem has no offset (core/problem/spans.h) */
    p2p_vec former_point;     /* without data unless the checks send differences */
    p2pi_check_sums sums;
    p2pi_precond precond; /* without entries if no check measures */
    struct {
        bool has_matrix;
        double *factor;
        uint64_t made;          /* of that check */
    } replaced;                 /* at the root: the metric in which a check has found a stationary point */
    size_t precond_capacity;    /* bytes of its memory */
    p2pi_sketch_sums *sketches; /* NULL before the first order */
    p2pi_flat_directions *flat; /* NULL before the first epoch that may stretch */
    bool is_sketching;          /* they belong to the present point */
    p2pi_game_cycle *game;      /* NULL, except for a game with epochs */
    struct {                    /* a newer metric that takes effect when its hop is closed */
        p2pi_packet *packet;
        const uint8_t *bytes; /* of the metric in the packet */
        uint64_t sent;
        size_t from;
    } offer;
    uint64_t last_tree; /* the digest of the tree over which the node has passed its metric on */
    double *largest;    /* size of each block, for p2pi_residual_try_zero */
    p2p_vec gradient;   /* that the node computes itself */
    uint32_t asked_in;  /* round after which the driver has computed the gradient at the point */
    p2pi_check_request request;
    struct {
        p2p_vec x;       /* from the round in which the iterates were copied; no entries: the variables are common */
        double residual; /* the largest one since that round */
        double *work;
        bool has_warned; /* of budgets that the nodes in reach cannot meet */
    } local;
    struct { /* of the last check */
        p2p_problem *validation;
        p2pi_scores sums, unpacked; /* of the subtree, and of the packet that was read last */
        p2pi_last_share share;
    } scores;
    struct {                     /* last_evaluations.c */
        p2p_vec start;           /* no data: the last check asks no questions */
        bool has_start;          /* it has x_0 */
        unsigned question;       /* the next one */
        size_t *rows;            /* of a minibatch; NULL: the program draws them */
        p2pi_slope_test *slopes; /* NULL: the check does not test them */
    } program;
    uint8_t *pending; /* by neighbour */
    uint8_t *missing; /* a bit for each site that the result lacks. The last check collects them in its sums */
    p2pi_check_data_digest data_digest;
    p2pi_check_data_digest data_digests[P2PI_DATA_DIGESTS]; /* of this site for the last checks, the newest first */
    uint64_t outdated;                                      /* as in p2pi_check_message */
    double met_for; /* graph.changed_at at the last check, if it has met the tolerance without some nodes; else NaN */
    double origin;  /* hops before the members or the data have changed. The times of the history count from there */
    bool meets_tolerance;   /* at the root of a service: the last check has met the tolerance */
    bool is_deferred;       /* the root does not begin a first check */
    bool repeats;           /* the point is the solution of the run that resumes */
    uint8_t *sites;         /* a bit for each site in the sum of the wave GRADIENTS */
    bool is_alone_in_sum;   /* this process has computed that sum, and has added nothing */
    uint64_t measured_with; /* `made` of the metric of the own terms */
    struct {                /* tree_repair.c: the newest call, or else the common tree */
        uint64_t tree;      /* the digest of the common tree */
        p2pi_repair_terms terms;
        p2pi_repair_terms shortened; /* of the last root that was found absent */
        p2pi_check_name check;
        uint8_t *sites;        /* of an open call: those that the root has, or that this node has forwarded */
        size_t parent;         /* P2PI_NOBODY: the node is the root, or knows none */
        uint32_t latest_round; /* in any call */
        uint64_t latest_wave;  /* position of the newest wave that has renewed the promise of a root */
        bool is_root, is_open, is_answered;
        p2p_status status; /* of the terms that the node has computed between two hops */
    } repair;
    struct {                  /* tree_repair.c: the rounds of this node */
        uint32_t round;       /* the last one that it has begun */
        uint32_t since;       /* it has missed none since this one */
        uint32_t waits_until; /* it does not make itself the root up to this one */
        bool has_joined;      /* a running swarm, and has begun no round yet */
        bool lacks_start;     /* it has seen no START since it has joined */
    } present;
    struct {
        p2pi_packet *kept[2]; /* the newer one first. A neighbour is at most one hop ahead */
        p2pi_check_data_digest data_digest;
        uint32_t point;   /* the digest of the point that the neighbour has; 0: unknown */
        uint32_t greeted; /* the session that has got the metric before its edge was restored */
        uint32_t wants;   /* P2PI_WANTS_* */
        bool is_child;
        bool doubts_tree;    /* the neighbour may have another tree */
        bool sent_stale_end; /* its latest END was discarded; see p2pi_check_is_stale_end */
    } of[];
};

/** Returns true for a problem with local variables (kind_local.c). */
static inline bool
p2pi_check_is_local(const p2pi_optimality *self)
{
    return self->local.x.dim > 0;
}

/** Returns true for the check that follows the rounds of a run with noisy gradients (kind_last.c). */
static inline bool
p2pi_check_is_last(const p2pi_optimality *self)
{
    return (self->flags & P2PI_CHECKS_LAST) != 0;
}

/** Returns true if the first check begins at once, and gives the method its first metric. */
static inline bool
p2pi_check_begins_with_cycle(const p2pi_optimality *self)
{
    return (self->flags & P2PI_CHECKS_CYCLES) && !(self->flags & P2PI_CHECKS_WAIT);
}

/** At the root: returns true if a bound must end the run, and not the residual. */
static inline bool
p2pi_check_needs_bound(const p2pi_optimality *self)
{
    return p2pi_evidence_has_bound(self->problem, &self->s->evidence) && !self->s->is_close;
}

/** A restart loses the momentum. So an epoch without a matrix usually lasts until the rounds have doubled. */
static inline bool
p2pi_check_cycle_is_over(const p2pi_optimality *self)
{
    return self->node->round >= 2 * (uint64_t)self->precond.head->round;
}

/** Returns true if a point gets the probes of a game, instead of those of the residual. */
static inline bool
p2pi_check_probes_game(const p2pi_optimality *self, bool measures)
{
    return self->game != NULL && (measures || p2pi_set_has_limits(self->problem));
}

/** Returns true above P2PI_SMALL_MOST entries, except in the last check (delta_coding.c). */
static inline bool
p2pi_check_sends_differences(const p2pi_optimality *self)
{
    return self->former_point.data != NULL;
}

static inline bool
p2pi_check_is_root(const p2pi_optimality *self)
{
    return self->repair.is_root;
}

/** Returns true if an open call asks for the sums of this check. */
static inline bool
p2pi_check_is_repairing(const p2pi_optimality *self, p2pi_check_name check)
{
    const p2pi_check_name *called = &self->repair.check;

    return self->repair.is_open && check.tree == called->tree && check.made == called->made &&
           check.point == called->point;
}

/** A check rests while the node has another tree. */
static inline bool
p2pi_check_is_in_progress(const p2pi_optimality *self)
{
    const uint32_t wave = self->s->wave;

    return wave != P2PI_NO_WAVE && wave != P2PI_WAVE_END && self->s->check.tree == self->node->tree.digest;
}

/** Returns true if a node has returned with other data during the check `made` (check_end.c). */
static inline bool
p2pi_check_is_outdated(const p2pi_optimality *self, uint64_t made)
{
    return self->outdated > 0 && self->outdated == made;
}

/** After a stop, the nodes may begin the last check in different rounds. So it counts only its hops. */
static inline uint64_t
p2pi_check_time(const p2pi_optimality *self, size_t hop)
{
    const uint64_t round = p2pi_check_is_last(self) ? (uint64_t)self->node->values->rounds : self->node->round;

    return round << 32 | hop;
}

/* ---- check_state.c */

/** Returns the hops that a check needs at most if no node is absent or late. */
uint64_t p2pi_check_longest(const p2pi_optimality *self);
/** As p2pi_optimality_new, but without a kind. */
p2pi_optimality *p2pi_check_state_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2p_problem *problem,
                                      unsigned flags);
size_t p2pi_check_vector_bytes(const p2pi_optimality *self);
size_t p2pi_check_block_bytes(const p2pi_optimality *self);
size_t p2pi_check_scale_bytes(const p2pi_optimality *self, const p2pi_evidence *evidence);
/** Take the memory for a Hessian, and for a metric with a matrix. P2P_ENOMEM. */
p2p_status p2pi_check_reserve_matrix(p2pi_optimality *self);
/** Let the memory of the metric hold a sketch of this length. P2P_ENOMEM. */
p2p_status p2pi_check_reserve_sketch(p2pi_optimality *self, size_t sketch_bytes);
/** Add this check to the history, from which the time of the next one follows. A trial point does not count. */
void p2pi_check_note_progress(p2pi_optimality *self, double measure_value, double goal);
/** Returns the receipt of this site for a check, or NULL. */
const p2pi_check_data_digest *p2pi_check_find_data_digest(const p2pi_optimality *self, uint64_t made);
/** Remember a receipt of this site, unless there is one for its check. */
void p2pi_check_keep_data_digest(p2pi_optimality *self, p2pi_check_data_digest data_digest);
/** Returns the tolerance, or `automatic` if it is auto. */
double p2pi_check_tolerance_or(const p2pi_optimality *self, double automatic);
/** Returns the share of the point that is no offset, for a figure with this goal. It overwrites self->work. */
double p2pi_check_span_share(const p2pi_optimality *self, double goal);

/* ---- check_packets.c */

/** Returns a message of this wave with the state of the node. */
p2pi_check_message p2pi_check_message_of(const p2pi_optimality *self, uint32_t wave, size_t hop);
/** Send the message with the arrays of its wave. */
void p2pi_check_send(p2pi_optimality *self, size_t i, const p2pi_check_message *m);
/** Send the metric, if there is one. */
void p2pi_check_send_precond(p2pi_optimality *self, size_t i, size_t hop);
/** Copies the vector of the message to self->work. Returns false if the message is invalid or has a wrong length. */
bool p2pi_check_unpack(p2pi_optimality *self, const p2pi_packet *packet, p2pi_check_message *m);
/** Returns the set of the sites in a sum of gradients, or in an open call. */
const uint8_t *p2pi_check_sites_in(const p2pi_optimality *self, const p2pi_check_message *m,
                                   const p2pi_packet *packet);
/** Add these sites to a set. Returns false, and adds none, if the set has one of them already. */
bool p2pi_check_join_sites(const p2pi_optimality *self, uint8_t *set, const p2pi_check_message *m,
                           const p2pi_packet *packet);
/** Test a received message, and give it its whole packet. */
p2pi_change p2pi_check_read(p2pi_optimality *self, p2pi_node_message *message, p2pi_check_message *m);
/** Keep the packet of a wave until its hop is closed. */
p2pi_change p2pi_check_keep(p2pi_optimality *self, p2pi_node_message *message);
void p2pi_check_take_data_digests(p2pi_optimality *self, size_t i, const p2pi_check_message *m);
/** Add the sums of a packet that was just unpacked, unless a site would count twice. */
void p2pi_check_add_sums(p2pi_optimality *self, size_t i, const p2pi_check_message *m, const p2pi_packet *packet);

/* ---- delta_coding.c */

/** Replace the whole packet of this message by a shorter one, if it has a factor or the neighbour has a point of this node. */
void p2pi_check_shorten(p2pi_optimality *self, size_t i, const p2pi_check_message *m, p2pi_packet **packet);
/** Replace a shortened packet by the whole one. Returns P2PI_NO_CHANGE if the message is whole now. */
p2pi_change p2pi_check_expand(p2pi_optimality *self, p2pi_node_message *message);

/* ---- check_rounding.c */

/** After each round: keep x in self->sum while a check counts down. */
void p2pi_check_remember_iterate(p2pi_optimality *self, p2p_view x);
/** Before x is copied: choose the precision of this check. */
void p2pi_check_choose_bits(p2pi_optimality *self, p2p_view x);
/** Round self->sum, which is a sum of this number of iterates. */
void p2pi_check_round_sum(p2pi_optimality *self, uint64_t terms);
/** At the root: round the gradient of a new metric, so that its epoch can reach this scaled residual. */
void p2pi_check_round_gradient(const p2pi_optimality *self, const p2pi_precond *next, double residual);

/* ---- precond_staleness.c */

/** How well the present metric fits at the point of this check. */
typedef struct {
    bool is_stale;      /* the curvature has changed */
    bool has_collapsed; /* the step size shows that some entry is far steeper than its scale */
    bool is_flat;       /* the method has moved along a flat direction */
} p2pi_fit;

/** Returns true for a large program with epochs, unless it has a matrix. Otherwise, the next two functions do nothing. */
bool p2pi_check_follows_fit(const p2pi_optimality *self);
/** At the root. next: has the scales of this check. */
p2pi_fit p2pi_check_fit(const p2pi_optimality *self, const p2pi_precond *next, const p2pi_newton_result *e);
/** Then choose the longest delay of the next check. */
void p2pi_check_plan_fit(p2pi_optimality *self, p2pi_fit fit, double residual, bool is_renewed);

/* ---- precond_sketch.c */

/** At the root: returns the order for the next point, if its curvature is measured. */
p2pi_sketch_order p2pi_check_order_sketch(const p2pi_optimality *self);
/** After p2pi_check_sums_begin: follow the order. P2P_ENOMEM. */
p2p_status p2pi_check_begin_sketch(p2pi_optimality *self);
/** Give a message the order, or the length of the sketch that it carries. */
void p2pi_check_announce_sketch(const p2pi_optimality *self, p2pi_check_message *m);
/** Returns false if these fields of a received message are invalid. */
bool p2pi_check_allows_sketch(const p2pi_optimality *self, const p2pi_check_message *m);
/** At the root: give the next metric the new sketch, or else the last one, and its flat directions. Its memory must suffice. */
void p2pi_check_attach_sketch(p2pi_optimality *self, const p2pi_precond *next, bool is_stale);

/* ---- precond_broadcast.c */

/** Returns false if the metric of an unpacked message is invalid. */
bool p2pi_check_take_precond(p2pi_optimality *self, p2pi_node_message *message, const p2pi_check_message *m);
/** A hop was closed. */
void p2pi_check_review_offer(p2pi_optimality *self, uint64_t now);
/** Pass the metric on again if the tree has changed. */
void p2pi_check_review_tree(p2pi_optimality *self);
/** Copy a metric, and pass it on. from: a neighbour, or P2PI_NOBODY. The arena records a lack of memory. */
void p2pi_check_adopt_precond(p2pi_optimality *self, const void *bytes, size_t from);
/** At the root: seal the metric of this check, and adopt it if it is valid. */
void p2pi_check_publish_precond(p2pi_optimality *self, const p2pi_precond *next);

/* ---- precond_update.c. All functions are for the root */

/** Returns true if the next point needs its curvature. */
bool p2pi_check_measures(const p2pi_optimality *self);
/** Returns the hops after which the first check is due at the latest. */
double p2pi_check_first_delay_most(const p2pi_optimality *self);
/** With P2PI_CHECKS_WAIT: a check has failed with these findings. Returns true if the epochs should now begin. */
bool p2pi_check_finds_slow(p2pi_optimality *self, const p2pi_findings *found);
/** Returns true if all nodes have measured it with the metric of the root. */
bool p2pi_check_has_curvature(const p2pi_optimality *self);
/** Returns true at a root whose metric is from the check that has ended the run. */
bool p2pi_check_has_private_precond(const p2pi_optimality *self);
/** Estimate the error from the mean gradient in self->sum, and renew the metric. P2P_ENOMEM. */
p2p_status p2pi_check_estimate(p2pi_optimality *self, p2pi_demand demand, p2pi_newton_result *out);
/** Returns the hops until the next check. */
double p2pi_check_delay_with_matrix(const p2pi_optimality *self, const p2pi_newton_result *e, double usual);
/** Returns true if the point fails the test of descent (core/preconditioner/backtracking.h). */
bool p2pi_check_rises(const p2pi_optimality *self);
/** The point rises, or has no finite gradient. Returns true if the check goes on with p2pi_check_backtrack. */
bool p2pi_check_reject_point(p2pi_optimality *self);
/** Set self->sum to a point nearer to the origin of the metric, and at last to the origin. */
void p2pi_check_backtrack(p2pi_optimality *self);

/* ---- check_decision.c */

/** Returns the hops until the next check. bits: sent by the method so far. */
double p2pi_check_next_delay(const p2pi_optimality *self, uint64_t bits);
/** Returns true if this node is the root, and should replace its planned check by one that begins at once. */
bool p2pi_check_is_due_early(p2pi_optimality *self);
/** The problem has changed, so the earlier figures say nothing about the next ones. */
void p2pi_check_start_over(p2pi_optimality *self);
/** The usual `delay` and `is_hopeless` of a kind. */
double p2pi_check_delay_after(const p2pi_optimality *self, uint64_t bits);
bool p2pi_check_makes_no_progress(const p2pi_optimality *self);
/** At the root: the sums give no evidence, so the check has no result. Choose the time of the next one. */
void p2pi_check_discard(const p2pi_optimality *self, uint64_t bits, p2pi_judgement *j);

/* ---- evaluation_point.c */

/** The usual `note_round` and `choose_point` of a kind. */
void p2pi_check_watch_iterate(p2pi_optimality *self, const p2pi_round_outcome *round);
p2p_status p2pi_check_project_mean(p2pi_optimality *self);
/** Turn self->sum into the mean. Returns false if it becomes x_0 or a resumed solution instead, which must not change. */
bool p2pi_check_take_mean(p2pi_optimality *self);
/** Returns true if the next point should be 0. */
bool p2pi_check_may_tend_to_zero(const p2pi_optimality *self, const p2pi_findings *found);
/** Turn the mean in self->sum into the point. An entry that tends to 0 has no relative error, so a trial sets it to 0. */
p2p_status p2pi_check_try_zeros(p2pi_optimality *self);

/* ---- check_gradients.c */

/** Compute the gradients that self->sums needs, unless the driver does. x: the iterate. Errors of the problem. */
p2p_status p2pi_check_compute_gradients(p2pi_optimality *self, p2p_view x);
/** Take the gradient that P2PI_CONFIRM_ASKED has asked for. */
void p2pi_check_confirm(p2pi_optimality *self, p2p_view g);

/* ---- tree_repair.c */

/** Return to the common tree if that has changed. */
void p2pi_check_review_repair(p2pi_optimality *self);
/** A wave of the root has begun at this node, and promises the next one. */
void p2pi_check_note_sign(p2pi_optimality *self);
/** Before a round that the node computes. Returns true if it has made itself the root, and must begin a check. */
bool p2pi_check_takes_role(p2pi_optimality *self);
/** At the root: flood a call. An open one asks for the sites that the sum lacks. */
void p2pi_check_start_repair(p2pi_optimality *self, bool is_open);
/** Apply a REPAIR, or a sum that answers the open one. The packet was just unpacked. */
void p2pi_check_take_repair(p2pi_optimality *self, size_t i, const p2pi_check_message *m, const p2pi_packet *packet);
void p2pi_check_take_answer(p2pi_optimality *self, size_t i, const p2pi_check_message *m, const p2pi_packet *packet);
/** An open call replaces the sum along the tree. */
void p2pi_check_leave_sum(p2pi_optimality *self);
/** Returns true if the node must compute its terms again before it can answer. */
bool p2pi_check_must_evaluate(const p2pi_optimality *self);
/** Send the answer, and the messages that the children have asked for, as far as the node has them. */
void p2pi_check_serve_repair(p2pi_optimality *self);

/* ---- check_end.c */

/** Returns true if the result meets the tolerance, or is marked as the last one. No result ends a service. */
bool p2pi_check_ends_run(const p2pi_optimality *self, const p2pi_check_result *result);
/** Returns true if sums of this number of nodes may end the run. */
bool p2pi_check_includes_enough(const p2pi_node_state *node, size_t nodes);
/** A START or an END has brought this result. */
void p2pi_check_note_result(p2pi_optimality *self, const p2pi_check_result *result);
/** At the root: the result ends the run. */
void p2pi_check_begin_end(p2pi_optimality *self, const p2pi_check_result *result);
/** Returns true if an END from neighbour i arrived too late to be usable, so that the node must wait for the next one. */
bool p2pi_check_is_stale_end(const p2pi_optimality *self, size_t i, const p2pi_check_message *m);
/** Apply an END that was just unpacked. Errors of the problem. */
p2p_status p2pi_check_take_end(p2pi_optimality *self, const p2pi_check_message *m, const p2pi_packet *packet);
void p2pi_check_send_end(p2pi_optimality *self, size_t i, size_t hop);
/** The node has computed its gradient at the point. */
void p2pi_check_make_data_digest(p2pi_optimality *self);
void p2pi_check_send_data_digests(p2pi_optimality *self, size_t i, size_t hop);

/* ---- last_evaluations.c */

/** Begin the terms of a program at the point. Errors of its callbacks. */
p2p_status p2pi_check_question_program(p2pi_optimality *self);

#endif
