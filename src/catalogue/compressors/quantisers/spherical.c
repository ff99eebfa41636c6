/*
 * spherical: vector quantisation with a shared random codebook. Each block of entries is encoded by its length and by
 * the index of the first random direction that is close enough to it. Let g = sqrt(1 - alpha), r be the norm of the
 * block, rho its decoded length, and w = rho g / r. Candidate s_m is accepted if
 * cos(y, s_m) >= (w^2 + 1 - alpha) / (2 w), which is equivalent to error <= alpha r^2. If no candidate qualifies, the
 * closest is used. The block is decoded as g rho s_m / ||s_m||, which is contractive with delta = 1 - alpha.
 *
 *     norms=log    one real R, the largest norm; 5 bits q per block: rho = R 2^(-j/2), j = 31 - q, the nearest half
 *                  octave, or 0 (q = 0); symbol 32 m + q
 *     norms=real   one real per block; symbol m
 *     norms=one    one real for all blocks; symbol m of the closest of all candidates. The real is the decoded length
 *                  with the least error. alpha is not used, and no constant is declared
 *
 * scale=unbiased (with norms=real) accepts a candidate if cos >= g, and decodes it as rho s_m / (kappa ||s_m||),
 * where kappa is the mean cosine over the spherical cap. This is unbiased with omega = 1/kappa^2 - 1. If the cap has
 * probability P, the index is geometrically distributed and costs about log2(1/P) + 1.5 bits.
 *
 * Albasyoni, Safaryan, Condat, Richtarik, arXiv:2010.03246; blocks, norms and the shared sequence are ours.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

enum { SCALE_CONTRACTIVE, SCALE_UNBIASED };
enum { NORMS_LOG, NORMS_REAL, NORMS_ONE };
enum { RADIUS_BITS = 5, RADII = 1 << RADIUS_BITS, BLOCK_MAX = 64 };

typedef struct {
    double alpha;
    int64_t block, tries, scale, norms, code, vt;
} spherical_param;

typedef struct {
    size_t block, tries;
    bool log, one; /* norms */
    double g;
    double gain[BLOCK_MAX + 1]; /* what a decoded direction of so many entries is multiplied by */
    double *direction, *length; /* normals, an even number a candidate, and the norm of its first `block` */
    size_t even, drawn;         /* candidates that are there, of the round that follows */
    p2p_random next;
    uint64_t seed;
    uint32_t round, slot;
    uint32_t *symbol; /* of each block */
    void *value;      /* restored entries */
} sphere;

/* ---- caps */

/* Integral of sin(t)^n over 0 .. end: Simpson, 256 intervals. */
static double
sine_integral(double n, double end)
{
    enum { INTERVALS = 256 };
    double sum = 0;

    for (int i = 0; i <= INTERVALS; i++)
        sum += (i == 0 || i == INTERVALS ? 1 : 2 + 2 * (i % 2)) * pow(sin(end * i / INTERVALS), n);
    return sum * end / INTERVALS / 3;
}

/* Share of the sphere of b dimensions within the angle of cosine g. */
static double
cap_share(size_t b, double g)
{
    double n = (double)b - 2;

    return b == 1 ? 0.5 : sine_integral(n, acos(g)) / sine_integral(n, acos(-1.0));
}

/*
 * Returns the factor of a decoded block of b entries: g if it must be contractive, and otherwise 1 / E cos(y, s_m)
 * over the directions with a cosine of at least g, which removes the bias.
 */
static double
gain(double g, int64_t scale, size_t b)
{
    double angle = acos(g);

    if (scale == SCALE_CONTRACTIVE)
        return g;
    return b == 1 ? 1 : ((double)b - 1) * sine_integral((double)b - 2, angle) / pow(sin(angle), (double)b - 1);
}

/* ---- opening */

static void
spherical_constants(p2pi_quantiser *self, const spherical_param *o)
{
    const sphere *w = self->work;
    double largest = w->gain[w->block < self->shape.dim ? w->block : self->shape.dim];

    self->constants.traits = P2P_COMPRESSOR_SHARED;
    /* Nothing holds where candidates run out. */
    if (w->one || (double)w->tries * cap_share(w->block, w->g) < 10)
        return;
    if (o->scale == SCALE_CONTRACTIVE)
        p2pi_contractive(&self->constants, 1 - o->alpha);
    else
        p2pi_unbiased(&self->constants, largest * largest - 1);
}

static p2p_status
spherical_open(p2pi_quantiser *self)
{
    const spherical_param *o = self->param;
    sphere *w = self->work;

    w->one = o->norms == NORMS_ONE;
    if (w->one && (o->scale != SCALE_CONTRACTIVE || o->alpha != 0.5))
        return p2p_fail(P2P_EINVAL,
                        "compressor \"spherical\": norms=one takes neither alpha nor scale: set block and tries");
    w->block = (size_t)o->block;
    w->tries = (size_t)o->tries;
    w->log = o->norms == NORMS_LOG && o->scale == SCALE_CONTRACTIVE;
    w->g = w->one ? 1 : sqrt(1 - o->alpha);
    for (size_t b = 1; b <= w->block; b++)
        w->gain[b] = gain(w->g, o->scale, b);
    w->even = w->block + w->block % 2;
    w->direction = p2pi_arena_array(self->arena, w->tries * w->even, sizeof *w->direction);
    w->length = p2pi_arena_array(self->arena, w->tries, sizeof *w->length);
    p2pi_arena_scratch(self->arena, &w->symbol, self->shape.dim, sizeof *w->symbol);
    p2pi_arena_scratch(self->arena, &w->value, self->shape.dim, p2p_dtype_size(self->shape.type));
    self->params = 1;
    self->param_value[0] = (uint32_t)o->block;
    self->largest = (uint32_t)(w->log ? RADII * w->tries : w->tries) - 1;
    spherical_constants(self, o);
    self->reach = w->gain[w->block];
    if (w->one)
        self->symbol_bits = log2((double)w->tries);
    else
        self->symbol_bits = log2(1 / cap_share(w->block, w->g)) + 1.5 + (w->log ? RADIUS_BITS : 0);
    self->zero_is_free = true;
    return P2P_OK;
}

static size_t
spherical_symbols(const p2pi_quantiser *self, size_t k)
{
    const sphere *w = self->work;

    return k > 0 ? (k - 1) / w->block + 1 : 1;
}

static size_t
spherical_scales(const p2pi_quantiser *self, size_t k)
{
    const sphere *w = self->work;

    return w->log || w->one ? 1 : spherical_symbols(self, k);
}

/* ---- directions */

static double
norm_of(const double *s, size_t b)
{
    double sum = 0;

    for (size_t i = 0; i < b; i++)
        sum += s[i] * s[i];
    return sqrt(sum);
}

/* Candidates are those of the round, shared by all nodes. */
static void
enter_round(const p2pi_quantiser *self)
{
    sphere *w = self->work;

    if (w->drawn > 0 && w->seed == self->env->seed && w->round == self->env->round && w->slot == self->env->slot)
        return;
    w->next = p2pi_draw_shared(self->env, self->comp);
    w->drawn = 0;
    w->seed = self->env->seed;
    w->round = self->env->round;
    w->slot = self->env->slot;
}

/* Candidate m < tries. Drawn when it is first needed, some at a time: most blocks take an early one. */
static const double *
direction_at(sphere *w, size_t m)
{
    enum { AT_ONCE = 32 };

    while (m >= w->drawn) {
        size_t end = w->drawn + AT_ONCE < w->tries ? w->drawn + AT_ONCE : w->tries;

        p2p_random_normal(&w->next, (end - w->drawn) * w->even, w->direction + w->drawn * w->even);
        for (; w->drawn < end; w->drawn++)
            w->length[w->drawn] = norm_of(w->direction + w->drawn * w->even, w->block);
    }
    return w->direction + m * w->even;
}

static double
length_of(const sphere *w, size_t m, size_t b)
{
    return b == w->block ? w->length[m] : norm_of(w->direction + m * w->even, b);
}

/* R 2^(-j/2), j = 31 - q. */
static double
radius(double largest, uint32_t q)
{
    int j = (int)(RADII - 1 - q);

    if (q == 0)
        return 0;
    return largest * (j % 2 == 0 ? ldexp(1, -(j / 2)) : ldexp(sqrt(2), -((j + 1) / 2)));
}

/* The nearest half octave below R: floor(log2 (R/r)^4) + 1 is an exponent of frexp. */
static uint32_t
radius_code(double largest, double r)
{
    double t = largest / r;
    int e;

    frexp((t * t) * (t * t), &e);
    e = e < 0 ? -((1 - e) / 2) : e / 2;
    return e >= RADII - 1 ? 0 : (uint32_t)(RADII - 1 - e);
}

/* The cosine of the angle between a unit vector and the first b entries of direction m. */
static inline double
cosine_to(sphere *w, size_t m, const double *unit, size_t b)
{
    const double *s = direction_at(w, m);
    double product = 0;

    for (size_t i = 0; i < b; i++)
        product += s[i] * unit[i];
    return product / length_of(w, m, b);
}

/* The first candidate whose cosine to the block is enough; the one of largest cosine if there is none. */
static uint32_t
first_close(sphere *w, const double *unit, size_t b, double enough)
{
    size_t closest = 0;
    double largest = -2;

    for (size_t m = 0; m < w->tries; m++) {
        const double cosine = cosine_to(w, m, unit, b);

        if (cosine >= enough)
            return (uint32_t)m;
        if (cosine > largest) {
            largest = cosine;
            closest = m;
        }
    }
    return (uint32_t)closest;
}

static p2p_view
block_of(const sphere *w, p2p_view y, size_t i)
{
    size_t at = i * w->block;

    return p2pi_subview(y, at, y.dim - at < w->block ? y.dim - at : w->block);
}

/* Symbol of a block of norm r; R or the block's own rounded norm is the scale. */
static uint32_t
block_symbol(sphere *w, const spherical_param *o, p2p_view y, double r, double scale)
{
    double unit[BLOCK_MAX], rho = scale, ratio;
    uint32_t q = 0, m;

    if (w->log && r > 0) {
        q = radius_code(scale, r);
        rho = radius(scale, q);
    }
    if (!(r > 0) || !(rho > 0))
        return 0;
    for (size_t i = 0; i < y.dim; i++)
        unit[i] = p2p_vec_get(y, i) / r;
    ratio = rho * w->g / r;
    m = first_close(w, unit, y.dim, o->scale == SCALE_UNBIASED ? w->g : (ratio * ratio + 1 - o->alpha) / (2 * ratio));
    return w->log ? RADII * m + q : m;
}

/* The common length is the mean projection of the blocks on their directions. */
static void
measure_with_one_length(p2pi_quantiser *self, p2p_view y)
{
    sphere *w = self->work;
    const size_t blocks = spherical_symbols(self, y.dim);
    double unit[BLOCK_MAX], length = 0;

    for (size_t i = 0; i < blocks; i++) {
        const p2p_view part = block_of(w, y, i);
        const double r = p2p_vec_norm2(part);

        w->symbol[i] = 0;
        if (!(r > 0))
            continue;
        for (size_t j = 0; j < part.dim; j++)
            unit[j] = p2p_vec_get(part, j) / r;
        w->symbol[i] = first_close(w, unit, part.dim, INFINITY);
        length += r / (double)blocks * cosine_to(w, w->symbol[i], unit, part.dim);
    }
    self->scale[0] = p2pi_real_near(self->real, length < 0 ? 0 : length);
}

static void
measure_with_own_lengths(p2pi_quantiser *self, p2p_view y)
{
    sphere *w = self->work;
    size_t blocks = spherical_symbols(self, y.dim);
    double largest = 0;

    for (size_t i = 0; i < blocks; i++) {
        double r = p2p_vec_norm2(block_of(w, y, i));

        largest = r > largest ? r : largest;
        if (!w->log)
            self->scale[i] = p2pi_real_near(self->real, r);
    }
    if (w->log)
        self->scale[0] = p2pi_real_near(self->real, largest);
    for (size_t i = 0; i < blocks; i++) {
        p2p_view part = block_of(w, y, i);

        w->symbol[i] = block_symbol(w, self->param, part, p2p_vec_norm2(part), self->scale[w->log ? 0 : i]);
    }
}

static void
spherical_measure(p2pi_quantiser *self, p2p_view y)
{
    const sphere *w = self->work;

    enter_round(self);
    if (w->one)
        measure_with_one_length(self, y);
    else
        measure_with_own_lengths(self, y);
}

/* spherical_measure has found the symbols. */
static void
spherical_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    const sphere *w = self->work;

    memcpy(symbol, w->symbol + at, y.dim * sizeof *symbol);
}

/*
 * Decodes each block as gain rho s_m / ||s_m||. With norms=log, a symbol is m * RADII + the code of the length rho.
 */
static p2p_view
spherical_restore(p2pi_quantiser *self, const uint32_t *symbol, size_t k)
{
    sphere *w = self->work;
    p2p_vec value = { w->value, k, self->shape.type };

    enter_round(self);
    for (size_t at = 0, i = 0; at < k; at += w->block, i++) {
        size_t b = k - at < w->block ? k - at : w->block, m = w->log ? symbol[i] / RADII : symbol[i];
        const double scale = self->scale[w->log || w->one ? 0 : i];
        double rho = w->log ? radius(scale, symbol[i] % RADII) : scale;
        const double *s = direction_at(w, m);
        double factor = rho * w->gain[b], length = length_of(w, m, b);

        for (size_t j = 0; j < b; j++)
            p2p_vec_set(value, at + j, factor * (s[j] / length));
    }
    return p2p_view_of(value);
}

static const p2pi_quantiser_vt spherical_quantiser = {
    .open = spherical_open,
    .scales = spherical_scales,
    .symbols = spherical_symbols,
    .measure = spherical_measure,
    .quantise = spherical_quantise,
    .restore = spherical_restore,
};

static const p2p_option spherical_options[] = {
    { "block", P2P_OPT_INT, "8", "1", "64", "number of entries per block", offsetof(spherical_param, block) },
    { "alpha", P2P_OPT_REAL, "0.5", "0.05", "1)", "squared error of a block, relative to its squared norm",
      offsetof(spherical_param, alpha) },
    { "tries", P2P_OPT_INT, "4096", "1", "32768", "number of candidate directions",
      offsetof(spherical_param, tries) },
    { "scale", P2P_OPT_CHOICE, "contractive", "contractive|unbiased", NULL,
      "compressor class; unbiased implies norms=real", offsetof(spherical_param, scale) },
    { "norms", P2P_OPT_CHOICE, "log", "log|real|one", NULL,
      "encoding of the block norms: in half octaves, as real numbers, or one norm for all blocks",
      offsetof(spherical_param, norms) },
    P2PI_OPTION_CODE(spherical_param, code),
    P2PI_OPTION_VT(spherical_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_spherical = {
    .entry = { .name = "spherical",
               .help = "replaces each block with the nearest of a shared set of random directions",
               .source = "arXiv:2010.03246",
               .options = spherical_options,
               .param_size = sizeof(spherical_param) },
    .family = 29,
    .quantiser = &spherical_quantiser,
    .work = sizeof(sphere),
};
