/* Codes that come from papers on systems: one case a file, known by the keys it has. */
#include "golden.h"

#include "catalogue/compressors/sparsifiers/gap_classes.h"
#include "catalogue/compressors/wrappers/peeling.h"
#include "core/compress/coding/generalised_normal.h"
#include "core/compress/coding/huffman.h"
#include "tables/problems/random_network.h"

#include <math.h>
#include <p2popt/internal/compressor_frames.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static uint8_t *message; /* of the last run_compressor */

static json_int_t
integer(const json_t *file, const char *key)
{
    return json_integer_value(json_object_get(file, key));
}

static int
numbers_are(const json_t *list, const double *found, size_t n, double *error)
{
    size_t count;
    double *wanted = golden_all_numbers(list, &count);

    *error = count == n ? fmax(*error, golden_error(n, found, wanted)) : NAN;
    return count == n && *error <= 1e-12;
}

/* Message and decoded vector of x. */
static size_t
run_compressor(p2p_compressor *c, const p2p_message_context *env, p2p_view x, p2p_vec y)
{
    size_t len;

    message = golden_array(p2p_compressor_bound(c), 1);
    if (p2p_compressor_encode(c, x, env, message, p2p_compressor_bound(c), &len) != P2P_OK ||
        p2p_compressor_decode(c, env, message, len, y) != P2P_OK)
        return 0;
    return len;
}

/* Encode and decode a vector with the spec. */
static size_t
decode_of(const json_t *list, const char *spec, const p2p_message_context *env, double **found, size_t *dim,
          double *nominal)
{
    double *x = golden_all_numbers(list, dim);
    const p2p_vector_shape shape = { *dim, P2P_F64, 1 };
    p2p_compressor *c;
    size_t len = 0;

    *found = golden_vector(*dim);
    if (p2p_compressor_new(&c, spec, &shape) == P2P_OK) {
        len = run_compressor(c, env, (p2p_view){ x, *dim, P2P_F64 }, (p2p_vec){ *found, *dim, P2P_F64 });
        *nominal = p2p_compressor_nominal_bits(c, message, len);
    }
    p2p_compressor_destroy(&c);
    return len;
}

/* ---- fastsgd */

/* The gaps of the keys as the text of a bit stream, and the widths they are in. */
static int
keys_are(const json_t *file)
{
    const char *text = json_string_value(json_object_get(file, "keystream"));
    const json_t *widths = json_object_get(file, "widths");
    const size_t n = json_array_size(json_object_get(file, "keys"));
    uint8_t *stream = golden_array(n + 8, 8);
    uint32_t *index = golden_array(n, sizeof *index);
    p2pi_gap_classes classes;
    p2pi_msb_writer w = p2pi_msb_writer_of(stream);
    int good;

    for (size_t j = 0; j < n; j++)
        index[j] = (uint32_t)json_integer_value(json_array_get(json_object_get(file, "keys"), j));
    classes = p2pi_gap_classes_of(index, n);
    good = classes.count == json_array_size(widths) && classes.bits == strlen(text);
    for (unsigned i = 0; i < classes.count; i++)
        good &= classes.width[i] == (unsigned)json_integer_value(json_array_get(widths, i));
    p2pi_gap_classes_write(&classes, index, n, &w);
    p2pi_msb_end(&w);
    for (size_t i = 0; good && i < classes.bits; i++)
        good &= (stream[i / 8] >> (7 - i % 8) & 1) == text[i] - '0';
    return good;
}

static void
run_fastsgd(const char *name, const json_t *file)
{
    const p2p_message_context env = { .scale = 1 };
    const int delta = strcmp(json_string_value(json_object_get(file, "keymode")), "delta") == 0;
    char spec[128];
    double *found, nominal = 0, error = 0;
    size_t dim;
    int good;

    snprintf(spec, sizeof spec, "fastsgd:base=%g,tau=%lld", json_number_value(json_object_get(file, "base")),
             (long long)integer(file, "tau"));
    good = decode_of(json_object_get(file, "g"), spec, &env, &found, &dim, &nominal) > 0;
    good &=
        numbers_are(json_object_get(file, "decoded"), found, dim, &error) && nominal == (double)integer(file, "bits");
    good = good && message[16] == integer(file, "vwidth") && (message[17] > 0) == delta;
    good &= keys_are(file);
    golden_report(good ? GOLDEN_PASS : GOLDEN_FAIL, name, error, NULL);
}

/* ---- hdc, and the network whose readouts it is for */

static int
hidden_are(const json_t *file, double *error)
{
    const json_t *net = json_object_get(file, "net");
    const size_t features = (size_t)integer(net, "features"), hidden = (size_t)integer(net, "N");
    p2pi_random_network network;
    p2pi_arena *arena = NULL;
    size_t count;
    double *x = golden_all_numbers(json_object_get(file, "X"), &count);
    const size_t rows = count / features;
    double *h = golden_vector(rows * hidden);
    int good = p2pi_arena_new(&arena) == P2P_OK &&
               p2pi_random_network_open(&network, features, hidden, (int)integer(net, "kappa"),
                                        (uint64_t)integer(net, "seed"), arena) == P2P_OK;

    for (size_t j = 0; j < rows && good; j++)
        p2pi_random_network_apply(&network, x + j * features, h + j * hidden);
    good = good && numbers_are(json_object_get(file, "hidden"), h, rows * hidden, error);
    p2pi_arena_destroy(&arena);
    return good;
}

static void
run_hdc(const char *name, const json_t *file)
{
    enum { ROUND = 1 }; /* of the case's signs */
    const p2p_message_context env = { .seed = (uint64_t)integer(file, "seed"),
                                      .node = (uint32_t)integer(file, "node"),
                                      .round = ROUND,
                                      .slot = 0,
                                      .scale = 1 };
    char spec[128];
    double *found, nominal, error = 0;
    size_t dim, count = golden_numbers(json_object_get(file, "encoded"), 0, NULL), len;
    double *sums = golden_vector(count);
    int good;

    snprintf(spec, sizeof spec, "hdc:rows=%zu,ratio=%lld", json_array_size(json_object_get(file, "W")),
             (long long)integer(file, "ratio"));
    len = decode_of(json_object_get(file, "W"), spec, &env, &found, &dim, &nominal);
    good = len >= 8 * count && numbers_are(json_object_get(file, "decoded"), found, dim, &error);
    if (good)
        memcpy(sums, message + len - 8 * count, 8 * count);
    good &= numbers_are(json_object_get(file, "encoded"), sums, count, &error) && hidden_are(file, &error);
    golden_report(good ? GOLDEN_PASS : GOLDEN_FAIL, name, error, NULL);
}

/* ---- gennorm */

static int
integers_are(const json_t *list, const uint32_t *found, size_t n)
{
    int good = json_array_size(list) == n;

    for (size_t i = 0; good && i < n; i++)
        good &= json_integer_value(json_array_get(list, i)) == found[i];
    return good;
}

/* Returns the total length of the code words for x, rounded to multiples of `step` and clipped at `most` steps. */
static double
code_bits(const double *x, size_t n, double step, unsigned most, const uint8_t *length)
{
    double bits = 0;

    for (size_t i = 0; i < n; i++) {
        const int code = (int)fmin(most, floor(fabs(x[i]) / step + 0.5));

        bits += length[(int)most + (x[i] < 0 ? -code : code)];
    }
    return bits;
}

static void
run_gennorm(const char *name, const json_t *file)
{
    const double step = json_number_value(json_object_get(file, "step"));
    const unsigned most = (unsigned)integer(file, "K");
    uint32_t count[P2PI_ALPHABET], length[P2PI_ALPHABET];
    uint8_t bits[P2PI_ALPHABET];
    double mean = 0, mean_square = 0, error = 0;
    size_t n;
    double *x = golden_all_numbers(json_object_get(file, "x"), &n);
    p2pi_gennorm law;
    p2pi_gennorm_wire wire;
    int good;

    for (size_t i = 0; i < n; i++) {
        mean += fabs(x[i] / step) / (double)n;
        mean_square += x[i] / step * (x[i] / step) / (double)n;
    }
    law = p2pi_gennorm_fit(mean, mean_square);
    wire = p2pi_gennorm_round(law);
    law.alpha *= step;
    good = numbers_are(json_object_get(file, "beta"), &law.beta, 1, &error) &&
           numbers_are(json_object_get(file, "alpha"), &law.alpha, 1, &error);
    good &= wire.shape == integer(file, "i") && wire.scale == integer(file, "j");
    p2pi_gennorm_counts(p2pi_gennorm_of(wire), most, count);
    p2pi_huffman_lengths(count, 2 * most + 1, bits);
    for (size_t i = 0; i < 2 * most + 1; i++)
        length[i] = bits[i];
    good &= integers_are(json_object_get(file, "counts"), count, 2 * most + 1);
    good &= integers_are(json_object_get(file, "lengths"), length, 2 * most + 1);
    good &= code_bits(x, n, step, most, bits) == (double)integer(file, "bits");
    golden_report(good ? GOLDEN_PASS : GOLDEN_FAIL, name, error, NULL);
}

/* ---- lhc */

static struct {
    p2pi_peeling peeling;
    p2pi_peel_tables tables;
    uint32_t *index;
    int64_t *value;
    uint64_t *cell, *sum;
    int *known;
} sketch;

/* One vector's sketch, added to the sum; its entries join the known ones. */
static int
add_sketch(const json_t *g, const json_t *wanted)
{
    const size_t d = json_array_size(g), cells = p2pi_peel_cells(sketch.tables);
    size_t k = 0;
    int good = json_array_size(wanted) == cells;

    for (size_t i = 0; i < d; i++)
        if ((sketch.value[k] = json_integer_value(json_array_get(g, i))) != 0) {
            sketch.index[k++] = (uint32_t)i;
            sketch.known[i] = 1;
        }
    p2pi_peeling_order(&sketch.peeling, sketch.tables, sketch.index, k);
    memset(sketch.cell, 0, cells * sizeof *sketch.cell);
    p2pi_peeling_add_integers(&sketch.peeling, sketch.value, sketch.cell);
    for (size_t i = 0; i < cells; i++) {
        good &= (int64_t)sketch.cell[i] == json_integer_value(json_array_get(wanted, i));
        sketch.sum[i] += sketch.cell[i];
    }
    return good;
}

/* Read all known entries from the sum. */
static int
sum_is(const json_t *wanted, json_int_t unpeeled)
{
    const size_t d = json_array_size(wanted);
    size_t k = 0, j = 0;
    int good;

    for (size_t i = 0; i < d; i++)
        if (sketch.known[i])
            sketch.index[k++] = (uint32_t)i;
    good = p2pi_peeling_order(&sketch.peeling, sketch.tables, sketch.index, k) == (size_t)unpeeled;
    p2pi_peeling_take_integers(&sketch.peeling, sketch.sum, sketch.value);
    for (size_t i = 0; i < d; i++)
        good &= json_integer_value(json_array_get(wanted, i)) == (sketch.known[i] ? sketch.value[j++] : 0);
    return good;
}

/* Places and signs of the first entries. */
static int
places_are(const json_t *place, const json_t *sign)
{
    const size_t n = json_array_size(place);
    int good = n > 0;

    for (size_t i = 0; i < n; i++)
        sketch.index[i] = (uint32_t)i;
    p2pi_peeling_order(&sketch.peeling, sketch.tables, sketch.index, n);
    for (size_t i = 0; i < P2PI_PEEL_TABLES * n; i++) {
        const json_t *at = json_array_get(json_array_get(place, i / P2PI_PEEL_TABLES), i % P2PI_PEEL_TABLES);
        const json_t *s = json_array_get(json_array_get(sign, i / P2PI_PEEL_TABLES), i % P2PI_PEEL_TABLES);

        good &= sketch.peeling.place[i] / 2 == json_integer_value(at);
        good &= (sketch.peeling.place[i] & 1 ? -1 : 1) == json_integer_value(s);
    }
    return good;
}

static void
run_lhc(const char *name, const json_t *file)
{
    const json_t *vectors = json_object_get(file, "g");
    const size_t cells = (size_t)integer(file, "cells"), lanes = (size_t)integer(file, "lanes");
    const size_t dim = (size_t)integer(file, "d");
    p2pi_arena *arena;
    int good;

    sketch.tables = (p2pi_peel_tables){ (uint32_t)integer(file, "seed"), cells / (P2PI_PEEL_TABLES * lanes), lanes };
    sketch.index = golden_array(dim, sizeof *sketch.index);
    sketch.value = golden_array(dim, sizeof *sketch.value);
    sketch.known = golden_array(dim, sizeof *sketch.known);
    sketch.cell = golden_array(cells, sizeof *sketch.cell);
    sketch.sum = golden_array(cells, sizeof *sketch.sum);
    if (p2pi_arena_new(&arena) != P2P_OK ||
        p2pi_peeling_open(&sketch.peeling, dim + cells, dim + cells, arena) != P2P_OK)
        abort();
    good = places_are(json_object_get(file, "pos"), json_object_get(file, "sign"));
    for (size_t i = 0; i < json_array_size(vectors); i++)
        good &= add_sketch(json_array_get(vectors, i), json_array_get(json_object_get(file, "sketches"), i));
    good &= sum_is(json_object_get(file, "sum"), integer(file, "unpeeled"));
    golden_report(good ? GOLDEN_PASS : GOLDEN_FAIL, name, NAN, NULL);
    p2pi_arena_destroy(&arena);
}

/* ---- layer-wise */

static int
decodes_to(const json_t *wanted, const json_t *x, const char *spec, const p2p_message_context *env, double *error)
{
    double *found, nominal;
    size_t dim;
    const int good = decode_of(x, spec, env, &found, &dim, &nominal) > 0 && numbers_are(wanted, found, dim, error);

    return good;
}

/* A quantiser on every layer, each in a slot of its own, and on the layers as one vector. */
static void
run_layerwise(const char *name, const json_t *file)
{
    const json_t *layers = json_object_get(file, "layers"), *layer;
    p2p_message_context env = { .seed = (uint64_t)integer(file, "seed"),
                                .node = (uint32_t)integer(file, "node"),
                                .round = (uint32_t)integer(file, "round"),
                                .slot = 0,
                                .scale = 1 };
    char spec[64];
    double error = 0;
    size_t i;
    int good = 1;

    snprintf(spec, sizeof spec, "qsgd:levels=%lld", (long long)integer(file, "s"));
    good &= decodes_to(json_object_get(file, "model"), layers, spec, &env, &error);
    json_array_foreach(layers, i, layer)
    {
        env.slot = (uint32_t)i;
        good &= decodes_to(json_array_get(json_object_get(file, "layer"), i), layer, spec, &env, &error);
    }
    golden_report(good ? GOLDEN_PASS : GOLDEN_FAIL, name, error, NULL);
}

/* ---- which is which */

static const struct {
    const char *key; /* that only these cases have */
    void (*run)(const char *name, const json_t *file);
} cases[] = {
    { "keystream", run_fastsgd }, { "encoded", run_hdc },     { "lengths", run_gennorm },
    { "sketches", run_lhc },      { "layer", run_layerwise },
};

enum { CASES = sizeof cases / sizeof cases[0] };

static size_t
case_of(const json_t *file)
{
    size_t i = 0;

    while (i < CASES && json_object_get(file, cases[i].key) == NULL)
        i++;
    return i;
}

static int
accepts(const char *path, const json_t *file)
{
    (void)path;
    return case_of(file) < CASES;
}

static void
run(const char *path, const json_t *file)
{
    char name[128];

    golden_name(name, sizeof name, path, -1);
    cases[case_of(file)].run(name, file);
}

const golden_kind golden_codes = { "codes", accepts, run };
