/*
 * The arithmetic of a check (core/judge/interface/terms.h): one node's terms at the evaluation point and their sums, from
 * which criteria.h computes the optimality measure.
 *
 * The terms require up to four gradients: one at the point, two at finite-difference probes that scale the residual,
 * and a repeat at the point. The repeat measures the noise of a user-defined problem (core/problem/noise.h), and is
 * needed after the first check only if there is some. Curvature probes follow if requested
 * (core/preconditioner/curvature/curvature_probes.h). A variational inequality may replace the residual's probes with
 * its own.
 */
#ifndef P2PI_CHECK_SUMS_H
#define P2PI_CHECK_SUMS_H

#include "core/judge/numerics/check_result.h"
#include "core/preconditioner/curvature/curvature_probes.h"
#include "core/preconditioner/vi/row_norm_probes.h"
#include "core/problem/bound.h"
#include "core/problem/residual.h"

/** The owner provides the memory. The vectors have the shape of the iterate. */
typedef struct {
    p2p_problem *problem;
    p2p_vec point, sum; /* sum: of the gradients */
    p2pi_evidence *evidence;
    p2pi_block_sums *blocks;
    p2pi_entry_scale *scales;
    p2p_vec own, work;                     /* the gradient of this node; scratch within one call */
    p2pi_curvature_probes *probes;         /* NULL: no check measures the curvature */
    p2pi_row_norm_probes *vi;              /* of this point, or NULL. The owner sets it after p2pi_check_sums_begin */
    double given_value;                    /* loss at the point, from an application-driven loop; NaN: none */
    struct p2pi_jacobian_probes *jacobian; /* to be measured at this point, or NULL. Set like `vi` */
    struct p2pi_walker *walker;            /* likewise */
    p2pi_noise_trial trial;                /* begins with the first repeat. The owner provides `at_probe` */
    p2pi_check_need need;
    bool ignores_mu;   /* the declared strong convexity is no evidence. Set like `vi` */
    bool is_newton;    /* the point belongs to a Newton attempt, and has no probes except for `jacobian` */
    bool measures;     /* the curvature is probed at this point */
    bool needs_scales; /* P2PI_NEEDS_SCALES applies at this point */
    bool must_repeat;  /* the problem has not yet been tested for random gradients */
    bool is_random;    /* that test found them stochastic */
} p2pi_check_sums;

/** Returns true if a small residual cannot end the run, because the curvature yields a better error estimate. */
static inline bool
p2pi_check_sums_prefer_curvature(const p2pi_check_sums *self)
{
    return self->probes != NULL;
}

/**
 * Returns the number of per-entry scales in sums with this evidence. They are unused if the curvature is measured.
 */
size_t p2pi_check_sums_scales(const p2pi_check_sums *self, const p2pi_evidence *evidence);
/** Returns the residual that ends a run with this tolerance. NaN: auto. */
double p2pi_check_sums_goal(const p2pi_check_sums *self, double tolerance);

/** Reset the sums for the point, which must already be set. The curvature is measured unless precond is NULL. */
void p2pi_check_sums_begin(p2pi_check_sums *self, const p2pi_precond *precond);
/** Get the point at which self->need wants a gradient. It is valid until `work` changes. Returns prox errors. */
p2p_status p2pi_check_sums_point(p2pi_check_sums *self, p2p_view *out);
/** Accumulate that gradient and advance self->need. `iterate` is the local iterate. Returns problem errors. */
p2p_status p2pi_check_sums_take(p2pi_check_sums *self, p2p_view g, p2p_view iterate);

/** Returns false if some node's gradient at the point is not finite, which makes the sums unusable. */
bool p2pi_check_sums_are_finite(const p2pi_check_sums *self);
/** Compute the residual from complete sums. `sum` must hold the mean gradient. Returns prox errors. */
p2p_status p2pi_check_sums_residual(p2pi_check_sums *self, p2pi_residual *r, p2pi_findings *found);

#endif
