/*
 * What the parts of a judge share (core/judge/interface/judge.h): the point, its sums, the preconditioner and the
 * history. No file outside core/judge may include this header. Each search keeps the rest of its state to itself.
 */
#ifndef P2PI_JUDGE_STATE_H
#define P2PI_JUDGE_STATE_H

#include "core/base/assertion.h"
#include "core/judge/numerics/check_schedule.h"
#include "core/judge/numerics/check_sums.h"
#include "core/judge/numerics/gradient_trend.h"
#include "core/judge/numerics/sampled_residual.h"
#include "core/judge/numerics/stopping_rules.h"
#include "core/judge/numerics/walker.h"
#include "core/judge/state/check_kind.h"
#include "core/preconditioner/curvature/precond_builder.h"
#include "core/preconditioner/optimality/descent_ray.h"
#include "core/preconditioner/optimality/stationarity_test.h"
#include "core/preconditioner/vi/infeasibility_ray.h"
#include "core/preconditioner/vi/vi_restarts.h"
#include "core/problem/budget_sums.h"
#include "core/problem/spans.h"

/**
 * Maximum number of backtracking steps per check; the last returns to the preconditioner's origin. Chosen
 * empirically.
 */
enum { P2PI_BACKTRACKS_MAX = 3 };
enum { P2PI_WATCHED_ROUNDS = 3 }; /* rounds that show whether the last iterate has settled. Chosen empirically */
enum { P2PI_GOOD_GAIN = 100 }; /* a restart cycle is doing well if the measure falls by this factor between checks */

/** What a checkpoint keeps of the attempts. Unless noted, these are Newton attempts (newton_attempts.h). */
typedef struct {
    uint32_t has_stepped; /* some attempt was affordable, and has taken a step */
    uint32_t has_restart; /* some restart cycle began at the result of an attempt */
    uint32_t has_drifted; /* root: an attempt failed along a very flat direction, and none has converged since */
    float curvature;      /* root: along the last step of a failed attempt; infinite: unknown; 0: none failed */
    uint64_t has_lbfgs_restart; /* some leg of a descent attempt has moved the point */
    double resolution;          /* of this node's operator (core/preconditioner/jacobian/jacobian_probes.h) */
    double calls;               /* root: operator calls for the Jacobians of the latest attempt */
    double due_at;              /* root: hop before which only a verdict can demand an attempt */
    double price;               /* root: the least budget that an attempt is known to need */
} p2pi_attempt_progress;

/** The checkpointed state. It contains no pointers, and its arrays follow it in memory. */
typedef struct {
    /* The current point. */
    p2pi_point_request request;
    p2pi_evidence evidence;
    uint32_t has_start;        /* `point` holds x_0, which no check has evaluated yet */
    uint32_t has_last_iterate; /* during the countdown: `sum` holds the previous iterate (check_rounding.c) */
    uint32_t backtracks;       /* root: backtracking steps taken in this check */

    /* The results that this site has heard (p2pi_judge_hear). */
    uint32_t is_mu_refuted; /* the checks have met less curvature than was declared (convexity_test.c) */
    p2pi_findings heard;    /* of the latest one */
    p2pi_findings found;    /* of the latest one whose point this site holds */
    uint64_t found_at;      /* the timestamp of that result */
    uint64_t has_ray;       /* it has the flag P2PI_HAS_RAY */
    double bound, nodes;    /* the latest optimality measure and the number of sites it covers */

    /* The root's record of the run. */
    p2pi_check_history history;
    p2pi_attempt_progress attempts;
    p2pi_infeasibility_ray ray; /* detects a variational inequality without a solution */
    p2pi_descent_ray descent;   /* detects an unbounded minimisation */
    p2pi_sketch_units units;    /* decides whether to sketch in scaled or plain variables */
    double first_bound;         /* the first error bound, which sets a floor for later ones; 0: none */
    uint32_t is_close;          /* a criterion found a small residual, so later checks measure the curvature */
    uint32_t is_slow;           /* p2pi_check_enable_cycles_if_slow has enabled the restart cycles */
    uint64_t is_saturated;      /* the latest check had to limit some scales (precond_update.c) */
    uint64_t sketched_at;       /* round of the latest check with a sketch */

    /* The rounds. */
    p2pi_noise_sizes noise;            /* a copy from p2pi_noise, so that a resumed run judges its noise as before */
    double gains[P2PI_WATCHED_ROUNDS]; /* of the latest ones, newest first (fallback_point.c) */
    double step;                       /* the step size of the method */
} p2pi_check_progress;

struct p2pi_judge {
    /* As in p2pi_judge_setting. */
    p2p_problem *problem;
    const p2pi_configuration *values;
    const p2pi_grant *grants;
    unsigned flags;
    size_t dim, nodes;
    p2p_dtype type;
    uint32_t rank;
    size_t round_overhead, check_overhead;
    p2pi_arena *arena;
    void (*log)(const void *user, p2p_log_level level, const char *line);
    const void *user;

    const p2pi_check_kind *kind;
    p2pi_check_facts facts; /* valid only below a function of the interface that receives them */
    p2pi_check_progress *s;

    /* The parts with private state, which is not checkpointed. */
    struct p2pi_precond_store *store;
    struct p2pi_fallback_point *fallback;
    struct p2pi_convexity_test *convexity; /* NULL unless the application has declared one */
    struct p2pi_newton_attempts *newton;
    struct p2pi_krylov_attempts *krylov;
    struct p2pi_descent_attempt *descent;
    struct p2pi_stationary_points *stationary;
    struct p2pi_walk_search *walks;
    struct p2pi_final_evaluations *final;   /* NULL except in the final check */
    struct p2pi_proximal_finish *finish;    /* NULL except in that of a built-in model with a 1-norm */
    struct p2pi_lbfgs_finish *lbfgs_finish; /* likewise, of a convex built-in model without `samples.moments` */

    /* The point and its terms. The root turns `sum` into the mean gradient, and then into the next point. */
    p2p_vec point, sum, work;
    p2p_vec start;        /* x_0; empty if no criterion needs it */
    p2p_vec former_point; /* the previous evaluation point; allocated only for delta coding */
    p2p_vec gradient;     /* buffer for gradients that the site computes itself */
    double *largest;      /* size of each block, for p2pi_residual_try_zero */
    p2pi_check_sums sums;
    p2pi_sketch_sums *sketches; /* allocated when the first sketch is requested */
    p2pi_flat_directions *flat; /* allocated by the first check that looks for flat directions */
    bool is_sketching;          /* `sketches` belongs to the current point */
    p2pi_walker *walker;        /* NULL except at a point of the walk test */
    p2pi_vi_restarts *vi;       /* NULL except for a variational inequality with restart cycles */
    /* NULL except in the final check of a user-defined minimisation (final_samples.h). */
    struct {
        p2pi_gradient_trend *trend;
        p2pi_gradient_moments *moments; /* these two also need a problem that the finish suits */
        p2pi_loss_profile *profile;
        p2pi_sgd_finish *finish;         /* once this site has been the root */
        p2pi_sampled_residual *residual; /* in place of all these, for a variational inequality */
    } samples;
    struct {
        p2p_vec x;       /* per-node variables, copied with the iterate; empty unless the problem is coupled */
        double residual; /* largest residual since that copy */
        p2p_vec last;    /* the variables of the latest round */
        double path;     /* the length of their steps since that copy */
        bool is_moving;  /* they went on in one direction before it */
        p2p_vec prices;  /* the reported ones, copied with x */
        p2pi_budget_sums *budgets; /* one for each price: the terms of the copy, and then their sums */
        p2pi_budget_floors least;  /* from p2p_conclusion */
        double *units, *work;
        bool has_warned; /* infeasibility among the reachable nodes has been logged */
    } local;

    /* Root of a minimisation: the search that has produced the point, instead of the rounds. */
    struct {
        bool is_set;     /* a Newton attempt */
        double error;    /* its relative error (core/preconditioner/newton/return_test.h); NaN: unknown */
        double residual; /* its scaled residual. Continuous mode keeps both values while it meets the tolerance */
    } newton_point;
    struct {
        p2pi_stationarity_test *test; /* prepared with the estimate of a check; NULL: none is needed */
        bool has_failed;              /* the point is the better one that a test has found (stationary_points.h) */
        bool has_valley;              /* some test has found an error that the gradient had hidden */
        double span_share;            /* of x without its offset, at the latest point that has met the goal */
    } stationarity;
    bool is_after_leg;    /* a leg of a descent attempt */
    bool is_witness;      /* the walk test */
    bool has_tried_zeros; /* some check has evaluated a sparser point (exact_zeros.h) */

    p2pi_precond precond; /* the newest one; dim is 0 if the checks never measure */
    bool has_new_precond; /* as in p2pi_decision */

    /* The root's schedule. Unlike s->history, these members start afresh when a run resumes. */
    double met_for;       /* graph_changed_at if the latest check met the tolerance but lacked nodes; otherwise NaN */
    double history_start; /* hop from which `history` counts; moves when the members or the data change */
    double noise;         /* of the mean gradient, as the latest ordinary point has measured it */
    double range;         /* of f, as in p2pi_descends */
    bool had_hidden_slope; /* at the latest point that met its goal */
    bool meets_tolerance;  /* in continuous mode: the latest check met the tolerance */
};

static inline bool
p2pi_check_may_use(const p2pi_judge *self, p2pi_feature feature)
{
    return p2pi_is_granted(self->grants[feature]);
}

static inline bool
p2pi_check_has_auto_tolerance(const p2pi_judge *self)
{
    return isnan(self->values->tolerance);
}

/** Returns true for a coupled problem, which has per-node variables (kind_local.c). */
static inline bool
p2pi_check_is_local(const p2pi_judge *self)
{
    return self->local.x.dim > 0;
}

/** Returns true if the mean gradient is replaced by the mean of the inputs minus the evaluation point. */
bool p2pi_check_verifies_average(const p2pi_judge *self);

/** Returns true for the final check, which follows the rounds of a run with noisy gradients (kind_final.c). */
static inline bool
p2pi_check_is_final(const p2pi_judge *self)
{
    return (self->flags & P2PI_CHECKS_FINAL) != 0;
}

/** Returns true if the final check may ask for the loss and the gradient over all rows at an auxiliary point. */
static inline bool
p2pi_check_sums_all_rows(const p2pi_judge *self)
{
    return self->finish != NULL || self->lbfgs_finish != NULL;
}

/** Returns the rows of a minibatch. */
static inline double
p2pi_check_batch(const p2pi_judge *self)
{
    return self->values->batch > 0 ? (double)self->values->batch : P2PI_ASSUMED_BATCH;
}

/** Root only. Begin no Newton attempt for speed until the run has doubled in length. */
static inline void
p2pi_check_postpone_attempt(const p2pi_judge *self)
{
    self->s->attempts.due_at = 2 * (double)self->facts.hops - self->history_start;
}

/** Returns true if the first check starts immediately, to give the method its first preconditioner. */
static inline bool
p2pi_check_begins_with_cycle(const p2pi_judge *self)
{
    return (self->flags & P2PI_CHECKS_CYCLES) && !(self->flags & P2PI_CHECKS_DELAY_CYCLES);
}

/** Root only. Returns true if the stopping criterion is an error bound rather than a residual. */
static inline bool
p2pi_check_needs_bound(const p2pi_judge *self)
{
    return p2pi_evidence_has_bound(self->problem, &self->s->evidence) && !self->s->is_close;
}

/** Restarting discards the momentum, so a cycle without a matrix normally lasts until the round count has doubled. */
static inline bool
p2pi_check_cycle_is_over(const p2pi_judge *self)
{
    return (uint64_t)self->facts.round + self->facts.first_rounds >= 2 * (uint64_t)self->precond.head->round;
}

/** Returns true if the point is probed as in row_norm_probes.h rather than with the probes of the residual. */
static inline bool
p2pi_check_probes_vi(const p2pi_judge *self, bool measures)
{
    return self->vi != NULL && (measures || p2pi_set_is_preconditionable(self->problem));
}

/**
 * Returns true if the problem is small and `second-order` allows matrices, so that it gets one however easy it is.
 */
bool p2pi_check_always_uses_matrix(const p2pi_judge *self);
/** Returns the number of hops that cost as much as using a dense matrix. */
double p2pi_check_matrix_price(const p2pi_judge *self);
/** Root only. Returns true if the rounds have cost as much as measuring and factorising a dense matrix. */
bool p2pi_check_has_earned_matrix(const p2pi_judge *self);
/** Root only. Returns true if a run with this relative residual is so slow that a dense matrix is worth its cost. */
bool p2pi_check_matrix_pays_off(const p2pi_judge *self, double residual, double goal);
/** Returns true if vectors are delta-coded: above P2PI_SMALL_DIM_MAX entries, except in the final check. */
static inline bool
p2pi_check_sends_differences(const p2pi_judge *self)
{
    return self->former_point.data != NULL;
}

/**
 * Returns true if the checks round their vectors. Checks with a Hessian do not, because it dwarfs the vectors, and a
 * problem that needs one also needs full precision.
 */
static inline bool
p2pi_check_may_round(const p2pi_judge *self, const p2pi_precond *precond)
{
    return p2pi_check_sends_differences(self) && !precond->head->asks_hessian;
}

/** The space for a sketch occupies no memory until it is written, whereas growing later would leave a copy. */
static inline size_t
p2pi_check_precond_capacity(size_t dim)
{
    return p2pi_precond_bytes(dim, false) + (dim > 0 ? p2pi_sketch_bytes_max(dim) : 0);
}

/** Returns a judge without a kind and the parts with private state, or NULL. */
p2pi_judge *p2pi_check_state_new(const p2pi_judge_setting *setting);
/** Returns the size of self->s with its arrays. */
size_t p2pi_check_progress_bytes(const p2pi_judge *self);
/** Give v the shape of the iterate. Returns false without memory. */
bool p2pi_check_allocate_vector(const p2pi_judge *self, p2p_vec *v);
void p2pi_check_log(const p2pi_judge *self, p2p_log_level level, const char *format, ...) P2P_PRINTF(3, 4);
size_t p2pi_judge_vector_bytes(const p2pi_judge *self);
/** Record this check in the history that schedules the next one. Trial points are ignored. */
void p2pi_check_note_progress(p2pi_judge *self, double measure_value, double goal);
/** Returns the tolerance, or `automatic` if it is auto, which is stored as NaN. */
double p2pi_check_tolerance_or(const p2pi_judge *self, double automatic);
/** Returns true if a tolerance is set and refers to f - f*, as for a built-in problem or one with an error bound. */
bool p2pi_check_limits_excess(const p2pi_judge *self);
/** Returns the fraction of the point's size that is not an offset (core/problem/spans.h). Overwrites self->work. */
double p2pi_check_span_share(p2pi_judge *self, double goal);

/** Returns true if the run has already accepted its point, before it resumed or in continuous mode. */
static inline bool
p2pi_check_was_accepted(const p2pi_judge *self)
{
    return (self->facts.repeats && self->facts.had_converged) || self->meets_tolerance;
}

#endif
