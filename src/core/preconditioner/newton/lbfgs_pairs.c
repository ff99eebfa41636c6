/* Stores the pairs of L-BFGS in a ring, and applies the two-loop recursion to them (lbfgs_pairs.h). */
#include "core/preconditioner/newton/lbfgs_pairs.h"

#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/fused.h"

#include <math.h>
#include <sys/param.h>

/* A pair is skipped unless this share of its curvature lies in the free entries. Chosen empirically. */
static const double FREE_SHARE_MIN = 0.1;

static size_t
slot_of(const p2pi_lbfgs_pairs *self, uint64_t pair)
{
    return (size_t)(pair % self->capacity);
}

bool
p2pi_pairs_add(p2pi_lbfgs_pairs *self, p2p_vec s, p2p_vec y)
{
    const size_t slot = slot_of(self, self->head->count);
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
    const size_t slot = slot_of(self, self->head->count - 1);

    *y = p2pi_nth(self->changes, slot);
    return self->head->curvature[slot];
}

/*
 * Set each curvature to s'y on the free entries, or to infinity, which gives the pair no weight. Each addition waits for
 * the last one of its sum, so several sums take no longer than one.
 */
static void
find_free_curvatures(const p2pi_lbfgs_pairs *self, const double *is_free, size_t slots, double *curvature)
{
    enum { GROUP = 4 };

    for (size_t first = 0; first < slots; first += GROUP) {
        const double *s[GROUP], *y[GROUP];
        double sum[GROUP] = { 0 };

        for (size_t i = 0; i < GROUP; i++) {
            s[i] = p2pi_nth(self->steps, MIN(first + i, slots - 1)).data;
            y[i] = p2pi_nth(self->changes, MIN(first + i, slots - 1)).data;
        }
        for (size_t k = 0; k < self->steps.dim; k++)
#pragma GCC unroll 4
            for (size_t i = 0; i < GROUP; i++)
                sum[i] += is_free[k] * s[i][k] * y[i][k];
        for (size_t i = first; i < MIN(first + GROUP, slots); i++)
            curvature[i] = sum[i - first] > FREE_SHARE_MIN * self->head->curvature[i] ? sum[i - first] : INFINITY;
    }
}

/* Each pass over v also forms the product that the next one needs. The last product of each loop is not used. */
void
p2pi_pairs_apply(const p2pi_lbfgs_pairs *self, const double *is_free, p2pi_initial_matrix *initial,
                 const void *context, p2p_vec v)
{
    const uint64_t count = self->head->count, oldest = count - MIN(count, self->capacity);
    double factor[P2PI_PAIRS_MAX] = { 0 }, restricted[P2PI_PAIRS_MAX] = { 0 };
    const double *curvature = is_free != NULL ? restricted : self->head->curvature;

    if (is_free != NULL)
        find_free_curvatures(self, is_free, (size_t)(count - oldest), restricted);
    double product = count > 0 ? p2pi_inner(p2pi_nth(self->steps, slot_of(self, count - 1)), v) : 0;

    for (uint64_t k = count; k-- > oldest;) {
        const size_t i = slot_of(self, k), next = k > oldest ? slot_of(self, k - 1) : i;

        factor[i] = product / curvature[i];
        product =
            p2pi_add_and_multiply(v, -factor[i], is_free, p2pi_nth(self->changes, i), p2pi_nth(self->steps, next));
    }
    initial(context, v);
    product = count > 0 ? p2pi_inner(p2pi_nth(self->changes, slot_of(self, oldest)), v) : 0;
    for (uint64_t k = oldest; k < count; k++) {
        const size_t i = slot_of(self, k), next = slot_of(self, MIN(k + 1, count - 1));

        product = p2pi_add_and_multiply(v, factor[i] - product / curvature[i], is_free, p2pi_nth(self->steps, i),
                                        p2pi_nth(self->changes, next));
    }
}
