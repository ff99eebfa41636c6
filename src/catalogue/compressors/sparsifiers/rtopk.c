/*
 * rtopk: keep k random entries among the r entries of largest magnitude. r = k is topk, and r = d is unscaled randk.
 *
 * Contractive in expectation with delta = k/d: the r entries have at least r/d of the energy, and k/r of it is kept.
 * scale=1 multiplies the entries by r/k, so that the mean is top-r. This is comp-(k, r) of arXiv:2205.04180.
 *
 * Barnes, Inan, Isik, Ozgur, "rTop-k: a statistical estimation approach to distributed SGD", arXiv:2005.10761.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/top_selection.h"
#include "core/compress/pipeline/pipeline_parts.h"

typedef struct {
    p2p_count k;
    double ratio;
    int64_t scale, index, vt;
} rtopk_param;

typedef struct {
    p2pi_top top;
    p2pi_subset subset; /* k of r */
    uint32_t *largest;  /* r indices */
} rtopk_work;

/*
 * p = k/r is the probability that one of the r largest entries is kept. The constants bound ||E C(x) - x|| / ||x||
 * (bias) and E ||C(x) - E C(x)||^2 / ||x||^2 (variance).
 */
static void
set_constants(p2pi_sparsifier *self, int64_t scale, double k, double r)
{
    const double d = (double)self->shape.dim, p = k / r;
    p2p_compressor_constants *c = &self->constants;

    c->traits = r > k ? P2P_COMPRESSOR_RANDOM : 0;
    if (scale && r > k) {
        self->factor = r / k;
        c->bias = sqrt(1 - r / d);
        c->variance = r / k - 1;
    } else {
        p2pi_contractive(c, k / d);
        c->bias = sqrt(1 - p * (2 - p) * r / d);
        c->variance = p * (1 - p);
    }
}

static p2p_status
rtopk_open(p2pi_sparsifier *self)
{
    const rtopk_param *o = self->param;
    const size_t d = self->shape.dim, k = p2p_count_of(o->k, d), r = (size_t)fmin((double)d, o->ratio * (double)k);
    rtopk_work *w = self->work;

    self->least = self->most = k;
    self->sent = true;
    set_constants(self, o->scale, (double)k, (double)r);
    p2pi_arena_scratch(self->arena, &w->largest, r, sizeof *w->largest);
    P2P_TRY(p2pi_top_open(&w->top, d, self->arena));
    return p2pi_subset_open(&w->subset, r, k, self->arena);
}

static size_t
rtopk_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    rtopk_work *w = self->work;
    p2p_random random = p2pi_draw(self->env, self->comp);

    p2pi_top_select(&w->top, x, w->subset.dim, w->largest);
    p2pi_subset_draw(&w->subset, &random, self->most, index);
    for (size_t i = 0; i < self->most; i++)
        index[i] = w->largest[index[i]];
    return self->most;
}

static const p2pi_sparsifier_vt rtopk_sparsifier = { .open = rtopk_open, .pick = rtopk_pick };

static const p2p_option rtopk_options[] = {
    { "k", P2P_OPT_COUNT, "1%", "1", "100%", "entries kept: a count, or a fraction", offsetof(rtopk_param, k) },
    { "ratio", P2P_OPT_REAL, "5", "1", NULL, "candidates for each kept entry, r/k", offsetof(rtopk_param, ratio) },
    { "scale", P2P_OPT_BOOL, "0", NULL, NULL, "multiply by r/k, for method ef-bv", offsetof(rtopk_param, scale) },
    P2PI_OPTION_INDEX(rtopk_param, index),
    P2PI_OPTION_VT(rtopk_param, vt),
    P2PI_OPTIONS_END,
};

const p2pi_compressor_vt p2pi_compressor_rtopk = {
    .entry = { .name = "rtopk",
               .help = "keep k random entries among the r largest",
               .source = "arXiv:2005.10761",
               .options = rtopk_options,
               .param_size = sizeof(rtopk_param) },
    .family = 80,
    .sparsifier = &rtopk_sparsifier,
    .work = sizeof(rtopk_work),
};
