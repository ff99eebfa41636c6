/*
 * DiLoCo and SparseLoCo: local steps of an inner optimiser, then one common step of an outer optimiser.
 *
 *     y_i = x after tau inner steps
 *     e_i <- error-decay e_i + x - y_i;  q_i = C(e_i) is sent;  e_i <- e_i - q_i
 *     the outer optimiser updates x along the mean of the q_i
 *
 * diloco has outer momentum, and stores e_i only if C is biased. In sparseloco, e_i takes the place of the momentum.
 *
 * Sources: Douillard et al., arXiv:2311.08105 (diloco); Sarfi et al., arXiv:2508.15706 (sparseloco).
 */
#include "core/method/outer/two_levels.h"
#include "core/method/parallel/compose.h"

typedef struct {
    p2pi_compose base;
    p2pi_two_levels_options options;
    double error_decay; /* 0: no such option */
    p2pi_two_levels levels;
} diloco;

static p2p_view
inner_point(void *instance, p2p_method_context *m)
{
    const diloco *self = instance;

    return p2pi_two_levels_point(&self->levels, m);
}

static p2p_status
inner_step(void *instance, p2p_method_context *m)
{
    diloco *self = instance;

    if (m->pass == 0 && self->error_decay > 0)
        p2p_collective_scale_error(m, self->base.up, self->error_decay);
    self->levels.tau = self->base.gradients;
    p2pi_two_levels_step(&self->levels, m, self->base.paced.shortening * m->step);
    return P2P_OK;
}

static p2p_status
outer_step(void *instance, p2p_method_context *m)
{
    diloco *self = instance;

    p2pi_optimiser_step(&self->levels.outer, m->x, self->base.out, self->options.outer_step);
    return P2P_OK;
}

/* With the `round-duration` setting, any round may have several passes. */
static p2p_status
start_paced(diloco *self, p2p_method_context *m, int64_t given_tau, bool needs_limit)
{
    if (self->levels.y.data == NULL)
        P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->levels.y));
    if (!needs_limit || !p2pi_optimiser_heeds_curvature(&self->levels.inner.p))
        self->options.tau = given_tau;
    return p2pi_paced_limit(&self->base.paced, m, self->options.tau);
}

static p2p_status
start_levels(void *instance, p2p_method_context *m)
{
    diloco *self = instance;
    const int64_t given_tau = self->options.tau;
    const bool needs_limit = p2pi_paced_needs_limit(&self->base.common, m->setting);

    P2P_TRY(p2pi_two_levels_start(&self->levels, m, &self->options, p2pi_up_spec(&self->base, m)));
    self->base.gradients = self->levels.tau;
    if (!self->base.paced.on)
        return P2P_OK;
    return start_paced(self, m, given_tau, needs_limit);
}

static const p2pi_source source = { .start = start_levels,
                                    .point = inner_point,
                                    .compute = inner_step,
                                    .step = outer_step,
                                    .separable = true,
                                    .chooses_step = true };

static const p2p_option diloco_options[] = { P2PI_LEVELS_OPTIONS(diloco, "nesterov", "0.7"),
                                             P2PI_CLIP,
                                             P2PI_UP("identity"),
                                             P2PI_DOWN("none"),
                                             P2PI_EF,
                                             P2PI_END };
static const p2p_option sparse_options[] = { P2PI_LEVELS_OPTIONS(diloco, "sgd", "1"),
                                             P2PI_FRACTION("error-decay", "0.95",
                                                           "decay factor of the stored compression error per round",
                                                           diloco, error_decay),
                                             P2PI_CLIP,
                                             P2PI_UP("topk:k=3%"),
                                             P2PI_DOWN("nonzeros"),
                                             P2PI_END };

P2PI_ROW(diloco, diloco, "diloco", "DiLoCo: many local steps of any optimiser, then one global step with momentum",
         "arXiv:2311.08105", diloco_options, 0, "auto", .source = &source,
         P2PI_AVERAGE(P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED), .paces = true);
P2PI_ROW(sparseloco, diloco, "sparseloco", "SparseLoCo: diloco with sparse messages and a decaying compression error",
         "arXiv:2508.15706", sparse_options, 0, "auto", .source = &source, P2PI_AVERAGE(P2P_MEMORY_ERROR_FEEDBACK),
         .paces = true);
