/*
 * Functions that the parts of a composed method share: they select and check the compressors of the uplink and the
 * downlink, choose step sizes and take the descent step.
 */
#include "core/method/parallel/compose.h"

#include <stdio.h>

/* ---- compressors */

const char *
p2pi_up_spec(const p2pi_compose *self, const p2p_method_context *m)
{
    if (strcmp(m->setting->compressor, "auto") != 0)
        return m->setting->compressor;
    return self->up_spec.s[0] != '\0' ? self->up_spec.s : "identity";
}

bool
p2pi_down_is_exact(const p2pi_compose *self)
{
    const char *down = self->down_spec.s;

    return down[0] == '\0' || strcmp(down, "none") == 0 || strcmp(down, "nonzeros") == 0;
}

const char *
p2pi_down_spec(const p2pi_compose *self, const p2p_method_context *m)
{
    const char *down = self->down_spec.s;

    if (p2pi_down_is_exact(self))
        return strcmp(down, "nonzeros") == 0 ? P2PI_NONZEROS : "identity";
    return strcmp(down, "same") == 0 ? p2pi_up_spec(self, m) : down;
}

p2p_status
p2pi_is_biased(p2p_method_context *m, const char *spec, bool *biased)
{
    const p2p_compressor_constants *c;

    *biased = false;
    P2P_TRY(p2p_method_compressor_constants(m, spec, 0, &c, NULL));
    *biased = !(c->traits & (P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_LOSSLESS | P2P_COMPRESSOR_STATEFUL));
    return P2P_OK;
}

/*
 * Rejects a biased compressor C in the option `key`. The spec is first stripped, in place, of the parentheses that
 * may enclose an option value. omega bounds the variance: E |C(x) - x|^2 <= omega |x|^2.
 */
p2p_status
p2pi_need_unbiased(p2p_method_context *m, const char *key, p2p_text *spec, double *omega)
{
    const p2p_compressor_constants *c;

    p2pi_unwrap(spec);
    P2P_TRY(p2p_method_compressor_constants(m, spec->s, 0, &c, NULL));
    if (omega != NULL)
        *omega = p2pi_omega(c);
    if (c->traits & (P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_LOSSLESS))
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP, "method \"%s\": %s=%s is not unbiased", m->setting->method, key, spec->s);
}

/*
 * Returns the measured relative variance of a random compressor; 0 for other compressors and for a wrong spec. A long
 * vector that is sent by layers is also measured by layers, which needs less memory.
 */
static double
variance_of(p2p_method_context *m, const char *spec, bool by_layers, const p2p_compressor_constants **c)
{
    enum { LONG_VECTOR = 1 << 22 };
    const p2p_compressor_constants *measured;
    char layered[sizeof(p2p_text) + 8];
    double error = 0;

    if (p2p_method_compressor_constants(m, spec, 0, c, NULL) != P2P_OK ||
        ((*c)->traits & (P2P_COMPRESSOR_RANDOM | P2P_COMPRESSOR_STATEFUL)) != P2P_COMPRESSOR_RANDOM)
        return 0;
    if (by_layers && m->setting->dim >= LONG_VECTOR && strncmp(spec, "layers", 6) != 0 &&
        snprintf(layered, sizeof layered, "layers(%s)", spec) < (int)sizeof layered)
        spec = layered;
    return p2p_method_compressor_constants(m, spec, 0, &measured, &error) == P2P_OK ? error : 0;
}

/* A compressor without constants has an unknown variance. */
static bool
may_amplify(const p2p_compressor_constants *c)
{
    return c->variance >= 1 || (isnan(c->variance) && !(c->traits & P2P_COMPRESSOR_CONTRACTIVE));
}

/*
 * Rejects a compressor with which error feedback would diverge. The accumulated error grows once the relative
 * variance reaches 1, and the threshold of 0.8 for unbiased compressors leaves a margin.
 */
p2p_status
p2pi_check_feedback(p2p_method_context *m, const char *spec, bool by_layers)
{
    const p2p_compressor_constants *c;
    const double error = variance_of(m, spec, by_layers, &c);
    const bool grows = error >= 0.8 && ((c->traits & P2P_COMPRESSOR_UNBIASED) || (error >= 1 && may_amplify(c)));

    if (!grows)
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP,
                    "method \"%s\": its error feedback diverges with compressor \"%s\"; use a "
                    "contractive one, such as topk or scaled(randk)",
                    m->setting->method, spec);
}

/* Factor of the automatic step size, for the noise or the delay of a random compressor with a large error. */
static double
noise_factor(p2p_method_context *m, const char *spec, bool by_layers, size_t senders)
{
    const p2p_compressor_constants *c;
    const double error = variance_of(m, spec, by_layers, &c);

    if (error < 0.5)
        return 1;
    if (c->traits & P2P_COMPRESSOR_UNBIASED)
        return 1 / (1 + error / p2pi_independent_senders(c, (double)senders));
    return c->delta > 0 ? fmax(c->delta, 1 - error) : 1;
}

/* ---- start */

p2p_status
p2pi_check_part(const p2p_method_context *m, int64_t part)
{
    if (part <= (int64_t)m->setting->nodes)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "method \"%s\": part=%lld: expected 0 (all), or 1 to %zu nodes", m->setting->method,
                    (long long)part, m->setting->nodes);
}

p2p_status
p2pi_choose_step(p2pi_compose *self, p2p_method_context *m, const p2p_compressor_constants *c)
{
    const double usual = self->row.delta_over > 0 ? p2pi_delta(c) / self->row.delta_over : 1;
    double factor = (self->row.choose != NULL ? self->row.choose(self, m->setting, c) : usual) * self->down_share;

    if (p2pi_has_updates(m))
        factor = 1 - self->momentum;
    else if (p2p_is_auto(self->common.step) && self->row.memory == P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED)
        factor *= noise_factor(m, p2pi_up_spec(self, m), self->layers != 0, m->setting->nodes) *
                  noise_factor(m, p2pi_down_spec(self, m), self->layers != 0, 1);
    if (p2p_is_auto(self->common.step) && !(factor > 0))
        return p2p_fail(P2P_EINVAL,
                        "method \"%s\": step=auto: the constants of the compressor are unknown; set step explicitly",
                        m->setting->method);
    return p2pi_optimiser_auto_step(&self->optimiser_options, m, factor);
}

double
p2pi_tracking_step(const p2p_run_info *at, double rate, double variance)
{
    const double factor = 1 / (1 + sqrt(variance));

    return at->convexity > 0 ? fmin(factor, rate * at->smoothness / (2 * at->convexity)) : factor;
}

/* Returns the step size that the automatic rule factor / L will give (0 if L is unknown), or the explicit one. */
double
p2pi_step_ahead(const p2pi_compose *self, const p2p_run_info *at, double factor)
{
    if (!p2p_is_auto(self->common.step))
        return self->common.step;
    return at->smoothness > 0 ? p2p_auto_factor(self->common.step) * factor / at->smoothness : 0;
}

/* ---- rounds */

p2p_view
p2pi_model(const p2pi_compose *self, const p2p_method_context *m)
{
    return p2p_view_of(self->w.data != NULL ? self->w : m->x);
}

/*
 * Returns the factor that keeps step * (accumulated error) unchanged across a change of step size, if `rescale` is
 * set.
 */
double
p2pi_error_weight(const p2pi_compose *self, const p2p_method_context *m)
{
    return self->rescale && m->step > 0 ? m->step_before / m->step : 1;
}

p2p_status
p2pi_descend(p2pi_compose *self, p2p_method_context *m)
{
    if (self->row.up->finish != NULL)
        P2P_TRY(self->row.up->finish(self, m));
    if (self->paced.on)
        p2pi_paced_scale(&self->paced, self->out);
    if (self->row.source->step != NULL)
        return self->row.source->step(self, m);
    p2pi_optimiser_step(&self->optimiser, m->x, self->out, self->rate > 0 ? self->rate : m->step);
    return p2p_method_prox(m, m->step, m->x);
}
