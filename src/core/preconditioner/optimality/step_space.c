/* Measures and places steps on the active face (step_space.h). */
#include "core/preconditioner/optimality/step_space.h"

#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/probe_direction.h"

#include <math.h>
#include <string.h>

static size_t
doubles_of(const p2pi_precond *next)
{
    return 2 * next->dim + (next->head->has_matrix ? p2pi_active_face_doubles(next->dim) : 0);
}

size_t
p2pi_step_space_bytes(const p2pi_precond *next)
{
    return doubles_of(next) * sizeof(double) + p2pi_precond_bytes(next->dim, false) + next->dim;
}

/* Hold the entries that the gradient keeps on a limit, and those of a simplex, whose total clipping would change. */
static void
choose_face(const p2pi_step_space *self, const p2pi_measurement *m)
{
    p2pi_simplex simplex;

    memset(self->held, 1, self->dim);
    p2pi_limits_release(self->problem, m->x, m->g, self->held);
    for (size_t part = 0; !m->is_field && p2pi_next_simplex(self->problem, &part, &simplex);)
        memset(self->held + simplex.from, 1, simplex.end - simplex.from);
}

p2pi_step_space
p2pi_step_space_in(void *memory, const p2pi_measurement *m, const p2pi_precond *next)
{
    const size_t dim = next->dim, of_precond = p2pi_precond_bytes(dim, false);
    p2pi_step_space self = { .problem = m->problem, .dim = dim, .work = memory };
    void *rest = self.work + doubles_of(next);

    self.precond = p2pi_precond_in(memcpy(rest, next->head, of_precond), dim, false);
    self.held = (uint8_t *)rest + of_precond;
    choose_face(&self, m);
    if (next->head->has_matrix) {
        self.face = p2pi_active_face_in(self.work + 2 * dim, m->problem);
        p2pi_active_face_build(&self.face, next, self.held, 0);
    }
    return self;
}

static const p2pi_scales *
centres_of(const p2pi_step_space *self)
{
    return p2pi_precond_centres(self->precond.head, self->problem);
}

/* The norm of a space with a matrix has scales and centres of its own (scaled_residual.h). Test: seed 583127. */
static double
scale_in_norm(const p2pi_step_space *self, size_t k)
{
    return p2pi_regulariser_scale(p2pi_regulariser_of(self->problem, &self->precond), k);
}

static const p2pi_scales *
centres_in_norm(const p2pi_step_space *self)
{
    return self->precond.head->has_matrix ? p2pi_large_offsets(self->problem) : centres_of(self);
}

double
p2pi_step_slope(const p2pi_step_space *self, const double *g)
{
    const p2p_vec scaled = vec(self->dim, self->work);

    p2p_vec_copy(scaled, view(self->dim, g));
    p2pi_scales_centre_gradient(centres_in_norm(self), scaled);
    for (size_t k = 0; k < self->dim; k++)
        self->work[k] *= scale_in_norm(self, k);
    return p2pi_length(scaled);
}

double
p2pi_step_distance(const p2pi_step_space *self, const double *a, const double *b)
{
    for (size_t k = 0; k < self->dim; k++)
        self->work[k] = a[k] - (b != NULL ? b[k] : 0);
    p2pi_scales_centre(centres_of(self), vec(self->dim, self->work));
    return p2pi_regulariser_norm(p2pi_regulariser_of(self->problem, &self->precond), self->work,
                                 self->work + self->dim);
}

double
p2pi_step_magnitude(const p2pi_step_space *self)
{
    for (size_t k = 0; k < self->dim; k++)
        self->work[k] = self->precond.origin[k] / scale_in_norm(self, k);
    return p2p_vec_norm2(view(self->dim, self->work));
}

/* A step stays on one side of each kink of the 1-norm, where that term is linear. */
static double
orthant_sign(const p2pi_step_space *self, size_t k)
{
    return copysign(1, self->precond.origin[k] != 0 ? self->precond.origin[k] : -self->precond.gradient[k]);
}

void
p2pi_step_gradient(const p2pi_step_space *self, p2p_view g, double *out)
{
    for (size_t k = 0; k < self->dim; k++)
        out[k] = self->held[k] ? 0 : p2p_vec_get(g, k) + orthant_sign(self, k) * p2pi_limits_of(self->problem, k).l1;
}

double
p2pi_step_descent(const p2pi_step_space *self, const double *g, double *direction)
{
    const p2p_vec out = vec(self->dim, direction);

    if (self->precond.head->has_matrix) {
        p2pi_active_face_pull(&self->face, g, self->work);
        p2pi_active_face_push(&self->face, self->work, direction);
    } else {
        p2p_vec_copy(out, view(self->dim, g));
        p2pi_scales_centre_gradient(centres_of(self), out);
        for (size_t k = 0; k < self->dim; k++)
            direction[k] *= self->held[k] ? 0 : pow(p2pi_scale_value(self->precond.scales[k]), 2);
        p2pi_scales_uncentre(centres_of(self), out);
    }
    p2p_vec_scale(out, -1);
    return sqrt(fmax(-dot(self->dim, g, direction), 0));
}

void
p2pi_step_place(const p2pi_step_space *self, const double *y, double share, const double *direction, p2p_vec out,
                double *move)
{
    for (size_t k = 0; k < self->dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(self->problem, k);
        const double z = p2pi_clip(y[k] + share * direction[k], limits.lower, limits.upper);

        p2p_vec_set(out, k, limits.l1 > 0 && z * orthant_sign(self, k) < 0 ? 0 : z);
        move[k] = p2p_vec_get(p2p_view_of(out), k) - y[k];
    }
}

/* An entry without any effect must keep its initial value, as for a column of zeros. */
void
p2pi_step_at_random(const p2pi_step_space *self, p2p_view start, size_t number, double *out)
{
    for (size_t k = 0; k < self->dim; k++) {
        const bool has_moved = self->precond.origin[k] != (start.dim > 0 ? p2p_vec_get(start, k) : 0);
        const bool counts = !self->held[k] && (has_moved || self->precond.gradient[k] != 0);

        out[k] = counts ? scale_in_norm(self, k) * p2pi_direction_entry(k, number) : 0;
    }
    p2pi_scales_uncentre(centres_in_norm(self), vec(self->dim, out));
}
