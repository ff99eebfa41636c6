/*
 * Estimates the row norms G of the Jacobian of an operator, with column k scaled by X_k (`reach`), from random finite
 * differences (row_norm_probes.h):
 *
 *     G_k^2 = sum over the nodes i of the mean over the directions s of (F_ik(P(x + X s)) - F_ik(x))^2
 *
 * P projects onto the feasible set. With X proportional to |x|, G gives the denominators ("sizes") of
 * core/problem/backward_error.h.
 */
#include "core/preconditioner/vi/row_norm_probes.h"

#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/inline_math.h"
#include "core/problem/residual.h"

#include <float.h>
#include <math.h>
#include <string.h>

/* Smallest ratio of two entries of X in a projection. FLT_MIN times its square is still a normal double. */
static const double RATIO_MIN = 1e-100;

/* ---- constants, chosen empirically */

/* Probes at one point. They come in opposite pairs. */
enum { PROBES = 8 };
/* Lower limit of a change, in rounding errors of F_ik. */
enum { ROUNDINGS = 8 };
/* The probes for the backward error move each entry by this fraction of its magnitude. */
static const double OWN_SHARE = 1e-3;
/* The entries of a direction s have magnitudes uniform in [DIRECTION_MIN, DIRECTION_MIN + 1]. */
static const double DIRECTION_MIN = 0.5;

void
p2pi_row_norm_probes_begin(p2pi_row_norm_probes *self, uint32_t cycle, p2p_random draw)
{
    memset(self->sums, 0, p2pi_row_norm_sums_bytes(self->problem->dim));
    self->sums->cycle = cycle;
    self->least = ROUNDINGS * p2p_dtype_epsilon(self->problem->type);
    self->draw = draw;
    self->done = 0;
}

/*
 * These sums become the denominators of the backward error. Their lower limit is raised so that an F_k of a few
 * rounding errors meets the automatic tolerance.
 */
void
p2pi_row_norm_probes_begin_sizes(p2pi_row_norm_probes *self, p2p_random draw)
{
    p2pi_row_norm_probes_begin(self, 0, draw);
    self->least *= OWN_SHARE / p2pi_residual_goal(self->problem);
    p2p_vec_scale(vec(self->problem->dim, self->reach), OWN_SHARE);
}

const double *
p2pi_row_norm_probes_sizes(const p2pi_row_norm_probes *self, double weight)
{
    for (size_t k = 0; k < self->problem->dim; k++)
        self->y[k] = self->sums->of[k] / (OWN_SHARE * weight);
    return self->y;
}

/* ---- the probes */

/*
 * A prox with these step sizes is the projection in the variables x / X. They are positive, and too short for a
 * regulariser to act.
 */
static void
set_projection_steps(const p2pi_row_norm_probes *self)
{
    const double longest = fmax(p2p_vec_norminf(view(self->problem->dim, self->reach)), DBL_MIN);

    for (size_t k = 0; k < self->problem->dim; k++) {
        const double ratio = p2pi_fmax(self->reach[k] / longest, RATIO_MIN);

        self->steps[k] = (double)FLT_MIN * (ratio * ratio);
    }
}

p2p_status
p2pi_row_norm_probes_project(const p2pi_row_norm_probes *self, p2p_vec out)
{
    set_projection_steps(self);
    P2P_TRY(p2pi_prox_with_steps(self->problem, self->steps, self->y, out));
    p2p_vec_convert(out, view(out.dim, self->y));
    p2pi_limits_restore_totals(self->problem, out); /* the projection of a long probe loses digits */
    return P2P_OK;
}

p2p_status
p2pi_row_norm_probes_point(const p2pi_row_norm_probes *self, p2p_view x, p2p_vec out)
{
    const double sign = self->done % 2 ? -1 : 1;
    p2p_random draw = self->draw;

    /* Both probes of a pair draw the same direction, since `round` selects the position in the random stream. */
    draw.round = self->done / 2;
    p2p_random_uniform(&draw, x.dim, self->y);
    for (size_t k = 0; k < x.dim; k++) {
        const double u = 2 * self->y[k] - 1;

        self->y[k] = p2p_vec_get(x, k) + sign * self->reach[k] * (u + copysign(DIRECTION_MIN, u));
    }
    return p2pi_row_norm_probes_project(self, out);
}

/*
 * Projection onto a simplex is unaffected by adding a constant to all its entries of F. Subtract the weighted mean,
 * so that such a change does not shrink the scales. Test: test_an_offset_of_all_payoffs_costs_no_rounds.
 */
static void
remove_constants(const p2pi_row_norm_probes *self, double *change)
{
    p2pi_simplex simplex;

    set_projection_steps(self);
    for (size_t part = 0; p2pi_next_simplex(self->problem, &part, &simplex);) {
        const p2p_view weights = view(simplex.end - simplex.from, self->steps + simplex.from);
        const double level = dot(weights.dim, weights.data, change + simplex.from) / p2p_vec_norm1(weights);

        for (size_t k = simplex.from; k < simplex.end; k++)
            change[k] -= level;
    }
}

bool
p2pi_row_norm_probes_take(p2pi_row_norm_probes *self, p2p_view at_x, p2p_view at_probe)
{
    for (size_t k = 0; k < at_x.dim; k++)
        self->y[k] = p2p_vec_get(at_probe, k) - p2p_vec_get(at_x, k);
    remove_constants(self, self->y);
    for (size_t k = 0; k < at_x.dim; k++) {
        const double change = isfinite(self->y[k]) ? fabs(self->y[k]) : 0;
        const double least = self->least * fabs(p2p_vec_get(at_x, k));

        self->sums->of[k] = hypot(self->sums->of[k], fmax(change, least) / sqrt(PROBES));
    }
    return ++self->done < PROBES;
}

/* ---- the sums */

size_t
p2pi_row_norm_sums_bytes(size_t dim)
{
    return sizeof(p2pi_row_norm_sums) + dim * sizeof(double);
}

static double
change_in(const uint8_t *bytes, size_t k)
{
    double change;

    memcpy(&change, bytes + p2pi_row_norm_sums_bytes(k), sizeof change);
    return change;
}

bool
p2pi_row_norm_sums_are_valid(const uint8_t *bytes, size_t dim)
{
    for (size_t k = 0; k < dim; k++)
        if (!(change_in(bytes, k) >= 0))
            return false;
    return true;
}

bool
p2pi_row_norm_sums_add(p2pi_row_norm_sums *self, const uint8_t *bytes, size_t dim)
{
    p2pi_row_norm_sums other;

    memcpy(&other, bytes, sizeof other);
    self->is_void |= other.is_void || other.cycle != self->cycle;
    for (size_t k = 0; k < dim; k++)
        self->of[k] = hypot(self->of[k], change_in(bytes, k));
    return other.cycle == self->cycle;
}
