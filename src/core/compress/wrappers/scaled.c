/*
 * scaled(C, a) computes a C(x), using the same message as C. a=auto makes an unbiased C, or a sparsifier followed by
 * a quantiser, contractive: E||C||^2 <= H <E C, x> and <E C, x> >= g ||x||^2 imply
 * E||a C - x||^2 <= (1 - (2 a - a^2 H) g) ||x||^2, which is smallest at a = 1/H. An unbiased C has H = 1 + omega and
 * g = 1.
 *
 * Beznosikov, Horvath, Richtarik, Safaryan, arXiv:2002.12410.
 */
#include "core/compress/operand.h"

#include <math.h>
#include <p2popt/unstable/spec_traits.h>

typedef struct {
    double a;
} scaled_param;

/* c->work holds the factor a. The operand's `moment` and `gain` are H and g above. */
static p2p_status
scaled_open(p2pi_codec *c, p2pi_arena *arena)
{
    const scaled_param *o = c->part[0].param;
    const p2pi_codec_info *inner = &c->operand[0]->info;
    const bool unbiased = (inner->constants.traits & P2P_COMPRESSOR_UNBIASED) != 0;
    double *factor = c->work;
    p2p_compressor_constants *k = &c->info.constants;
    double delta;

    (void)arena;
    if (p2p_has_error_feedback(inner->constants.traits))
        return p2p_fail(P2P_EINVAL, "compressor \"scaled\": cannot wrap a compressor with memory; put the memory "
                                    "outside, as in ef14(scaled(C))");
    if (p2p_is_auto(o->a) && isnan(inner->moment))
        return p2p_fail(P2P_EINVAL, "compressor \"scaled\": a=auto needs an unbiased compressor, or an unbiased "
                                    "quantiser after a sparsifier; set a to a number above 0 and at most 1");
    *factor = p2p_is_auto(o->a) ? 1 / inner->moment : o->a;
    p2pi_inherit_info(c);
    c->info.moment = c->info.gain = NAN;
    delta = (2 * *factor - *factor * *factor * inner->moment) * inner->gain;
    k->traits = inner->constants.traits & (P2P_COMPRESSOR_SPARSE | P2P_COMPRESSOR_SHARED | P2P_COMPRESSOR_RANDOM |
                                           P2P_COMPRESSOR_STATEFUL | P2P_COMPRESSOR_ADAPTIVE);
    k->traits |= p2pi_correlation(&inner->constants);
    k->omega = k->error2 = k->range = k->delta = NAN;
    k->bias = 1 - *factor + *factor * (unbiased ? 0 : inner->constants.bias);
    k->variance = *factor * *factor * (unbiased ? inner->constants.omega : inner->constants.variance);
    if (delta > 0)
        p2pi_contractive(k, delta);
    return P2P_OK;
}

static p2p_status
scaled_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    p2pi_target inner = *t;

    inner.factor *= *(const double *)c->work;
    return p2pi_codec_decode(c->operand[0], env, buf, len, &inner);
}

static const p2pi_scheme scaled_scheme = { .decode = scaled_decode };

static const p2p_option scaled_options[] = { { "a", P2P_OPT_REAL, "auto", "(0", "1",
                                               "factor; auto is the best that the constants of C allow",
                                               offsetof(scaled_param, a) },
                                             { NULL, P2P_OPT_REAL, NULL, NULL, NULL, NULL, 0 } };

const p2pi_compressor_vt p2pi_compressor_scaled = {
    .entry = { .name = "scaled",
               .help = "multiplies another compressor by a factor",
               .source = "arXiv:2002.12410",
               .options = scaled_options,
               .param_size = sizeof(scaled_param) },
    .scheme = &scaled_scheme,
    .open = scaled_open,
    .operands = 1,
    .work = sizeof(double),
    .traits = P2PI_SCALES,
};
