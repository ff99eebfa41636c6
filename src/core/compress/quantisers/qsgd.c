/*
 * qsgd, qinf: stochastic quantisation. With r the norm of the bucket, rounded up, and a dither u in [0, 1):
 *
 *     c_i = sign(x_i) min(floor((|x_i| / r) s + u_i), s),   decoded (r / s) c_i
 *
 * round=near uses u = 1/2 and round=floor uses u = 0. qinf, the b-bit quantiser of LEAD and COLD, uses the infinity
 * norm and s = 2^(bits-1). Each bucket of `bucket` consecutive entries has its own norm; 0 means a single bucket.
 *
 * For buckets of b entries, norm=2 is unbiased with omega = min(b/(4 s^2), sqrt b/s), since a coordinate's variance
 * is at most (r/s)^2/4 and at most (r/s) |x_i|. For norm=inf, omega = min(b/(4 s^2), (1 + sqrt b)/(2 s)). round=near
 * with norm=inf is contractive, with the tight constant delta = 4 s^2/(4 s^2 + b - 1).
 *
 * Alistarh, Grubic, Li, Tomioka, Vojnovic, arXiv:1610.02132; qinf: Liu et al., arXiv:2007.00232.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/byte_symbols.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/packed_values.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

enum { ROUND_RANDOM, ROUND_NEAR, ROUND_FLOOR };
enum { NORM_2, NORM_INF };

/* Both members' options; bits is 0 for qsgd. */
typedef struct {
    int64_t levels, norm, bits, bucket, round, code, dither, vt;
} qsgd_param;

typedef struct {
    size_t bucket; /* entries; never 0 */
    int64_t norm, round;
} quantisation;

static void
qsgd_constants(p2pi_quantiser *self, const quantisation *w)
{
    p2p_compressor_constants *k = &self->constants;
    double b = (double)(w->bucket < self->shape.dim ? w->bucket : self->shape.dim), s = self->levels;

    if (w->round == ROUND_RANDOM)
        p2pi_unbiased(k, fmin(b / (4 * s * s), w->norm == NORM_2 ? sqrt(b) / s : (1 + sqrt(b)) / (2 * s)));
    else if (w->round == ROUND_NEAR && w->norm == NORM_INF)
        p2pi_contractive(k, 4 * s * s / (4 * s * s + b - 1));
    if (w->norm == NORM_INF)
        k->traits |= P2P_COMPRESSOR_MAX_NORM;
}

static p2p_status
qsgd_open(p2pi_quantiser *self)
{
    const qsgd_param *o = self->param;
    quantisation *w = self->work;

    self->levels = o->bits > 0 ? UINT32_C(1) << (o->bits - 1) : (uint32_t)o->levels;
    w->norm = o->bits > 0 ? NORM_INF : o->norm;
    w->bucket = o->bucket > 0 ? (size_t)o->bucket : self->shape.dim;
    w->round = o->round;
    self->params = 2;
    self->param_value[0] = self->levels;
    self->param_value[1] = (uint32_t)o->bucket;
    self->signed_codes = true;
    if (w->bucket >= self->shape.dim)
        self->norm = w->norm == NORM_2 ? P2PI_NORM_2 : P2PI_NORM_INF;
    self->largest = 2 * self->levels;
    self->zero_is_free = true;
    qsgd_constants(self, w);
    return P2P_OK;
}

static size_t
qsgd_scales(const p2pi_quantiser *self, size_t k)
{
    const quantisation *w = self->work;

    return k > 0 ? (k - 1) / w->bucket + 1 : 1;
}

static void
qsgd_measure(p2pi_quantiser *self, p2p_view y)
{
    const quantisation *w = self->work;

    if (self->norm != P2PI_NORM_NONE) {
        self->scale[0] = p2pi_real_up(self->real, self->norm_found);
        return;
    }
    for (size_t at = 0, b = 0; at < y.dim; at += w->bucket, b++) {
        p2p_view part = p2pi_subview(y, at, y.dim - at < w->bucket ? y.dim - at : w->bucket);

        self->scale[b] = p2pi_real_up(self->real, w->norm == NORM_2 ? p2p_vec_norm2(part) : p2p_vec_norminf(part));
    }
}

/* Dithers are fractions of 2^32, so 2^31 rounds to nearest and 0 rounds down. */
static void
fill_dithers(const p2pi_quantiser *self, size_t at, size_t n, uint32_t *dither)
{
    const quantisation *w = self->work;

    if (w->round == ROUND_RANDOM)
        p2pi_draw_dither_words(self->env, self->comp, self->dither, at, n, dither);
    else
        for (size_t i = 0; i < n; i++)
            dither[i] = w->round == ROUND_NEAR ? UINT32_C(1) << 31 : 0;
}

/* Quantises each bucket with its own norm. The output goes to `byte`, or to `symbol` if that is NULL. */
static void
quantise(const p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol, uint8_t *byte)
{
    const quantisation *w = self->work;
    uint32_t dither[P2PI_CHUNK];

    fill_dithers(self, at, y.dim, dither);
    for (size_t done = 0, n; done < y.dim; done += n) {
        size_t left = w->bucket - (at + done) % w->bucket;
        double r = self->scale[(at + done) / w->bucket];
        p2p_view part;

        n = y.dim - done < left ? y.dim - done : left;
        part = p2pi_subview(y, done, n);
        if (byte != NULL && r > 0)
            p2pi_quantise_bytes(part, r, self->levels, dither + done, byte + done);
        else if (byte != NULL)
            memset(byte + done, 0, n);
        else if (r > 0)
            p2pi_quantise(part, r, self->levels, dither + done, symbol + done);
        else
            memset(symbol + done, 0, n * sizeof *symbol);
    }
}

static void
qsgd_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    quantise(self, at, y, symbol, NULL);
}

static void
qsgd_quantise_bytes(p2pi_quantiser *self, size_t at, p2p_view y, uint8_t *symbol)
{
    quantise(self, at, y, NULL, symbol);
}

static void
qsgd_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    const quantisation *w = self->work;

    for (size_t done = 0, n; done < y.dim; done += n) {
        size_t left = w->bucket - (at + done) % w->bucket;

        n = y.dim - done < left ? y.dim - done : left;
        p2pi_dequantise(symbol + done, self->scale[(at + done) / w->bucket], self->levels,
                        p2pi_subvector(y, done, n));
    }
}

/*
 * A fast path that decodes packed fields straight into the target. Returns false unless there is a single bucket and
 * the fields have 1 to 8 bits.
 */
static bool
qsgd_give(const p2pi_quantiser *self, const p2pi_fields *fields, const p2pi_target *t)
{
    const quantisation *w = self->work;
    uint8_t symbol[P2PI_CHUNK];

    if (w->bucket < self->shape.dim || fields->width < 1 || fields->width > 8)
        return false;
    if (fields->width < 8)
        p2pi_bytes_unpack(fields->stream, fields->len, t->y.dim, fields->width, symbol);
    p2pi_give_codes(fields->width < 8 ? symbol : fields->stream, self->scale[0], self->levels, t);
    return true;
}

static const p2pi_quantiser_vt qsgd_quantiser = {
    .open = qsgd_open,
    .scales = qsgd_scales,
    .measure = qsgd_measure,
    .quantise = qsgd_quantise,
    .quantise_bytes = qsgd_quantise_bytes,
    .dequantise = qsgd_dequantise,
    .give = qsgd_give,
};

#define OPTION_BUCKET                                                                                                \
    {                                                                                                                \
        "bucket", P2P_OPT_INT, "0", "0", "4294967295", "number of entries that share a norm; 0: all",                \
            offsetof(qsgd_param, bucket)                                                                             \
    }

static const p2p_option qsgd_options[] = { { "levels", P2P_OPT_INT, "16", "1", "1048576", "number of levels above 0",
                                             offsetof(qsgd_param, levels) },
                                           P2PI_OPTION_NORM(qsgd_param),
                                           OPTION_BUCKET,
                                           P2PI_OPTION_ROUND(qsgd_param, "random|near|floor"),
                                           P2PI_OPTION_CODE(qsgd_param, code),
                                           P2PI_OPTION_DITHER(qsgd_param, dither),
                                           P2PI_OPTION_VT(qsgd_param, vt),
                                           P2PI_OPTIONS_END };

static const p2p_option qinf_options[] = {
    { "bits", P2P_OPT_INT, "4", "1", "21", "bits per magnitude, for 2^(bits-1) levels", offsetof(qsgd_param, bits) },
    OPTION_BUCKET,
    P2PI_OPTION_ROUND(qsgd_param, "random|near|floor"),
    P2PI_OPTION_CODE(qsgd_param, code),
    P2PI_OPTION_DITHER(qsgd_param, dither),
    P2PI_OPTION_VT(qsgd_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_qsgd = {
    .entry = { .name = "qsgd",
               .help = "stochastic quantisation relative to a norm",
               .source = "arXiv:1610.02132",
               .options = qsgd_options,
               .param_size = sizeof(qsgd_param) },
    .family = 23,
    .quantiser = &qsgd_quantiser,
    .work = sizeof(quantisation),
    .traits = P2PI_UNCORRELATED,
};

const p2pi_compressor_vt p2pi_compressor_qinf = {
    .entry = { .name = "qinf",
               .help = "stochastic quantisation relative to the largest magnitude",
               .source = "arXiv:2007.00232",
               .options = qinf_options,
               .param_size = sizeof(qsgd_param) },
    .family = 24,
    .quantiser = &qsgd_quantiser,
    .work = sizeof(quantisation),
    .traits = P2PI_UNCORRELATED,
};
