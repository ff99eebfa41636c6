/* Encodes the sums of a trip, and decodes and validates those of other nodes (trip_message.h). */
#include "core/lbfgs/trip_message.h"

#include "core/base/numeric/clones.h"
#include "core/lbfgs/diagonal_sketch.h"

#include <float.h>
#include <math.h>
#include <p2popt/unstable/kernels.h>
#include <string.h>
#include <sys/param.h>

/* beta is a 16-bit multiple of 1 / BETA_UNIT, which is finer than the coarsest grid of q. */
enum { BETA_UNIT = 256, BETA_BYTES = 2 };
/* Bounds all fields but the vectors. */
enum { SCALAR_BYTES_MAX = 48 + sizeof(p2pi_evidence) };
/* The matrix is near I. Its grid has the spacing 1 / (MATRIX_LEVELS dim), so its error has a norm of about 0.001. */
enum { MATRIX_LEVELS = 256 };
/* After a warm start, a model with so few pairs knows no curvature, and the matrix needs this many times the levels. */
enum { FEW_PAIRS = 4, BLIND_FACTOR = 4096 };

void
p2pi_trip_code_init(p2pi_trip_code *self, const p2pi_shared_model *model, p2pi_trip_terms *sums,
                    p2pi_lbfgs_memory *memory)
{
    *self = (p2pi_trip_code){ .model = model, .sums = sums };
    self->error = p2pi_lbfgs_vectors(memory, NULL, 1);
    self->work = p2pi_lbfgs_vectors(memory, NULL, 1);
    if (sums->matrix.dim > 0)
        self->packed = vec(sums->matrix.dim, p2pi_lbfgs_bytes(memory, NULL, sums->matrix.dim * sizeof(double)));
}

size_t
p2pi_trip_code_bound(const p2pi_trip_code *self)
{
    const size_t vector = p2p_grid_bound(self->work.dim);

    return SCALAR_BYTES_MAX + p2pi_walk_sums_bytes(self->work.dim, P2PI_WALK_SCREEN) + vector +
           MAX(self->sums->sketch.rank * vector, p2p_grid_bound(self->packed.dim));
}

uint32_t
p2pi_trip_code_digest(const p2pi_trip_code *self, p2pi_trip_plan plan)
{
    const double *x = self->model->x.data;
    uint64_t digest = (uint64_t)plan.rank << 8 | plan.kind, word;

    for (size_t k = 0; k < self->model->x.dim; k++) {
        memcpy(&word, x + k, sizeof word);
        digest = (digest ^ word) * UINT64_C(0x9e3779b97f4a7c15); /* Fibonacci hashing */
        digest ^= digest >> 32;
    }
    return (uint32_t)digest;
}

/* ---- the innovation */

/* out = reference + beta slope + q / t, with q in self->work. Senders and receivers share this arithmetic. */
P2PI_CLONES static void
move_reference(const p2pi_trip_code *self, p2p_vec reference, double beta, p2p_vec out)
{
    const double *e = reference.data, *slope = self->model->slope.data;
    const double *q = self->work.data, *t = self->model->inverse.t.data;
    double *next = out.data;

    P2PI_INDEPENDENT
    for (size_t k = 0; k < out.dim; k++)
        next[k] = e[k] + (beta * slope[k] + q[k] / t[k]);
}

/* Returns beta in units of 1 / BETA_UNIT, or 0 if it has no code. */
static int16_t
fit_beta(const p2pi_trip_code *self, p2p_vec innovation)
{
    const double *r = innovation.data, *t = self->model->inverse.t.data, *slope = self->model->slope.data;
    const double length = self->model->head->slope;
    double product = 0;

    for (size_t k = 0; k < innovation.dim; k++)
        product += t[k] * r[k] * t[k] * slope[k];
    const double fit = length > 0 ? product / length / length * BETA_UNIT : 0;

    return (int16_t)(fabs(fit) < INT16_MAX ? rint(fit) : 0);
}

/* Leaves the gradient minus the next reference in self->error, so that it includes all rounding errors. */
static uint8_t *
put_innovation(p2pi_trip_code *self, uint8_t *out, p2p_vec reference, p2pi_trip_receiver receiver)
{
    const double *t = self->model->inverse.t.data, *slope = self->model->slope.data;
    const p2p_vec next = receiver == P2PI_TO_PARENT ? reference : self->error;
    double *q = self->work.data, spacing = self->model->head->spacing;

    p2p_vec_sub(self->work, p2p_view_of(self->sums->gradient), p2p_view_of(reference));
    const int16_t code = fit_beta(self, self->work);
    const double beta = (double)code / BETA_UNIT;

    for (size_t k = 0; k < reference.dim; k++)
        q[k] = t[k] * (q[k] - beta * slope[k]);
    if (spacing == 0)
        spacing = p2pi_model_precision(reference.dim) * p2pi_length(self->work) / sqrt((double)reference.dim);
    out = p2pi_field_put_vector(p2pi_field_put(out, (uint16_t)code, BETA_BYTES), self->work, spacing);
    move_reference(self, reference, beta, next);
    p2p_vec_sub(self->error, p2p_view_of(self->sums->gradient), p2p_view_of(next));
    return out;
}

static void
take_innovation(p2pi_trip_code *self, p2pi_field_reader *in, p2p_vec reference)
{
    const double beta = (double)(int16_t)p2pi_field_take(in, BETA_BYTES) / BETA_UNIT;

    p2pi_field_take_vector(in, self->work);
    move_reference(self, reference, beta, reference);
    in->has_failed |= !p2pi_is_moderate(reference);
    p2pi_add(self->sums->gradient, 1, reference);
}

/* ---- the evidence */

/* The certificate treats the quantisation error, which is in self->error, as one more rounding error (THEORY.md). */
static uint8_t *
put_evidence(p2pi_trip_code *self, uint8_t *out)
{
    p2pi_evidence e = self->sums->numbers->evidence;

    p2pi_evidence_add_error(self->model->problem, &e, self->error);
    const double fields[] = { e.weight,   e.value,     e.smoothness,     e.convexity,
                              e.rounding, e.intercept, (double)e.radius, (double)e.intercept_rounding };

    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        out = p2pi_field_put_double(out, fields[i]);
    return out;
}

static float
take_float(p2pi_field_reader *in)
{
    const double value = p2pi_field_take_double(in);

    in->has_failed |= isfinite(value) && fabs(value) > (double)FLT_MAX;
    return in->has_failed ? 0 : (float)value;
}

static void
take_evidence(p2pi_trip_code *self, p2pi_field_reader *in)
{
    p2pi_evidence e;

    e.weight = p2pi_field_take_double(in);
    e.value = p2pi_field_take_double(in);
    e.smoothness = p2pi_field_take_double(in);
    e.convexity = p2pi_field_take_double(in);
    e.rounding = p2pi_field_take_double(in);
    e.intercept = p2pi_field_take_double(in);
    e.radius = take_float(in);
    e.intercept_rounding = take_float(in);
    in->has_failed |= !p2pi_evidence_is_valid(&e);
    if (!in->has_failed)
        p2pi_evidence_add(self->model->problem, &self->sums->numbers->evidence, &e,
                          p2p_view_of(self->sums->gradient));
}

/* ---- the matrix of the final test */

/* Each entry of the triangle may stand for two of the matrix. */
static uint8_t *
put_matrix(p2pi_trip_code *self, uint8_t *out)
{
    const p2p_vec matrix = self->sums->matrix;
    const bool is_blind = self->model->head->pairs.count < FEW_PAIRS && !self->model->inverse.head->has_sketch;
    const double levels = is_blind ? MATRIX_LEVELS * BLIND_FACTOR : MATRIX_LEVELS;

    p2pi_assign(self->packed, matrix);
    out = p2pi_field_put_vector(out, self->packed, 1 / (levels * (double)self->work.dim));
    const double error = M_SQRT2 * p2p_vec_distance(p2p_view_of(self->packed), p2p_view_of(matrix));

    return p2pi_field_put_real(out, self->sums->numbers->matrix_error + error, P2PI_COARSE);
}

static void
take_matrix(p2pi_trip_code *self, p2pi_field_reader *in)
{
    p2pi_field_take_vector(in, self->packed);
    p2pi_add(self->sums->matrix, 1, self->packed);
    self->sums->numbers->matrix_error += p2pi_field_take_real(in, P2PI_COARSE);
}

/* ---- messages */

static uint8_t *
put_measurement(p2pi_trip_code *self, uint8_t *out, p2pi_trip_plan plan, p2pi_trip_receiver receiver)
{
    switch (plan.kind) {
    case P2PI_TRIP_SKETCH:
        return p2pi_sketch_put(&self->sums->sketch, out, plan.rank, receiver == P2PI_TO_EVERYONE);
    case P2PI_TRIP_CURVATURE:
        return p2pi_field_put_real(out, self->sums->numbers->curvature, P2PI_COARSE);
    case P2PI_TRIP_DIAGONAL:
        return p2pi_curvatures_put(out, self->sums->curvatures);
    case P2PI_TRIP_EVIDENCE:
        return put_evidence(self, out);
    case P2PI_TRIP_MATRIX:
        return put_matrix(self, out);
    default:
        return out;
    }
}

static void
take_measurement(p2pi_trip_code *self, p2pi_field_reader *in, p2pi_trip_plan plan)
{
    if (plan.kind == P2PI_TRIP_SKETCH)
        p2pi_sketch_take(&self->sums->sketch, in);
    else if (plan.kind == P2PI_TRIP_CURVATURE)
        self->sums->numbers->curvature += p2pi_field_take_real(in, P2PI_COARSE);
    else if (plan.kind == P2PI_TRIP_DIAGONAL)
        p2pi_curvatures_add(in, self->sums->curvatures, self->work);
    else if (plan.kind == P2PI_TRIP_EVIDENCE)
        take_evidence(self, in);
    else if (plan.kind == P2PI_TRIP_MATRIX)
        take_matrix(self, in);
}

/* Returns true if sums of such numbers stay finite. */
static bool
is_in_range(double value)
{
    return fabs(value) <= P2PI_REAL_MAX;
}

/* Even a wild step has one, because a mismatch must be seen by both nodes. */
static bool
has_digest(uint32_t status)
{
    return !(status & (P2PI_DIFFERS | P2PI_IS_EMPTY));
}

size_t
p2pi_trip_code_write(p2pi_trip_code *self, p2pi_trip_plan plan, p2p_vec reference, p2pi_trip_receiver receiver,
                     uint8_t *first)
{
    const p2pi_trip_numbers *n = self->sums->numbers;
    uint32_t status = n->status;

    if (status == P2PI_HAS_TERMS && !(is_in_range(n->rise) && p2pi_is_moderate(self->sums->gradient)))
        status |= P2PI_IS_WILD;
    uint8_t *out = p2pi_field_put(first, status, 1);

    if (has_digest(status))
        out = p2pi_field_put(out, p2pi_trip_code_digest(self, plan), sizeof(uint32_t));
    if (status != P2PI_HAS_TERMS)
        return (size_t)(out - first);
    out = put_innovation(self, out, reference, receiver);
    const double error = p2pi_inverse_gradient_norm(&self->model->inverse, self->error);

    out = p2pi_field_put_real(out, n->squares + error * error, P2PI_COARSE);
    out = p2pi_field_put_real(out, n->size, P2PI_COARSE);
    if (!p2pi_problem_is_built_in(self->model->problem))
        out = p2pi_field_put_real(out, n->convexity, P2PI_FINE);
    out = p2pi_field_put_double(out, n->rise);
    out = p2pi_field_put_double(out, is_in_range(n->value) ? n->value : NAN);
    out = put_measurement(self, out, plan, receiver);
    return (size_t)(out - first) + (plan.is_test ? p2pi_walk_sums_write(self->sums->walks, out) : 0);
}

static void
take_terms(p2pi_trip_code *self, p2pi_field_reader *in, p2pi_trip_plan plan, p2p_vec reference)
{
    p2pi_trip_numbers *n = self->sums->numbers;
    const size_t len = in->left;

    take_innovation(self, in, reference);
    n->squares += p2pi_field_take_real(in, P2PI_COARSE);
    n->size += p2pi_field_take_real(in, P2PI_COARSE);
    if (!p2pi_problem_is_built_in(self->model->problem))
        n->convexity += p2pi_field_take_real(in, P2PI_FINE);
    const double rise = p2pi_field_take_double(in), value = p2pi_field_take_double(in);

    in->has_failed |= !is_in_range(rise) || !(isnan(value) || is_in_range(value));
    n->rise += rise;
    n->value += value;
    n->plain_bytes = fmax(n->plain_bytes, (double)(len - in->left));
    n->measured_bytes = fmax(n->measured_bytes, (double)in->left);
    take_measurement(self, in, plan);
    if (!plan.is_test || in->has_failed)
        return;
    in->has_failed = !p2pi_walk_sums_add(self->sums->walks, in->at, in->left);
    in->left = 0;
}

p2p_status
p2pi_trip_code_read(p2pi_trip_code *self, p2pi_trip_plan plan, p2p_vec reference, p2pi_field_reader in)
{
    const size_t len = in.left;
    const uint32_t status = (uint32_t)p2pi_field_take(&in, 1);

    in.has_failed |= status == 0 || status >= P2PI_STATUS_END;
    self->sums->numbers->status |= status % P2PI_STATUS_END;
    if (has_digest(status)) {
        const bool differs = p2pi_field_take(&in, sizeof(uint32_t)) != p2pi_trip_code_digest(self, plan);

        if (!in.has_failed && (differs || plan.kind == P2PI_TRIP_EMPTY)) {
            self->sums->numbers->status |= P2PI_DIFFERS;
            return P2P_OK;
        }
    }
    if (status == P2PI_HAS_TERMS)
        take_terms(self, &in, plan, reference);
    if (in.has_failed || in.left > 0)
        return p2p_fail(P2P_EPROTO, "L-BFGS: a message of %zu bytes with the status %u is invalid", len, status);
    return P2P_OK;
}
