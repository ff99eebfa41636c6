/*
 * mlmc-topk and mlmc-bits: multilevel Monte Carlo, which builds an unbiased compressor from biased ones. Given levels
 * C^0 = 0, C^1, .., C^K, of which the last is exact, it draws l with probability p_l and sends
 * (C^l(v) - C^(l-1)(v))/p_l.
 *
 *     mlmc-topk   C^l keeps the l s largest entries, so level l is the l-th block of s entries in order of |v|.
 *                 adaptive=1 makes p_l proportional to the block norms, which is optimal, with omega <= K - 1.
 *                 adaptive=0 makes p_l proportional to 2^-l
 *     mlmc-bits   level l is bit l of |v_j|/max|v|, and p_l is proportional to 2^-l. Unbiased up to K bits, with
 *                 second moment |v|_1 max|v|, which is at most (1 + sqrt d)/2 ||v||^2
 *
 * Zukerman, Hamoud, Levy, arXiv:2507.05508.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <float.h>
#include <math.h>
#include <string.h>

/* p_l proportional to 2^-l, for l = 1 .. K. */
static double
halving(unsigned l, double levels)
{
    return ldexp(1, -(int)l) / (1 - exp2(-levels));
}

/* ---- mlmc-topk */

typedef struct {
    p2p_count k;
    int64_t adaptive, index, vt;
} blocks_param;

typedef struct {
    double magnitude;
    uint32_t index;
} ranked;

typedef struct {
    size_t size, count; /* entries of a block, blocks */
    ranked *rank, *spare;
    double *weight; /* a block each */
} ranked_blocks;

static p2p_status
blocks_open(p2pi_sparsifier *self)
{
    const blocks_param *o = self->param;
    const size_t d = self->shape.dim;
    ranked_blocks *w = self->work;
    double k;

    w->size = p2p_count_of(o->k, d);
    w->count = (d - 1) / w->size + 1;
    p2pi_arena_scratch(self->arena, &w->rank, d, sizeof *w->rank);
    p2pi_arena_scratch(self->arena, &w->spare, d, sizeof *w->spare);
    w->weight = p2pi_arena_array(self->arena, w->count, sizeof *w->weight);
    self->most = w->size;
    self->least = d - (w->count - 1) * w->size;
    self->counted_as_most = true;
    self->sent = true;
    k = (double)w->count;
    p2pi_unbiased(&self->constants, k - 1);
    /* Blocks come with falling norms: at worst all are equal, and 1/p_l has its plain mean. */
    if (!o->adaptive)
        self->constants.omega = (1 - exp2(-k)) * (exp2(k + 1) - 2) / k - 1;
    return P2P_OK;
}

enum { DIGIT_BITS = 9, DIGITS = 1 << DIGIT_BITS };

/* The patterns of magnitudes have their order. Larger ones get smaller digits. */
static size_t
digit_of(const ranked *r, unsigned shift)
{
    uint64_t bits;

    memcpy(&bits, &r->magnitude, sizeof bits);
    return ~bits >> shift & (DIGITS - 1);
}

/* One pass of a radix sort. It is stable, so equal magnitudes stay in the order of their indices. */
static void
sort_by_digit(ranked_blocks *w, size_t d, unsigned shift)
{
    ranked *from = w->rank, *to = w->spare;
    uint32_t next[DIGITS + 1] = { 0 };

    for (size_t i = 0; i < d; i++)
        next[digit_of(&from[i], shift) + 1]++;
    for (size_t digit = 1; digit < DIGITS; digit++)
        next[digit] += next[digit - 1];
    for (size_t i = 0; i < d; i++)
        to[next[digit_of(&from[i], shift)]++] = from[i];
    w->rank = to;
    w->spare = from;
}

static size_t
block_length(const ranked_blocks *w, size_t d, size_t block)
{
    return block + 1 < w->count ? w->size : d - block * w->size;
}

/* Weights of the blocks, and their sum; norms in units of the largest entry. */
static double
weigh(ranked_blocks *w, size_t d, bool adaptive)
{
    const double largest = w->rank[0].magnitude;
    double sum = 0;

    for (size_t b = 0; b < w->count && largest > 0; b++) {
        double square = 0;

        for (size_t j = 0; j < block_length(w, d, b); j++) {
            double share = w->rank[b * w->size + j].magnitude / largest;

            square += share * share;
        }
        w->weight[b] = adaptive ? sqrt(square) : exp2(-(double)(b + 1));
        sum += w->weight[b];
    }
    return sum;
}

/* The first block at which the probabilities exceed u; the last with any, should rounding leave none. */
static size_t
draw_block(const ranked_blocks *w, double sum, double u)
{
    double reached = 0;
    size_t last = 0;

    for (size_t b = 0; b < w->count; b++) {
        reached += w->weight[b] / sum;
        if (u < reached)
            return b;
        last = w->weight[b] > 0 ? b : last;
    }
    return last;
}

/*
 * Radix-sort the entries by magnitude, and draw one block of that order. The factor is the inverse of the block's
 * probability, which makes the result unbiased.
 */
static size_t
blocks_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const blocks_param *o = self->param;
    ranked_blocks *w = self->work;
    p2p_random r = p2pi_draw(self->env, self->comp);
    double u, sum;
    size_t block, n;

    p2p_random_uniform(&r, 1, &u);
    for (size_t i = 0; i < x.dim; i++)
        w->rank[i] = (ranked){ fabs(p2p_vec_get(x, i)), (uint32_t)i };
    for (unsigned shift = x.type == P2P_F32 ? DBL_MANT_DIG - FLT_MANT_DIG : 0; shift < 63; shift += DIGIT_BITS)
        sort_by_digit(w, x.dim, shift);
    sum = weigh(w, x.dim, o->adaptive != 0);
    block = sum > 0 ? draw_block(w, sum, u) : 0;
    n = block_length(w, x.dim, block);
    for (size_t j = 0; j < n; j++)
        index[j] = w->rank[block * w->size + j].index;
    p2pi_sort_words(index, n);
    self->factor = sum > 0 ? sum / w->weight[block] : 1;
    return n;
}

static const p2pi_sparsifier_vt blocks_vt = { .open = blocks_open, .pick = blocks_pick };

static const p2p_option blocks_options[] = {
    { "k", P2P_OPT_COUNT, "1%", "1", "100%", "number or percentage of the entries per block",
      offsetof(blocks_param, k) },
    { "adaptive", P2P_OPT_BOOL, "1", NULL, NULL, "draw a block in proportion to its norm",
      offsetof(blocks_param, adaptive) },
    P2PI_OPTION_INDEX(blocks_param, index),
    P2PI_OPTION_VT(blocks_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_mlmc_topk = {
    .entry = { .name = "mlmc-topk",
               .help = "sorts the entries by magnitude and sends one random block; unbiased",
               .source = "arXiv:2507.05508",
               .options = blocks_options,
               .param_size = sizeof(blocks_param) },
    .family = 70,
    .sparsifier = &blocks_vt,
    .work = sizeof(ranked_blocks),
};

/* ---- mlmc-bits */

typedef struct {
    int64_t bits, code, vt;
} planes_param;

enum { BITS_AT, PLANE_AT };

/* Describe the message of mlmc-bits, which holds one bit plane: the same bit l of every entry, with its sign. */
static p2p_status
planes_open(p2pi_quantiser *self)
{
    const planes_param *o = self->param;

    /* The parameters are the number K of bits and the plane. Only the plane travels in every message. */
    self->params = 2;
    self->sent_params = 1;
    self->param_value[BITS_AT] = (uint32_t)o->bits;
    /* The symbols 0 to 2 are the zigzag codes of 0, -1 and 1. */
    self->signed_codes = true;
    self->largest = 2;
    /* The relative variance omega is the second moment above, minus 1. */
    p2pi_unbiased(&self->constants, (sqrt((double)self->shape.dim) - 1) / 2);
    /* The only scale is max|v|. A set bit decodes to 2^-l / p_l times that, which is the same for every level. */
    self->scales = 1;
    self->reach = 1 - exp2(-(double)o->bits);
    /* The nominal size counts one byte for the plane, and only the scale for a zero vector. */
    self->param_bits = 8;
    self->zero_is_free = true;
    return P2P_OK;
}

/* The largest magnitude, and the plane: number l - 1. */
static void
planes_measure(p2pi_quantiser *self, p2p_view y)
{
    const unsigned bits = self->param_value[BITS_AT];
    p2p_random r = p2pi_draw(self->env, self->comp);
    double u, reached;
    unsigned l = 1;

    p2p_random_uniform(&r, 1, &u);
    for (reached = halving(1, bits); l < bits && !(u < reached); reached += halving(l, bits))
        l++;
    self->param_value[PLANE_AT] = l - 1;
    self->scale[0] = p2pi_real_up(self->real, p2p_vec_norminf(y));
}

/*
 * Extracts the drawn bit of the fixed-point number |v| / scale. The symbol is 0 if it is clear, and otherwise 1 for a
 * negative entry and 2 for a positive one.
 */
static void
planes_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    const unsigned bits = self->param_value[BITS_AT], below = bits - 1 - self->param_value[PLANE_AT];
    const double all = ldexp(1, (int)bits);

    (void)at;
    for (size_t i = 0; i < y.dim; i++) {
        double v = p2p_vec_get(y, i), code = self->scale[0] > 0 ? floor(fabs(v) / self->scale[0] * all) : 0;
        uint32_t bit = (uint32_t)fmin(code, all - 1) >> below & 1;

        symbol[i] = v < 0 ? bit : 2 * bit;
    }
}

static bool
planes_accept(const p2pi_quantiser *self, uint32_t *largest)
{
    *largest = self->largest;
    return self->param_value[PLANE_AT] < self->param_value[BITS_AT];
}

static void
planes_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    const double v = self->scale[0] * self->reach;

    (void)at;
    for (size_t i = 0; i < y.dim; i++) {
        const double value = symbol[i] == 1 ? -v : v;

        p2p_vec_set(y, i, symbol[i] == 0 ? 0 : value);
    }
}

static const p2pi_quantiser_vt planes_vt = {
    .open = planes_open,
    .measure = planes_measure,
    .quantise = planes_quantise,
    .accept = planes_accept,
    .dequantise = planes_dequantise,
};

static const p2p_option planes_options[] = { { "bits", P2P_OPT_INT, "30", "8", "30",
                                               "precision of a magnitude, in bits", offsetof(planes_param, bits) },
                                             P2PI_OPTION_CODE(planes_param, code),
                                             P2PI_OPTION_VT(planes_param, vt),
                                             P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_mlmc_bits = {
    .entry = { .name = "mlmc-bits",
               .help = "sends one randomly chosen bit of every entry; unbiased",
               .source = "arXiv:2507.05508",
               .options = planes_options,
               .param_size = sizeof(planes_param) },
    .family = 71,
    .quantiser = &planes_vt,
};
