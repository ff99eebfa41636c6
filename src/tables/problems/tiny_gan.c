/*
 * A minimal GAN. The generator shifts noise z by theta, and a linear discriminator psi tries to distinguish the
 * result from real samples a:
 *
 *     min over theta, max over psi:  mean_j log s(psi'a_j) + mean_j log s(-psi'(theta + z_j))
 *                                    + lambda/2 |theta|^2 - gamma/2 |psi|^2,   s the logistic function
 *
 * The operator is smooth but not monotone, and is stable at theta = mean a - mean z, psi = 0. Each node draws
 * a = mean + normal/2 and z = normal/2 from rounds 6 and 7 of its data stream. The common mean is uniform in [-1, 1),
 * and comes from round 5 of node 0's stream.
 *
 * Source: a linear discriminator as in Mescheder, Geiger, Nowozin, ICML 2018, arXiv:1801.04406, section 2.
 */
#include "tables/problems/built_in.h"

#include <p2popt/random.h>

#include <math.h>
#include <stdckdint.h>

typedef struct {
    int64_t p, samples;
    double gamma, lambda;
} gan_param;

typedef struct {
    gan_param param; /* first: options are parsed into it */
    size_t p;
    double *a, *z; /* samples x p */
} gan;

/* s(t), without overflow for any t. */
static double
logistic(double t)
{
    return 0.5 * (1 + tanh(0.5 * t));
}

/* log s(-t) = -log(1 + e^t) */
static double
log_tail(double t)
{
    return -((t > 0 ? t : 0) + log1p(exp(-fabs(t))));
}

/* The discriminator's score psi'a_j for real sample j. */
static double
real_score(const gan *s, const double *x, size_t j)
{
    const double *psi = x + s->p, *a = s->a + j * s->p;
    double sum = 0;

    for (size_t k = 0; k < s->p; k++)
        sum += psi[k] * a[k];
    return sum;
}

/* The discriminator's score psi'(theta + z_j) for generated sample j. */
static double
generated_score(const gan *s, const double *x, size_t j)
{
    const double *theta = x, *psi = x + s->p, *z = s->z + j * s->p;
    double sum = 0;

    for (size_t k = 0; k < s->p; k++)
        sum += psi[k] * (theta[k] + z[k]);
    return sum;
}

static double
gan_value(p2p_problem *self, const double *x, const size_t *idx, size_t m)
{
    const gan *s = self->state;
    double sum = 0, theta = 0, psi = 0;

    for (size_t i = 0; i < m; i++) {
        const size_t j = idx ? idx[i] : i;

        sum += log_tail(-real_score(s, x, j)) + log_tail(generated_score(s, x, j));
    }
    for (size_t k = 0; k < s->p; k++) {
        theta += x[k] * x[k];
        psi += x[s->p + k] * x[s->p + k];
    }
    return sum / (double)m + 0.5 * s->param.lambda * theta - 0.5 * s->param.gamma * psi;
}

/* The operator (df/dtheta, -df/dpsi), using (log s)'(t) = s(-t). */
static void
gan_grad(p2p_problem *self, const double *x, const size_t *idx, size_t m, double *g)
{
    const gan *s = self->state;
    const size_t p = s->p;

    for (size_t k = 0; k < p; k++) {
        g[k] = s->param.lambda * x[k];
        g[p + k] = s->param.gamma * x[p + k];
    }
    for (size_t i = 0; i < m; i++) {
        const size_t j = idx ? idx[i] : i;
        const double real = logistic(-real_score(s, x, j)) / (double)m;
        const double generated = logistic(generated_score(s, x, j)) / (double)m;

        for (size_t k = 0; k < p; k++) {
            g[k] -= generated * x[p + k];
            g[p + k] += generated * (x[k] + s->z[j * p + k]) - real * s->a[j * p + k];
        }
    }
}

/* The derivative of the operator along v = (t, q). */
static void
gan_hvp(p2p_problem *self, const double *x, const double *v, double *h)
{
    const gan *s = self->state;
    const size_t p = s->p;
    const double m = (double)self->samples, *psi = x + p, *t = v, *q = v + p;

    for (size_t k = 0; k < p; k++) {
        h[k] = s->param.lambda * t[k];
        h[p + k] = s->param.gamma * q[k];
    }
    for (size_t j = 0; j < self->samples; j++) {
        const double *a = s->a + j * p, *z = s->z + j * p;
        const double real = logistic(real_score(s, x, j)), generated = logistic(generated_score(s, x, j));
        double along_real = 0, along_made = 0;

        for (size_t k = 0; k < p; k++) {
            along_real += q[k] * a[k];
            along_made += q[k] * (x[k] + z[k]) + psi[k] * t[k];
        }
        along_real *= real * (1 - real);
        along_made *= generated * (1 - generated);
        for (size_t k = 0; k < p; k++) {
            h[k] -= (q[k] * generated + psi[k] * along_made) / m;
            h[p + k] += (t[k] * generated + (x[k] + z[k]) * along_made + a[k] * along_real) / m;
        }
    }
}

/* ---- opening */

static p2p_status
draw_samples(p2p_problem *self, uint32_t round, double **out)
{
    const gan *s = self->state;
    const size_t n = self->samples * s->p;
    p2p_random r = p2p_random_open(self->seed, (uint32_t)self->node, round, P2P_STREAM_DATA);

    if ((*out = p2pi_arena_array(self->arena, n, sizeof **out)) == NULL)
        return P2P_ENOMEM;
    p2p_random_normal(&r, n, *out);
    for (size_t i = 0; i < n; i++)
        (*out)[i] *= 0.5;
    return P2P_OK;
}

static p2p_status
gan_open(p2p_problem *self)
{
    enum { MEAN_ROUND = 5, REAL_ROUND = 6, NOISE_ROUND = 7 };
    gan *s = self->state;
    p2p_random r = p2p_random_open(self->seed, 0, MEAN_ROUND, P2P_STREAM_DATA);
    size_t entries;
    double *mean;

    s->p = (size_t)s->param.p;
    self->samples = (size_t)s->param.samples;
    self->flags |= P2P_PROBLEM_VI;
    self->is_shared_vi = true;
    if (ckd_mul(&entries, self->samples, s->p))
        return p2p_fail(P2P_EINVAL, "%zu samples of %zu entries do not fit into memory", self->samples, s->p);
    P2P_TRY(p2pi_problem_layer(self, "theta", s->p, 1, 0));
    P2P_TRY(p2pi_problem_layer(self, "psi", s->p, 1, P2P_LAYER_MAXIMISE));
    P2P_TRY(draw_samples(self, REAL_ROUND, &s->a));
    P2P_TRY(draw_samples(self, NOISE_ROUND, &s->z));
    if ((mean = p2pi_arena_array(self->arena, s->p, sizeof *mean)) == NULL)
        return P2P_ENOMEM;
    p2p_random_uniform(&r, s->p, mean);
    for (size_t i = 0; i < entries; i++)
        s->a[i] += 2 * mean[i % s->p] - 1;
    return P2P_OK;
}

static const p2p_option options[] = {
    { "p", P2P_OPT_INT, "2", "1", "1e6", "dimension of a sample", offsetof(gan_param, p) },
    { "samples", P2P_OPT_INT, "32", "1", "1e9", "number of real samples, and of generated samples, per node",
      offsetof(gan_param, samples) },
    { "gamma", P2P_OPT_REAL, "0.5", "0", NULL, "regularisation weight of the discriminator",
      offsetof(gan_param, gamma) },
    { "lambda|lam", P2P_OPT_REAL, "0", "0", NULL, "regularisation weight of the generator",
      offsetof(gan_param, lambda) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 }
};

const p2pi_problem_vt p2pi_problem_tiny_gan = {
    .entry = { .name = "tiny-gan",
               .help = "a generator that shifts noise against a linear discriminator, random for each node",
               .source = "Mescheder, Geiger, Nowozin, ICML 2018, arXiv:1801.04406",
               .options = options,
               .param_size = sizeof(gan_param) },
    .state_size = sizeof(gan),
    .open = gan_open,
    .value = gan_value,
    .grad = gan_grad,
    .hvp = gan_hvp,
};
