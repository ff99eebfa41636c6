/*
 * The vtable that defines what a check sums for one class of problem, and what the root concludes. Each kind_NAME.c
 * implements it, and judge_setup.c selects one.
 */
#ifndef P2PI_CHECK_KIND_H
#define P2PI_CHECK_KIND_H

#include "core/judge/interface/terms.h"

typedef struct {
    p2pi_check_result result;
    double delay;        /* hops until the next check */
    bool has_next_point; /* no result yet: the check continues at the point in `sum` */
} p2pi_judgement;

/** The operations, in the order in which a check calls them. A returned status reports errors from the problem. */
typedef struct {
    /** At each node, after each round. */
    void (*note_round)(p2pi_judge *self, const p2pi_round_outcome *round);
    /** At each node: set self->sum to its copy of the iterate. Returns false if it withholds that. */
    bool (*copy_iterate)(p2pi_judge *self, const p2pi_round_outcome *round);
    /** At the root: turn self->sum from the sum of the iterates into the evaluation point. */
    p2p_status (*choose_point)(p2pi_judge *self);
    /**
     * At each node: begin its terms, and set sums.need if they require gradients. has_copy: it copied its
     * iterate in the same round as the root. *counts is true on entry.
     */
    p2p_status (*evaluate)(p2pi_judge *self, bool has_copy, bool *counts);
    /** Compute those gradients, except in an application-driven loop. x is the iterate. NULL: none are ever needed. */
    p2p_status (*compute)(p2pi_judge *self, p2p_view x);
    /** At the root: judge the complete sums. `j` already identifies the check. */
    p2p_status (*conclude)(p2pi_judge *self, p2pi_judgement *j);
    /** Returns the hops until the next check. The final check needs neither this operation nor the next. */
    double (*delay)(const p2pi_judge *self);
    /** Returns true if more rounds are useless. */
    bool (*is_hopeless)(const p2pi_judge *self);
    /** Optional: forget what earlier checks have established (p2pi_check_start_over). */
    void (*start_over)(p2pi_judge *self);
    /** As p2pi_judge_inherit_point. NULL: only the root that has chosen a point can judge it. */
    bool (*inherit_point)(p2pi_judge *self);

    bool needs_all_copies; /* the sums mean nothing unless each node has copied its iterate for this check */
    bool can_hurry;        /* the root may begin a check early if its iterate has settled (p2pi_check_try_hurry) */
} p2pi_check_kind;

#endif
