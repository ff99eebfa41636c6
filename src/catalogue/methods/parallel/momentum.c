/*
 * Methods whose sources (see compose.h) apply momentum. e is the compression error of the uplink.
 *
 *     momentum    m = beta m + (1 - beta) g(x)
 *     global      lr g(x - lambda e) + beta (x' - x), with x' the model of the previous round
 *     local       lr m, with m = beta m + g(x - lambda e)
 *
 * Global and local momentum are updates: their mean is subtracted from x, without an optimiser.
 *
 * Sources: Shi et al., arXiv:1905.12948 (gmc, gmc+); Xu, Huang, arXiv:2004.05298 (def, def-a).
 */
#include "catalogue/methods/parallel/sources.h"

static p2p_status
momentum_compute(void *instance, p2p_method_context *m)
{
    const p2pi_momentum *self = instance;

    p2p_vec_axpby(self->m, 1 - self->beta, p2p_view_of(m->g), self->beta);
    p2p_vec_copy(m->g, p2p_view_of(self->m));
    return P2P_OK;
}

static p2p_status
momentum_start(void *instance, p2p_method_context *m)
{
    p2pi_momentum *self = instance;

    return p2p_state_vector(m, "momentum", P2P_STATE_LOCAL, 0, &self->m);
}

const p2pi_source p2pi_source_momentum = { .start = momentum_start, .compute = momentum_compute, .separable = true };

/* ---- global and local momentum */

static p2p_status
detached_start(p2pi_momentum *self, p2p_method_context *m)
{
    return self->lambda > 0 ? p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->point) : P2P_OK;
}

static p2p_view
detached_point(void *instance, p2p_method_context *m)
{
    const p2pi_momentum *self = instance;
    const p2p_view x = p2pi_model(&self->base, m);

    if (!(self->lambda > 0) || self->base.opening.memory != P2P_MEMORY_ERROR_FEEDBACK)
        return x;
    p2p_vec_combine(self->point, 1, x, -self->lambda, p2p_collective_memory(m, self->base.up));
    return p2p_view_of(self->point);
}

static p2p_status
global_compute(void *instance, p2p_method_context *m)
{
    const p2pi_momentum *self = instance;

    p2p_vec_combine3(m->g, m->step, p2p_view_of(m->g), self->beta, p2p_view_of(self->before), -self->beta,
                     p2p_view_of(m->x));
    return P2P_OK;
}

static p2p_status
local_compute(void *instance, p2p_method_context *m)
{
    const p2pi_momentum *self = instance;

    p2p_vec_axpby(self->m, 1, p2p_view_of(m->g), self->beta);
    p2p_vec_zero(m->g);
    p2p_vec_axpy(m->g, m->step, p2p_view_of(self->m));
    return P2P_OK;
}

static p2p_status
subtract(void *instance, p2p_method_context *m)
{
    const p2pi_momentum *self = instance;

    if (self->before.data != NULL)
        p2p_vec_copy(self->before, p2p_view_of(m->x));
    p2p_vec_axpy(m->x, -1, p2p_view_of(self->base.out));
    return P2P_OK;
}

/*
 * Returns the step size times L. It includes the factor delta, because error feedback delays an entry by about 1 /
 * delta rounds. That factor is omitted if L is unknown, since the step size is then only a guess.
 */
double
p2pi_choose_momentum(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    p2pi_momentum *self = instance;

    self->base.momentum = self->beta;
    return (1 - self->beta) * (at->smoothness > 0 && c->delta > 0 ? c->delta : 1);
}

static p2p_status
global_start(void *instance, p2p_method_context *m)
{
    p2pi_momentum *self = instance;

    P2P_TRY(p2pi_copy_of_x(m, "before", P2P_STATE_REPLICATED, &self->before));
    return detached_start(self, m);
}

static p2p_status
local_start(void *instance, p2p_method_context *m)
{
    P2P_TRY(momentum_start(instance, m));
    return detached_start(instance, m);
}

const p2pi_source p2pi_source_global_momentum = { .start = global_start,
                                                  .agreed = NULL,
                                                  .point = detached_point,
                                                  .compute = global_compute,
                                                  .step = subtract,
                                                  .separable = true };
const p2pi_source p2pi_source_local_momentum = { .start = local_start,
                                                 .agreed = NULL,
                                                 .point = detached_point,
                                                 .compute = local_compute,
                                                 .step = subtract,
                                                 .separable = true };

/* ---- def-a: w is the common model, and x = w - e. The mean of all x has no compression error. */

static p2p_status
corrected_step(void *instance, p2p_method_context *m)
{
    const p2pi_momentum *self = instance;

    p2p_vec_axpy(self->base.w, -1, p2p_view_of(self->base.out));
    p2p_vec_sub(m->x, p2p_view_of(self->base.w), p2p_collective_memory(m, self->base.up));
    return P2P_OK;
}

static p2p_status
corrected_start(void *instance, p2p_method_context *m)
{
    P2P_TRY(local_start(instance, m));
    return p2pi_copy_of_x(m, "before", P2P_STATE_REPLICATED, &((p2pi_compose *)instance)->w);
}

static const p2pi_source corrected = { .start = corrected_start,
                                       .agreed = NULL,
                                       .point = detached_point,
                                       .compute = local_compute,
                                       .step = corrected_step,
                                       .separable = true };

/* ---- rows */

#define OPTIONS(lambda_, up)                                                                                         \
    P2PI_LR("auto"), P2PI_REAL("beta", "0.9", "0", "1)", "momentum", p2pi_momentum, beta),                           \
        P2PI_REAL("lambda|lam", lambda_, "0", "1",                                                                   \
                  "weight lambda of the compression error e; the gradient is evaluated at x - lambda e",             \
                  p2pi_momentum, lambda),                                                                            \
        P2PI_OPTIONS_SCHEDULE, P2PI_CLIP, P2PI_UP(up), P2PI_DOWN("none"), P2PI_END

static const p2p_option gmc_options[] = { OPTIONS("0", "topk:k=1%") };
static const p2p_option detached_options[] = { OPTIONS("0.3", "randk:k=1%,shared=1,scale=0") };

#define ROW(id, name, help, paper, options, source_)                                                                 \
    P2PI_ROW(id, p2pi_momentum, name, help, paper, options, 0, "auto", .source = source_,                            \
             P2PI_AVERAGE(P2P_MEMORY_ERROR_FEEDBACK), .choose = p2pi_choose_momentum)

ROW(gmc, "gmc", "GMC: sparse messages with global momentum", "arXiv:1905.12948", gmc_options,
    &p2pi_source_global_momentum);
ROW(gmc_plus, "gmc+", "gmc with gradients at a corrected point, and shared random entries", "arXiv:1905.12948",
    detached_options, &p2pi_source_global_momentum);
ROW(def, "def", "detached error feedback with local momentum", "arXiv:2004.05298", detached_options,
    &p2pi_source_local_momentum);
ROW(def_a, "def-a", "def that reports the model with all compression errors applied", "arXiv:2004.05298",
    detached_options, &corrected);
