/*
 * sign: one bit per entry, [x < 0], with a common magnitude. This is the mean of |x| (norm=l1), ||x|| / sqrt d
 * (norm=l2), or the per-round scale that both ends know (norm=none). The last variant is all-reducible, and the sign
 * of the sum is a majority vote.
 *
 * l1 is contractive with delta(x) = ||x||_1^2 / (d ||x||^2) >= 1/d, which is about 2/pi for Gaussian vectors. l2
 * preserves the norm and is meant for normalised methods. It is not contractive: a vector with a single non-zero
 * entry has the error 2 - 2/sqrt d.
 *
 * Bernstein et al., arXiv:1802.04434; Karimireddy et al., arXiv:1901.09847.
 */
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

enum { NORM_L1, NORM_L2, NORM_NONE };

typedef struct {
    int64_t norm, code, vt;
} sign_param;

static p2p_status
sign_open(p2pi_quantiser *self)
{
    static const p2pi_norm norms[] = { P2PI_NORM_1, P2PI_NORM_2, P2PI_NORM_NONE }; /* of the option norm */
    const sign_param *o = self->param;

    self->largest = 1;
    self->plain_symbols = true;
    self->norm = norms[o->norm];
    self->needs_scale = o->norm == NORM_NONE;
    if (o->norm == NORM_NONE && o->vt != 0)
        return p2p_fail(P2P_EINVAL,
                        "compressor \"sign\": vt sets the format of the scale, but norm=none does not send a scale");
    if (o->norm == NORM_L1)
        p2pi_contractive(&self->constants, 1 / (double)self->shape.dim);
    else if (o->norm == NORM_NONE)
        self->constants.traits = P2P_COMPRESSOR_ADDITIVE;
    self->scales = o->norm != NORM_NONE;
    return P2P_OK;
}

static void
sign_measure(p2pi_quantiser *self, p2p_view y)
{
    const sign_param *o = self->param;
    double d = (double)y.dim;

    if (o->norm != NORM_NONE)
        self->scale[0] = p2pi_real_near(self->real, self->norm_found / (o->norm == NORM_L1 ? d : sqrt(d)));
}

static void
sign_affine(const p2pi_quantiser *self, double *offset, double *step)
{
    *offset = self->env->scale;
    *step = -2 * self->env->scale;
}

static const p2pi_quantiser_vt sign_quantiser = {
    .open = sign_open,
    .measure = sign_measure,
    .quantise = p2pi_quantise_signs,
    .quantise_bytes = p2pi_quantise_sign_bytes,
    .dequantise = p2pi_dequantise_signs,
    .give = p2pi_give_signs,
    .affine = sign_affine,
};

static const p2p_option sign_options[] = { { "norm", P2P_OPT_CHOICE, "l1", "l1|l2|none", NULL,
                                             "magnitude: mean of |x|, norm / sqrt d, or the round's scale",
                                             offsetof(sign_param, norm) },
                                           P2PI_OPTION_CODE(sign_param, code),
                                           P2PI_OPTION_VT(sign_param, vt),
                                           P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_sign = {
    .entry = { .name = "sign",
               .help = "one bit per entry, times one magnitude",
               .source = "arXiv:1901.09847",
               .options = sign_options,
               .param_size = sizeof(sign_param) },
    .family = 20,
    .quantiser = &sign_quantiser,
};
