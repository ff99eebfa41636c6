/* Tests the strong convexity mu that an application has declared, because a false one would certify a wrong point. */
#include "core/judge/stopping/criteria.h"

#include <float.h>
#include <math.h>

/* ---- constants, chosen empirically */

/* A curvature refutes mu if it is below this share of it, so that a rounded mu stands. */
static const double MU_SHARE = 0.99;
/* Assumed error of a gradient as a share of its terms: this multiple of its precision, and at least ERROR_MIN. */
enum { PRECISION_MARGIN = 16 };
static const double ERROR_MIN = 1e-11;
/* Assumed error of a gradient, as a multiple of its measured noise. */
enum { NOISE_MARGIN = 8 };
/* Assumed error of a measured Hessian, whose preconditioned entries are about 1. */
static const double HESSIAN_ERROR = 0.25;

struct p2pi_convexity_test {
    p2p_vec x, g;      /* the latest point with a bound, and its mean gradient */
    double weight;     /* of the nodes in g; 0: there is no such point */
    double smoothness; /* the steepest secant so far */
    double terms;      /* mean norm of the nodes' gradients at x */
};

/*
 * Only an application can declare a false mu. In continuous mode its objective may change between two checks, whose
 * gradients then say nothing about the curvature.
 */
void
p2pi_convexity_test_init(p2pi_judge *self)
{
    const bool has_own_gradient = self->sums.trial.at_probe.data != NULL;

    if (!has_own_gradient || self->problem->convexity == 0 || (self->problem->flags & P2P_PROBLEM_VI) ||
        self->values->is_continuous)
        return;
    self->convexity = p2pi_arena_take(self->arena, sizeof *self->convexity);
    if (self->convexity != NULL && p2pi_check_allocate_vector(self, &self->convexity->x))
        p2pi_check_allocate_vector(self, &self->convexity->g);
}

void
p2pi_convexity_test_start_over(p2pi_judge *self)
{
    if (self->convexity != NULL)
        self->convexity->weight = 0;
}

static bool
has_measured_curvature(const p2pi_judge *self)
{
    return self->s->request.measures && p2pi_check_has_curvature(self);
}

/*
 * Returns an upper estimate of the least curvature along the probes of this check's Hessian, or infinity without a
 * reliable one. Probe j follows column j of R^-1, whose length is at least 1 / R_jj. Bounds can make the probes too
 * short to be accurate.
 */
static double
probed_curvature(const p2pi_judge *self)
{
    double least = INFINITY;

    if (!has_measured_curvature(self) || self->problem->domain.active)
        return least;
    const p2pi_curvature_sums *sums = p2pi_curvature_probes_sums(self->sums.probes);

    if (!p2pi_curvature_has_hessian(sums) || (sums->head.flags & (P2PI_NO_HESSIAN | P2PI_HAS_NOISE)))
        return least;
    for (size_t j = 0; j < sums->dim; j++) {
        const double h = fabs((double)sums->hessian[p2pi_triangle_at(sums->dim, j, j)]) / self->s->evidence.weight;

        least = fmin(least, (h + HESSIAN_ERROR * fmax(h, 1)) * pow(p2pi_precond_factor(&self->precond, j, j), 2));
    }
    return least;
}

/*
 * Returns the relative error to assume, given the precision of the gradients. An application may compute in floats
 * without saying so, which only the probes for the curvature can rule out.
 */
static double
relative_error(const p2pi_judge *self)
{
    const double precision =
        has_measured_curvature(self) ? p2pi_curvature_probes_sums(self->sums.probes)->head.precision : FLT_EPSILON;

    return fmax(PRECISION_MARGIN * precision, ERROR_MIN);
}

/*
 * Returns the largest mean curvature between the previous point and this one that the errors of their gradients
 * allow. Overwrites the previous point and its gradient.
 */
static double
secant_curvature(p2pi_judge *self, double terms)
{
    const p2p_view x = p2p_view_of(self->point), move = p2p_view_of(self->convexity->x);
    const p2p_view change = p2p_view_of(self->convexity->g);
    const double size = fmax(p2p_vec_norm2(x), p2p_vec_norm2(p2p_view_of(self->convexity->x)));

    p2p_vec_axpy(self->convexity->x, -1, x);
    p2p_vec_axpy(self->convexity->g, -1, p2p_view_of(self->sum));
    const double length = p2p_vec_norm2(move);

    if (length <= relative_error(self) * size)
        return INFINITY;
    self->convexity->smoothness = fmax(self->convexity->smoothness, p2p_vec_norm2(change) / length);
    const double error =
        relative_error(self) * (self->convexity->smoothness * size + fmax(terms, self->convexity->terms)) +
        NOISE_MARGIN * p2pi_evidence_noise(self->problem, &self->s->evidence);

    return (p2p_vec_dot(change, move) / length + error) / length;
}

/*
 * Strong convexity means that (g - g')'(x - x') >= mu |x - x'|^2 for any two points, so two successive checks can
 * refute it without further gradients, and so can the probes of a Hessian. The bound needs it only for the mean
 * objective, which is therefore tested.
 * Test: test_a_false_convexity_certifies_nothing.
 */
bool
p2pi_check_refute_mu(p2pi_judge *self)
{
    const p2pi_evidence *e = &self->s->evidence;
    const double mu = e->convexity / e->weight;
    const double terms = e->rounding / e->weight / (p2p_dtype_epsilon(self->point.type) / 2);

    if (self->s->is_mu_refuted || self->convexity == NULL)
        return self->s->is_mu_refuted && mu > 0;
    if (!self->facts.includes_enough)
        return false;
    const double secant = self->convexity->weight == e->weight ? secant_curvature(self, terms) : INFINITY;
    const double curvature = fmin(secant, probed_curvature(self));

    p2p_vec_copy(self->convexity->x, p2p_view_of(self->point));
    p2p_vec_copy(self->convexity->g, p2p_view_of(self->sum));
    self->convexity->weight = e->weight;
    self->convexity->terms = terms;
    if (!(curvature < MU_SHARE * mu))
        return false;
    p2pi_check_log(self, P2P_LOG_WARNING,
                   "the declared strong convexity is %.3g, but the curvature in some direction is at most "
                   "%.3g, so the run certifies no error bound; lower `strong_convexity`, or leave it at 0",
                   mu, curvature);
    self->s->is_mu_refuted = true;
    return true;
}
