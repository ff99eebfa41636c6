/*
 * Optimality checks: the swarm computes a figure for the error of its mean iterate (criteria.h). If this figure
 * meets the tolerance, all nodes end after the same round, and this mean is their solution. For a bound, the tolerance
 * "auto" is met if the bound is below its goal (core/problem/bound.h), or if rounding keeps it from falling.
 *
 * A check runs beside the rounds, and no node waits for it. Its messages precede the vectors of a hop and take effect
 * when that hop is closed, so a run does not depend on timing. A check has four waves on a tree that each node computes
 * from the link states (core/node/membership/common_tree.h):
 *
 *     START      is sent down the tree. It has the result of the previous check, and the number of hops until all
 *                nodes copy their iterates.
 *     ITERATES   are added up the tree.
 *     POINT      is their mean, and is sent down the tree.
 *     GRADIENTS  at the point are added up the tree. This sum names its sites.
 *
 * The *kind* of a check decides what the waves carry (check_kind.h): it serves a minimisation, a game or local variables,
 * or it is the last check. A check may also measure the curvature. The root then sends a new PRECOND
 * (core/preconditioner/precond.h). If f has not fallen since the last one, it shortens the move, and sends that POINT at once.
 *
 * If the result ends the run, END replaces the next START (check_end.c). No result ends a service (swarm key rounds = never).
 *
 * No sum waits for an absent child. The root calls the sites that it lacks, and a silent root loses its role
 * (tree_repair.c). Only another root, another tree, or a node that returns with other data makes a check start again.
 * Any node can falsify a sum, so a swarm with a robust aggregator has no checks.
 *
 * With patience, a message may take effect some rounds after it was sent. The bound holds for the mean of any copies,
 * from whatever rounds they are.
 */
#ifndef P2PI_OPTIMALITY_H
#define P2PI_OPTIMALITY_H

#include "core/node/checks/kinds/check_scores.h"
#include "core/node/checks/waves/check_sums.h"
#include "core/node/common/outbox.h"

typedef struct p2pi_optimality p2pi_optimality;

enum {
    P2PI_CHECKS_ASK = 1,         /* the driver computes the gradients (p2pi_optimality_need) */
    P2PI_CHECKS_GIVE_UP = 2,     /* a hopeless check ends the run, and so does the last one before the limit */
    P2PI_CHECKS_CYCLES = 4,      /* the method continues in each new metric */
    P2PI_CHECKS_LAST = 8,        /* the check after the rounds of a run with noisy gradients */
    P2PI_CHECKS_NO_VERDICT = 16, /* the checks only begin the epochs of a game */
    P2PI_CHECKS_WAIT = 32        /* the first epoch waits for a check that shows slow progress */
};

p2pi_optimality *p2pi_optimality_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2p_problem *problem,
                                     unsigned flags);
/** Make the last check. validation may be NULL. */
p2pi_optimality *p2pi_optimality_new_last(const p2pi_node_state *node, p2pi_outbox *outbox, p2p_problem *problem,
                                          p2p_problem *validation);
/** The terms of a node in the last check. A node without terms still passes the sums on, and gets the mean. */
typedef struct {
    bool has_model; /* its model is a term of the mean */
    bool has_data;  /* the result includes its site, and the scores include its rows */
} p2pi_last_share;

/** Call this before the first hop of the last check. */
void p2pi_optimality_share(p2pi_optimality *self, p2pi_last_share share);
/** Let the last check ask a program for its loss, and perhaps for gradients (last_evaluations.c). P2P_ENOMEM. */
p2p_status p2pi_optimality_question_program(p2pi_optimality *self, bool has_app_loop, bool tests_slope);
/** Give x_0 to the last check. self may be NULL. */
void p2pi_optimality_note_start(p2pi_optimality *self, p2p_view x);
/** For an own loop: the point that the last check asks for, or no data; the place of its loss, or NULL; its gradient. */
p2p_view p2pi_optimality_question(const p2pi_optimality *self, uint32_t *draw);
double *p2pi_optimality_place_of_answer(p2pi_optimality *self);
p2p_status p2pi_optimality_answer(p2pi_optimality *self, p2p_view g);
/** Returns the scores of a last check that has given this node the mean, or else NULL. self may be NULL. */
const p2pi_scores *p2pi_optimality_scores(const p2pi_optimality *self);
/** Release the packets. self may be NULL. */
void p2pi_optimality_clear(p2pi_optimality *self);
/** Forget the current check. self may be NULL. */
void p2pi_optimality_reset(p2pi_optimality *self);
/** The state for a checkpoint. */
void *p2pi_optimality_memory(p2pi_optimality *self, size_t *bytes);
/** Returns the length of the metric in a checkpoint. 0: there is none. */
size_t p2pi_optimality_precond_bytes(const p2pi_optimality *self);
/** Get the memory of a metric of this length. *bytes changes if no metric has it. P2P_ENOMEM. */
p2p_status p2pi_optimality_precond_memory(p2pi_optimality *self, size_t *bytes, void **out);
/**
 * Call this after the state was loaded. No bound of a checkpoint counts. If the run had ended at its tolerance, the
 * next check begins at once, and tests the same point. self may be NULL.
 */
void p2pi_optimality_resume(p2pi_optimality *self);
/** Returns true until this check has failed. self may be NULL. */
bool p2pi_optimality_repeats(const p2pi_optimality *self);

/** Call this before round 0, with x_0. self may be NULL. Errors of the prox. */
p2p_status p2pi_optimality_start(p2pi_optimality *self, p2p_view x);
/** The node joins a running swarm. self may be NULL. */
void p2pi_optimality_join(p2pi_optimality *self);
/** Returns the rank of the root of the checks. */
uint32_t p2pi_optimality_root(const p2pi_optimality *self);
/** The root has been absent since this round, so no node need wait for the end of its promise. */
void p2pi_optimality_miss_root(p2pi_optimality *self, uint32_t round);
/** Call this before each round that the node computes. self may be NULL. */
void p2pi_optimality_begin_round(p2pi_optimality *self);
/** Call this before the first vector of a hop. `hop` counts from 0 in each round. */
void p2pi_optimality_send(p2pi_optimality *self, size_t hop);
/** Check a CHECK message, and keep it until its hop is closed. A call takes effect at once. */
p2pi_change p2pi_optimality_take(p2pi_optimality *self, p2pi_node_message *message);
/** While `defers` is 1, the root does not begin a first check. */
void p2pi_optimality_defer(p2pi_optimality *self, int defers);
/** A hop was closed. x: the iterate. bits: sent by the method so far. Errors of the problem. */
p2p_status p2pi_optimality_hop(p2pi_optimality *self, size_t hop, p2p_view x, uint64_t bits);
/** The edge to the neighbour is restored. self may be NULL. */
void p2pi_optimality_edge_up(p2pi_optimality *self, size_t i);
/** The neighbour asks to restore its edge. self may be NULL. */
void p2pi_optimality_greet(p2pi_optimality *self, size_t i);
/** Returns the metric in which the method should work, or NULL. self may be NULL. */
const p2pi_precond *p2pi_optimality_precond(const p2pi_optimality *self);
/** Returns R'R of the metric, which the caller frees, or NULL if it has no matrix. self may be NULL. */
double *p2pi_optimality_hessian(const p2pi_optimality *self);
/** Returns the most bytes of a payload. */
size_t p2pi_optimality_longest(const p2pi_node_state *node);
/** Returns true once if the neighbour may have another tree. It should then get the link states again. */
bool p2pi_optimality_doubts_tree(p2pi_optimality *self, size_t i);
/** Send the result that has ended the run again. A failure or a late round may have kept it from the neighbour. */
void p2pi_optimality_repeat_end(p2pi_optimality *self, size_t i);
/** Returns true if a check ends this node, but neighbour i continues with other nodes. self may be NULL. */
bool p2pi_optimality_ends_apart(const p2pi_optimality *self, size_t i);
/** Returns true if neighbour i has announced a result whose point it has yet to send to this node. self may be NULL. */
bool p2pi_optimality_awaits_point(const p2pi_optimality *self, size_t i);
/** Between two rounds: other nodes have ended. If their check is the reason, it ends this node, too. */
p2p_status p2pi_optimality_last_round(p2pi_optimality *self, p2p_view x);
/** A round is complete. own, residual: of a problem with local variables. */
void p2pi_optimality_round(p2pi_optimality *self, p2p_view x, p2p_view own, double residual);
/**
 * Between two rounds, with P2PI_CHECKS_ASK: returns the gradient that the check needs now, and gets its point. All nodes
 * need theirs after the same round, so their programs stay in step, except in the epochs of a game and
 * after a fault. *status has the errors of the prox.
 */
p2pi_check_need p2pi_optimality_need(p2pi_optimality *self, p2p_view *point, p2p_status *status);
/** Returns the place for the value of the program, if that gradient is at the point itself. Else NULL. */
double *p2pi_optimality_wanted_value(p2pi_optimality *self);
/** Take that gradient. x: the iterate. Errors of the problem. */
p2p_status p2pi_optimality_gradient(p2pi_optimality *self, p2p_view g, p2p_view x);
/** Returns true if the node cannot end before the driver has given one more gradient. self may be NULL. */
bool p2pi_optimality_must_confirm(const p2pi_optimality *self);
/** Returns true if the program has given two different gradients at one point. The node then completes no check. */
bool p2pi_optimality_is_random(const p2pi_optimality *self);
/** Returns true while the root calls missing sites. self may be NULL. */
bool p2pi_optimality_is_repairing(const p2pi_optimality *self);
/** Returns true at the root if only return-timeout keeps the run from ending. self may be NULL. */
bool p2pi_optimality_awaits_return(const p2pi_optimality *self);
/** Returns true at the root of a service whose last check has met the tolerance. self may be NULL. */
bool p2pi_optimality_meets_tolerance(const p2pi_optimality *self);

typedef struct {
    double bound; /* figure of the last check to which the tolerance applies, or NaN */
    size_t nodes; /* whose data this figure includes */
    /** P2P_END_TOLERANCE; P2P_END_ROUNDS: the checks give up; P2P_END_STOPPED: the others end without this node. */
    p2p_end end;
    double value;   /* P2P_END_TOLERANCE: f at the point; else NaN */
    p2p_view point; /* with the first two ends: the point of the check */
    p2pi_findings found;
    const uint8_t *missing; /* with the first two ends: a bit for each site that the check lacks; else NULL */
    uint64_t check;         /* differs for each check; 0: the last one has given no figure */
    bool has_ray; /* with P2P_END_ROUNDS: the game seems to have no solution (core/preconditioner/game_ray.h) */
} p2pi_verdict;

/** self may be NULL. */
p2pi_verdict p2pi_optimality_verdict(const p2pi_optimality *self);
/** If a ray has ended the run, set the members of `out` that describe it. self may be NULL. */
void p2pi_optimality_describe_ray(const p2pi_optimality *self, p2p_verdict *out);
/** The verdict of the last check of a service, as if it had ended the run. Its `check` is 0 if the node lacks its point. */
p2pi_verdict p2pi_optimality_interim(const p2pi_optimality *self);

/** Note the step size of the method. It shows the root that its metric no longer fits. */
void p2pi_optimality_note_step(p2pi_optimality *self, double step);

/** The digest of a point or a gradient. It is not 0. */
uint32_t p2pi_check_digest(p2p_view v);

#endif
