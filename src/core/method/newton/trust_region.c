/*
 * Computes the Newton direction (H + shift I)^-1 g within a trust radius, for the gradient g and a Hessian H that may
 * be indefinite (trust_region.h). `last` is the previous direction, and `slope` its product with the previous
 * gradient.
 */
#include "core/method/newton/trust_region.h"
#include "core/method/matrices.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>
#include <string.h>

/* The first radius, as a multiple of |g|. */
static const double FIRST_RADIUS = 100;
/* The radius is at least |g| / (SAFE_DIVISOR dim). */
static const double SAFE_DIVISOR = 32;
/* Factors of the radius after an overshoot, before LATE_ROUND and from then on. */
static const double EARLY_SHRINK = 0.5, LATE_SHRINK = 0.3;
/* Relative increase of the diagonal of H, in single and double precision. */
static const double JITTER_F32 = 1e-5, JITTER_F64 = 1e-9;
/* The search for the shift starts at the previous one divided by SHIFT_DECAY, but not below SHIFT_MIN. */
static const double SHIFT_DECAY = 16, SHIFT_MIN = 1e-12;

enum { LATE_ROUND = 100 };

p2p_status
p2pi_trust_region_start(p2pi_trust_region *self, p2p_method_context *m)
{
    const size_t d = m->setting->dim;

    if ((self->matrix = p2p_method_alloc(m, (2 * d * d + d) * sizeof *self->matrix)) == NULL)
        return P2P_ENOMEM;
    self->factor = self->matrix + d * d;
    self->direction = self->factor + d * d;
    P2P_TRY(p2p_state_vector(m, "direction", P2P_STATE_LOCAL, 0, &self->last));
    P2P_TRY(p2p_state_scalar(m, "slope", P2P_STATE_LOCAL, &self->slope));
    return p2p_state_scalar(m, "shift", P2P_STATE_LOCAL, &self->shift);
}

/*
 * The radius halves after an overshoot, and doubles if more than half of the slope is left. L is at most the
 * dimension, so `safe` is a short gradient step, which is stable even if the nodes mix slowly. If the Hessian jumps,
 * halving and doubling can form a cycle, so a late overshoot shrinks the radius more.
 */
static double
next_radius(const p2pi_trust_region *self, uint32_t round, p2p_view g)
{
    const p2p_view last = p2p_view_of(self->last);
    const double safe = p2p_vec_norm2(g) / (SAFE_DIVISOR * (double)g.dim), slope = p2p_vec_dot(g, last);
    const double shrink = round < LATE_ROUND ? EARLY_SHRINK : LATE_SHRINK, grow = slope < self->slope / 2 ? 1 : 2;

    if (self->shift == 0)
        return FIRST_RADIUS * p2p_vec_norm2(g);
    return fmax(safe, p2p_vec_norm2(last) * (slope < 0 ? shrink : grow));
}

/* Returns the length of the direction, or infinity. The larger diagonal hides rounding errors if H is singular. */
static double
solve_shifted(p2pi_trust_region *self, p2p_view g, double shift)
{
    const double diagonal = 1 + (g.type == P2P_F32 ? JITTER_F32 : JITTER_F64);
    const p2p_vec direction = { self->direction, g.dim, P2P_F64 };
    const size_t d = g.dim;

    memcpy(self->factor, self->matrix, d * d * sizeof *self->factor);
    for (size_t i = 0; i < d; i++)
        self->factor[i * d + i] = diagonal * self->matrix[i * d + i] + shift;
    p2p_vec_convert(direction, g);
    return p2pi_solve_positive(d, self->factor, self->direction) ? p2p_vec_norm2(p2p_view_of(direction)) : INFINITY;
}

/*
 * Replace g by the direction, doubling the shift until that is at most twice as long as the radius. The first shift
 * that makes the matrix definite may leave it almost singular, so the next one is taken.
 */
p2p_status
p2pi_trust_region_solve(p2pi_trust_region *self, uint32_t round, p2p_view H, p2p_vec g)
{
    const double radius = next_radius(self, round, p2p_view_of(g));
    double length;
    bool definite = true;

    p2p_symmetric_unpack(g.dim, H, self->matrix);
    self->shift = fmax(self->shift / SHIFT_DECAY, SHIFT_MIN);
    while (!((length = solve_shifted(self, p2p_view_of(g), self->shift)) <= 2 * radius) || !definite) {
        definite = isfinite(length);
        if (!isfinite(self->shift *= 2))
            return p2p_fail(P2P_EDIVERGED, "the mean Hessian or the mean gradient is not finite");
    }
    p2p_vec_convert(self->last, (p2p_view){ self->direction, g.dim, P2P_F64 });
    if (length > radius)
        p2p_vec_scale(self->last, radius / length);
    self->slope = p2p_vec_dot(p2p_view_of(g), p2p_view_of(self->last));
    p2p_vec_copy(g, p2p_view_of(self->last));
    return P2P_OK;
}
