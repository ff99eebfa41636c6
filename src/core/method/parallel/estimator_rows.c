/*
 * Parameter-server methods in which the root estimates the gradient, updates the model and broadcasts it:
 * x <- x - step G.
 *
 *     dqsgd, dcgd    G = mean C(g_i)
 *     ef-sgd         q_i = C(g_i + e_i);  G = mean q_i;  e_i <- g_i + e_i - q_i
 *     ef-bv          q_i = C(g_i - h_i);  G = mean (h_i + nu q_i);  h_i <- h_i + lam q_i
 *     diana, ef21    as ef-bv, with nu = 1; ef21 also has lam = 1
 *
 * Sources: Stich, arXiv:2009.02388 (dqsgd, ef-sgd); Beznosikov et al., arXiv:2002.12410 (dcgd); Mishchenko et al.,
 * arXiv:1901.09269 (diana); Richtarik et al., arXiv:2106.05203 (ef21); Condat et al., arXiv:2205.04180 (ef-bv).
 */
#include "core/method/parallel/compose.h"

/* ---- means of compressed gradients */

/* Returns the step size times L, which falls with the relative variance of the mean message. */
static double
choose_dqsgd(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    (void)instance;
    return 1 / (1 + 2 * p2pi_omega(c) / p2pi_independent_senders(c, (double)at->nodes));
}

static p2p_status
warn_if_biased(void *instance, p2p_method_context *m)
{
    const p2p_compressor_constants *c;

    P2P_TRY(p2p_method_compressor_constants(m, NULL, 0, &c, NULL));
    if (!(c->traits & (P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_LOSSLESS)) && m->setting->nodes > 1)
        p2p_method_warn(
            m,
            "method \"%s\": with a biased compressor and several nodes it may diverge; use an unbiased one, "
            "such as qinf",
            m->setting->method);
    return p2pi_open_up(instance, m, NULL, P2P_MEMORY_NONE);
}

static p2p_status
open_uncompressed(void *instance, p2p_method_context *m)
{
    return p2pi_open_plain(m, &((p2pi_compose *)instance)->up, P2P_ROUTE_GATHER, P2P_COLLECTIVE_AGGREGATED);
}

static const p2pi_compose_link any_compressor = {
    .start = warn_if_biased, .send = p2pi_send_up, .receive = p2pi_receive_up, .separable = 1
};
static const p2pi_compose_link uncompressed = {
    .start = open_uncompressed, .send = p2pi_send_up, .receive = p2pi_receive_up, .separable = 1
};
static const p2p_option plain_options[] = { P2PI_STEP, P2PI_DOWN_MODE, P2PI_END };

#define LINKS(uplink) .up = &(uplink), .down = &p2pi_down_model

P2PI_ROW(gd, p2pi_compose, "gd", "gradient descent with a parameter server", "Cauchy 1847", plain_options,
         P2P_METHOD_EXACT | P2P_METHOD_PROX | P2P_METHOD_ROBUST, "identity", LINKS(uncompressed));
P2PI_ROW(dqsgd, p2pi_compose, "dqsgd", "gradient descent with an unbiased compressor; inexact", "arXiv:2009.02388",
         plain_options, P2P_METHOD_ROBUST, NULL, LINKS(p2pi_up_mean), .flags = P2P_COLLECTIVE_AGGREGATED,
         P2PI_NEEDS_UNBIASED, .choose = choose_dqsgd);
P2PI_ROW(dcgd, p2pi_compose, "dcgd", "gradient descent with any compressor; a biased compressor may diverge",
         "arXiv:2002.12410", plain_options, P2P_METHOD_ROBUST, NULL, LINKS(any_compressor),
         .flags = P2P_COLLECTIVE_AGGREGATED);
P2PI_ROW(ef_sgd, p2pi_compose, "ef-sgd", "gradient descent with error feedback; inexact", "arXiv:2009.02388",
         plain_options, 0, "topk:k=1%", LINKS(p2pi_up_mean), .memory = P2P_MEMORY_ERROR_FEEDBACK,
         .flags = P2P_COLLECTIVE_AGGREGATED, P2PI_NEEDS_CONTRACTIVE, .delta_over = 10);
P2PI_ROW(ef_sgd_linear, p2pi_compose, "ef-sgd-linear",
         "error feedback with the same linear compressor at all nodes; exact", "arXiv:2009.02388", plain_options,
         P2P_METHOD_EXACT, "randk:k=1%,shared=1,scale=0", LINKS(p2pi_up_mean), .memory = P2P_MEMORY_ERROR_FEEDBACK,
         P2PI_NEEDS(P2P_COMPRESSOR_LINEAR, "linear and shared; use randk:shared=1,scale=0"), .delta_over = 10);

/* ---- differences from reference vectors */

typedef struct {
    p2pi_compose base;
    int64_t shared;
} ef_bv;

/* Returns the step size times L. Averaging divides the compressor's relative variance omega by the senders. */
static double
choose_diana(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    p2pi_compose *p = instance;

    p2pi_if_auto(&p->lam, 1 / (1 + p2pi_omega(c)));
    p2pi_if_auto(&p->nu, 1);
    return 1 / (1 + 6 * p2pi_omega(c) / p2pi_independent_senders(c, (double)at->nodes));
}

/*
 * Returns the step size times L. Each round multiplies |h_i - g_i|^2 by 1 - theta, and adds at most beta times the
 * squared change of g_i.
 */
static double
choose_ef21(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    p2pi_compose *p = instance;
    const double theta = 1 - sqrt(1 - p2pi_delta(c)), beta = (1 - p2pi_delta(c)) / theta;

    p2pi_if_auto(&p->lam, 1);
    p2pi_if_auto(&p->nu, 1);
    return p2pi_tracking_step(at, theta, 2 * beta / theta);
}

/* Relative errors of a message, or of the mean of messages. */
typedef struct {
    double bias, variance;
    double total; /* bound on the root of the mean squared error; NaN: none */
} errors;

/* If only a contraction is known, the whole error counts as bias, because averaging may not reduce it. */
static errors
errors_of(const p2p_compressor_constants *c, double independent_messages)
{
    const double total = sqrt(1 - c->delta);

    if (c->traits & (P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_LOSSLESS))
        return (errors){ 0, p2pi_omega(c) / independent_messages, NAN };
    return c->bias < 1 ? (errors){ c->bias, c->variance / independent_messages, total } : (errors){ total, 0, NAN };
}

/* Returns a bound on E||a C(v) - v||^2 / ||v||^2. */
static double
scaled_error(errors e, double a)
{
    const double bias = 1 - a + a * e.bias, total = 1 - a + a * e.total;

    return fmin(bias * bias + a * a * e.variance, total * total);
}

/* Returns the factor in [0, 1] that minimises scaled_error. */
static double
best_scale(errors e)
{
    const double a = fmin(1, (1 - e.bias) / ((1 - e.bias) * (1 - e.bias) + e.variance));

    return scaled_error(e, 1) < scaled_error(e, a) ? 1 : a;
}

/*
 * Returns the step size times L from the analysis of Condat et al.: 1 / (1 + sqrt(r_av / r) / s), with s = sqrt((1 +
 * r) / (2 r)) - 1. r is the scaled error of one message, and r_av that of the mean. lam is the best factor for one
 * message, and nu for their mean.
 */
static double
choose_ef_bv(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    p2pi_compose *p = instance;
    const double senders = ((ef_bv *)instance)->shared ? 1 : p2pi_independent_senders(c, (double)at->nodes);
    const errors one = errors_of(c, 1), mean = errors_of(c, senders);
    double r;

    p2pi_if_auto(&p->lam, best_scale(one));
    p2pi_if_auto(&p->nu, best_scale(mean));
    r = scaled_error(one, p->lam);
    return r > 0 ? 1 / (1 + sqrt(scaled_error(mean, p->nu) / r) / (sqrt((1 + r) / (2 * r)) - 1)) : 1;
}

static p2p_status
need_bounded_bias(void *instance, p2p_method_context *m)
{
    const p2p_compressor_constants *c;

    (void)instance;
    P2P_TRY(p2p_method_compressor_constants(m, NULL, 0, &c, NULL));
    if (c->bias < 1 && !(c->traits & P2P_COMPRESSOR_STATEFUL))
        return P2P_OK;
    return p2pi_need_traits(m, P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_CONTRACTIVE,
                            "unbiased or contractive, and has no known bias", &c);
}

static const p2pi_source checked_gradient = { .start = need_bounded_bias, .separable = true };

#define SHIFT_OPTIONS                                                                                                \
    P2PI_STEP, P2PI_LAM("lam", "(0"),                                                                                \
        P2PI_FRACTION("nu", "auto", "weight of the messages in the estimate", p2pi_compose, nu),                     \
        P2PI_CHOICE("init", "zero", "zero|grad", "initial reference vectors: zero, or the uncompressed gradients",   \
                    p2pi_compose, dense),                                                                            \
        P2PI_DOWN_MODE

static const p2p_option shift_options[] = { SHIFT_OPTIONS, P2PI_END };
static const p2p_option ef_bv_options[] = {
    SHIFT_OPTIONS,
    P2PI_CHOICE("independent", "yes", "yes|no", "assume that the compression errors of the workers are independent",
                ef_bv, shared),
    P2PI_END,
};

P2PI_ROW(diana, p2pi_compose, "diana", "DIANA: gradient differences with an unbiased compressor; exact",
         "arXiv:1901.09269", shift_options, P2P_METHOD_EXACT | P2P_METHOD_PROX, NULL, LINKS(p2pi_up_reference),
         P2PI_NEEDS_UNBIASED, .choose = choose_diana);
P2PI_ROW(ef21, p2pi_compose, "ef21", "EF21: gradient differences with a contractive compressor; exact",
         "arXiv:2106.05203", shift_options, P2P_METHOD_EXACT | P2P_METHOD_PROX, "topk:k=1%", LINKS(p2pi_up_reference),
         P2PI_NEEDS_CONTRACTIVE, .choose = choose_ef21);
P2PI_ROW(ef_bv, ef_bv, "ef-bv", "EF-BV: gradient differences, for compressors with bias and variance; exact",
         "arXiv:2205.04180", ef_bv_options, P2P_METHOD_EXACT | P2P_METHOD_PROX, NULL, LINKS(p2pi_up_reference),
         .source = &checked_gradient, .choose = choose_ef_bv);
