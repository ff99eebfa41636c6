/*
 * threelc: the ternary quantiser of 3LC. With M = s ||x||_inf, the code c is sign(x) if 2 |x| >= M and 0 otherwise,
 * and is decoded as M c. Five codes are packed into each byte, and runs of zeros are run-length encoded. A larger s
 * produces more zeros.
 *
 * s = 1 is contractive with delta = 4/(d + 3), and this bound is tight. s > 1 magnifies the largest entry by s and is
 * not a contraction on its own, so 3LC uses it with error feedback, as ef14(threelc).
 *
 * Lim, Andersen, Kaminsky, arXiv:1802.07389.
 */
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

typedef struct {
    double s;
    int64_t code, vt;
} threelc_param;

static p2p_status
threelc_open(p2pi_quantiser *self)
{
    const double bits_per_byte = 8, codes_per_byte = 5;
    const threelc_param *o = self->param;

    self->largest = 2;
    self->signed_codes = true;
    self->norm = P2PI_NORM_INF;
    if (o->s == 1)
        p2pi_contractive(&self->constants, 4 / ((double)self->shape.dim + 3));
    self->scales = 1;
    self->symbol_bits = bits_per_byte / codes_per_byte;
    self->zero_is_free = true;
    if (self->code == P2PI_CODE_AUTO)
        self->code = P2PI_CODE_TRITZ;
    return P2P_OK;
}

static void
threelc_measure(p2pi_quantiser *self, p2p_view y)
{
    const threelc_param *o = self->param;

    (void)y;
    self->scale[0] = p2pi_real_near(self->real, o->s * self->norm_found);
}

static void
threelc_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    (void)at;
    /* Of a vector of zeros every entry reaches 0. */
    p2pi_ternary(y, self->scale[0] > 0 ? self->scale[0] / 2 : 1, symbol);
}

static const p2pi_quantiser_vt threelc_quantiser = {
    .open = threelc_open,
    .measure = threelc_measure,
    .quantise = threelc_quantise,
    .dequantise = p2pi_dequantise_codes,
};

static const p2p_option threelc_options[] = { { "s", P2P_OPT_REAL, "1", "1", "2)",
                                                "multiplier of the largest magnitude", offsetof(threelc_param, s) },
                                              P2PI_OPTION_CODE(threelc_param, code),
                                              P2PI_OPTION_VT(threelc_param, vt),
                                              P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_threelc = {
    .entry = { .name = "threelc",
               .help = "rounds to -1, 0 or 1 times the largest magnitude",
               .source = "arXiv:1802.07389",
               .options = threelc_options,
               .param_size = sizeof(threelc_param) },
    .family = 36,
    .quantiser = &threelc_quantiser,
};
