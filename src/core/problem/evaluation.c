/* First-order evaluation of built-in and user-defined problems: values, gradients, feasible sets and regularisers. */
#include "core/problem/evaluation.h"

#include "core/base/keep_alive.h"
#include "core/base/option_value.h"
#include "core/problem/call_checks.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>
#include <p2popt/unstable/method.h>

p2p_status
p2pi_problem_unchecked_grad(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    P2P_TRY(p2pi_call_shape(self, "x", x.dim, x.type));
    P2P_TRY(p2pi_call_shape(self, "g", g.dim, g.type));
    P2P_TRY(p2pi_call_samples(self, idx, count));
    self->gradients++;
    if (self->vt == NULL) {
        P2P_TRY(P2PI_CALL_USER(self, gradient, x, idx, count, g));
    } else if (self->type == P2P_F32 && self->vt->grad_f32 != NULL) {
        self->vt->grad_f32(self, x.data, idx, idx ? count : self->samples, g.data);
        if (self->weight != 1)
            p2p_vec_scale(g, self->weight);
    } else {
        double *computed = p2pi_call_buffer(g, self->g);

        self->vt->grad(self, p2pi_call_entries(x, self->x), idx, idx ? count : self->samples, computed);
        p2pi_call_deliver(self, g, computed);
    }
    p2pi_keep_alive();
    return P2P_OK;
}

p2p_status
p2pi_problem_check_grad(const p2p_problem *self, p2p_view x, p2p_view g)
{
    return p2pi_call_finite(self, self->flags & P2P_PROBLEM_VI ? "the operator" : "the gradient", x, g);
}

p2p_status
p2p_problem_grad(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    P2P_TRY(p2pi_problem_unchecked_grad(self, x, idx, count, g));
    return p2pi_problem_check_grad(self, x, p2p_view_of(g));
}

p2p_status
p2p_problem_value(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, double *value)
{
    P2P_TRY(p2pi_call_shape(self, "x", x.dim, x.type));
    P2P_TRY(p2pi_call_samples(self, idx, count));
    if (self->vt != NULL && self->vt->value != NULL)
        *value =
            self->weight * self->vt->value(self, p2pi_call_entries(x, self->x), idx, idx ? count : self->samples);
    else if (self->user.objective != NULL)
        P2P_TRY(P2PI_CALL_USER(self, objective, x, idx, count, value));
    else
        P2P_TRY(p2pi_call_lacks(self, "value"));
    return P2P_OK;
}

p2p_status
p2p_problem_constants(p2p_problem *self, double *smoothness, double *convexity)
{
    if (self->vt != NULL && self->vt->constants != NULL && !self->have_constants) {
        P2P_TRY(self->vt->constants(self, &self->smoothness, &self->convexity));
        self->smoothness *= self->weight;
        self->convexity *= self->weight;
        self->have_constants = true;
    }
    *smoothness = self->smoothness;
    *convexity = self->convexity;
    return P2P_OK;
}

void
p2pi_problem_reweigh(p2p_problem *self, double weight)
{
    self->smoothness *= self->have_constants ? weight / self->weight : 1;
    self->convexity *= self->have_constants ? weight / self->weight : 1;
    self->weight = weight;
}

p2p_status
p2p_problem_accuracy(p2p_problem *self, p2p_view x, double *accuracy)
{
    P2P_TRY(p2pi_call_shape(self, "x", x.dim, x.type));
    if (self->vt == NULL || self->vt->accuracy == NULL)
        return p2pi_call_lacks(self, "classes");
    *accuracy = self->vt->accuracy(self, p2pi_call_entries(x, self->x));
    return isnan(*accuracy) ? p2pi_call_lacks(self, "classes") : P2P_OK;
}

p2p_status
p2p_problem_start(p2p_problem *self, p2p_vec x)
{
    double *computed = p2pi_call_buffer(x, self->x);

    P2P_TRY(p2pi_call_shape(self, "x", x.dim, x.type));
    if (self->vt == NULL || self->vt->start == NULL) {
        p2p_vec_zero(x);
        if (self->vt == NULL && self->user.start != NULL)
            P2P_TRY(P2PI_CALL_USER(self, start, x));
        return p2p_problem_prox(self, 0, x);
    }
    self->vt->start(self, computed);
    p2p_vec_convert(x, (p2p_view){ computed, x.dim, P2P_F64 });
    return P2P_OK;
}

p2p_status
p2pi_problem_start_in(p2p_problem *self, const p2pi_scales *scales, p2p_vec x)
{
    /*
     * With any method, a regression network would ruin its hidden units on the way to labels far from 0, and the
     * weights of a wide table would keep a part of the intercept, by way of the column means. Any table with such
     * means may be wide, because its rows may be repeated, but only squared errors make the intercept large.
     * Test: test_wide_tables.py.
     */
    const bool is_regression_network = (self->flags & P2P_PROBLEM_NONCONVEX) && self->labels.loss == P2PI_SQUARES;
    const bool needs_constant = is_regression_network || self->is_wide || (self->is_ols && self->centred != NULL);

    P2P_TRY(p2p_problem_start(self, x));
    if (self->for_sgd == NULL || (scales != self->for_sgd && !needs_constant))
        return P2P_OK;
    /* Only the intercepts move, so x stays within its bounds. */
    p2pi_scales_uncentre(self->for_sgd, x);
    p2pi_scales_add_origin(self->for_sgd, x);
    return P2P_OK;
}

p2p_status
p2p_problem_prox(p2p_problem *self, double step, p2p_vec x)
{
    P2P_TRY(p2pi_call_shape(self, "x", x.dim, x.type));
    if (self->vt == NULL && self->user.prox != NULL)
        return self->muted ? P2P_OK : P2PI_CALL_USER(self, prox, step, x);
    p2pi_domain_apply(&self->domain, step, x);
    return P2P_OK;
}

p2p_status
p2p_problem_regulariser(p2p_problem *self, p2p_view x, double *psi)
{
    P2P_TRY(p2pi_call_shape(self, "x", x.dim, x.type));
    if (self->vt == NULL && self->user.regulariser != NULL)
        return P2PI_CALL_USER(self, regulariser, x, psi);
    *psi = p2pi_domain_value(&self->domain, x);
    return P2P_OK;
}

p2p_status
p2p_problem_duality_gap(p2p_problem *self, p2p_view z, p2p_view f, double *gap)
{
    P2P_TRY(p2pi_call_shape(self, "z", z.dim, z.type));
    P2P_TRY(p2pi_call_shape(self, "f", f.dim, f.type));
    if (!self->domain.bounded)
        return p2pi_call_lacks(self, "bounded set");
    *gap = p2p_vec_dot(f, z) - p2pi_domain_lowest(&self->domain, f);
    return P2P_OK;
}

/* Parse the method's prox option, or "none". The offset distinguishes it from a plug-in's own option of that name. */
p2p_status
p2pi_prox_of_method(const p2p_spec *method, p2pi_prox *out)
{
    const p2p_option *all = method->row != NULL ? method->row->options : NULL;
    const p2p_option *prox = all != NULL ? p2pi_option_find(all, p2pi_span_of("prox")) : NULL;
    p2pi_span name, options, value, key;

    p2pi_spec_split(p2pi_span_of(method->s), &name, &options);
    if (prox == NULL || prox->offset != offsetof(p2p_method_options, prox))
        options.len = 0;
    while (options.len > 0 && p2pi_span_next(&options, ',', &value))
        if (p2pi_span_next(&value, '=', &key) && p2pi_span_is(key, "prox"))
            return p2pi_prox_parse(out, value.len > 0 ? value : p2pi_span_of("none"));
    return p2pi_prox_parse(out, p2pi_span_of("none"));
}

/*
 * Set x to the model with the best constant prediction, or return false if it is unknown. If the bounds exclude 0,
 * the smallest coefficients that they allow stand in for the constant.
 */
bool
p2pi_problem_constant_model(const p2p_problem *self, p2p_vec x)
{
    if (self->for_sgd == NULL)
        return false;
    p2p_vec_zero(x);
    p2pi_domain_apply(&self->domain, 0, x);
    p2pi_scales_uncentre(self->for_sgd, x);
    p2pi_scales_add_origin(self->for_sgd, x);
    return true;
}

bool
p2pi_loss_has_risen(double start_value, double value, double constant_value)
{
    /* Minibatch noise leaves a run that starts at the optimum up to a few per cent above it. Chosen empirically. */
    static const double NOISE_MARGIN = 0.1;
    /*
     * A warm start may fit its data almost exactly, so a rise by this fraction of the constant's loss is noise too.
     */
    static const double NEGLIGIBLE = 1e-3;
    const double margin = NOISE_MARGIN * fabs(start_value) + NEGLIGIBLE * fmax(constant_value, 0);

    return !isfinite(start_value) ? isinf(value) : !(value <= start_value + margin);
}
