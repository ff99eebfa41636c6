/*
 * cnat: natural compression, which rounds every entry to a power of two. |x| = m 2^E with 1 <= m < 2 is rounded up to
 * 2^(E+1) with probability m - 1, but never beyond the largest exponent. This is unbiased with omega = 1/8 in any
 * dimension. round=near rounds up if and only if m >= 1.5, which is contractive with delta = 8/9.
 *
 * Zero is encoded as the symbol 0, and any other entry as 1 + 2 (E' - L) + [x < 0], where E' is its exponent field.
 * With form=offset, L is the smallest E' that occurs, and is sent with the message. With form=plain, L is 0, and
 * fixed-width fields take 9 bits per float or 12 per double.
 *
 * Horvath, Ho, Horvath, Sahu, Canini, Richtarik, arXiv:1905.10988.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/float_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

enum { ROUND_RANDOM, ROUND_NEAR };
enum { FORM_OFFSET, FORM_PLAIN };

typedef struct {
    int64_t round, form, code, dither;
} cnat_param;

/* Exponent fields of the entries. */
typedef struct {
    uint32_t highest;
    uint32_t *least; /* of each chunk, zeros aside; UINT32_MAX where all are zero */
} fields;

static p2p_status
cnat_open(p2pi_quantiser *self)
{
    const double omega = 0.125, delta = 8.0 / 9.0;
    const cnat_param *o = self->param;
    fields *f = self->work;

    f->least = p2pi_arena_array(self->arena, self->shape.dim / P2PI_CHUNK + 1, sizeof *f->least);
    self->params = self->sent_params = 1;
    self->largest = 2 + 2 * p2pi_top_exponent(self->shape.type);
    if (o->round == ROUND_RANDOM)
        p2pi_unbiased(&self->constants, omega);
    else
        p2pi_contractive(&self->constants, delta);
    return P2P_OK;
}

static p2p_view
chunk_of(p2p_view y, size_t at)
{
    return p2pi_subview(y, at, p2pi_chunk_length(y.dim, at));
}

/* -0 is as good as 0 here. */
static int
cnat_inspect(p2pi_quantiser *self, p2p_view y)
{
    fields *f = self->work;
    uint32_t lowest = UINT32_MAX, highest;

    f->highest = 0;
    for (size_t at = 0, c = 0; at < y.dim; at += P2PI_CHUNK, c++) {
        p2pi_exponent_range(chunk_of(y, at), &f->least[c], &highest);
        lowest = f->least[c] < lowest ? f->least[c] : lowest;
        f->highest = highest > f->highest ? highest : f->highest;
    }
    return (f->highest > p2pi_top_exponent(y.type) ? P2PI_SCAN_NONFINITE : 0) | (lowest == 0 ? P2PI_SCAN_UNCLEAN : 0);
}

/* The dithers of a part, in memory of the caller; NULL: to the nearest. */
static const uint32_t *
dithers_of(const p2pi_quantiser *self, size_t at, size_t n, uint32_t *memory)
{
    const cnat_param *o = self->param;

    if (o->round == ROUND_NEAR)
        return NULL;
    p2pi_draw_dither_words(self->env, self->comp, self->dither, at, n, memory);
    return memory;
}

/* Dithers only raise exponents: most chunks have none that is low enough to be worth drawing them. */
static void
cnat_measure(p2pi_quantiser *self, p2p_view y)
{
    const fields *f = self->work;
    const uint32_t top = p2pi_top_exponent(y.type);
    uint32_t symbol[P2PI_CHUNK], dither[P2PI_CHUNK], lowest = UINT32_MAX;

    self->param_value[0] = 0;
    if (((const cnat_param *)self->param)->form == FORM_PLAIN)
        return;
    for (size_t at = 0, c = 0; at < y.dim; at += P2PI_CHUNK, c++)
        if (f->least[c] < lowest) {
            p2p_view part = chunk_of(y, at);
            uint32_t least;

            p2pi_exponents(part, dithers_of(self, at, part.dim, dither), 0, symbol);
            least = p2pi_least_exponent(symbol, part.dim);
            lowest = least < lowest ? least : lowest;
        }
    if (lowest == UINT32_MAX)
        return;
    self->param_value[0] = lowest;
    self->highest = 2 + 2 * ((f->highest < top ? f->highest + 1 : top) - lowest);
}

static void
cnat_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    uint32_t dither[P2PI_CHUNK];

    p2pi_exponents(y, dithers_of(self, at, y.dim, dither), self->param_value[0], symbol);
}

static void
cnat_quantise_bytes(p2pi_quantiser *self, size_t at, p2p_view y, uint8_t *symbol)
{
    uint32_t dither[P2PI_CHUNK];

    p2pi_exponent_bytes(y, dithers_of(self, at, y.dim, dither), self->param_value[0], symbol);
}

/* Validates the received exponent offset L. Besides 0, there are two symbols for each exponent from L upwards. */
static bool
cnat_accept(const p2pi_quantiser *self, uint32_t *largest)
{
    uint32_t lowest = self->param_value[0], top = p2pi_top_exponent(self->shape.type);

    if (lowest > top)
        return false;
    *largest = 2 + 2 * (top - lowest);
    return true;
}

static void
cnat_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    (void)at;
    p2pi_powers_of_two(symbol, self->param_value[0], y);
}

static const p2pi_quantiser_vt cnat_quantiser = {
    .open = cnat_open,
    .inspect = cnat_inspect,
    .measure = cnat_measure,
    .quantise = cnat_quantise,
    .quantise_bytes = cnat_quantise_bytes,
    .accept = cnat_accept,
    .dequantise = cnat_dequantise,
};

static const p2p_option cnat_options[] = { P2PI_OPTION_ROUND(cnat_param, "random|near"),
                                           { "form", P2P_OPT_CHOICE, "offset", "offset|plain", NULL,
                                             "origin of the exponents: the smallest exponent, or 0",
                                             offsetof(cnat_param, form) },
                                           P2PI_OPTION_CODE(cnat_param, code),
                                           P2PI_OPTION_DITHER(cnat_param, dither),
                                           P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_cnat = {
    .entry = { .name = "cnat",
               .help = "natural compression: powers of two",
               .source = "arXiv:1905.10988",
               .options = cnat_options,
               .param_size = sizeof(cnat_param) },
    .family = 25,
    .quantiser = &cnat_quantiser,
    .work = sizeof(fields),
    .traits = P2PI_UNCORRELATED,
};
