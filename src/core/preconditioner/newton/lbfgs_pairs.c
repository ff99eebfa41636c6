/* Stores the pairs of L-BFGS in a ring, and applies the two-loop recursion to them (lbfgs_pairs.h). */
#include "core/preconditioner/newton/lbfgs_pairs.h"

#include "core/base/numeric/double_vectors.h"

#include <math.h>
#include <sys/param.h>

/* A pair is skipped unless this share of its curvature lies in the free entries. Chosen empirically. */
static const double FREE_SHARE_MIN = 0.1;

bool
p2pi_pairs_add(p2pi_lbfgs_pairs *self, p2p_vec s, p2p_vec y)
{
    const size_t slot = (size_t)(self->head->count % self->capacity);
    const double curvature = p2pi_inner(s, y);

    if (!(curvature > 0 && isnormal(curvature)))
        return false;
    self->head->count++;
    self->head->curvature[slot] = curvature;
    p2pi_assign(p2pi_nth(self->steps, slot), s);
    p2pi_assign(p2pi_nth(self->changes, slot), y);
    return true;
}

double
p2pi_pairs_newest(const p2pi_lbfgs_pairs *self, p2p_vec *y)
{
    const size_t slot = (size_t)((self->head->count - 1) % self->capacity);

    *y = p2pi_nth(self->changes, slot);
    return self->head->curvature[slot];
}

/* Returns s'y on the free entries, or infinity, which gives the pair no weight. */
static double
free_curvature(const p2pi_lbfgs_pairs *self, const double *is_free, size_t slot)
{
    const double *s = p2pi_nth(self->steps, slot).data, *y = p2pi_nth(self->changes, slot).data;
    double sum = 0;

    if (is_free == NULL)
        return self->head->curvature[slot];
    for (size_t k = 0; k < self->steps.dim; k++)
        sum += is_free[k] * s[k] * y[k];
    return sum > FREE_SHARE_MIN * self->head->curvature[slot] ? sum : INFINITY;
}

/* v += a u on the free entries. */
static void
add_free(p2p_vec v, double a, p2p_vec u, const double *is_free)
{
    if (is_free == NULL)
        p2pi_add(v, a, u);
    else
        for (size_t k = 0; k < v.dim; k++)
            ((double *)v.data)[k] += a * is_free[k] * ((const double *)u.data)[k];
}

void
p2pi_pairs_apply(const p2pi_lbfgs_pairs *self, const double *is_free, p2pi_initial_matrix *initial,
                 const void *context, p2p_vec v)
{
    const uint64_t count = self->head->count, oldest = count - MIN(count, self->capacity);
    double factor[P2PI_PAIRS_MAX] = { 0 }, curvature[P2PI_PAIRS_MAX] = { 0 };

    for (uint64_t k = count; k-- > oldest;) {
        const size_t i = (size_t)(k % self->capacity);

        curvature[i] = free_curvature(self, is_free, i);
        factor[i] = p2pi_inner(p2pi_nth(self->steps, i), v) / curvature[i];
        add_free(v, -factor[i], p2pi_nth(self->changes, i), is_free);
    }
    initial(context, v);
    for (uint64_t k = oldest; k < count; k++) {
        const size_t i = (size_t)(k % self->capacity);

        add_free(v, factor[i] - p2pi_inner(p2pi_nth(self->changes, i), v) / curvature[i], p2pi_nth(self->steps, i),
                 is_free);
    }
}
