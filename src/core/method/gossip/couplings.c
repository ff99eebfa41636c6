/*
 * Over-relaxed ADMM for *couplings*, which are constraints a = b between the entry `own` at this end of an edge and
 * the entry `other` at the far end. Each has a consensus value z and a multiplier u, and adds u (a - z) + rho (a -
 * z)^2 / 2 to this end's augmented Lagrangian. The couplings of a set share the adaptive penalty rho.
 *
 * Indices and counts are doubles because the structs live in a checkpointed vector. See couplings.h.
 */
#include "core/method/gossip/couplings.h"

#include <float.h>
#include <math.h>

static size_t
places(const p2pi_couplings *self)
{
    return (size_t)self->count;
}

size_t
p2pi_couplings_size(size_t count)
{
    return (sizeof(p2pi_couplings) + count * sizeof(p2pi_coupling)) / sizeof(double);
}

p2pi_couplings *
p2pi_couplings_take(double **next, size_t count)
{
    p2pi_couplings *self = (p2pi_couplings *)*next;

    *next += p2pi_couplings_size(count);
    self->count = (double)count;
    p2pi_couplings_restart(self);
    return self;
}

void
p2pi_couplings_connect(p2pi_couplings *self, size_t place, size_t own, size_t other)
{
    self->at[place].used = 1;
    self->at[place].own = (double)own;
    self->at[place].other = (double)other;
}

bool
p2pi_couplings_are_empty(const p2pi_couplings *self)
{
    for (const p2pi_coupling *c = self->at; c < self->at + places(self); c++)
        if (c->used)
            return false;
    return true;
}

/*
 * Add the couplings' terms to the local subproblem, which has weights[k] a^2 / 2 - sums[k] a for its entry a = x[k].
 */
void
p2pi_couplings_add(const p2pi_couplings *self, double *weights, double *sums)
{
    for (const p2pi_coupling *c = self->at; c < self->at + places(self); c++)
        if (c->used) {
            weights[(size_t)c->own] += self->rho;
            sums[(size_t)c->own] += self->rho * c->z - c->u;
        }
}

void
p2pi_couplings_add_multipliers(const p2pi_couplings *self, double *sums)
{
    for (const p2pi_coupling *c = self->at; c < self->at + places(self); c++)
        if (c->used)
            sums[(size_t)c->own] -= c->u;
}

double
p2pi_least_multiplier(const p2pi_block_scale *scale)
{
    return scale->are_prices ? scale->least / scale->rho : scale->least * scale->rho;
}

/*
 * The primal residual is the distance from z, and the dual one is rho times that distance. A single u is no measure
 * of the multiplier, because a huge number can circulate for ever on a cycle of copies.
 */
double
p2pi_couplings_residual(const p2pi_couplings *self, const double *own, const double *multipliers,
                        const double *floors, const p2pi_block_scale *scale)
{
    double largest = 0;

    for (const p2pi_coupling *c = self->at; c < self->at + places(self); c++)
        if (c->used) {
            const size_t k = (size_t)c->own;
            const double value = fmax(fabs(c->z), scale->least);
            const double least = fmin(floors[k] > 0 ? floors[k] : INFINITY, p2pi_least_multiplier(scale));
            const double multiplier = fmax(fabs(multipliers[k]), least);

            largest = fmax(largest, fabs(own[k] - c->z) / fmin(value, multiplier / self->rho));
        }
    return largest;
}

/* The consensus value z moves towards the mean of the two ends, and the multiplier u accumulates their difference. */
void
p2pi_couplings_update(p2pi_couplings *self, const double *own, const double *other, double damping)
{
    const double over_relaxation = 1.5;
    const double relaxation = over_relaxation * damping;

    for (p2pi_coupling *c = self->at; c < self->at + places(self); c++)
        if (c->used) {
            const double a = own[(size_t)c->own], b = other[(size_t)c->other];

            c->z += relaxation * ((a + b) / 2 - c->z);
            c->u += relaxation * self->rho * (a - b) / 2;
        }
}

/* ---- the penalty */

/*
 * The constants were chosen empirically. rho adapts at the ages 5, 10, 15, 20, 26, 33, ..., and from then on at least
 * every INTERVAL_MAX updates, because the data of a continuous run may change at any time.
 */
enum { INTERVAL_MIN = 5, INTERVAL_MAX = 250 };
static const double interval_share = 0.3;
/*
 * Limits on the factor of one adaptation, and on the ratio to the initial penalty. The latter keeps the multipliers
 * from growing exponentially while the problem is infeasible.
 * Test: test_a_budget_that_needs_an_absent_node_gives_only_a_warning.
 */
static const double factor_max = 4, ratio_max = 1e4;
/* Relative changes of z that may be mere errors of the local solver. */
static const double noise_share = 1e-8;

static void
remember(p2pi_couplings *self)
{
    for (p2pi_coupling *c = self->at; c < self->at + places(self); c++) {
        c->z_before = c->z;
        c->u_before = c->u;
    }
}

void
p2pi_couplings_begin(p2pi_couplings *self, double rho)
{
    if (!(self->rho > 0))
        self->rho = rho;
}

void
p2pi_couplings_restart(p2pi_couplings *self)
{
    self->age = 0;
    self->due = INTERVAL_MIN;
    remember(self);
}

void
p2pi_couplings_clear(p2pi_couplings *self)
{
    self->rho = 0;
    for (p2pi_coupling *c = self->at; c < self->at + places(self); c++)
        c->z = c->u = 0;
    p2pi_couplings_restart(self);
}

/*
 * Returns true if the constraint binds. The multiplier of a slack one is 0, except that a change of the data briefly
 * disturbs a price, so a price that has just appeared or is about to vanish does not count.
 */
static bool
is_active(const p2pi_coupling *c, const p2pi_block_scale *scale)
{
    if (!scale->are_prices)
        return fabs(c->u) > p2pi_least_multiplier(scale);
    return fabs(c->z) > fmax(p2pi_least_multiplier(scale), fabs(c->z - c->z_before));
}

static double
between(double value, double a, double b)
{
    return fmin(fmax(value, fmin(a, b)), fmax(a, b));
}

void
p2pi_couplings_limit(p2pi_couplings *self, double rho, double ratio)
{
    self->rho = between(self->rho, rho / ratio, rho * ratio);
}

/*
 * The primal weight update of PDLP (Applegate et al., NeurIPS 2021, arXiv:2106.04756, algorithm 3): rho moves half of
 * the way to |du| / |dz| on a logarithmic scale, and stays put if both changes are mere noise.
 *
 * The multiplier of a slack constraint always returns to 0, so the rule would push rho the same way for ever. Unless
 * some constraint binds, rho may therefore only approach its initial value. If the rule asks for more than the largest
 * factor, the problem has changed, and the schedule starts again.
 * Tests: test_the_penalty_stays_put_while_a_budget_is_slack, test_the_penalty_adapts_late_in_a_continuous_run.
 */
void
p2pi_couplings_adapt(p2pi_couplings *self, const p2pi_block_scale *scale)
{
    double du = 0, dz = 0, z = 0;
    bool has_active = false;

    if (++self->age < self->due)
        return;
    for (const p2pi_coupling *c = self->at; c < self->at + places(self); c++) {
        has_active |= c->used && is_active(c, scale);
        du += (c->u - c->u_before) * (c->u - c->u_before);
        dz += (c->z - c->z_before) * (c->z - c->z_before);
        z += c->z * c->z;
    }
    /* A large rho makes all changes small. It must still be able to fall, but not rise until rounding errors rule. */
    const double primal = sqrt(du) / self->rho, dual = sqrt(dz);
    const double noise = noise_share * sqrt(z) * (primal < dual ? fmin(1, scale->rho / self->rho) : 1) + DBL_MIN;
    const double wanted = sqrt((primal + noise) / (dual + noise));
    const double factor = between(wanted, 1 / factor_max, factor_max);

    self->rho = has_active ? factor * self->rho : between(factor * self->rho, self->rho, scale->rho);
    p2pi_couplings_limit(self, scale->rho, ratio_max);
    if (factor != wanted)
        self->age = 0;
    self->due = self->age + between(floor(interval_share * self->age), INTERVAL_MIN, INTERVAL_MAX);
    remember(self);
}
