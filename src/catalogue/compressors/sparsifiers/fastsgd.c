/*
 * fastsgd: logarithmic quantisation combined with a threshold. An entry is represented by its sign and
 * q = floor(log_base(1/|x_i|) + 1/2). It is kept if q <= tau, and its magnitude is decoded as base^-q. tau=auto
 * chooses tau so that the requested fraction of the largest entries is kept.
 *
 * A kept entry is off by a factor of at most sqrt(base), and a dropped entry is smaller than base^-(tau + 1/2).
 * Keeping k of d entries is contractive with delta = (k/d) (1 - (sqrt(base) - 1)^2).
 *
 * Message layout: u32 dimension, u32 count, f32 base, i32 smallest q, u8 bits per q, u8 number of gap classes (0 for
 * a bitmap), then the class widths, the keys (indices) and the values. A value consists of q minus the smallest q,
 * and the sign. Each bit stream is written most significant bit first and padded to a byte boundary.
 *
 * Yang, Chen, Zeng, Gao, arXiv:2112.04291.
 */
#include "catalogue/compressors/sparsifiers/gap_classes.h"
#include "core/base/cursor.h"
#include "core/base/numeric/vector_entry.h"
#include "core/compress/coding/bits.h"
#include "core/compress/frames/reals_frame.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/top_selection.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <float.h>
#include <math.h>

enum { HEAD = 18, VALUE_BITS_MAX = 31, POWERS = 1024 };
enum { KEYS_AUTO, KEYS_DELTA, KEYS_BITMAP };

typedef struct {
    double base;
    int64_t tau, keys;
    p2p_count share;
} fastsgd_param;

typedef struct {
    const fastsgd_param *o;
    float base;
    double log_base;
    int64_t least, most; /* q of the largest and of the smallest entry of the type */
    size_t k;            /* of the wanted share; 0: tau is given */
    p2pi_top top;
    p2p_vec x; /* the large entries of the input */
    uint32_t *index;
    int32_t *q;
    uint8_t *negative;
    double *power; /* of the first POWERS exponents of a message */
} logarithms;

/* What a message holds; keys and values are in the scratch. */
typedef struct {
    size_t count;
    int32_t least;
    unsigned width;           /* of a q less the least */
    p2pi_gap_classes classes; /* count 0: a bitmap */
} content;

/* base^-q, rounded to the element type. */
static double
power(const logarithms *w, int64_t q)
{
    double v = pow((double)w->base, -(double)q);

    return w->x.type == P2P_F32 ? (double)(float)v : v;
}

/* q = floor(log_base(1 / |v|) + 1/2), raised if necessary so that base^-q is finite. */
static int64_t
exponent(const logarithms *w, double v)
{
    const double t = -log(fabs(v)) / w->log_base + 0.5;
    const int64_t q = (int64_t)t - (t < (double)(int64_t)t); /* floor, without a call */

    return q < w->least ? w->least : q;
}

/* ---- opening */

static size_t
bytes_of(uint64_t bits)
{
    return (size_t)((bits + 7) / 8);
}

/* The worst case keeps all d entries, each with its position, a sign bit and an exponent of full width. */
static size_t
max_message_bytes(const logarithms *w, size_t d)
{
    const uint64_t longest = (uint64_t)d * (2 + 32), keys = w->o->keys == KEYS_DELTA ? longest : d;
    const uint64_t value = 1 + p2pi_bit_length((uint64_t)(w->most > w->least ? w->most - w->least : 0));

    return HEAD + bytes_of(P2PI_GAP_CLASSES_MAX * P2PI_GAP_CLASS_BITS) + bytes_of(keys) + bytes_of(value * d);
}

/* Finds the exponents q for which base^-q lies within the range of `type`, limited by tau if that is given. */
static p2p_status
set_exponent_range(logarithms *w, p2p_dtype type)
{
    const double largest = type == P2P_F32 ? FLT_MAX : DBL_MAX, smallest = type == P2P_F32 ? FLT_MIN : DBL_MIN;

    if (!((double)w->base >= 1 + 0x1p-20))
        return p2p_fail(P2P_EINVAL, "compressor \"fastsgd\": base=%g: expected at least 1 + 2^-20", w->o->base);
    w->log_base = log((double)w->base);
    w->least = (int64_t)ceil(-log(largest) / w->log_base);
    while (!isfinite(power(w, w->least)))
        w->least++;
    w->most = exponent(w, smallest);
    if (w->o->tau != P2P_AUTO_INT && w->o->tau < w->most)
        w->most = w->o->tau;
    return P2P_OK;
}

static p2p_status
fastsgd_open(p2pi_codec *c, p2pi_arena *arena)
{
    const double rounding_margin = 1 + 0x1p-20;
    const size_t d = c->shape.dim;
    logarithms *w = c->work;
    double relative_error;

    w->o = c->part[0].param;
    w->base = (float)w->o->base;
    w->k = w->o->tau == P2P_AUTO_INT ? p2p_count_of(w->o->share, d) : 0;
    p2pi_arena_scratch(arena, &w->index, d, sizeof *w->index);
    p2pi_arena_scratch(arena, &w->q, d, sizeof *w->q);
    p2pi_arena_scratch(arena, &w->negative, d, 1);
    w->power = p2pi_arena_array(arena, POWERS, sizeof *w->power);
    p2pi_scratch_vector(c, arena, &w->x);
    P2P_TRY(p2pi_top_open(&w->top, d, arena));
    P2P_TRY(set_exponent_range(w, c->shape.type));
    c->info.bound = max_message_bytes(w, d);
    c->info.constants.traits = P2P_COMPRESSOR_SPARSE;
    relative_error = (sqrt((double)w->base) - 1) * rounding_margin;
    if (w->k > 0 && relative_error < 1)
        p2pi_contractive(&c->info.constants, (double)w->k / (double)d * (1 - relative_error * relative_error));
    return P2P_OK;
}

/* ---- encoding */

/* The q up to which entries are kept. If the share includes denormals, all normal entries are kept. */
static int64_t
last_exponent(logarithms *w, p2p_view x)
{
    double least = DBL_MAX;

    if (w->k == 0)
        return w->o->tau;
    p2pi_top_select(&w->top, x, w->k, w->index);
    for (size_t j = 0; j < w->k; j++) {
        const double v = fabs(p2pi_vector_entry(x, w->index[j]));

        least = v < least ? v : least;
    }
    return least > 0 && exponent(w, least) < w->most ? exponent(w, least) : w->most;
}

/* Returns the entries whose q may be at most tau, and all that are not finite. Their places are in w->index. */
static p2p_view
large_entries(logarithms *w, p2p_view x, int64_t tau)
{
    const double least = pow((double)w->base, -(double)tau - 0.5) * (1 - 1e-6);
    const size_t n = w->k > 0 ? p2pi_top_reaching(&w->top, x, least, w->index) : p2pi_reaching(x, least, w->index);

    p2pi_gather(x, w->index, 1, p2pi_subvector(w->x, 0, n)); /* its loads overlap */
    return p2p_view_of(p2pi_subvector(w->x, 0, n));
}

/* Drop the entries whose exponent exceeds tau, and choose how to code the exponents and indices of the rest. */
static content
plan_message(logarithms *w, p2p_view large, int64_t tau)
{
    content m = { .count = 0, .least = 0, .width = 0, .classes = { 0 } };
    int64_t least = INT32_MAX, most = INT32_MIN;

    for (size_t j = 0; j < large.dim; j++) {
        double v = p2pi_vector_entry(large, j);
        int64_t q = exponent(w, v);

        if (q > tau)
            continue;
        w->index[m.count] = w->index[j];
        w->q[m.count] = (int32_t)q;
        w->negative[m.count++] = v < 0;
        least = q < least ? q : least;
        most = q > most ? q : most;
    }
    if (m.count == 0)
        return m;
    m.least = (int32_t)least;
    m.width = p2pi_bit_length((uint64_t)(most - least));
    m.classes = p2pi_gap_classes_of(w->index, m.count);
    if (w->o->keys == KEYS_BITMAP ||
        (w->o->keys == KEYS_AUTO && m.classes.bits + m.classes.count * P2PI_GAP_CLASS_BITS > w->x.dim))
        m.classes.count = 0;
    return m;
}

/* Writes d bits, most significant first, with those of the k indices set. Returns the end of the bitmap. */
static uint8_t *
write_bitmap(uint8_t *at, size_t d, const uint32_t *index, size_t k)
{
    memset(at, 0, bytes_of(d));
    for (size_t j = 0; j < k; j++)
        at[index[j] / 8] |= (uint8_t)(0x80 >> index[j] % 8);
    return at + bytes_of(d);
}

static uint8_t *
write_keys(const logarithms *w, const content *m, uint8_t *at)
{
    p2pi_msb_writer bits = p2pi_msb_writer_of(at);

    if (m->classes.count == 0)
        return write_bitmap(at, w->x.dim, w->index, m->count);
    for (unsigned i = 0; i < m->classes.count; i++)
        p2pi_msb_put(&bits, m->classes.width[i], P2PI_GAP_CLASS_BITS);
    bits = p2pi_msb_writer_of(p2pi_msb_end(&bits));
    p2pi_gap_classes_write(&m->classes, w->index, m->count, &bits);
    return p2pi_msb_end(&bits);
}

/* Each value is q minus the smallest q, in `width` bits, followed by its sign bit. */
static uint8_t *
write_values(const logarithms *w, const content *m, uint8_t *at)
{
    p2pi_msb_writer bits = p2pi_msb_writer_of(at);

    for (size_t j = 0; j < m->count; j++)
        p2pi_msb_put(&bits, (uint64_t)(w->q[j] - m->least) << 1 | w->negative[j], m->width + 1);
    return p2pi_msb_end(&bits);
}

static p2p_status
fastsgd_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    logarithms *w = c->work;
    p2pi_writer head = p2pi_writer_of(buf, HEAD);
    const int64_t tau = last_exponent(w, x);
    const p2p_view large = large_entries(w, x, tau);
    uint8_t *at = buf + HEAD;
    uint32_t base;
    content m;

    (void)env;
    if (p2pi_scan(large) != 0)
        return p2pi_clean_input(x, w->x); /* fails and names the entry */
    m = plan_message(w, large, tau);
    memcpy(&base, &w->base, sizeof base);
    p2pi_write_uint(&head, x.dim, 4);
    p2pi_write_uint(&head, m.count, 4);
    p2pi_write_uint(&head, base, 4);
    p2pi_write_uint(&head, (uint32_t)m.least, 4);
    p2pi_write_uint(&head, m.width, 1);
    p2pi_write_uint(&head, m.classes.count, 1);
    if (m.count > 0)
        at = write_values(w, &m, write_keys(w, &m, at));
    *len = (size_t)(at - buf);
    return P2P_OK;
}

/* ---- decoding */

static p2p_status
read_head(const logarithms *w, const uint8_t *buf, size_t len, content *m)
{
    p2pi_reader r = p2pi_reader_of(buf, len);
    const size_t d = (size_t)p2pi_read_uint(&r, 4), count = (size_t)p2pi_read_uint(&r, 4);
    const uint32_t base = (uint32_t)p2pi_read_uint(&r, 4);

    m->count = count;
    m->least = (int32_t)(uint32_t)p2pi_read_uint(&r, 4);
    m->width = (unsigned)p2pi_read_uint(&r, 1);
    m->classes.count = (unsigned)p2pi_read_uint(&r, 1);
    if (r.failed)
        return p2pi_refuse_message("shorter than its 18-byte header");
    if (d != w->x.dim || memcmp(&base, &w->base, sizeof base) != 0)
        return p2pi_refuse_message("dimension or base differs from the configuration");
    if (count > d)
        return p2p_fail(P2P_EPROTO, "message: %zu entries of %zu", count, d);
    if (m->least < w->least || m->least > w->most || m->width > VALUE_BITS_MAX || m->classes.count > 4)
        return p2pi_refuse_message("minimum exponent, width or classes out of range");
    return P2P_OK;
}

/*
 * Lists the set bits of a d-bit map, most significant first. Returns false unless the map is complete and has exactly
 * k of them.
 */
static bool
read_bitmap(const uint8_t **at, const uint8_t *end, size_t d, size_t k, uint32_t *index)
{
    const size_t bytes = bytes_of(d);
    size_t n = 0;

    if (bytes > (size_t)(end - *at))
        return false;
    for (size_t byte = 0; byte < bytes; byte++)
        for (unsigned left = (*at)[byte]; left != 0;) {
            unsigned bit = (unsigned)__builtin_clz(left) - 24;
            size_t i = 8 * byte + bit;

            left &= ~(0x80u >> bit);
            if (i >= d || n == k)
                return false;
            index[n++] = (uint32_t)i;
        }
    *at += bytes;
    return n == k;
}

static bool
read_keys(const logarithms *w, content *m, const uint8_t **at, const uint8_t *end)
{
    p2pi_msb_reader bits = p2pi_msb_reader_of(*at, end);

    if (m->classes.count == 0)
        return read_bitmap(at, end, w->x.dim, m->count, w->index);
    for (unsigned i = 0; i < m->classes.count; i++)
        m->classes.width[i] = (unsigned)p2pi_msb_get(&bits, P2PI_GAP_CLASS_BITS);
    if (!p2pi_msb_close(&bits, at) || !p2pi_gap_classes_valid(&m->classes))
        return false;
    bits = p2pi_msb_reader_of(*at, end);
    return p2pi_gap_classes_read(&m->classes, &bits, m->count, w->x.dim, w->index) && p2pi_msb_close(&bits, at);
}

static bool
read_values(const logarithms *w, const content *m, const uint8_t **at, const uint8_t *end)
{
    p2pi_msb_reader bits = p2pi_msb_reader_of(*at, end);

    for (size_t j = 0; j < m->count; j++) {
        uint64_t code = p2pi_msb_get(&bits, m->width + 1);
        int64_t q = m->least + (int64_t)(code >> 1);

        if (bits.failed || q > w->most)
            return false;
        w->q[j] = (int32_t)q;
        w->negative[j] = code & 1;
    }
    return p2pi_msb_close(&bits, at);
}

static p2p_status
read_message(const logarithms *w, const uint8_t *buf, size_t len, content *m)
{
    const uint8_t *at = buf + HEAD, *end = buf + len;

    P2P_TRY(read_head(w, buf, len, m));
    if (m->count > 0 && !read_keys(w, m, &at, end))
        return p2pi_refuse_message("keys are truncated or invalid");
    if (m->count > 0 && !read_values(w, m, &at, end))
        return p2pi_refuse_message("values are truncated or out of range");
    return at == end ? P2P_OK : p2pi_refuse_message("bytes are left over");
}

/* Where many values have few exponents, each power is computed once. */
static size_t
tabulate(const logarithms *w, const content *m)
{
    const size_t span = (size_t)1 << m->width;

    if (span > POWERS || span > m->count)
        return 0;
    for (size_t i = 0; i < span; i++)
        w->power[i] = power(w, m->least + (int64_t)i);
    return span;
}

/* Writes or adds the values +-base^-q to the target at their indices. */
static void
scatter_decoded(const logarithms *w, const content *m, const p2pi_target *t)
{
    const size_t known = tabulate(w, m);
    double value[P2PI_CHUNK];
    p2pi_chunk chunk;

    if (!t->add)
        p2p_vec_zero(t->y);
    for (size_t at = 0; at < m->count; at += P2PI_CHUNK) {
        p2p_vec v = p2pi_chunk_vec(&chunk, p2pi_chunk_length(m->count, at), t->y.type);

        for (size_t j = 0; j < v.dim; j++) {
            double magnitude = known ? w->power[w->q[at + j] - m->least] : power(w, w->q[at + j]);

            value[j] = (1 - 2 * w->negative[at + j]) * magnitude;
        }
        p2p_vec_convert(v, (p2p_view){ value, v.dim, P2P_F64 });
        p2pi_target_scatter(t, w->index + at, v);
    }
}

static p2p_status
fastsgd_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    const logarithms *w = c->work;
    content m;

    (void)env;
    P2P_TRY(read_message(w, buf, len, &m));
    if (t->y.data != NULL)
        scatter_decoded(w, &m, t);
    return P2P_OK;
}

/* Bits of the streams before they are padded. */
static double
fastsgd_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len)
{
    const logarithms *w = c->work;
    content m;
    double keys = (double)c->shape.dim;

    if (read_message(w, buf, len, &m) != P2P_OK || m.count == 0)
        return 8 * HEAD;
    if (m.classes.count > 0) {
        p2pi_gap_classes classes = p2pi_gap_classes_of(w->index, m.count);

        keys = (double)classes.bits + classes.count * P2PI_GAP_CLASS_BITS;
    }
    return 8 * HEAD + keys + (double)m.count * (m.width + 1);
}

static const p2pi_scheme fastsgd_scheme = {
    .encode = fastsgd_encode,
    .decode = fastsgd_decode,
    .frame = p2pi_wrapped_frame,
    .unframe = p2pi_wrapped_unframe,
    .nominal = fastsgd_nominal,
};

static const p2p_option fastsgd_options[] = {
    { "base", P2P_OPT_REAL, "1.5", "(1", "16", "base of the logarithm", offsetof(fastsgd_param, base) },
    { "tau", P2P_OPT_INT, "auto", "-1000", "1000",
      "largest exponent that is kept; auto: derived from the option share", offsetof(fastsgd_param, tau) },
    { "share", P2P_OPT_COUNT, "1%", "1", "100%", "minimum share of the entries that tau=auto keeps",
      offsetof(fastsgd_param, share) },
    { "keys", P2P_OPT_CHOICE, "auto", "auto|delta|bitmap", NULL, "encoding of the indices",
      offsetof(fastsgd_param, keys) },
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_fastsgd = {
    .entry = { .name = "fastsgd",
               .help = "sends the logarithms of the large entries, and their index gaps with adaptive bit widths",
               .source = "arXiv:2112.04291",
               .options = fastsgd_options,
               .param_size = sizeof(fastsgd_param) },
    .family = 72,
    .scheme = &fastsgd_scheme,
    .open = fastsgd_open,
    .work = sizeof(logarithms),
};
