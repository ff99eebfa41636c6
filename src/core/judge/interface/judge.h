/*
 * The numerical half of the convergence checks. A judge computes its site's *terms* at an evaluation point, merges them
 * with those of other sites (terms.h), and turns the complete sums into a decision. It knows nothing of messages,
 * neighbours or faults. All that it learns about them is in p2pi_check_facts, so that a test can drive it without a
 * node (tests/unit/judge/pooled.h).
 *
 * Every site has a judge, because any of them may have to lead the checks, and is then called the root. A check is:
 *
 *     each site  p2pi_judge_hear with the previous result, p2pi_judge_begin_check, and p2pi_judge_round after each round
 *     each site  p2pi_terms_copy_iterate. On the way to the root, p2pi_terms_add_iterates and p2pi_terms_round_iterates
 *     root       p2pi_judge_iterates chooses the point from that sum
 *     each site  p2pi_terms_follow with the root's request, and p2pi_terms_begin and p2pi_terms_compute at the point
 *     each site  p2pi_terms_add for its children, and p2pi_terms_describe and p2pi_terms_write_details for its parent
 *     root       p2pi_judge_gradients asks for a further point, or gives a result
 *
 * A check may also measure the curvature, from which the root builds a preconditioner for all sites
 * (core/preconditioner/precond.h). The rounds between two preconditioners form a *restart cycle*. Time is counted in
 * *hops*, which are exchanges between neighbours. A returned status reports errors of the problem, or P2P_ENOMEM.
 */
#ifndef P2PI_JUDGE_H
#define P2PI_JUDGE_H

#include "core/base/arena.h"
#include "core/judge/numerics/check_result.h"
#include "core/judge/numerics/sgd_finish.h"
#include "core/judge/numerics/walk_test.h"
#include "core/preconditioner/sketch/sketch_sums.h"
#include "core/swarm/run_features.h"

#include <p2popt/unstable/method.h>

typedef struct p2pi_judge p2pi_judge;

enum {
    P2PI_CHECKS_APP_LOOP = 1,     /* the application computes the gradients (p2pi_terms_next) */
    P2PI_CHECKS_GIVE_UP = 2,      /* end the run if it is hopeless, or at the last check before the round limit */
    P2PI_CHECKS_CYCLES = 4,       /* the method restarts with each new preconditioner */
    P2PI_CHECKS_FINAL = 8,        /* the final check, after the rounds of a run with noisy gradients */
    P2PI_CHECKS_NO_VERDICT = 16,  /* the checks only drive the restart cycles of a variational inequality */
    P2PI_CHECKS_DELAY_CYCLES = 32 /* postpone the first restart cycle until a check finds slow progress */
};

/** Hops between checks in continuous mode while the tolerance is met. Chosen empirically. */
enum { P2PI_IDLE_HOPS = 16 };

/** The judge borrows everything that this points to. */
typedef struct {
    p2p_problem *problem;
    p2p_problem *validation; /* for the final check; may be NULL */
    const p2pi_configuration *values;
    const p2pi_grant *grants; /* from p2pi_plan_checks */
    unsigned flags;           /* P2PI_CHECKS_* */
    size_t dim;               /* of the iterate */
    p2p_dtype type;
    size_t nodes;
    uint32_t rank;
    size_t round_overhead,
        check_overhead; /* bytes of the headers of a message, which count for the cost of a check */
    p2pi_arena *arena;
    void (*log)(const void *user, p2p_log_level level, const char *line); /* not NULL */
    const void *user;
} p2pi_judge_setting;

/** All that the judge learns about the protocol. */
typedef struct {
    uint32_t round;
    uint64_t hops, hops_per_round;    /* closed so far; an upper bound of their average */
    uint64_t bits;                    /* that the method has sent */
    uint64_t first_rounds;            /* of the method that has handed over to the present one; 0: there was none */
    double first_curvature;           /* the least that it has met; 0: unknown */
    uint64_t timestamp, point_digest; /* identify the point. The first grows, and the second seeds its probes */
    uint64_t copied;                  /* hop at which the iterates were copied */
    uint32_t countdown;               /* hops until they are, or with `is_ending` until the run ends */
    uint64_t hops_max;                /* that a check takes if no site is absent or late */
    uint64_t contributors;            /* sites in this site's sum so far */
    uint64_t tree_digest, tree_size;  /* of the sites that can take part */
    uint32_t tree_depth, diameter;
    double graph_changed_at; /* NaN: never */
    uint64_t outdated;       /* changes when a site may have returned with other data */
    p2p_vec reference;       /* final check: scratch with a vector that is close to all iterates; may be empty */
    bool is_root;
    bool includes_enough; /* the sum covers enough sites to end the run */
    bool is_repairing;    /* some of them had to be collected around a fault */
    bool is_ending;       /* a result has ended the run */
    bool lacks_start;     /* this site has joined, and has not yet seen a check begin */
    bool has_handed_over;
    bool first_had_absences; /* which may be why it has handed over */
    bool repeats;            /* a finished run has resumed, and its stored solution replaces the mean */
    bool had_converged;      /* with `repeats`: that run had met its tolerance */
} p2pi_check_facts;

/** What the root asks of every site at an evaluation point. */
typedef struct {
    bool is_auxiliary; /* the point belongs to an attempt or a test, and gets no usual probes */
    bool is_trip;      /* an auxiliary point that is a step of a descent attempt (descent_attempts.h) */
    bool is_trial;     /* it is speculative (evaluation_point.c) */
    bool measures;     /* the curvature is wanted */
    bool is_interim;   /* with `measures`: only the descent test is probed, so the check cannot end the run */
    bool rests;        /* the rounds may rest, because the root will replace their iterates */
    p2pi_sampling_order sampling; /* in the final check */
    uint32_t budget;              /* operator calls for the Jacobian at an auxiliary point; 0: none is requested */
    uint32_t precision;           /* significant bits of the rounded iterates and point; 0: not rounded */
    double spacing; /* of the grid for the sums of a trip; 0: they are exact, as in the first trip of a leg */
    p2pi_sketch_order order;
    p2pi_walk_order walk; /* at an auxiliary point */
} p2pi_point_request;

typedef struct {
    enum {
        P2PI_EVALUATE, /* all sites compute their terms at `point`, as p2pi_judge_request describes */
        P2PI_WAIT,     /* announce `result`, and copy the next iterates after `delay` hops */
        P2PI_FINISH    /* `result` ends the run */
    } action;
    p2p_view point; /* valid until p2pi_terms_begin has copied it */
    p2pi_check_result result;
    double delay;
    bool has_new_precond; /* the root has installed a preconditioner, which the other sites need */
} p2pi_decision;

typedef struct {
    p2p_view x;            /* the iterate */
    p2p_view own;          /* the per-node variables of a coupled problem */
    p2p_conclusion of_own; /* their residual and prices */
} p2pi_round_outcome;

/** What the checks have established. */
typedef struct {
    double bound; /* the latest optimality measure to which the tolerance applies, or NaN */
    size_t nodes; /* whose data it covers */
    p2p_view point;
    p2p_view prices; /* of a coupled problem: those that were checked with the point */
    p2pi_findings found;
    bool has_ray;       /* there appears to be no solution (infeasibility_ray.h, descent_ray.h) */
    bool is_mu_refuted; /* the declared strong convexity is false, so no bound that rests on it holds */
} p2pi_checked_point;

/* ---- the life of a judge */

/** Allocates from the arena, or returns NULL. */
p2pi_judge *p2pi_judge_new(const p2pi_judge_setting *setting);
/** Free the memory of the attempts and tests. */
void p2pi_judge_clear(p2pi_judge *self);
/** Call with x_0 before round 0. self may be NULL. */
p2p_status p2pi_judge_start(p2pi_judge *self, p2p_view x);
/** Call instead if the method begins at x, where another has ended. `first` has judged that one, or is NULL. */
p2p_status p2pi_judge_take_over(p2pi_judge *self, const p2pi_check_facts *facts, const p2pi_judge *first, p2p_view x);
/** Returns the block of state for a checkpoint, which excludes the preconditioner. */
void *p2pi_judge_memory(p2pi_judge *self, size_t *bytes);
/** Call after loading it. The results are discarded. Returns true if the sums are still usable. */
bool p2pi_judge_resume(p2pi_judge *self);
/** Forget the progress so far, because the members, the data or the root have changed. */
void p2pi_judge_start_over(p2pi_judge *self, const p2pi_check_facts *facts);
/**
 * Call at a new root that has begun its terms at the point of its predecessor. Returns true if it can decide on their
 * sums, and false if that needs state that only the predecessor had.
 */
bool p2pi_judge_inherit_point(p2pi_judge *self);
/** Call when another site becomes the root. */
void p2pi_judge_resign(p2pi_judge *self);

/* ---- the checks */

/** Call after each round. */
void p2pi_judge_round(p2pi_judge *self, const p2pi_check_facts *facts, const p2pi_round_outcome *round);
/** Report the method's step size in each hop. From it, the root can tell that the preconditioner no longer fits. */
void p2pi_judge_note_step(p2pi_judge *self, double step);
/** Returns true if the first check starts immediately, because it is final or supplies the first preconditioner. */
bool p2pi_judge_starts_at_once(const p2pi_judge *self);
/** Root only. Returns the hops until the first check otherwise. */
double p2pi_judge_first_delay(p2pi_judge *self, const p2pi_check_facts *facts);
/** Root only, during the countdown. Returns true, at most once per check, if the check should start now. */
bool p2pi_judge_try_hurry(p2pi_judge *self, const p2pi_check_facts *facts);
/** Call when the countdown to a check begins. */
void p2pi_judge_begin_check(p2pi_judge *self);
/** Returns true if the sums mean nothing unless each site has copied its iterate, which overwrites its last result. */
bool p2pi_judge_needs_all_copies(const p2pi_judge *self);
/** Returns false if the next point is x_0 or a resumed solution, whatever the iterates are. */
bool p2pi_judge_uses_mean(const p2pi_judge *self, const p2pi_check_facts *facts);
/** Root only. Choose the point from the sum of the iterates. The action is P2PI_EVALUATE. */
p2p_status p2pi_judge_iterates(p2pi_judge *self, const p2pi_check_facts *facts, p2pi_decision *out);
/** Root only. Decide on the complete sums at the point. *out is set even after an error. */
p2p_status p2pi_judge_gradients(p2pi_judge *self, const p2pi_check_facts *facts, p2pi_decision *out);
/** Returns the request for the current point. The pointer stays valid. */
const p2pi_point_request *p2pi_judge_request(const p2pi_judge *self);
/** Returns false for a result with a number that no honest root sends. */
bool p2pi_judge_accepts_result(const p2pi_judge *self, const p2pi_check_result *result);
/** Learn the result of a check. It is reported only if this site holds its point. */
void p2pi_judge_hear(p2pi_judge *self, const p2pi_check_result *result, bool holds_point);
/** Root only. Returns true in continuous mode if the latest check met the tolerance. */
bool p2pi_judge_meets_tolerance(const p2pi_judge *self);
/** Root only. Returns true if the latest check, on the graph of this time, met the tolerance but lacked sites. */
bool p2pi_judge_lacks_only_sites(const p2pi_judge *self, double graph_changed_at);

/* ---- the preconditioner */

/** Returns the newest one, whose dim is 0 if the checks never measure the curvature. The pointer stays valid. */
const p2pi_precond *p2pi_judge_stored_precond(const p2pi_judge *self);
/** Returns the one that the method should use, or NULL. self may be NULL. */
const p2pi_precond *p2pi_judge_precond(const p2pi_judge *self);
/** Returns true if a preconditioner of this run may have a matrix. */
bool p2pi_judge_allows_matrix(const p2pi_judge *self);
/** Returns true if these bytes from another site, whose length the caller has checked, are a valid preconditioner, which asks nothing that is forbidden. */
bool p2pi_judge_accepts_precond(const p2pi_judge *self, const void *bytes, bool has_matrix);
/** Install them in any case. Returns false if their matrix did not fit, so that p2pi_judge_drop_matrix followed. */
bool p2pi_judge_adopt_precond(p2pi_judge *self, const p2pi_check_facts *facts, const void *bytes);
/** As above, for bytes that end before the matrix. Returns true if they are valid and newer, and so were installed. */
bool p2pi_judge_adopt_scales(p2pi_judge *self, const p2pi_check_facts *facts, const void *bytes);
/** Install the next version without the matrix, for which this site lacks the memory. The other sites need it. */
void p2pi_judge_drop_matrix(p2pi_judge *self, const p2pi_check_facts *facts);
/** Returns its size in a checkpoint, or 0 if there is none. */
size_t p2pi_judge_precond_bytes(const p2pi_judge *self);
/** Get memory into which to load one of *bytes bytes. Changes *bytes if that size is invalid. */
p2p_status p2pi_judge_precond_memory(p2pi_judge *self, size_t *bytes, void **out);
/** Returns true if the check `timestamp` found a stationary point here, and replaced the preconditioner. */
bool p2pi_judge_has_replaced_precond(const p2pi_judge *self, uint64_t timestamp);
/** Returns the matrix R'R of the newest or of that replaced one, which the caller frees, or NULL if it has none. */
double *p2pi_judge_hessian(const p2pi_judge *self, bool of_replaced);

/* ---- the outcome */

/** `is_ending` is as in the facts. */
p2pi_checked_point p2pi_judge_report(const p2pi_judge *self, bool is_ending);
/** Set the members of `out` that describe a ray, and restarts from points of the root. self may be NULL. */
void p2pi_judge_describe(const p2pi_judge *self, p2p_verdict_record *out);
/** Returns true at a root that has had no Newton restart, because its attempts cost too much. self may be NULL. */
bool p2pi_judge_could_not_afford_newton(const p2pi_judge *self);
/** Returns true if the judge remembers an earlier point, which a site that returns with other data would invalidate. */
bool p2pi_judge_keeps_best_point(const p2pi_judge *self);
/**
 * Call when a run has ended unconverged at the iterate x. `slope` is that of p2pi_engine_cycle_slope. If x may have
 * overshot, p2pi_judge_fallback then returns a safer point, and otherwise a view without data.
 */
void p2pi_judge_choose_fallback(p2pi_judge *self, const p2pi_check_facts *facts, p2p_view x, double slope);
/** self may be NULL. */
p2p_view p2pi_judge_fallback(const p2pi_judge *self);

#endif
