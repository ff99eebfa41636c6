/*
 * The damped proximal Newton method. In each round, the nodes sum their function values, gradients and Hessians at a
 * trial point y, which is accepted as the new x if F = f + psi has decreased. The next trial point is
 *
 *     y = argmin_z  g'(z - x) + (z - x)'(H + tau D)(z - x) / 2 + psi(z)
 *
 * Each node solves this subproblem locally, by Cholesky factorisation if psi is 0 and otherwise by FISTA with
 * restarts. The damping tau decreases when the model predicts F well, and increases when it does not. The
 * preconditioner D is the diagonal of the mean smoothness matrix. All lengths and eigenvalues are measured relative
 * to D, so the units of the features do not matter. D is I if psi is not separable, as with a ball constraint.
 *
 * Sources: Lee, Sun, Saunders, "Proximal Newton-type methods", SIAM J. Optim. 24(3), 2014, arXiv:1206.1623; the
 * damping is that of Levenberg and Marquardt.
 */
#include "core/base/dense/dense.h"
#include "core/method/automatic.h"
#include "core/method/matrices.h"
#include "core/problem/entry_prox.h"

#include <float.h>
#include <string.h>

/* The first damping, and the least one after a poor step, relative to the scale in adapt_damping. */
static const double FIRST_DAMPING = 1e-3, RAISED_DAMPING_MIN = 1e-8;
/* The Levenberg-Marquardt rule: the damping changes by this factor if the gain ratio is poor or good. */
static const double DAMPING_FACTOR = 10, POOR_RATIO = 0.25, GOOD_RATIO = 0.75;

enum { DIM_MAX = 1024, INNER_MAX = 20000, INNER_MIN = 200 };
static const double inner_products = 1e8; /* multiplications for one trial point */
static const double invisible = 1e-13;    /* a smaller relative change of F may be a rounding error */

typedef struct {
    p2p_method_options options;
    p2p_collective *sum;
    size_t dim, packed;
    p2p_vec message;  /* f, g, the upper triangle of H by rows, and D */
    p2p_vec g, H, y;  /* g and H are of x */
    double value;     /* F(x) */
    double damping;   /* 0: there is no x yet */
    double predicted; /* F(x) - F(y) in the model */
    double *diagonal; /* the term of this node in D */
    p2p_vec unit;     /* 1 / sqrt(D); valid within a round */
    p2p_vec steps, matrix, work, z, next;
} proximal_newton;

/* ---- the diagonal preconditioner */

/* Without a smoothness matrix, the Hessian is used instead. A user-defined problem may provide neither. */
static p2p_status
find_diagonal(proximal_newton *self, p2p_method_context *m)
{
    double *matrix = self->matrix.data;
    p2p_status st;

    P2P_TRY(p2p_problem_hessian(m->problem, p2p_view_of(m->x), matrix));
    st = p2p_problem_smoothness_matrix(m->problem, matrix);
    if (st != P2P_OK && st != P2P_ENOTSUP)
        return st;
    if ((self->diagonal = p2p_method_alloc(m, self->dim * sizeof *self->diagonal)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < self->dim; i++)
        self->diagonal[i] = fabs(matrix[i * self->dim + i]);
    return P2P_OK;
}

/* unit_i = 1 / sqrt(D_i), or 1 if D_i vanishes or the proximal operator is not separable. */
static void
find_units(proximal_newton *self, const p2p_method_context *m)
{
    const bool is_separable = p2pi_entry_prox_is_separable(m->problem);
    const double *D = (const double *)self->message.data + 1 + self->dim + self->packed;
    double *unit = self->unit.data;

    for (size_t i = 0; i < self->dim; i++)
        unit[i] = is_separable && D[i] >= DBL_MIN ? 1 / sqrt(D[i]) : 1;
}

/* Returns |a - b| in the norm of D, or |a| if b is NULL. */
static double
distance(const proximal_newton *self, const double *a, const double *b)
{
    const double *unit = self->unit.data;
    double sum = 0;

    for (size_t i = 0; i < self->dim; i++)
        sum += pow((a[i] - (b != NULL ? b[i] : 0)) / unit[i], 2);
    return sqrt(sum);
}

/* ||D^(-1/2) g||, the norm of the gradient in the preconditioned variables. */
static double
gradient_norm(const proximal_newton *self)
{
    const double *unit = self->unit.data, *g = self->g.data;
    double sum = 0;

    for (size_t i = 0; i < self->dim; i++)
        sum += pow(g[i] * unit[i], 2);
    return sqrt(sum);
}

/* out = argmin_z slope'(z - from) + curvature (z - from)'D(z - from) / 2 + psi(z). `slope` may be `out`. */
static p2p_status
proximal_step(proximal_newton *self, p2p_method_context *m, const double *from, const double *slope, double curvature,
              p2p_vec out)
{
    const double *unit = self->unit.data;
    double *steps = self->steps.data, *z = out.data;

    for (size_t i = 0; i < self->dim; i++) {
        steps[i] = unit[i] * unit[i] / curvature;
        z[i] = from[i] - steps[i] * slope[i];
    }
    return p2pi_entry_prox(m->problem, steps, out);
}

/* ---- the model of f at x */

/* out = g + (H + tau D)(z - x). */
static void
model_gradient(const proximal_newton *self, const double *x, const double *z, double *out)
{
    const double *g = self->g.data, *unit = self->unit.data, *row = self->H.data;

    for (size_t i = 0; i < self->dim; i++, row += self->dim) {
        double sum = g[i] + self->damping * (z[i] - x[i]) / (unit[i] * unit[i]);

        for (size_t j = 0; j < self->dim; j++)
            sum += row[j] * (z[j] - x[j]);
        out[i] = sum;
    }
}

/* The largest eigenvalue of the preconditioned Hessian D^(-1/2) H D^(-1/2), or 0 if it is negative. */
static p2p_status
find_largest_eigenvalue(proximal_newton *self, double *largest)
{
    const size_t d = self->dim;
    const double *H = self->H.data, *unit = self->unit.data;
    double *scaled = self->matrix.data, *values = self->z.data;

    for (size_t i = 0; i < d; i++)
        for (size_t j = 0; j < d; j++)
            scaled[i * d + j] = H[i * d + j] * (unit[i] * unit[j]);
    if (!p2pi_dense_eigenvalues(d, scaled, values, self->work.data))
        return p2p_fail(P2P_EDIVERGED, "could not compute the eigenvalues of the Hessian");
    *largest = fmax(values[d - 1], 0);
    return P2P_OK;
}

/* One step of FISTA. Returns its length. The momentum restarts if it points uphill (O'Donoghue and Candes, 2015). */
static double
extrapolate(proximal_newton *self, double *age)
{
    double *y = self->y.data, *z = self->z.data, *next = self->next.data;
    const double *unit = self->unit.data, length = distance(self, next, y);
    double uphill = 0;

    for (size_t i = 0; i < self->dim; i++)
        uphill += (z[i] - next[i]) * (next[i] - y[i]) / (unit[i] * unit[i]);
    *age = uphill > 0 ? 0 : *age + 1;
    for (size_t i = 0; i < self->dim; i++) {
        z[i] = next[i] + *age / (*age + 3) * (next[i] - y[i]);
        y[i] = next[i];
    }
    return length;
}

/*
 * Minimises the damped model by Cholesky factorisation. FISTA would need too many steps for correlated columns.
 * Returns false if rounding has made the matrix indefinite.
 */
static bool
solve_exactly(proximal_newton *self, const p2p_method_context *m)
{
    const size_t d = self->dim;
    const double *unit = self->unit.data;
    double *matrix = self->matrix.data;

    p2p_vec_copy(self->matrix, p2p_view_of(self->H));
    for (size_t i = 0; i < d; i++)
        matrix[i * d + i] += self->damping / (unit[i] * unit[i]);
    p2p_vec_copy(self->z, p2p_view_of(self->g));
    if (!p2pi_solve_positive(d, matrix, self->z.data))
        return false;
    p2p_vec_combine(self->y, 1, p2p_view_of(m->x), -1, p2p_view_of(self->z));
    return true;
}

/*
 * Sets y to the minimiser of the damped model. FISTA stops once its progress is below the rounding error of y, or at
 * an iteration limit that decreases with the cost d^2 of an iteration.
 */
static p2p_status
find_trial_point(proximal_newton *self, p2p_method_context *m, double smoothness)
{
    const double limit = fmin(fmax(inner_products / (double)(self->dim * self->dim), INNER_MIN), INNER_MAX);
    double age = 0;

    if (!(p2p_problem_flags(m->problem) & P2P_PROBLEM_PROX) && solve_exactly(self, m))
        return P2P_OK;
    p2p_vec_copy(self->y, p2p_view_of(m->x));
    p2p_vec_copy(self->z, p2p_view_of(m->x));
    for (int k = 0; k < limit; k++) {
        model_gradient(self, m->x.data, self->z.data, self->next.data);
        P2P_TRY(proximal_step(self, m, self->z.data, self->next.data, smoothness, self->next));
        if (extrapolate(self, &age) <= DBL_EPSILON / 4 * distance(self, self->y.data, NULL))
            break;
    }
    return P2P_OK;
}

/*
 * Computes the decrease of F from x to y that the model predicts. The change of a quadratic equals its gradient at
 * the midpoint times the step.
 */
static p2p_status
predict(proximal_newton *self, p2p_method_context *m)
{
    double before, after;

    P2P_TRY(p2p_problem_regulariser(m->problem, p2p_view_of(m->x), &before));
    P2P_TRY(p2p_problem_regulariser(m->problem, p2p_view_of(self->y), &after));
    p2p_vec_combine(self->z, 0.5, p2p_view_of(m->x), 0.5, p2p_view_of(self->y));
    model_gradient(self, m->x.data, self->z.data, self->next.data);
    p2p_vec_combine(self->z, 1, p2p_view_of(self->y), -1, p2p_view_of(m->x));
    self->predicted = before - after - p2p_vec_dot(p2p_view_of(self->next), p2p_view_of(self->z));
    return P2P_OK;
}

/*
 * Returns true if the predicted decrease is within the rounding error of F. Even if a perfect fit makes f zero, it
 * is computed from terms of size x'Hx, whose rounding errors remain.
 */
static bool
is_at_rounding(const proximal_newton *self, const p2p_method_context *m)
{
    const double *x = m->x.data, *H = self->H.data;
    double terms = 0;

    for (size_t i = 0; i < self->dim; i++)
        for (size_t j = 0; j < self->dim; j++)
            terms += x[i] * H[i * self->dim + j] * x[j];
    return self->predicted <= invisible * fabs(self->value) + 16 * DBL_EPSILON * fabs(terms);
}

/* ---- a round */

/* A node sends this value, without derivatives, for a trial point at which its f is larger or overflows. */
static double
value_limit(const proximal_newton *self)
{
    return 1e30 * (1 + fabs(self->value));
}

/*
 * Writes this node's value, gradient and upper Hessian triangle at y into the message. With damping, a value that
 * diverges is reported as value_limit() instead of ending the run.
 */
static p2p_status
write_terms(proximal_newton *self, p2p_method_context *m, p2p_view y)
{
    double *out = self->message.data, *upper = out + 1 + self->dim;
    const double *H = self->matrix.data;
    p2p_status st = p2p_problem_value(m->problem, y, NULL, 0, out);

    if (self->damping > 0 && (st == P2P_EDIVERGED || (st == P2P_OK && !(*out < value_limit(self))))) {
        *out = value_limit(self);
        return P2P_OK;
    }
    P2P_TRY(st);
    P2P_TRY(p2p_problem_grad(m->problem, y, NULL, 0, (p2p_vec){ out + 1, self->dim, P2P_F64 }));
    P2P_TRY(p2p_problem_hessian(m->problem, y, self->matrix.data));
    for (size_t i = 0; i < self->dim; i++)
        for (size_t j = i; j < self->dim; j++)
            *upper++ = H[i * self->dim + j];
    return P2P_OK;
}

static p2p_status
send(void *instance, p2p_method_context *m)
{
    proximal_newton *self = instance;
    const p2p_view y = p2p_view_of(self->damping > 0 ? self->y : m->x);
    double *diagonal = (double *)self->message.data + 1 + self->dim + self->packed;

    p2p_vec_zero(self->message);
    P2P_TRY(write_terms(self, m, y));
    memcpy(diagonal, self->diagonal, self->dim * sizeof *diagonal);
    return p2p_collective_send(m, self->sum, p2p_view_of(self->message));
}

/* x <- y, with the gradient and the Hessian at y unpacked from the message. */
static void
accept_trial_point(proximal_newton *self, p2p_method_context *m, double value)
{
    const double *mean = self->message.data, *upper = mean + 1 + self->dim;
    double *H = self->H.data;

    p2p_vec_copy(m->x, p2p_view_of(self->y));
    memcpy(self->g.data, mean + 1, self->dim * sizeof *mean);
    for (size_t i = 0; i < self->dim; i++)
        for (size_t j = i; j < self->dim; j++)
            H[i * self->dim + j] = H[j * self->dim + i] = *upper++;
    self->value = value;
}

/* Sets *ratio to the actual decrease of F divided by the predicted one, and accepts y if it is positive. */
static p2p_status
evaluate_trial_point(proximal_newton *self, p2p_method_context *m, double *ratio)
{
    double value = 0;

    if (self->damping == 0)
        p2p_vec_copy(self->y, p2p_view_of(m->x));
    P2P_TRY(p2p_problem_regulariser(m->problem, p2p_view_of(self->y), &value));
    value += p2p_vec_get(p2p_view_of(self->message), 0);
    *ratio = self->damping == 0 || is_at_rounding(self, m) ? 1 : (self->value - value) / self->predicted;
    if (self->damping > 0 && value > value_limit(self) / (2 * (double)m->setting->nodes))
        *ratio = -1;
    if (*ratio > 0)
        accept_trial_point(self, m, value);
    return P2P_OK;
}

/*
 * The scale is the `largest` eigenvalue, but at least the gradient norm, because a piecewise linear loss can have H
 * = 0.
 */
static void
adapt_damping(proximal_newton *self, double ratio, double largest)
{
    const double scale = fmax(fmax(largest, gradient_norm(self)), 1e-100);

    if (self->damping == 0)
        self->damping = FIRST_DAMPING * scale;
    else if (ratio < POOR_RATIO)
        self->damping = fmax(DAMPING_FACTOR * self->damping, RAISED_DAMPING_MIN * scale);
    else if (ratio > GOOD_RATIO)
        self->damping = fmax(self->damping / DAMPING_FACTOR, DBL_EPSILON * (largest > 0 ? largest : scale));
}

static p2p_status
receive(void *instance, p2p_method_context *m)
{
    proximal_newton *self = instance;
    double ratio, largest = 0;

    P2P_TRY(p2p_collective_receive(m, self->sum, self->message));
    P2P_TRY(evaluate_trial_point(self, m, &ratio));
    find_units(self, m);
    P2P_TRY(find_largest_eigenvalue(self, &largest));
    adapt_damping(self, ratio, largest);
    P2P_TRY(find_trial_point(self, m, largest + self->damping));
    return predict(self, m);
}

/* ---- start */

static p2p_status
make_state(proximal_newton *self, p2p_method_context *m)
{
    const size_t d = self->dim;

    P2P_TRY(p2p_state_vector(m, "g", P2P_STATE_REPLICATED, d, &self->g));
    P2P_TRY(p2p_state_vector(m, "H", P2P_STATE_REPLICATED, d * d, &self->H));
    P2P_TRY(p2p_state_vector(m, "y", P2P_STATE_REPLICATED, d, &self->y));
    P2P_TRY(p2p_state_scalar(m, "value", P2P_STATE_REPLICATED, &self->value));
    P2P_TRY(p2p_state_scalar(m, "damping", P2P_STATE_REPLICATED, &self->damping));
    P2P_TRY(p2p_state_scalar(m, "predicted", P2P_STATE_REPLICATED, &self->predicted));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, d, &self->unit));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, d, &self->steps));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, d * d, &self->matrix));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 3 * d, &self->work));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, d, &self->z));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, d, &self->next);
}

/* A message holds the function value, the gradient, the upper triangle of the Hessian and the diagonal D. */
static p2p_status
start(void *instance, p2p_method_context *m)
{
    proximal_newton *self = instance;
    p2p_collective_config config = { .route = P2P_ROUTE_ALL_REDUCE,
                                     .compressor = "identity",
                                     .flags = P2P_COLLECTIVE_SUM_ONLY };

    if (m->setting->type != P2P_F64)
        return p2p_fail(P2P_ENOTSUP, "method \"%s\": dtype f32: expected f64 for its Hessians", m->setting->method);
    self->dim = m->setting->dim;
    self->packed = self->dim * (self->dim + 1) / 2;
    config.dim = 1 + 2 * self->dim + self->packed;
    P2P_TRY(p2pi_check_matrix_size(m, DIM_MAX));
    P2P_TRY(p2pi_need_all_samples(m));
    P2P_TRY(p2p_collective_open(m, &self->sum, &config));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, config.dim, &self->message));
    P2P_TRY(make_state(self, m));
    return find_diagonal(self, m);
}

/* ---- the tables */

static const p2p_stage stages[] = { { .send = send, .receive = receive } };
static const p2p_option options[] = { P2PI_END };

P2PI_METHOD(proximal_newton, proximal_newton, sum, "proximal-newton",
            "damped Newton method on summed Hessians; supports an L1 penalty or a constraint set", "arXiv:1206.1623",
            options, .traits = P2P_METHOD_EXACT | P2P_METHOD_SECOND_ORDER | P2P_METHOD_PROX, .start = start,
            P2PI_STAGES(stages), .compressor = "identity");
