/*
 * The plan of a run: its graph, its method, the source of its step size, and its end. Each decision follows from the facts of the
 * run, and needs no node. The description, the method auto and the node all ask here.
 */
#ifndef P2PI_RUN_PLAN_H
#define P2PI_RUN_PLAN_H

#include "core/engine/engine.h"
#include "core/problem/problems.h"
#include "core/swarm/description.h"
#include "core/swarm/requirements.h"

/** The facts of a run. */
enum {
    /* Of the description. */
    P2PI_RUN_TOLERATE = 1 << 0,
    P2PI_RUN_ROBUST = 1 << 1, /* the aggregator is more than the mean */
    P2PI_RUN_SEATS = 1 << 2,
    P2PI_RUN_SERVICE = 1 << 3,
    P2PI_RUN_PACED = 1 << 4, /* the key every */
    P2PI_RUN_BATCH = 1 << 5,
    P2PI_RUN_STEP = 1 << 6, /* the key step is a number */
    P2PI_RUN_AUTO_ROUNDS = 1 << 7,

    /* Of the problem. */
    P2PI_RUN_PROGRAM = 1 << 8, /* it is not built in */
    P2PI_RUN_LOCAL = 1 << 9,   /* it has local variables */
    P2PI_RUN_GAME = 1 << 10,
    P2PI_RUN_AVERAGE = 1 << 11,
    P2PI_RUN_NETWORK = 1 << 12,
    P2PI_RUN_NONCONVEX = 1 << 13,
    P2PI_RUN_UPDATES = 1 << 14,
    P2PI_RUN_PROX = 1 << 24,      /* it has a set or a 1-norm */
    P2PI_RUN_OPTIMISER = 1 << 25, /* the updates come from an optimiser that accepts a dual vector */

    /* The caller adds these. */
    P2PI_RUN_CHOICE = 1 << 15,    /* the method auto asks, so the aggregator will follow the method */
    P2PI_RUN_BYZANTINE = 1 << 16, /* the aggregator tolerates at least one node */
    P2PI_RUN_APP_LOOP = 1 << 17,
    P2PI_RUN_FILTER = 1 << 18,
    P2PI_RUN_ATTACKED = 1 << 19,    /* the run is a test with Byzantine nodes */
    P2PI_RUN_NO_RESTARTS = 1 << 20, /* a failed node never returns */
    P2PI_RUN_ESTIMATED = 1 << 21,   /* the agreed constants include an estimate */
    P2PI_RUN_RANDOM = 1 << 22,      /* a test or a check has found that the gradients of the program are random */
    P2PI_RUN_PERSONAL = 1 << 23,    /* the method gives each node a personalised model */

    P2PI_RUN_NOISY = P2PI_RUN_BATCH | P2PI_RUN_NETWORK | P2PI_RUN_UPDATES | P2PI_RUN_RANDOM
};

/** Returns the facts of the description and of the problem, which may be NULL. */
unsigned p2pi_plan_facts(const p2p_swarm *swarm, const p2p_problem *problem);

/** Returns true if the problem, which may be NULL, has an optimiser, and the method uses it (p2popt/own_optimiser.h). */
bool p2pi_plan_uses_optimiser(const p2pi_description *values, const p2p_problem *problem);

/* ---- the graph */

/** Most nodes of a complete graph, if the method profits from many neighbours. It is an estimate. */
enum { P2PI_COMPLETE_MOST = 64 };

/** Returns the topology that seats, tolerate and every choose for any method, or NULL. */
const char *p2pi_plan_required_graph(const p2pi_description *values);
/** Returns the topology for the default method. */
const char *p2pi_plan_default_graph(const p2pi_description *values, unsigned facts, size_t nodes);
/** Returns that topology if the named method accepts it, and otherwise one that it accepts. */
const char *p2pi_plan_graph_of_method(const p2pi_description *values, unsigned facts, size_t nodes);

/* ---- the method */

typedef struct {
    uint64_t with, without; /* the row needs all of the first facts and demands, and none of the second */
    const char *name;       /* a spec. NULL: no method serves this situation */
    const char *reason;     /* for this method or for none, as the user reads it. It may be NULL with a method */
} p2pi_default_method;

const p2pi_default_method *p2pi_plan_default_method(unsigned facts, unsigned requirements);
/** The same for a description. problem may be NULL. */
const p2pi_default_method *p2pi_plan_default_of(const p2p_swarm *swarm, const p2p_problem *problem);
/** P2P_ENOTSUP: the row has no method. */
p2p_status p2pi_plan_accept(const p2pi_default_method *method);

/** The default method, the named one, or its form for games, with the key step. P2P_ENOTSUP; errors of its spec. */
p2p_status p2pi_plan_method(const p2p_swarm *swarm, const p2p_problem *problem, p2p_spec *out);

/* ---- noisy gradients (p2popt-sgd(7)) */

/** Returns true if the run is a minimisation with noisy gradients and a last round. */
bool p2pi_plan_trains(unsigned facts);

enum { P2PI_LOCAL_STEPS_MOST = 16 }; /* that the latency of any link can justify */

typedef struct {
    const char *graph;
    unsigned local_steps;      /* that acold takes in a round, unless its spec has a number */
    unsigned local_steps_most; /* that an assumed latency can justify */
} p2pi_training;

/** Returns the default graph and the local steps of such a run. */
p2pi_training p2pi_plan_training(size_t nodes);
/** Returns true if the nodes test before the rounds whether the gradients of the program are random. */
bool p2pi_plan_tests_noise(const p2p_swarm *swarm, const p2pi_description *values, const p2p_problem *problem);

/* ---- the constants for the step size */

enum { P2PI_SMOOTHNESS = 1, P2PI_CONVEXITY = 2 };

typedef struct {
    bool are_ignored;   /* the method gets neither L nor mu, and measures them */
    bool delays_cycles; /* the method starts in the scales of the problem. Only slow progress brings a metric */
    unsigned estimable; /* the node may estimate these constants, if the problem lacks them */
    bool allows_scales; /* core/problem/scales.h */
    const p2pi_scales *scales; /* of the problem; NULL: the run uses none */
} p2pi_planned_constants;

/** problem may be NULL. more_facts: a filter or an attack. The handshake compares the other inputs. */
p2pi_planned_constants p2pi_plan_constants(const p2pi_description *values, const p2p_problem *problem,
                                           unsigned more_facts);

/** Returns true if a robust run steps in the metric of its Hessians (core/node/provider/robust_precond.h). It has a layout. */
bool p2pi_plan_changes_variables(const p2p_swarm *swarm, const p2p_problem *problem);

/* ---- the whole plan, when the method has started */

typedef enum { P2PI_STEP_GIVEN, P2PI_STEP_FORMULA, P2PI_STEP_ESTIMATED, P2PI_STEP_MEASURED } p2pi_step_source;
typedef enum { P2PI_ENDS_BY_ROUNDS, P2PI_ENDS_BY_CHECKS, P2PI_ENDS_BY_PLATEAU, P2PI_ENDS_NEVER } p2pi_planned_end;

typedef struct {
    unsigned facts;
    p2pi_step_source step;
    p2pi_planned_end end;
    int64_t rounds;       /* the limit */
    bool is_exact;        /* the run can converge to the solution */
    bool wants_checks;    /* it must meet a tolerance */
    const char *obstacle; /* why it can have no checks, or NULL */
    bool has_checks;      /* that give a verdict */
    bool restarts_game;   /* checks scale and restart the method, also if they give no verdict */
    bool has_last_check;  /* core/node/protocol/shutdown/final_average.h */
    bool may_give_up;     /* the checks also end a run that makes no progress */
    bool has_grace;       /* core/node/membership/grace.h */
    bool keeps_state;     /* core/node/protocol/continuous/service.h */
} p2pi_run_plan;

/**
 * Returns true if `rounds` is a budget to be used up rather than an iteration limit, so that the default tolerance is 0.
 * This holds for minibatch runs, which have no convergence checks, and for an application-driven loop (more_facts), which
 * may count on every round, for example because its objective changes over time.
 */
bool p2pi_plan_has_budget(const p2pi_description *values, unsigned more_facts);

/** Predict `keeps_state` before the method has started. problem may be NULL. */
bool p2pi_plan_expects_state(const p2pi_description *values, const p2p_problem *problem, unsigned more_facts);

/** Set `step` from the facts, and from the options of the started method. P2P_ENOMEM. */
p2p_status p2pi_plan_step(p2pi_run_plan *self, const p2p_spec *method, const p2p_method_options *started);
/** Returns the share of f at which a bound ends the run. 0: the tolerance is a number, or machine precision. */
double p2pi_plan_precision(const p2pi_description *values, const p2p_problem *problem);
/** Set the members from `end` on. Call this again if the facts change. */
void p2pi_plan_end(p2pi_run_plan *self, const p2pi_description *values, const p2pi_engine_traits *traits,
                   const p2p_method_options *options);

/** One line for the log. */
p2p_text p2pi_plan_text(const p2pi_run_plan *self, const p2pi_description *values);

#endif
