/* Newton steps on the normal map N, with GMRES and finite differences (newton_krylov.h). */
#include "core/preconditioner/newton/newton_krylov.h"

#include "core/base/numeric/double_vectors.h"
#include "core/preconditioner/newton/gmres.h"
#include "core/problem/limits.h"

#include <math.h>
#include <stdlib.h>

enum { VECTORS = 10 };
/* A second difference. Rounding makes F a staircase, on which equally spaced points are often collinear. */
static const struct {
    double place, weight;
} STENCIL[] = { { 1, 1.236 }, { 1.764, -2 }, { 3, 0.764 } };
enum { STENCIL_POINTS = sizeof STENCIL / sizeof *STENCIL };

/* ---- constants, chosen empirically */

/* A step takes at most so many products. Their vectors have at most so many entries, unless that leaves too few. */
enum { PRODUCTS_MAX = 256, BASIS_ENTRIES_MAX = 1 << 24, PRODUCTS_MIN = 8 };
/* A step aims at this share of |N|. */
static const double FORCING = 1e-4;
/* The steps have converged if |N| is within so many rounding errors of x. */
enum { ROUNDINGS = 2 };
/* A step is a setback unless it divides |N| by this. So many may occur until the least |N| has fallen as much. */
enum { PROGRESS = 2, SETBACKS_MAX = 10 };
/* A difference that crosses a kink is divided by this, down to so many rounding errors of x. */
enum { SHORTENING = 8, DIFFERENCE_ROUNDINGS_MIN = 1000 };
/* If short steps gain nothing above the noise, all later differences are divided by this. */
enum { REFINEMENT = 64 };
/* |N| is noise if it is at most this multiple of the second differences at so many scales. A kink spoils only one. */
enum { NOISE_MARGIN = 2, NOISE_SCALES = 2 };

struct p2pi_newton_krylov {
    p2p_problem *problem;
    p2p_vec work;
    enum { AT_START, AT_ITERATE, AT_PROBE, AT_NOISE_PROBE } stage;
    p2pi_gmres gmres;
    bool stretches;
    double stretch;                /* s */
    double size, span;             /* of x, with and without its offset */
    double difference;             /* the length of the latest probe */
    double step;                   /* and of the latest step */
    double first, least, residual; /* |N| at first, at its lowest, and now */
    unsigned setbacks, noise_probes;
    bool is_refined, is_conclusive;
    double *t, *prox_steps;
    double *z, *y, *f;        /* the latest iterate, its prox, and F there */
    double *probe, *opposite; /* P(z + h v), and P(z - h v) or a second difference */
    double *start, *best;     /* the first point, and y of the best iterate */
    double *scratch;
    double memory[];
};

static void
set_stretch(p2pi_newton_krylov *self, double stretch)
{
    self->stretch = stretch;
    for (size_t k = 0; k < self->work.dim; k++)
        self->prox_steps[k] = stretch * self->t[k] * self->t[k];
}

p2pi_newton_krylov *
p2pi_newton_krylov_new(p2p_problem *problem, const p2pi_precond *precond, p2pi_krylov_demand demand, p2p_vec work)
{
    const size_t dim = problem->dim;
    const double affordable = p2pi_clip(BASIS_ENTRIES_MAX / (double)dim, PRODUCTS_MIN, PRODUCTS_MAX);
    const size_t products = (size_t)fmin((double)dim, affordable);
    p2pi_newton_krylov *self =
        calloc(1, sizeof *self + (VECTORS * dim + p2pi_gmres_doubles(dim, products)) * sizeof(double));

    if (self == NULL)
        return NULL;
    double *v = self->memory;

    *self = (p2pi_newton_krylov){ .problem = problem,
                                  .work = work,
                                  .gmres = p2pi_gmres_in(v + VECTORS * dim, dim, products),
                                  .stretches = demand.stretches,
                                  .size = demand.size,
                                  .span = demand.span,
                                  .first = INFINITY,
                                  .least = INFINITY,
                                  .residual = INFINITY,
                                  .t = v,
                                  .prox_steps = v + dim,
                                  .z = v + 2 * dim,
                                  .y = v + 3 * dim,
                                  .f = v + 4 * dim,
                                  .probe = v + 5 * dim,
                                  .opposite = v + 6 * dim,
                                  .start = v + 7 * dim,
                                  .best = v + 8 * dim,
                                  .scratch = v + 9 * dim };
    for (size_t k = 0; k < dim; k++)
        self->t[k] = p2pi_scale_value(precond->scales[k]);
    set_stretch(self, 1);
    return self;
}

static double
rounding_error(const p2pi_newton_krylov *self)
{
    return p2p_dtype_epsilon(self->work.type) * self->size;
}

/* The usual square root would hide a curvature of 1e-8. Later steps correct the truncation error of this length. */
static double
usual_difference(const p2pi_newton_krylov *self)
{
    return self->span * pow(rounding_error(self) / self->span, 0.25);
}

static double
longest_difference(const p2pi_newton_krylov *self)
{
    return usual_difference(self) / (self->is_refined ? REFINEMENT : 1);
}

/* Set `out` to P(z + h v), where only v is in the scaled variables. Returns false if the prox has no result. */
static bool
place(const p2pi_newton_krylov *self, double h, const double *v, double *out)
{
    const size_t dim = self->work.dim;

    for (size_t k = 0; k < dim; k++)
        out[k] = self->z[k] + h * self->t[k] * v[k];
    return p2pi_is_moderate(vec(dim, out)) &&
           p2pi_prox_with_steps(self->problem, self->prox_steps, out, self->work) == P2P_OK &&
           p2pi_is_moderate(vec(dim, out));
}

/* Returns |(a - b) / t|. */
static double
scaled_distance(const p2pi_newton_krylov *self, const double *a, const double *b)
{
    for (size_t k = 0; k < self->work.dim; k++)
        self->scratch[k] = (a[k] - b[k]) / self->t[k];
    return p2pi_length(vec(self->work.dim, self->scratch));
}

/* Returns true if P bends more between the probe and its opposite than a smooth surface would. */
static bool
crosses_kink(const p2pi_newton_krylov *self)
{
    const p2p_vec middle = vec(self->work.dim, self->opposite);

    p2p_vec_combine(middle, 0.5, p2p_view_of(middle), 0.5, view(middle.dim, self->probe));
    return 2 * scaled_distance(self, self->opposite, self->y) >
           self->difference * sqrt(usual_difference(self) / self->span);
}

/* Choose the point for the next product. Returns false if there is none. */
static bool
place_probe(p2pi_newton_krylov *self)
{
    const double *v = p2pi_gmres_direction(&self->gmres);

    self->stage = AT_PROBE;
    self->difference = longest_difference(self);
    while (place(self, self->difference, v, self->probe) && place(self, -self->difference, v, self->opposite)) {
        if (self->difference <= DIFFERENCE_ROUNDINGS_MIN * rounding_error(self) || !crosses_kink(self))
            return true;
        self->difference /= SHORTENING;
    }
    return false;
}

/* Put z far beyond the longest probe. The next step can change the force by the residual that this one leaves. */
static bool
stretch_force(p2pi_newton_krylov *self)
{
    const p2p_vec z = vec(self->work.dim, self->z);
    const double force = scaled_distance(self, self->z, self->y) / self->stretch;
    const double change = fmax(FORCING * self->residual, self->step * self->step / self->size);
    const double distance = sqrt(usual_difference(self) * self->span), former = self->stretch;

    set_stretch(self, force > 0 ? fmax(distance / fmax(force, change), 1) : 1);
    p2p_vec_sub(z, p2p_view_of(z), view(z.dim, self->y));
    p2p_vec_combine(z, self->stretch / former, p2p_view_of(z), 1, view(z.dim, self->y));
    return place(self, 0, self->t, self->y);
}

/*
 * Move z by this scaled step. Refined differences have more noise, and serve only errors that are shorter than the usual
 * ones. Returns false if there is no next point.
 */
static bool
take_step(p2pi_newton_krylov *self, const double *step)
{
    const double radius = self->is_refined ? usual_difference(self) : self->size;
    const double length = p2p_vec_norm2(view(self->work.dim, step)), share = fmin(radius / length, 1);

    self->stage = AT_ITERATE;
    self->step = share * length;
    if (!place(self, share, step, self->y))
        return false;
    for (size_t k = 0; k < self->work.dim; k++)
        self->z[k] += share * self->t[k] * step[k];
    return !self->stretches || stretch_force(self);
}

/* The first z is x - F(x), which is exact at a solution. */
static bool
take_start(p2pi_newton_krylov *self, p2p_view x, p2p_view f)
{
    p2p_vec_convert(vec(x.dim, self->start), x);
    self->stage = AT_ITERATE;
    self->step = INFINITY;
    for (size_t k = 0; k < x.dim; k++)
        self->z[k] = self->start[k] - self->prox_steps[k] * p2p_vec_get(f, k);
    return self->span > 0 && place(self, 0, self->t, self->y);
}

/*
 * The points lie on one side of z, which a weakly active constraint puts next to a kink. Their spacing is far above |N|,
 * so that it changes the rounding errors, and far below its root, so that the curvature does not count.
 */
static bool
place_noise_probe(p2pi_newton_krylov *self)
{
    const unsigned scale = self->noise_probes / STENCIL_POINTS, point = self->noise_probes % STENCIL_POINTS;
    const double spacing = self->span * pow(self->least / self->span, 2.0 / 3) * pow(SHORTENING, scale);

    self->stage = AT_NOISE_PROBE;
    self->difference = STENCIL[point].place * spacing;
    if (point == 0)
        p2p_vec_zero(vec(self->work.dim, self->opposite));
    return place(self, self->difference, p2pi_gmres_direction(&self->gmres), self->probe);
}

/*
 * Record the residual of an iterate. Returns false if further steps are unlikely to reduce it. Among equal residuals,
 * the latest is best, because a step can follow a force that is fainter than the noise in other directions.
 */
static bool
note_residual(p2pi_newton_krylov *self, double residual)
{
    const bool is_setback = residual > self->residual / PROGRESS;

    self->setbacks = residual < self->least / PROGRESS ? 0 : self->setbacks + is_setback;
    self->residual = residual;
    if (isinf(self->first))
        self->first = residual;
    if (residual < PROGRESS * self->least)
        p2p_vec_copy(vec(self->work.dim, self->best), view(self->work.dim, self->y));
    self->least = fmin(self->least, residual);
    return self->setbacks <= SETBACKS_MAX && !(is_setback && self->step <= longest_difference(self));
}

static bool
take_iterate(p2pi_newton_krylov *self, p2p_view f)
{
    double *minus_n = self->scratch;

    /* A warm start looks like an offset, until the steps have left it. */
    self->span = fmin(fmax(self->span, scaled_distance(self, self->y, self->start)), self->size);
    p2p_vec_convert(vec(f.dim, self->f), f);
    for (size_t k = 0; k < f.dim; k++)
        minus_n[k] = (self->y[k] - self->z[k]) / self->t[k] / self->stretch - self->t[k] * self->f[k];
    const bool may_gain = note_residual(self, p2pi_length(vec(f.dim, minus_n)));

    self->is_conclusive = self->residual <= ROUNDINGS * rounding_error(self);
    if (self->is_conclusive || !isfinite(self->residual))
        return false;
    p2pi_gmres_begin(&self->gmres, minus_n);
    return may_gain ? place_probe(self) : place_noise_probe(self);
}

/* Returns the difference quotient of N at the probe. Its terms can be far larger than their sum. */
static const double *
quotient_of(const p2pi_newton_krylov *self, p2p_view f)
{
    const double *v = p2pi_gmres_direction(&self->gmres);

    for (size_t k = 0; k < f.dim; k++) {
        const double of_operator = self->t[k] * (p2p_vec_get(f, k) - self->f[k]);
        const double of_force = self->difference * v[k] - (self->probe[k] - self->y[k]) / self->t[k];

        self->scratch[k] = (of_operator + of_force / self->stretch) / self->difference;
    }
    return self->scratch;
}

static bool
take_probe(p2pi_newton_krylov *self, p2p_view f)
{
    const double tolerance = fmax(FORCING * self->residual, ROUNDINGS * rounding_error(self) / PROGRESS);

    if (p2pi_gmres_take(&self->gmres, quotient_of(self, f), tolerance))
        return place_probe(self);
    p2pi_gmres_solve(&self->gmres, self->scratch);
    return take_step(self, self->scratch);
}

/* The truncation error may have stopped the steps. Test: test_the_jacobian_may_vanish_at_the_solution. */
static bool
refine(p2pi_newton_krylov *self)
{
    if (self->is_refined || self->setbacks > SETBACKS_MAX)
        return false;
    self->is_refined = true;
    self->noise_probes = 0;
    return place_probe(self);
}

static bool
take_noise_probe(p2pi_newton_krylov *self, p2p_view f)
{
    const p2p_vec bend = vec(f.dim, self->opposite);
    const double weight = STENCIL[self->noise_probes++ % STENCIL_POINTS].weight;

    p2p_vec_axpy(bend, weight * self->difference, view(f.dim, quotient_of(self, f)));
    if (self->noise_probes % STENCIL_POINTS == 0 && self->least > NOISE_MARGIN * p2pi_length(bend))
        return refine(self);
    self->is_conclusive = self->noise_probes == NOISE_SCALES * STENCIL_POINTS;
    return !self->is_conclusive && place_noise_probe(self);
}

static bool
take(p2pi_newton_krylov *self, p2p_view point, p2p_view f)
{
    switch (self->stage) {
    case AT_START:
        return take_start(self, point, f);
    case AT_ITERATE:
        return take_iterate(self, f);
    case AT_PROBE:
        return take_probe(self, f);
    default:
        return take_noise_probe(self, f);
    }
}

bool
p2pi_newton_krylov_advance(p2pi_newton_krylov *self, p2p_view point, p2p_vec f)
{
    if (!p2pi_is_moderate(f) || !take(self, point, p2p_view_of(f)))
        return false;
    p2p_vec_convert(f, view(f.dim, self->stage == AT_ITERATE ? self->y : self->probe));
    return true;
}

p2pi_krylov_outcome
p2pi_newton_krylov_result(const p2pi_newton_krylov *self, p2p_vec out)
{
    p2p_vec_convert(out, view(out.dim, self->best));
    return (p2pi_krylov_outcome){ .gain = self->least < self->first ? self->first / self->least : 1,
                                  .is_conclusive = self->is_conclusive };
}
