/* Stratified sampling of the slope along a piecewise linear path (loss_profile.h). */
#include "core/judge/numerics/loss_profile.h"

#include "core/base/crc32.h"
#include "core/problem/limits.h"

#include <float.h>
#include <math.h>
#include <p2popt/internal/problem_details.h>

/* The draws of one site between two knots must show their own noise. Chosen empirically. */
enum { PIECE_DRAWS_MIN = 8 };
static const double GOLDEN_SHARE = 0.6180339887498949;

p2pi_loss_profile *
p2pi_profile_new(p2pi_arena *arena, p2p_problem *problem, uint32_t rank)
{
    p2pi_loss_profile *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return NULL;
    p2p_vec *const vectors[] = { &self->base, &self->from, &self->to, &self->point };

    self->problem = problem;
    self->phase = fmod(0.5 + rank * GOLDEN_SHARE, 1);
    for (size_t i = 0; i < sizeof vectors / sizeof *vectors; i++)
        *vectors[i] = (p2p_vec){ p2pi_arena_array(arena, problem->dim, p2p_dtype_size(problem->type)), problem->dim,
                                 problem->type };
    return p2pi_arena_status(arena) == P2P_OK ? self : NULL;
}

void
p2pi_profile_set_base(p2pi_loss_profile *self, p2p_view x)
{
    p2p_vec_copy(self->base, x);
    self->digest = p2pi_crc32(0, x.data, x.dim * p2p_dtype_size(x.type)) | 1;
}

double
p2pi_profile_share(unsigned knot)
{
    return ldexp(1, (int)knot + 1 - P2PI_KNOTS);
}

/* An entry stops at the kink of a 1-norm, so that it becomes exactly 0. A prox with so short a step only projects. */
void
p2pi_profile_knot(const p2pi_loss_profile *self, unsigned knot, p2p_vec out)
{
    for (size_t k = 0; k < out.dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(self->problem, k);
        const double x_k = p2p_vec_get(p2p_view_of(self->base), k);
        const double y_k = x_k + p2pi_profile_share(knot) * (p2p_vec_get(self->end, k) - x_k);

        p2p_vec_set(out, k, limits.l1 > 0 && x_k * y_k < 0 ? 0 : y_k);
    }
    if (p2p_vec_first_nonfinite(p2p_view_of(out)) < out.dim ||
        p2p_problem_prox(self->problem, FLT_MIN, out) != P2P_OK)
        p2p_vec_copy(out, p2p_view_of(self->base));
}

static unsigned
draws_before(unsigned knot, unsigned draws)
{
    return (unsigned)fmax(PIECE_DRAWS_MIN, draws * p2pi_profile_share(knot) / (knot > 0 ? 2 : 1));
}

unsigned
p2pi_profile_cost(unsigned draws)
{
    unsigned cost = 0;

    for (unsigned knot = 0; knot < P2PI_KNOTS; knot++)
        cost += draws_before(knot, draws);
    return cost;
}

/* Rounding must not carry the point beyond a bound that both ends share. */
static void
place_draw(p2pi_loss_profile *self)
{
    const double share = (self->taken + self->phase) / draws_before(self->knot, self->draws);

    for (size_t k = 0; k < self->point.dim; k++) {
        const double a = p2p_vec_get(p2p_view_of(self->from), k), b = p2p_vec_get(p2p_view_of(self->to), k);

        p2p_vec_set(self->point, k, a + share * (b - a));
    }
}

static void
begin_piece(p2pi_loss_profile *self, unsigned knot)
{
    p2p_vec_copy(self->from, p2p_view_of(knot > 0 ? self->to : self->base));
    p2pi_profile_knot(self, knot, self->to);
    self->knot = knot;
    self->taken = 0;
    place_draw(self);
}

bool
p2pi_profile_begin(p2pi_loss_profile *self, p2p_view end, unsigned draws)
{
    self->sums = (p2pi_profile_sums){ 0 };
    self->end = end;
    self->draws = draws;
    if (self->digest != 0)
        begin_piece(self, 0);
    return self->digest != 0;
}

static double
slope_along_piece(const p2pi_loss_profile *self, p2p_view g)
{
    double slope = 0;

    for (size_t k = 0; k < g.dim; k++)
        slope +=
            p2p_vec_get(g, k) * (p2p_vec_get(p2p_view_of(self->to), k) - p2p_vec_get(p2p_view_of(self->from), k));
    return slope;
}

/*
 * The differences of successive slopes show the noise without the trend. A site goes no further than the domain of its
 * function, and the NaN or infinity in its sum then covers all later knots.
 */
bool
p2pi_profile_take(p2pi_loss_profile *self, p2p_view g)
{
    const double slope = slope_along_piece(self, g), n = draws_before(self->knot, self->draws);

    self->sums.rise[self->knot] += slope / n;
    if (self->taken++ > 0)
        self->sums.variance[self->knot] += pow(slope - self->last_slope, 2) / (2 * n * (n - 1));
    self->last_slope = slope;
    if (isfinite(slope) && self->taken < n) {
        place_draw(self);
        return true;
    }
    if (isfinite(slope) && self->knot + 1 < P2PI_KNOTS) {
        begin_piece(self, self->knot + 1);
        return true;
    }
    self->sums.sites++;
    self->sums.weight += self->problem->weight;
    self->sums.bases += self->digest;
    return false;
}

bool
p2pi_profile_is_complete(const p2pi_loss_profile *self, double sites)
{
    return self->sums.sites == sites && self->sums.bases == sites * self->digest;
}

static double
regulariser_at(const p2pi_loss_profile *self, p2p_vec x)
{
    double psi;

    return p2p_problem_regulariser(self->problem, p2p_view_of(x), &psi) == P2P_OK ? psi : NAN;
}

void
p2pi_profile_rises(p2pi_loss_profile *self, p2pi_measured_rise out[P2PI_KNOTS])
{
    const double at_base = regulariser_at(self, self->base), weight = self->sums.weight;
    double sum = 0, variance = 0;

    for (unsigned knot = 0; knot < P2PI_KNOTS; knot++) {
        sum += self->sums.rise[knot];
        variance += self->sums.variance[knot];
        p2pi_profile_knot(self, knot, self->point);
        out[knot] = (p2pi_measured_rise){ sum / weight + (regulariser_at(self, self->point) - at_base),
                                          sqrt(variance) / weight };
        if (!isfinite(out[knot].rise) || !isfinite(out[knot].error))
            out[knot] = (p2pi_measured_rise){ INFINITY, 0 };
    }
}
