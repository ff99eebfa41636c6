/*
 * vgc: variance-based gradient compression. It accumulates r += g and v += g^2, and sends the entries with
 * r_i^2 > alpha v_i, rounded to powers of two within a factor of 2^7 of the largest. Sign and exponent take 4 bits
 * per entry, and the largest exponent T is sent once. A sent entry is reset to 0 (or to its rounding error, with
 * ef=1), while v decays by zeta for all others.
 *
 * Unsent entries are delayed rather than lost, but no constant bounds the accumulated residual.
 *
 * Tsuzuku, Imachi, Akiba, arXiv:1802.06058.
 */
#include "core/compress/pipeline/pipeline.h"

#include <math.h>

enum { STEPS = 7, NEGATIVE = 8, ORIGIN = 2048 /* of the exponent that travels */ };

typedef struct {
    double alpha, zeta;
    int64_t ef;
} vgc_param;

typedef struct {
    const vgc_param *o;
    p2p_vec r, v; /* kept */
    p2p_vec next_r, next_v;
    p2p_vec sent;
    int top; /* T */
} vgc_work;

/* The exponent of the power of two nearest to v, at most top. */
static int
nearest_exponent(double v, int top)
{
    int e;
    double m = frexp(fabs(v), &e);

    e = e - 1 + (m >= 0.75);
    return e < top ? e : top;
}

/* ---- the parts */

/* Candidates, in place, and their largest exponent. */
static size_t
candidates(vgc_work *w, p2p_view r, uint32_t *index)
{
    size_t k = 0;
    int e;

    w->top = -ORIGIN;
    for (size_t i = 0; i < r.dim; i++) {
        double value = p2p_vec_get(r, i);

        if (!(value * value > w->o->alpha * p2p_vec_get(p2p_view_of(w->next_v), i)))
            continue;
        frexp(fabs(value), &e);
        w->top = e - 1 > w->top ? e - 1 : w->top;
        index[k++] = (uint32_t)i;
    }
    return k;
}

/* x is r. */
static size_t
certain_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    vgc_work *w = (vgc_work *)self->param;
    size_t n = candidates(w, x, index), k = 0;

    for (size_t j = 0; j < n; j++)
        if (w->top - nearest_exponent(p2p_vec_get(x, index[j]), w->top) <= STEPS)
            index[k++] = index[j];
    return k;
}

static p2p_status
powers_open(p2pi_quantiser *self)
{
    self->params = self->sent_params = 1;
    self->largest = STEPS | NEGATIVE;
    self->param_bits = 8;
    return P2P_OK;
}

static void
powers_measure(p2pi_quantiser *self, p2p_view y)
{
    const vgc_work *w = self->param;

    (void)y;
    self->param_value[0] = (uint32_t)(w->top + ORIGIN);
}

static void
powers_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    int top = (int)self->param_value[0] - ORIGIN;

    (void)at;
    for (size_t i = 0; i < y.dim; i++) {
        double v = p2p_vec_get(y, i);

        symbol[i] = (uint32_t)(top - nearest_exponent(v, top)) | (v < 0 ? NEGATIVE : 0);
    }
}

/* Accepts a message only if 2^T, for its largest exponent T, is finite in the vector's type. */
static bool
powers_accept(const p2pi_quantiser *self, uint32_t *largest)
{
    int top = (int)self->param_value[0] - ORIGIN;

    *largest = STEPS | NEGATIVE;
    return self->param_value[0] < 2 * ORIGIN && top < (self->shape.type == P2P_F32 ? 128 : 1024);
}

/* A symbol holds a sign and the distance j below the largest exponent T, and decodes to +-2^(T - j). */
static void
powers_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    int top = (int)self->param_value[0] - ORIGIN;

    (void)at;
    for (size_t i = 0; i < y.dim; i++)
        p2p_vec_set(y, i, ldexp(symbol[i] & NEGATIVE ? -1 : 1, top - (int)(symbol[i] & STEPS)));
}

static const p2pi_sparsifier_vt certain_vt = { .open = p2pi_private_open, .pick = certain_pick };
static const p2pi_quantiser_vt powers_vt = {
    .open = powers_open,
    .measure = powers_measure,
    .quantise = powers_quantise,
    .accept = powers_accept,
    .dequantise = powers_dequantise,
};
static const p2pi_compressor_vt certain = { .entry = { .name = "vgc" }, .family = 14, .sparsifier = &certain_vt };
static const p2pi_compressor_vt powers = { .entry = { .name = "vgc" }, .quantiser = &powers_vt };

/* ---- the scheme */

static p2p_status
vgc_open(p2pi_codec *c, p2pi_arena *arena)
{
    vgc_work *w = c->work;

    w->o = c->part[0].param;
    w->next_r = p2pi_take_vector(c, arena);
    w->next_v = p2pi_take_vector(c, arena);
    w->sent = p2pi_take_vector(c, arena);
    P2P_TRY(p2pi_private_pipeline(c, arena, &certain, &powers));
    w->r = p2pi_keep_state(c, "r", p2pi_take_vector(c, arena));
    w->v = p2pi_keep_state(c, "v", p2pi_take_vector(c, arena));
    return P2P_OK;
}

static void
update_accumulators(vgc_work *w)
{
    for (size_t i = 0; i < w->r.dim; i++) {
        double sent = p2p_vec_get(p2p_view_of(w->sent), i), r = p2p_vec_get(p2p_view_of(w->next_r), i);

        p2p_vec_set(w->v, i, sent != 0 ? 0 : w->o->zeta * p2p_vec_get(p2p_view_of(w->next_v), i));
        if (w->o->ef)
            p2p_vec_set(w->r, i, r - sent);
        else
            p2p_vec_set(w->r, i, sent != 0 ? 0 : r);
    }
}

static p2p_status
vgc_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    vgc_work *w = c->work;
    p2pi_target sent = { .y = w->sent, .add = false, .a = 1, .factor = 1, .trusted = true };

    p2p_vec_combine(w->next_r, 1, p2p_view_of(w->r), 1, x);
    for (size_t i = 0; i < x.dim; i++) {
        double g = p2p_vec_get(x, i);

        p2p_vec_set(w->next_v, i, p2p_vec_get(p2p_view_of(w->v), i) + g * g);
    }
    P2P_TRY(p2pi_codec_encode(c->operand[0], p2p_view_of(w->next_r), env, buf, len));
    P2P_TRY(p2pi_codec_decode(c->operand[0], env, buf, *len, &sent));
    update_accumulators(w);
    return P2P_OK;
}

static const p2pi_scheme vgc_scheme = { .encode = vgc_encode };

static const p2p_option vgc_options[] = {
    { "alpha", P2P_OPT_REAL, "1.5", "0.5", "16", "threshold of the squared sum, relative to the second moment",
      offsetof(vgc_param, alpha) },
    { "zeta", P2P_OPT_REAL, "0.999", "0.9", "1", "decay of the second moment of entries that are not sent",
      offsetof(vgc_param, zeta) },
    { "ef", P2P_OPT_BOOL, "0", NULL, NULL, "keep the rounding error of the sent entries", offsetof(vgc_param, ef) },
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_vgc = {
    .entry = { .name = "vgc",
               .help = "accumulates gradients until their sign is certain, then sends them as powers of two",
               .source = "arXiv:1802.06058",
               .options = vgc_options,
               .param_size = sizeof(vgc_param) },
    .family = 14,
    .scheme = &vgc_scheme,
    .open = vgc_open,
    .work = sizeof(vgc_work),
};
