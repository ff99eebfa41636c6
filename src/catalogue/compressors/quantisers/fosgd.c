/*
 * fosgd: one-bit quantisation after flattening by a randomised Hadamard transform. x is padded to length N, the
 * smallest power of two >= d, and transformed to z = H D x / sqrt N, where H is the Walsh-Hadamard matrix and D holds
 * random signs shared by all nodes. The message contains the N signs of z + lambda (2 u - 1) for a dither u, and is
 * decoded as D H (+-lambda) / sqrt N.
 *
 *     mode=max   lambda = max |z|, rounded up: unbiased, error N lambda^2 - ||x||^2, about 2 ln(2 N) ||x||^2 once
 *                flattened and N ||x||^2 at worst
 *     mode=rel   lambda = c ||x|| / sqrt N: error at most c^2 ||x||^2, bias only where |z| > lambda
 *     mode=abs   lambda = c times the scale of the round: only the signs are sent, and they can be summed
 *
 * Stollenwerk, Jacques, arXiv:2405.11095.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/hadamard.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

enum { MODE_MAX, MODE_REL, MODE_ABS };

typedef struct {
    double c;
    int64_t mode, code, dither, vt;
} fosgd_param;

typedef struct {
    double *z;        /* N: flattened */
    double *restored; /* N */
    void *value;      /* restored entries */
} flattening;

static p2p_status
fosgd_open(p2pi_quantiser *self)
{
    const fosgd_param *o = self->param;
    size_t n = p2pi_power_of_two(self->shape.dim);
    flattening *w = self->work;

    p2pi_arena_scratch(self->arena, &w->z, n, sizeof *w->z);
    p2pi_arena_scratch(self->arena, &w->restored, n, sizeof *w->restored);
    p2pi_arena_scratch(self->arena, &w->value, self->shape.dim, p2p_dtype_size(self->shape.type));
    self->largest = 1;
    self->needs_scale = o->mode == MODE_ABS;
    if (o->mode == MODE_ABS && o->vt != 0)
        return p2p_fail(P2P_EINVAL,
                        "compressor \"fosgd\": vt sets the format of the scale, but mode=abs does not send a scale");
    self->constants.traits = P2P_COMPRESSOR_RANDOM;
    if (o->mode == MODE_MAX)
        p2pi_unbiased(&self->constants, (double)n - 1);
    else if (o->mode == MODE_ABS)
        self->constants.traits |= P2P_COMPRESSOR_ADDITIVE;
    self->scales = o->mode != MODE_ABS;
    self->reach = sqrt((double)n); /* all N values can add up in one entry */
    return P2P_OK;
}

static size_t
fosgd_symbols(const p2pi_quantiser *self, size_t k)
{
    (void)self;
    return p2pi_power_of_two(k);
}

static double
fosgd_lambda(const p2pi_quantiser *self)
{
    const fosgd_param *o = self->param;

    return o->mode == MODE_ABS ? o->c * self->env->scale : self->scale[0];
}

/* Computes the flattened vector z = H D y / sqrt N and, in the modes max and rel, the scale lambda. */
static void
fosgd_measure(p2pi_quantiser *self, p2p_view y)
{
    const fosgd_param *o = self->param;
    const flattening *w = self->work;
    size_t n = p2pi_power_of_two(y.dim);
    p2p_random signs = p2pi_draw_shared(self->env, self->comp);

    for (size_t i = 0; i < n; i++)
        w->z[i] = i < y.dim ? p2p_vec_get(y, i) : 0;
    p2p_random_signs(&signs, 1, n, w->z);
    p2p_hadamard(n, w->z);
    p2p_vec_scale((p2p_vec){ w->z, n, P2P_F64 }, 1 / sqrt((double)n));
    if (o->mode == MODE_MAX)
        self->scale[0] = p2pi_real_up(self->real, p2p_vec_norminf((p2p_view){ w->z, n, P2P_F64 }));
    else if (o->mode == MODE_REL)
        self->scale[0] = p2pi_real_up(self->real, o->c * p2p_vec_norm2(y) / sqrt((double)n));
}

/* Takes the dithered signs of the flattened vector z. Only the length of y is used. */
static void
fosgd_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    const flattening *w = self->work;
    const double lambda = fosgd_lambda(self);
    double u[P2PI_CHUNK];

    p2pi_draw_dithers_at(self->env, self->comp, self->dither, at, (p2p_vec){ u, y.dim, P2P_F64 });
    for (size_t i = 0; i < y.dim; i++)
        symbol[i] = w->z[at + i] + lambda * (2 * u[i] - 1) < 0;
}

/* Returns the first k entries of D H (+-lambda) / sqrt N, with the signs given by the symbols. */
static p2p_view
fosgd_restore(p2pi_quantiser *self, const uint32_t *symbol, size_t k)
{
    const flattening *w = self->work;
    size_t n = p2pi_power_of_two(k);
    double lambda = fosgd_lambda(self);
    p2p_random signs = p2pi_draw_shared(self->env, self->comp);
    p2p_vec value = { w->value, k, self->shape.type };

    p2pi_select(symbol, lambda, -lambda, (p2p_vec){ w->restored, n, P2P_F64 });
    p2p_hadamard(n, w->restored);
    p2p_random_signs(&signs, 1 / sqrt((double)n), n, w->restored);
    p2p_vec_convert(value, (p2p_view){ w->restored, k, P2P_F64 });
    return p2p_view_of(value);
}

static const p2pi_quantiser_vt fosgd_quantiser = {
    .open = fosgd_open,
    .symbols = fosgd_symbols,
    .measure = fosgd_measure,
    .quantise = fosgd_quantise,
    .restore = fosgd_restore,
};

static const p2p_option fosgd_options[] = {
    { "mode", P2P_OPT_CHOICE, "max", "max|rel|abs", NULL, "dither level: largest, relative to the norm, or given",
      offsetof(fosgd_param, mode) },
    { "c", P2P_OPT_REAL, "3", "(0", "100", "multiplier of the dither level, with mode=rel or mode=abs",
      offsetof(fosgd_param, c) },
    P2PI_OPTION_CODE(fosgd_param, code),
    P2PI_OPTION_DITHER(fosgd_param, dither),
    P2PI_OPTION_VT(fosgd_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_fosgd = {
    .entry = { .name = "fosgd",
               .help = "one dithered bit per entry after flattening",
               .source = "arXiv:2405.11095",
               .options = fosgd_options,
               .param_size = sizeof(fosgd_param) },
    .family = 32,
    .quantiser = &fosgd_quantiser,
    .work = sizeof(flattening),
};
