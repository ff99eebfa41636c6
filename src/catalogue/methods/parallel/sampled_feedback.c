/*
 * Error feedback for gradient estimates v_i with lower variance than a minibatch gradient b_i. These methods also
 * accept quantisers with an absolute error.
 *
 *     ec-sgd     v_i = b_i(x). With sampling=importance, sample j of m has probability p_j = L_j / sum L and weight
 *                1 / (m p_j). The mean of the L_j then replaces L in the step size.
 *     ec-lsvrg   v_i = b_i(x) - b_i(w_i) + g_i(w_i);  then w_i <- x with probability p, independently at each worker
 *
 * Source: Danilova, Gorbunov, MOTOR 2022, arXiv:2203.02383.
 */
#include "core/method/parallel/compose.h"

/* ---- ec-sgd; importance sampling has one pass for each sample of the minibatch */

typedef struct {
    p2pi_compose base;
    int64_t importance;
    double *sums;          /* L_0 + .. + L_j */
    size_t samples, drawn; /* m; j of this pass */
    double curvature;      /* maximum over the nodes of the mean L_j */
    bool automatic;        /* the step size is chosen from L */
    p2p_random random;
    p2p_vec v;
} sampled;

/* Returns the first j with u sum L < sums[j]. */
static size_t
sample_at(const sampled *self, double u)
{
    size_t low = 0, high = self->samples - 1;

    while (low < high) {
        const size_t middle = (low + high) / 2;

        if (u * self->sums[self->samples - 1] < self->sums[middle])
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

static p2p_view
importance_point(void *instance, p2p_method_context *m)
{
    sampled *self = instance;
    double u;

    if (m->pass == 0) {
        self->random = p2p_random_open(m->setting->seed, (uint32_t)m->setting->rank, m->round, P2P_STREAM_BATCH);
        p2p_vec_zero(self->v);
    }
    p2p_random_uniform(&self->random, 1, &u);
    self->drawn = sample_at(self, u);
    m->samples = &self->drawn;
    m->sample_count = 1;
    return p2pi_model(&self->base, m);
}

/* Averages the sampled gradients with the weights 1 / (m p_j), which keep the estimate unbiased. */
static p2p_status
importance_compute(void *instance, p2p_method_context *m)
{
    const sampled *self = instance;
    const size_t j = self->drawn;
    const double p = (self->sums[j] - (j > 0 ? self->sums[j - 1] : 0)) / self->sums[self->samples - 1];

    p2p_vec_axpy(self->v, 1 / ((double)self->samples * p * (double)self->base.gradients), p2p_view_of(m->g));
    if (m->pass + 1 == self->base.gradients)
        p2p_vec_copy(m->g, p2p_view_of(self->v));
    return P2P_OK;
}

/* Stores the cumulative sums of the L_j for sampling, and agrees on the largest mean L_j among the nodes. */
static p2p_status
importance_start(void *instance, p2p_method_context *m)
{
    sampled *self = instance;

    if ((self->base.gradients = m->setting->batch) == 0)
        return p2p_fail(P2P_EINVAL, "method \"%s\": sampling=importance: expected a batch", m->setting->method);
    self->samples = p2p_problem_samples(m->problem);
    if ((self->sums = p2p_method_alloc(m, self->samples * sizeof *self->sums)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2p_problem_sample_smoothness(m->problem, self->sums));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->v));
    for (size_t j = 1; j < self->samples; j++)
        self->sums[j] += self->sums[j - 1];
    self->curvature = self->sums[self->samples - 1] / (double)self->samples;
    return p2p_method_agree_max(m, &self->curvature);
}

/* Rescales an automatic step size from 1 / L to 1 / (mean L_j). */
static p2p_status
importance_agreed(void *instance, p2p_method_context *m)
{
    sampled *self = instance;

    if (self->automatic && self->curvature > 0 && p2pi_optimiser_heeds_curvature(&self->base.optimiser_options))
        self->base.common.step *= m->setting->smoothness / self->curvature;
    return P2P_OK;
}

static const p2pi_source importance = {
    .start = importance_start, .agreed = importance_agreed, .point = importance_point, .compute = importance_compute
};

/* ---- ec-lsvrg */

typedef struct {
    p2pi_compose base;
    double p;
    p2p_vec w, g_w, v; /* g_w is g_i(w_i) */
} loopless;

enum { FIRST_W, AT_W, AT_X, NEXT_W, PASSES };

static bool
moves_w(const loopless *self, const p2p_method_context *m)
{
    return (m->pass == FIRST_W && m->round == 0) ||
           (m->pass == NEXT_W && p2p_method_bernoulli(m, (uint32_t)m->setting->rank, 0, self->p));
}

static p2p_view
loopless_point(void *instance, p2p_method_context *m)
{
    const loopless *self = instance;

    if (moves_w(self, m)) {
        m->draw = P2P_ALL_SAMPLES;
        p2p_vec_copy(self->w, p2pi_model(&self->base, m));
    } else if (m->pass != AT_W) {
        return m->pass == AT_X ? p2pi_model(&self->base, m) : P2P_NO_VECTOR;
    }
    return p2p_view_of(self->w);
}

static p2p_status
loopless_compute(void *instance, p2p_method_context *m)
{
    const loopless *self = instance;

    if (moves_w(self, m))
        p2p_vec_copy(self->g_w, p2p_view_of(m->g));
    if (m->pass == AT_W)
        p2p_vec_copy(self->v, p2p_view_of(m->g));
    else if (m->pass == AT_X)
        p2p_vec_combine3(self->v, 1, p2p_view_of(m->g), -1, p2p_view_of(self->v), 1, p2p_view_of(self->g_w));
    else if (m->pass == NEXT_W)
        p2p_vec_copy(m->g, p2p_view_of(self->v));
    return P2P_OK;
}

static p2p_status
loopless_start(void *instance, p2p_method_context *m)
{
    loopless *self = instance;
    const size_t samples = p2p_problem_samples(m->problem);
    const char *name = self->base.row.down == &p2pi_down_mcm ? "w-own" : "w"; /* mcm has a w, too */

    self->base.gradients = PASSES;
    p2pi_if_auto(&self->p, samples > 0 ? 1 / (double)samples : 1);
    P2P_TRY(p2pi_need_gradients(m));
    P2P_TRY(p2p_state_vector(m, name, P2P_STATE_LOCAL, 0, &self->w));
    P2P_TRY(p2p_state_vector(m, "own", P2P_STATE_LOCAL, 0, &self->g_w));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->v);
}

static const p2pi_source svrg = { .start = loopless_start, .point = loopless_point, .compute = loopless_compute };

/* ---- rows */

static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    const p2pi_compose *self = instance;

    (void)at;
    (void)c;
    return self->row.source == &svrg ? 0.25 / 3 : 0.25;
}

static const p2p_option sgd_options[] = { P2PI_STEP,
                                          P2PI_CHOICE("sampling", "uniform", "uniform|importance",
                                                      "distribution of the samples: uniform, or by their curvature",
                                                      sampled, importance),
                                          P2PI_DOWN_MODE, P2PI_END };
static const p2p_option svrg_options[] = { P2PI_STEP,
                                           P2PI_FRACTION("p", "auto", "probability of a new snapshot w", loopless, p),
                                           P2PI_DOWN_MODE, P2PI_END };

#define FEEDBACK                                                                                                     \
    .up = &p2pi_up_mean, .down = &p2pi_down_model, .memory = P2P_MEMORY_ERROR_FEEDBACK, .choose = choose,            \
    P2PI_NEEDS(P2P_COMPRESSOR_ABSOLUTE | P2P_COMPRESSOR_CONTRACTIVE, "contractive or of bounded absolute error")

static p2p_status
ec_sgd_start(void *instance, p2p_method_context *m)
{
    sampled *self = instance;
    const p2pi_row row = { .options = sgd_options, .source = self->importance ? &importance : NULL, FEEDBACK };

    self->automatic = p2p_is_auto(self->base.common.step);
    return p2pi_compose_start(&self->base, m, &row);
}

P2PI_COMPOSED(ec_sgd, sampled, "ec-sgd", "error feedback for absolute compressors; inexact", "arXiv:2203.02383",
              sgd_options, P2P_METHOD_RANGE, "topk:k=1%");
P2PI_ROW(ec_lsvrg, loopless, "ec-lsvrg", "ec-sgd with variance reduction (loopless SVRG)", "arXiv:2203.02383",
         svrg_options, P2P_METHOD_RANGE, "topk:k=1%", .source = &svrg, FEEDBACK);
