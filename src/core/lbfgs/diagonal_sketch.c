/* Measures, encodes and adds diagonal sketches (diagonal_sketch.h). The constants were chosen empirically. */
#include "core/lbfgs/diagonal_sketch.h"

#include "core/problem/limits.h"

#include <math.h>
#include <p2popt/unstable/kernels.h>

/* Short sweeps find the scales. A longer one then estimates the row norms, to within about 30 %. */
enum { SHORT_SWEEPS = 3, SHORT_SWEEP = 3, LAST_SWEEP = 7 };
/* Row norms within this factor of each other confirm the scales. */
enum { SPREAD_MAX = 100 };
/* The code covers curvatures down to 2^-80 of the largest, beyond what the probes can resolve. */
enum { HALF_OCTAVES = 160 };

void
p2pi_diagonal_sketch_init(p2pi_diagonal_sketch *self, const p2pi_shared_model *model, p2pi_lbfgs_memory *memory)
{
    self->model = model;
    self->scales = p2pi_lbfgs_vectors(memory, NULL, 1);
    self->squares = p2pi_lbfgs_vectors(memory, NULL, 1);
}

void
p2pi_diagonal_sketch_begin(p2pi_diagonal_sketch *self, p2p_random random, bool confirms)
{
    const p2pi_shared_model *model = self->model;
    const double length = fmax(p2pi_inverse_step_norm(&model->inverse, model->x), model->head->size);

    p2p_vec_fill(self->scales, 1);
    p2p_vec_zero(self->squares);
    self->random = random;
    self->h = sqrt(p2p_dtype_epsilon(model->problem->type)) * length / sqrt((double)self->scales.dim);
    self->probes = 0;
    self->confirms = confirms;
}

void
p2pi_diagonal_sketch_point(p2pi_diagonal_sketch *self, p2p_vec out)
{
    const double *x = self->model->x.data, *t = self->model->inverse.t.data, *scales = self->scales.data;
    double *point = out.data;

    p2p_vec_fill(out, 1);
    p2p_random_signs(&self->random, self->h, out.dim, point);
    for (size_t k = 0; k < out.dim; k++) {
        const p2pi_limits l = p2pi_limits_of(self->model->problem, k);
        const double move = point[k] * scales[k] * t[k], y = x[k] + move;

        point[k] = y < l.lower || y > l.upper ? p2pi_clip(x[k] - move, l.lower, l.upper) : y;
    }
}

static bool
are_even(p2p_vec squares, double largest)
{
    for (size_t k = 0; k < squares.dim; k++)
        if (!(p2pi_doubles_of(squares)[k] * SPREAD_MAX * SPREAD_MAX > largest))
            return false;
    return true;
}

/* Turn the squares of a sweep of so many probes into curvatures. */
static void
conclude(p2pi_diagonal_sketch *self, size_t probes)
{
    const double *scales = self->scales.data;
    double *squares = self->squares.data;

    for (size_t k = 0; k < self->squares.dim; k++)
        squares[k] = sqrt(squares[k] / (double)probes) / (scales[k] * scales[k]);
}

/* A scale grows by at most epsilon^(-1/8) in a sweep, so that even the probes of a flat entry stay short. */
static void
equilibrate(p2pi_diagonal_sketch *self, double largest)
{
    const double growth_max = pow(p2p_dtype_epsilon(self->model->problem->type), -1.0 / 8);
    double *scales = self->scales.data, *squares = self->squares.data;

    for (size_t k = 0; k < self->squares.dim; k++) {
        scales[k] *= squares[k] > 0 ? p2pi_fmin(sqrt(sqrt(largest / squares[k])), growth_max) : 1;
        squares[k] = 0;
    }
}

bool
p2pi_diagonal_sketch_take(p2pi_diagonal_sketch *self, p2p_vec change)
{
    const double *scales = self->scales.data, *t = self->model->inverse.t.data, *y = change.data;
    const size_t short_probes = SHORT_SWEEPS * SHORT_SWEEP;
    const bool is_usable = p2pi_is_moderate(change) && self->h > 0;
    double *squares = self->squares.data, largest = 0;

    for (size_t k = 0; is_usable && k < change.dim; k++) {
        const double entry = scales[k] * t[k] * y[k] / self->h;

        squares[k] += entry * entry;
        largest = p2pi_fmax(largest, squares[k]);
    }
    self->probes++;
    const bool is_confirmed = self->confirms && self->probes == SHORT_SWEEP && are_even(self->squares, largest);

    if (is_confirmed || self->probes == short_probes + LAST_SWEEP) {
        conclude(self, is_confirmed ? SHORT_SWEEP : LAST_SWEEP);
        return false;
    }
    if (self->probes <= short_probes && self->probes % SHORT_SWEEP == 0)
        equilibrate(self, largest);
    return true;
}

/* ---- the code. An entry is 0 for no curvature, which is common, or else 1 + its half octaves below the largest */

uint8_t *
p2pi_curvatures_put(uint8_t *out, p2p_vec curvatures)
{
    const double largest = p2p_vec_norminf(p2p_view_of(curvatures));
    double *entries = curvatures.data;

    for (size_t k = 0; k < curvatures.dim; k++) {
        const double code = 1 + rint(2 * log2(largest / entries[k]));

        entries[k] = code < HALF_OCTAVES ? code : 0;
    }
    return p2pi_field_put_vector(p2pi_field_put_real(out, largest, P2PI_COARSE), curvatures, 1);
}

void
p2pi_curvatures_add(p2pi_field_reader *in, p2p_vec sum, p2p_vec work)
{
    const double largest = p2pi_field_take_real(in, P2PI_COARSE), *codes = work.data;

    p2pi_field_take_vector(in, work);
    for (size_t k = 0; k < sum.dim && !in->has_failed; k++) {
        in->has_failed = !(codes[k] >= 0 && codes[k] < HALF_OCTAVES && codes[k] == rint(codes[k]));
        const int steps = in->has_failed ? -1 : (int)codes[k] - 1;

        if (steps >= 0)
            p2pi_doubles_of(sum)[k] += ldexp(steps % 2 ? largest * M_SQRT1_2 : largest, -(steps / 2));
    }
}
