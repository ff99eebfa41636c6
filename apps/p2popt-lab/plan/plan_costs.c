/* Measures a compressor's running time and message size on this machine, as input for the step model. */
#include "plan/plan_costs.h"

#include "plan/plan_timing.h"

#include <math.h>
#include <stdlib.h>

/* A message of one size. */
typedef struct {
    double entries, bytes, encode, decode;
} sample;

/* Without timing, one message gives the bytes. */
static p2p_status
time_message(sample *s, const costs_bench *bench, p2p_compressor *c, size_t dim, uint8_t *buf)
{
    const p2p_view x = { bench->x.data, dim, bench->x.type };
    p2p_message_context env = { .seed = 1, .scale = p2p_vec_norminf(x) };
    plan_timing encode = { 0 }, decode = { 0 };
    size_t len = 0;
    p2p_status st;

    do {
        env.round++;
        st = p2p_compressor_encode(c, x, &env, buf, p2p_compressor_bound(c), &len);
    } while (st == P2P_OK && bench->timed && timing_again(&encode));
    while (st == P2P_OK && bench->timed && timing_again(&decode))
        st = p2p_compressor_decode(c, &env, buf, len, (p2p_vec){ bench->decoded, dim, x.type });
    *s = (sample){ .entries = (double)dim,
                   .bytes = (double)len,
                   .encode = timing_median(&encode),
                   .decode = timing_median(&decode) };
    return st;
}

static p2p_status
take_sample(sample *s, unsigned *traits, const costs_bench *bench, const char *spec, size_t dim)
{
    const p2p_vector_shape shape = { dim, bench->x.type, bench->nodes };
    p2p_compressor *c = NULL;
    uint8_t *buf = NULL;
    p2p_status st = p2p_compressor_new(&c, spec, &shape);

    if (st == P2P_OK && (buf = malloc(p2p_compressor_bound(c))) == NULL)
        st = p2p_fail(P2P_ENOMEM, "compressor %s: no memory for %zu entries", spec, dim);
    if (st == P2P_OK) {
        *traits = p2p_compressor_constants_of(c)->traits;
        st = time_message(s, bench, c, dim, buf);
    }
    p2p_compressor_destroy(&c);
    free(buf);
    return st;
}

/* The line of least squares through one column; a start below 0 is none. Returns R^2. */
static double
fit(step_cost *out, const sample *s, size_t count, size_t column)
{
    double x = 0, y = 0, xx = 0, xy = 0, yy = 0, left = 0;

    for (size_t i = 0; i < count; i++) {
        const double v = (&s[i].entries)[column];

        x += s[i].entries / (double)count;
        y += v / (double)count;
        xx += s[i].entries * s[i].entries;
        xy += s[i].entries * v;
        yy += v * v;
    }
    out->each = (xy - (double)count * x * y) / (xx - (double)count * x * x);
    out->fixed = y - out->each * x;
    if (out->fixed < 0)
        *out = (step_cost){ 0, xy / xx };
    for (size_t i = 0; i < count; i++)
        left += pow((&s[i].entries)[column] - out->fixed - out->each * s[i].entries, 2);
    yy -= (double)count * y * y;
    return yy > 0 ? 1 - left / yy : 1;
}

/* Returns the size whose time is farthest from the line, or 0 if the deviation is negligible for a round. */
static size_t
farthest(const step_cost *line, const sample *s, size_t count)
{
    double most = 1e-4;
    size_t worst = 0;

    for (size_t i = 0; i < count; i++) {
        const double off = fabs(s[i].encode - line->fixed - line->each * s[i].entries);

        if (off > most) {
            most = off;
            worst = (size_t)s[i].entries;
        }
    }
    return worst;
}

p2p_status
costs_open(costs_bench *out, const p2p_vector_shape *shape, bool parts, bool timed)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_INIT);
    const p2p_vec x = { calloc(shape->dim, p2p_dtype_size(shape->type)), shape->dim, shape->type };

    *out = (costs_bench){
        .x = x, .decoded = calloc(x.dim, sizeof(double)), .nodes = shape->nodes, .parts = parts, .timed = timed
    };
    if (x.data == NULL || out->decoded == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for vectors of %zu entries", x.dim);
    p2p_random_normal(&random, x.dim, out->decoded);
    p2p_vec_convert(x, (p2p_view){ out->decoded, x.dim, P2P_F64 });
    return P2P_OK;
}

void
costs_close(costs_bench *self)
{
    free(self->x.data);
    free(self->decoded);
}

p2p_status
costs_measure(step_compressor *out, unsigned *traits, const costs_bench *bench, const char *spec, size_t *worst)
{
    enum { BYTES = 1, ENCODE, DECODE };
    static const double shares[] = { 1, 0.4, 0.1, 0.02, 0.005, 0.001 };
    const size_t count = bench->parts ? sizeof shares / sizeof *shares : 1;
    sample s[sizeof shares / sizeof *shares];

    *worst = 0;
    for (size_t i = 0; i < count; i++)
        P2P_TRY(take_sample(&s[i], traits, bench, spec, (size_t)ceil(shares[i] * (double)bench->x.dim)));
    *out = (step_compressor){ .name = spec };
    if (!bench->parts) {
        out->bytes.fixed = s->bytes;
        out->encode.fixed = s->encode;
        out->decode.fixed = s->decode;
        return P2P_OK;
    }
    fit(&out->bytes, s, count, BYTES);
    fit(&out->decode, s, count, DECODE);
    if (fit(&out->encode, s, count, ENCODE) < 0.98)
        *worst = farthest(&out->encode, s, count);
    return P2P_OK;
}
