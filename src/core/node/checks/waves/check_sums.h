/*
 * The last wave of an optimality check (optimality.h), without its messages: the terms of one node at the point, and
 * their sums. criteria.h turns these into a figure.
 *
 * The terms take up to four gradients: at the point, at the two probes of the residual, and at the point again. Only the
 * first check of a program needs the last one. It shows whether the gradients are random, as with minibatches.
 * The probes for the curvature follow, if the check measures it (core/preconditioner/probes.h). The probes of a game replace
 * those of the residual.
 */
#ifndef P2PI_CHECK_SUMS_H
#define P2PI_CHECK_SUMS_H

#include "core/preconditioner/game_probes.h"
#include "core/preconditioner/probes.h"
#include "core/problem/bound.h"
#include "core/problem/residual.h"

#include <p2popt/verdict.h>
#include <stdbool.h>

typedef enum {
    P2PI_NEEDS_NOTHING,
    P2PI_NEEDS_POINT,    /* the gradient at the point */
    P2PI_NEEDS_PROBE,    /* at the probe for the blocks of the residual */
    P2PI_NEEDS_SCALES,   /* at the probe for its entries */
    P2PI_NEEDS_GAME,     /* at a probe of a game */
    P2PI_NEEDS_REPEAT,   /* at the point again */
    P2PI_NEEDS_CURVATURE /* at a probe for the curvature */
} p2pi_check_need;

/** The owner provides the memory. The vectors have the shape of the iterate. */
typedef struct {
    p2p_problem *problem;
    p2p_vec point, sum; /* sum: of the gradients */
    p2pi_evidence *evidence;
    p2pi_block_sums *blocks;
    p2pi_entry_scale *scales;
    p2p_vec own, work;      /* the gradient of this node; scratch within one call */
    p2pi_probes *probes;    /* NULL: no check measures the curvature */
    p2pi_game_probes *game; /* of this point, or NULL. The owner sets it after p2pi_check_sums_begin */
    double given_value;     /* at the point, by an own loop; NaN: none */
    p2pi_check_need need;
    bool waits;        /* the first checks do not measure, and their residual may end the run */
    bool measures;     /* this point gets the probes for the curvature */
    bool needs_scales; /* it gets the probe for the entries */
    bool must_repeat;  /* the program has not yet been tested for random gradients */
    bool is_random;    /* that test has given two different gradients */
} p2pi_check_sums;

/** The number of values of p2p_stall. */
enum { P2PI_STALLS = P2P_STALLED_BY_ROUNDING + 1 };

/** The result of a check, as the root sends it. */
typedef struct {
    double measure_value;
    double goal;          /* that the tolerance auto stands for */
    double duality_gap;   /* NaN: there is none */
    uint32_t measure;     /* a p2p_measure */
    uint32_t block;       /* with the largest residual */
    uint32_t has_stalled; /* a p2p_stall */
    uint64_t unsolved;    /* 1 + the entry whose residual has given the figure; 0: none */
} p2pi_findings;

/** Returns true if a small residual cannot end the run, because the curvature gives a better figure. */
static inline bool
p2pi_check_sums_prefer_curvature(const p2pi_check_sums *self)
{
    return self->probes != NULL && !self->waits;
}

/** Returns the number of scales that belong to sums with this evidence. A check that measures ignores them. */
size_t p2pi_check_sums_scales(const p2pi_check_sums *self, const p2pi_evidence *evidence);
/** Returns the residual that ends a run with this tolerance. NaN: auto. */
double p2pi_check_sums_goal(const p2pi_check_sums *self, double tolerance);

/** Set the sums to 0. The point must be set. metric NULL: the check does not measure the curvature. */
void p2pi_check_sums_begin(p2pi_check_sums *self, const p2pi_precond *precond);
/** Get the point of the gradient that self->need names. It is valid until `work` changes. Errors of the prox. */
p2p_status p2pi_check_sums_point(p2pi_check_sums *self, p2p_view *out);
/** Take that gradient. iterate: of this node. Errors of the problem. */
p2p_status p2pi_check_sums_take(p2pi_check_sums *self, p2p_view g, p2p_view iterate);

/** Returns false if some node has no finite gradient at the point. The sums then give no figure. */
bool p2pi_check_sums_are_finite(const p2pi_check_sums *self);
/** Compute the residual of complete sums. `sum` must have the mean gradient. Errors of the prox. */
p2p_status p2pi_check_sums_residual(p2pi_check_sums *self, p2pi_residual *r, p2pi_findings *found);

#endif
