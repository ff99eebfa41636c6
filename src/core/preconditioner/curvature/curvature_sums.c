/*
 * Encodes, validates and adds curvature sums. Messages may be unaligned, so numbers are read with memcpy.
 *
 * The nodes' Hessians, slopes and noise are added, whereas each diagonal scale is their minimum. `bends` is the
 * Hessian projected onto the small basis of flat_directions.h.
 */
#include "core/preconditioner/curvature/curvature_sums.h"

#include <math.h>
#include <string.h>

/* The remainder removes the mark P2PI_FLAT or P2PI_UNUSED of a guessed scale. */
p2pi_scale
p2pi_curvature_scale(const p2pi_curvature_sums *self, size_t k)
{
    const int scale = (self->scales[k] + P2PI_SCALE_MAX) % P2PI_FLAT - P2PI_SCALE_MAX;

    return (p2pi_scale)(scale < P2PI_SCALE_MAX ? scale : P2PI_SCALE_MAX);
}

bool
p2pi_curvature_has_hessian(const p2pi_curvature_sums *self)
{
    return (self->head.flags & P2PI_WITH_HESSIAN) != 0;
}

/* Returns the number of entries of `bends` that a message carries. */
static size_t
count_bends(size_t dim, bool has_hessian)
{
    return dim > P2PI_SMALL_DIM_MAX && !has_hessian ? p2pi_triangle(P2PI_FLAT_BASIS) : 0;
}

size_t
p2pi_curvature_bytes(size_t dim, bool has_hessian)
{
    return sizeof(p2pi_curvature_head) + count_bends(dim, has_hessian) * sizeof(float) +
           (has_hessian ? p2pi_triangle(dim) * sizeof(float) : dim * sizeof(p2pi_scale));
}

/*
 * Returns false if the parent would refuse this Hessian (p2pi_curvature_is_valid). The node then sends zeros and
 * P2PI_NO_HESSIAN instead. Test: a_huge_sum_of_hessians_does_not_look_forged.
 */
static bool
is_hessian_in_range(const p2pi_curvature_sums *self)
{
    for (size_t i = 0; i < p2pi_triangle(self->dim); i++)
        if (!(fabsf(self->hessian[i]) <= P2PI_CURVATURE_MAX))
            return false;
    return true;
}

void
p2pi_curvature_write(const p2pi_curvature_sums *self, uint8_t *out)
{
    const bool has_hessian = p2pi_curvature_has_hessian(self);
    const size_t of_bends = count_bends(self->dim, has_hessian) * sizeof *self->bends;
    const size_t bytes = p2pi_curvature_bytes(self->dim, has_hessian) - sizeof self->head - of_bends;
    p2pi_curvature_head head = self->head;

    memcpy(out + sizeof head, has_hessian ? (const void *)self->hessian : self->scales, bytes);
    memcpy(out + sizeof head + bytes, self->bends, of_bends);
    if (has_hessian && !is_hessian_in_range(self)) {
        head.flags |= P2PI_NO_HESSIAN;
        memset(out + sizeof head, 0, bytes);
    }
    memcpy(out, &head, sizeof head);
}

static float
float_at(const uint8_t *bytes, size_t i)
{
    float value;

    memcpy(&value, bytes + sizeof(p2pi_curvature_head) + i * sizeof value, sizeof value);
    return value;
}

static p2pi_scale
scale_at(const uint8_t *bytes, size_t k)
{
    p2pi_scale scale;

    memcpy(&scale, bytes + sizeof(p2pi_curvature_head) + k * sizeof scale, sizeof scale);
    return scale;
}

static float
bend_at(const uint8_t *bytes, size_t dim, size_t i)
{
    float bend;

    memcpy(&bend, bytes + sizeof(p2pi_curvature_head) + dim * sizeof(p2pi_scale) + i * sizeof bend, sizeof bend);
    return bend;
}

/* Scales have no upper limit here, because guesses carry an offset. The negated comparisons also reject NaN. */
bool
p2pi_curvature_is_valid(const uint8_t *bytes, size_t dim, bool has_hessian)
{
    p2pi_curvature_sums sums = { .dim = dim };

    memcpy(&sums.head, bytes, sizeof sums.head);
    if (has_hessian != p2pi_curvature_has_hessian(&sums))
        return false;
    for (size_t i = 0; has_hessian && i < p2pi_triangle(dim); i++)
        if (!(fabsf(float_at(bytes, i)) <= P2PI_CURVATURE_MAX))
            return false;
    for (size_t k = 0; !has_hessian && k < dim; k++)
        if (scale_at(bytes, k) < -P2PI_SCALE_MAX)
            return false;
    for (size_t i = 0; i < count_bends(dim, has_hessian); i++)
        if (!(fabsf(bend_at(bytes, dim, i)) <= P2PI_CURVATURE_MAX))
            return false;
    return sums.head.precision >= 0 && sums.head.precision < 1 && sums.head.noise >= 0;
}

bool
p2pi_curvature_add(p2pi_curvature_sums *self, const uint8_t *bytes)
{
    p2pi_curvature_head other;

    memcpy(&other, bytes, sizeof other);
    if (other.cycle != self->head.cycle || ((other.flags ^ self->head.flags) & P2PI_WITH_HESSIAN)) {
        self->head.flags |= P2PI_OTHER_PRECOND;
        return false;
    }
    self->head.flags |= other.flags;
    self->head.precision = fmax(self->head.precision, other.precision);
    self->head.noise += other.noise;
    for (size_t i = 0; i < P2PI_LINE_PROBES; i++)
        self->head.slopes[i] += other.slopes[i];
    for (size_t i = 0; p2pi_curvature_has_hessian(self) && i < p2pi_triangle(self->dim); i++)
        self->hessian[i] += float_at(bytes, i);
    for (size_t k = 0; !p2pi_curvature_has_hessian(self) && k < self->dim; k++)
        if (scale_at(bytes, k) < self->scales[k])
            self->scales[k] = scale_at(bytes, k);
    for (size_t i = 0; i < count_bends(self->dim, p2pi_curvature_has_hessian(self)); i++)
        self->bends[i] += bend_at(bytes, self->dim, i);
    return true;
}
