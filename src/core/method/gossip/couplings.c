/*
 * Over-relaxed ADMM for *couplings*, which are constraints a = b between the entry `own` at this end of an edge and
 * the entry `other` at the far end. Each has a consensus value z and a multiplier u, and adds u (a - z) + rho (a -
 * z)^2 / 2 to this end's augmented Lagrangian. The couplings of a set share the adaptive penalty rho.
 *
 * Indices and counts are doubles because the structs live in a checkpointed vector. See couplings.h.
 */
#include "core/method/gossip/couplings.h"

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

void
p2pi_couplings_measure(const p2pi_couplings *self, p2pi_entry_size *sizes)
{
    for (const p2pi_coupling *c = self->at; c < self->at + places(self); c++)
        if (c->used) {
            p2pi_entry_size *size = &sizes[(size_t)c->own];

            *size = (p2pi_entry_size){ fmax(size->z, fabs(c->z)), fmax(size->u, fabs(c->u)) };
        }
}

/* The primal residual is distance / size.z, and the dual one is rho distance / size.u. */
double
p2pi_couplings_residual(const p2pi_couplings *self, const double *own, const p2pi_entry_size *sizes)
{
    double largest = 0;

    for (const p2pi_coupling *c = self->at; c < self->at + places(self); c++)
        if (c->used) {
            const double distance = fabs(own[(size_t)c->own] - c->z);
            const p2pi_entry_size size = sizes[(size_t)c->own];

            if (distance > 0)
                largest = fmax(largest, distance / fmin(size.z, size.u / self->rho));
        }
    return largest;
}

/* ---- the penalty */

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
    remember(self);
}

/* rho adapts at ages 5, 10, 15, 20, 26, 33, ... up to about 1000. Convergence requires that it eventually stops. */
static bool
is_due(double age)
{
    double due = 5;

    while (due < age && due < 1000)
        due = fmax(due + 5, floor(13 * due / 10));
    return due == age;
}

/*
 * rho moves half of the way to |du| / |dz| on a logarithmic scale, like the primal weight of PDLP. It changes by a
 * factor of at most 4, and `noise` keeps it steady once both differences are mere rounding errors.
 */
static void
adapt(p2pi_couplings *self)
{
    double du = 0, dz = 0, z = 0, noise;

    for (const p2pi_coupling *c = self->at; c < self->at + places(self); c++) {
        du += (c->u - c->u_before) * (c->u - c->u_before);
        dz += (c->z - c->z_before) * (c->z - c->z_before);
        z += c->z * c->z;
    }
    noise = 1e-12 * sqrt(z) + 1e-300;
    self->rho *= fmin(4, fmax(0.25, sqrt((sqrt(du) / self->rho + noise) / (sqrt(dz) + noise))));
    remember(self);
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
    if (is_due(++self->age))
        adapt(self);
}
