/*
 * Every registered compressor, and any other spec, against memcpy of the same vector and the technique that bounds
 * its class.
 *
 * Usage: compressor_bench [-d DIM] [-s SECONDS] [-t f32|f64] [SPEC...]; default: DIM 10000000, 0.05 SECONDS for each
 * number, f32, all at their default options, wrappers around topk or randk, then quantisers without an entropy code.
 * GB/s count the bytes of the vector once, for memcpy too.
 */
#include "../harness/bench.h"
#include "techniques.h"

#include <p2popt/internal/all.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Seconds for the runs of which the best counts. */
static double budget = 0.05;

typedef struct {
    p2p_vector_shape shape;
    p2p_vec x, y;
    double bytes, memcpy_rate;
    bench_techniques limit;
    char size[32], too_slow[1024]; /* specs that were left out */
} workload;

static void
fill_with_normals(p2p_vec x)
{
    enum { CHUNK = 4096 };
    double z[CHUNK];
    p2p_random r = p2p_random_open(1, 0, 0, P2P_STREAM_INIT);

    for (size_t i = 0; i < x.dim; i += CHUNK) {
        size_t n = x.dim - i < CHUNK ? x.dim - i : CHUNK;

        p2p_random_normal(&r, n, z);
        for (size_t j = 0; j < n; j++)
            p2p_vec_set(x, i + j, z[j]);
    }
}

static workload
prepare(size_t dim, p2p_dtype type)
{
    workload w = { .shape = { dim, type, 1 }, .bytes = (double)dim * (double)p2p_dtype_size(type) };
    double t;

    w.x = (p2p_vec){ bench_memory((size_t)w.bytes), dim, type };
    w.y = (p2p_vec){ bench_memory((size_t)w.bytes), dim, type };
    snprintf(w.size, sizeof w.size, "%zu %s", dim, p2p_dtype_name(type));
    fill_with_normals(w.x);
    BENCH_BEST_WITHIN(t, budget, memcpy(w.y.data, w.x.data, (size_t)w.bytes));
    w.memcpy_rate = 1e-9 * w.bytes / t;
    bench_row("compressors", "memcpy", w.size, w.memcpy_rate, "GB/s", w.memcpy_rate);
    w.limit = bench_measure_techniques(p2p_view_of(w.x), w.y, budget);
    return w;
}

static void
row(const workload *w, const char *spec, const char *what, double seconds, double limit)
{
    char name[256];

    snprintf(name, sizeof name, "%s %s", spec, what);
    bench_row_of("compressors", name, w->size, 1e-9 * w->bytes / seconds, "GB/s", w->memcpy_rate,
                 limit > 0 ? 1e-9 * w->bytes / limit : 0);
}

static void
measure(const workload *w, const char *spec)
{
    p2p_compressor *c;
    p2p_message_context env = { .seed = 1, .scale = 4 };
    size_t cap, len;
    uint8_t *buf;
    unsigned traits;
    double t;

    bench_must(p2p_compressor_new(&c, spec, &w->shape), spec);
    traits = p2p_compressor_constants_of(c)->traits;
    cap = p2p_compressor_bound(c);
    buf = bench_memory(cap);
    /* The first calls get the pages of the compressor. */
    bench_must(p2p_compressor_encode(c, p2p_view_of(w->x), &env, buf, cap, &len), spec);
    bench_must(p2p_compressor_decode(c, &env, buf, len, w->y), spec);
    BENCH_BEST_WITHIN(t, budget, bench_must(p2p_compressor_encode(c, p2p_view_of(w->x), &env, buf, cap, &len), spec));
    if (traits & P2P_COMPRESSOR_SPARSE)
        row(w, spec, "encode", t, w->limit.read);
    else
        row(w, spec, "encode", t, traits & P2P_COMPRESSOR_RANDOM ? w->limit.dither : w->limit.pack);
    BENCH_BEST_WITHIN(t, budget, bench_must(p2p_compressor_decode(c, &env, buf, len, w->y), spec));
    row(w, spec, "decode", t, traits & P2P_COMPRESSOR_SPARSE ? w->limit.zero : w->limit.unpack);
    BENCH_BEST_WITHIN(t, budget, bench_must(p2p_compressor_axpy(c, &env, buf, len, 1, 0.5, w->y), spec));
    row(w, spec, "decode_add", t, traits & P2P_COMPRESSOR_SPARSE ? 0 : w->limit.unpack);
    free(buf);
    p2p_compressor_destroy(&c);
}

/* A few algorithms take seconds for 1e7 entries, so they get a tenth of the vector. */
static int
is_too_slow(const workload *w, const char *spec)
{
    enum { LONG = 5000000 };
    const double patience = 0.1;
    p2p_vector_shape shape = { w->shape.dim / 10, w->shape.type, 1 };
    p2p_view part = { w->x.data, shape.dim, shape.type };
    p2p_message_context env = { .seed = 1, .scale = 4 };
    p2p_compressor *c;
    size_t cap, len;
    uint8_t *buf;
    double t;

    if (w->shape.dim < LONG)
        return 0;
    bench_must(p2p_compressor_new(&c, spec, &shape), spec);
    cap = p2p_compressor_bound(c);
    buf = bench_memory(cap);
    BENCH_BEST(t, 1, bench_must(p2p_compressor_encode(c, part, &env, buf, cap, &len), spec));
    free(buf);
    p2p_compressor_destroy(&c);
    return t > patience;
}

/* What the wire format costs by itself, where the default looks for the shortest code. */
static const char *const plain_codes[] = { "qinf:bits=4,code=fixed", "cnat:code=fixed", "fp:type=f16,code=fixed",
                                           "fp:type=bf16,code=fixed" };

static void
leave_out(workload *w, const char *spec)
{
    const size_t used = strlen(w->too_slow);

    snprintf(w->too_slow + used, sizeof w->too_slow - used, "%s%s", used > 0 ? " " : "", spec);
}

/* A spec that opens the entry: by itself, or around other compressors. */
static void
measure_entry(workload *w, const char *name)
{
    static const char *const forms[] = { "%s", "%s(topk)", "%s(randk)", "%s(topk,randk)" };
    char spec[128];
    p2p_compressor *c;

    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        snprintf(spec, sizeof spec, forms[i], name);
        if (p2p_compressor_new(&c, spec, &w->shape) == P2P_OK) {
            p2p_compressor_destroy(&c);
            if (is_too_slow(w, spec))
                leave_out(w, spec);
            else
                measure(w, spec);
            return;
        }
    }
    bench_fail(name, p2p_last_error());
}

int
main(int argc, char **argv)
{
    size_t dim = 10000000;
    p2p_dtype type = P2P_F32;
    workload w;
    int option;

    while ((option = getopt(argc, argv, "d:s:t:")) != -1)
        if (option == 'd')
            dim = strtoul(optarg, NULL, 10);
        else if (option == 's')
            budget = atof(optarg);
        else if (option == 't' && strcmp(optarg, "f32") == 0)
            type = P2P_F32;
        else if (option == 't' && strcmp(optarg, "f64") == 0)
            type = P2P_F64;
        else
            bench_fail("usage", "compressor_bench [-d DIM] [-s SECONDS] [-t f32|f64] [SPEC...]");
    if (dim == 0 || dim > (size_t)1 << 30)
        bench_fail("DIM", "expected 1 to 2^30");
    w = prepare(dim, type);
    for (int i = optind; i < argc; i++)
        measure(&w, argv[i]);
    for (size_t i = 0; optind == argc; i++) {
        const p2p_component_info *entry = p2p_family_entry(P2P_FAMILY_COMPRESSOR, i);

        if (entry == NULL)
            break;
        measure_entry(&w, entry->name);
    }
    for (size_t i = 0; optind == argc && i < sizeof plain_codes / sizeof *plain_codes; i++)
        measure(&w, plain_codes[i]);
    if (w.too_slow[0] != '\0') {
        char what[64];

        snprintf(what, sizeof what, "take seconds for %s, see 1000000", w.size);
        bench_note(what, w.too_slow);
    }
    free(w.x.data);
    free(w.y.data);
    return 0;
}
