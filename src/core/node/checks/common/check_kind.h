/*
 * The vtable that defines what the waves of checker.c carry and what the root concludes from their sums. Each
 * kind_NAME.c implements it, and checker_setup.c selects one when the checks are created.
 */
#ifndef P2PI_CHECK_KIND_H
#define P2PI_CHECK_KIND_H

#include "core/node/checks/common/check_message.h"
#include "core/node/checks/common/checker.h"

#include <p2popt/unstable/method.h>

typedef struct {
    p2p_view x;            /* the iterate */
    p2p_view own;          /* the per-node variables of a coupled problem */
    p2p_conclusion of_own; /* their residual and prices */
} p2pi_round_outcome;

typedef struct {
    p2pi_check_result result;
    double delay;        /* hops until the next check */
    bool has_next_point; /* no result yet: the check continues at the point in `sum` */
} p2pi_judgement;

/** The operations, in the order in which a check calls them. A returned status reports errors from the problem. */
typedef struct {
    /** At each node, after each round. */
    void (*note_round)(p2pi_checker *self, const p2pi_round_outcome *round);
    /** At each node: set self->sum to its term of ITERATES. */
    void (*copy_iterate)(p2pi_checker *self, const p2pi_round_outcome *round);
    /** At the root: turn self->sum from the sum of the iterates into the POINT. */
    p2p_status (*choose_point)(p2pi_checker *self);
    /**
     * At each node: begin its GRADIENTS terms, and set sums.need if they require gradients. has_copy: it copied its
     * iterate in the same round as the root.
     */
    p2p_status (*evaluate)(p2pi_checker *self, bool has_copy);
    /** Compute those gradients, except in an application-driven loop. x is the iterate. NULL: none are ever needed. */
    p2p_status (*compute)(p2pi_checker *self, p2p_view x);
    /** At the root: judge the complete sums. `j` already identifies the check. bits: sent by the method so far. */
    p2p_status (*conclude)(p2pi_checker *self, uint64_t bits, p2pi_judgement *j);
    /** Returns the hops until the next check. The final check needs neither this operation nor the next. */
    double (*delay)(const p2pi_checker *self, uint64_t bits);
    /** Returns true if more rounds are useless. */
    bool (*is_hopeless)(const p2pi_checker *self);
    /** Optional: forget what earlier checks have established (p2pi_check_start_over). */
    void (*start_over)(p2pi_checker *self);

    bool needs_all_copies; /* the sums mean nothing unless each node has copied its iterate for this check */
    bool can_hurry;        /* the root may begin a check early if its iterate has settled (p2pi_check_try_hurry) */
} p2pi_check_kind;

#endif
