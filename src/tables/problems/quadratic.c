/*
 * A test problem with a closed-form solution: f_i(x) = 1/2 (x - c_i)' D_i (x - c_i) with diagonal D_i, so that
 * x* = sum D_i c_i / sum D_i.
 */
#include "tables/problems/built_in.h"

#include "core/base/numeric/clones.h"
#include "core/base/numeric/sum.h"

typedef struct {
    double mu, smoothness;
    int64_t dim;
    double *diagonal, *centre; /* of this node */
} quadratic;

/* D_i uniform in [mu, L), c_i uniform in [-1, 1): rounds 0 and 1 of the node's data stream. */
static p2p_status
quadratic_open(p2p_problem *self)
{
    quadratic *s = self->state;
    const size_t d = (size_t)s->dim;

    if (s->mu > s->smoothness)
        return p2p_fail(P2P_EINVAL, "mu=%g, L=%g: expected mu of at most L", s->mu, s->smoothness);
    P2P_TRY(p2pi_problem_layer(self, "x", d, 1, P2P_LAYER_DECAY));
    P2P_TRY(p2pi_problem_draw(self, 0, d, s->mu, s->smoothness, &s->diagonal));
    return p2pi_problem_draw(self, 1, d, -1, 1, &s->centre);
}

static double
quadratic_value(p2p_problem *self, const double *x, const size_t *idx, size_t count)
{
    const quadratic *s = self->state;
    double sum;

    (void)idx, (void)count;
    P2PI_SUM(sum, self->dim, i, s->diagonal[i] * (x[i] - s->centre[i]) * (x[i] - s->centre[i]));
    return 0.5 * sum;
}

static void
quadratic_grad(p2p_problem *self, const double *x, const size_t *idx, size_t count, double *g)
{
    const quadratic *s = self->state;

    (void)idx, (void)count;
    for (size_t i = 0; i < self->dim; i++)
        g[i] = s->diagonal[i] * (x[i] - s->centre[i]);
}

/* Equals quadratic_grad rounded to float, but avoids converting x and g through two vectors of doubles. */
P2PI_CLONES static void
quadratic_floats(const quadratic *s, const float *x, float *g)
{
    P2PI_INDEPENDENT
    for (int64_t i = 0; i < s->dim; i++)
        g[i] = (float)(s->diagonal[i] * (x[i] - s->centre[i]));
}

static void
quadratic_grad_f32(p2p_problem *self, const float *x, const size_t *idx, size_t count, float *g)
{
    (void)idx, (void)count;
    quadratic_floats(self->state, x, g);
}

static void
quadratic_hvp(p2p_problem *self, const double *x, const double *v, double *h)
{
    const quadratic *s = self->state;

    (void)x;
    for (size_t i = 0; i < self->dim; i++)
        h[i] = s->diagonal[i] * v[i];
}

static p2p_status
quadratic_hessian(p2p_problem *self, const double *x, double *h)
{
    const quadratic *s = self->state;

    (void)x;
    for (size_t i = 0; i < self->dim; i++)
        h[i * self->dim + i] = s->diagonal[i];
    return P2P_OK;
}

static p2p_status
quadratic_constants(p2p_problem *self, double *smoothness, double *convexity)
{
    const quadratic *s = self->state;

    *smoothness = *convexity = s->diagonal[0];
    for (size_t i = 1; i < self->dim; i++) {
        *smoothness = s->diagonal[i] > *smoothness ? s->diagonal[i] : *smoothness;
        *convexity = s->diagonal[i] < *convexity ? s->diagonal[i] : *convexity;
    }
    return P2P_OK;
}

static const p2p_option quadratic_options[] = {
    { "mu", P2P_OPT_REAL, "1", "(0", NULL, "lower bound of the entries of D", offsetof(quadratic, mu) },
    { "L", P2P_OPT_REAL, "10", "(0", NULL, "upper bound of the entries of D", offsetof(quadratic, smoothness) },
    { "dim", P2P_OPT_INT, "20", "1", "1e9", "dimension", offsetof(quadratic, dim) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
const p2pi_problem_vt p2pi_problem_quadratic = {
    .entry = { .name = "quadratic",
               .help = "1/2 (x - c)'D(x - c), with random D and c for each node",
               .source = "Nesterov, Introductory lectures on convex optimization, 2004",
               .options = quadratic_options,
               .param_size = offsetof(quadratic, diagonal) },
    .traits = P2PI_PROBLEM_SMOOTH,
    .state_size = sizeof(quadratic),
    .open = quadratic_open,
    .value = quadratic_value,
    .grad = quadratic_grad,
    .grad_f32 = quadratic_grad_f32,
    .hvp = quadratic_hvp,
    .hessian = quadratic_hessian,
    .smoothness_matrix = quadratic_hessian,
    .constants = quadratic_constants,
};
