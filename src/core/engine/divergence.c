/*
 * Detects divergence from the step lengths m_k = ||x_{k+1} - x_k|| of one node. A run has diverged if a step is far
 * longer than both the shortest so far and the scale of the problem. For long vectors, m_k is estimated from a sample
 * of the entries, and only in some rounds. See divergence.h.
 */
#include "core/engine/divergence.h"

#include "core/base/numeric/vector_entry.h"

#include <math.h>

/*
 * A run has diverged if a move is GROWTH_MAX times the smallest one, which counts as at least MOVE_FLOOR of the
 * scale.
 */
static const double GROWTH_MAX = 1e6, MOVE_FLOOR = 1e-3;

/* The movement of a vector with more than ALWAYS_UP_TO entries is measured only every MEASURE_EVERY rounds. */
enum { ALWAYS_UP_TO = 4096, MEASURE_EVERY = 16 };

/*
 * Returns the number of entries of the sample. A very large swarm can use a tiny sample, because it is enough that
 * one of its nodes notices the divergence.
 */
size_t
p2pi_divergence_sample(size_t dim, size_t nodes)
{
    const size_t most = nodes > 1024 ? 8 : 1 << 14;

    return dim < most ? dim : most;
}

void
p2pi_divergence_start(p2pi_divergence *self, p2p_vec before, double scale)
{
    *self = (p2pi_divergence){ .before = before, .scale = scale, .smallest = INFINITY };
}

/* Returns entry i of an evenly spaced sample of x. */
static inline double
sampled_entry(const p2pi_divergence *self, p2p_view x, size_t i)
{
    return p2pi_vector_entry(x, (size_t)((uint64_t)i * x.dim / self->before.dim));
}

static void
take_sample(p2pi_divergence *self, p2p_view x)
{
    self->norm = p2p_vec_norm2(x);
    for (size_t i = 0; i < self->before.dim; i++)
        p2p_vec_set(self->before, i, sampled_entry(self, x, i));
}

/* Estimate m_k from the sample and the change in norm. The result is non-finite if any entry of x is. */
static double
estimate(const p2pi_divergence *self, p2p_view x)
{
    const double growth = fabs(p2p_vec_norm2(x) - self->norm);
    double squares = 0;

    for (size_t i = 0; i < self->before.dim; i++)
        squares += pow(sampled_entry(self, x, i) - p2pi_vector_entry(p2p_view_of(self->before), i), 2);
    return isfinite(growth) ? fmax(growth, sqrt(squares * (double)x.dim / (double)self->before.dim)) : growth;
}

/* Remember x, or a sample of its entries, if this round's step is to be measured. */
void
p2pi_divergence_begin(p2pi_divergence *self, uint32_t round, p2p_view x)
{
    self->measuring = x.dim <= ALWAYS_UP_TO || round % MEASURE_EVERY == 0;
    if (self->measuring && self->before.dim == x.dim)
        p2p_vec_copy(self->before, x);
    else if (self->measuring)
        take_sample(self, x);
}

/*
 * Fail if the length m of this round's step exceeds GROWTH_MAX times the shortest so far, which counts as at least
 * MOVE_FLOOR times the scale seen in the first measurements.
 */
p2p_status
p2pi_divergence_end(p2pi_divergence *self, p2p_view x)
{
    double m;

    if (!self->measuring)
        return P2P_OK;
    m = self->before.dim == x.dim ? p2p_vec_distance(x, p2p_view_of(self->before)) : estimate(self, x);
    if (!isfinite(m))
        return p2p_fail(P2P_EDIVERGED, "the iterate is not finite");
    if (m > 0 && m < self->smallest)
        self->smallest = m;
    if (self->learning > 0) {
        self->learning--;
        self->scale = fmax(self->scale, fmax(m, p2p_vec_norm2(x)));
    }
    if (self->scale > 0 && m > GROWTH_MAX * fmax(self->smallest, MOVE_FLOOR * self->scale))
        return p2p_fail(P2P_EDIVERGED, "the iterate moves by %.3g per round, after a minimum of %.3g", m,
                        self->smallest);
    return P2P_OK;
}
