/*
 * arand: sends a single entry, sampled with probability |x_i| / ||x||_1 as the first i with S_i > u S_d, where S
 * holds the prefix sums of |x|. scale=0 sends x_i, which is contractive in expectation with delta = 1/d. scale=1
 * sends ||x||_1 sign x_i, which is unbiased with omega <= d - 1.
 *
 * Beznosikov, Horvath, Richtarik, Safaryan, arXiv:2002.12410.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

typedef struct {
    int64_t scale, index, vt;
} arand_param;

static p2p_status
arand_open(p2pi_sparsifier *self)
{
    const arand_param *o = self->param;
    double d = (double)self->shape.dim;

    self->most = 1;
    self->sent = true;
    self->constants.traits = P2P_COMPRESSOR_RANDOM;
    if (o->scale)
        p2pi_unbiased(&self->constants, d - 1);
    else
        p2pi_contractive(&self->constants, 1 / d);
    return P2P_OK;
}

/* Sum of the magnitudes of the first n entries, one after the other. */
static double
total(p2p_view x)
{
    double sum = 0;

    for (size_t i = 0; i < x.dim; i++)
        sum += fabs(p2p_vec_get(x, i));
    return sum;
}

static size_t
arand_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const arand_param *o = self->param;
    p2p_random r = p2pi_draw(self->env, self->comp);
    double sum = total(x), u, reached = 0;
    size_t i = 0;

    if (sum == 0)
        return 0;
    p2p_random_uniform(&r, 1, &u);
    while ((reached += fabs(p2p_vec_get(x, i))) <= u * sum)
        i++;
    index[0] = (uint32_t)i;
    self->factor = o->scale ? sum / fabs(p2p_vec_get(x, i)) : 1;
    return 1;
}

static const p2pi_sparsifier_vt arand_sparsifier = { .open = arand_open, .pick = arand_pick };

static const p2p_option arand_options[] = { { "scale", P2P_OPT_BOOL, "0", NULL, NULL,
                                              "send the sum of magnitudes with its sign: unbiased",
                                              offsetof(arand_param, scale) },
                                            P2PI_OPTION_INDEX(arand_param, index),
                                            P2PI_OPTION_VT(arand_param, vt),
                                            P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_arand = {
    .entry = { .name = "arand",
               .help = "keeps one entry, sampled in proportion to its magnitude",
               .source = "arXiv:2002.12410",
               .options = arand_options,
               .param_size = sizeof(arand_param) },
    .family = 9,
    .sparsifier = &arand_sparsifier,
};
