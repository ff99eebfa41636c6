/* Prints compressor measurements: as text for one compressor, as a table for several, or as JSON. */
#include "codec/compress_report.h"

#include "codec/compressor_class.h"
#include "common/digits.h"
#include "common/json_output.h"
#include "common/terminal.h"

#include <jansson.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

enum { COLUMN = 12 };

static const char *
verdict_word(const compress_measurements *f)
{
    static const char *const words[] = { "nothing declared", "BROKEN", "kept" };

    return words[compress_verdict(f) + 1];
}

static double
raw_bits(const compress_subject *s)
{
    return 8.0 * (double)p2p_dtype_size(s->x.type);
}

static void
print_errors(const compress_measurements *f)
{
    printf("error       %.*g of ||x||^2", NEAR_ONE(f->error));
    if (!isnan(f->error_allowed))
        printf(", declared bound %.*g", NEAR_ONE(f->error_allowed));
    printf("; largest %.3g of max|x|\n", f->error_largest);
    printf("bias        %.*g of ||x||", NEAR_ONE(f->bias));
    if (!isnan(f->bias_allowed))
        printf(", sampling noise explains up to %.3g", f->bias_allowed);
    printf("\nconstants   %s\n", verdict_word(f));
    if (f->scaling < 1)
        printf("scaling     multiplying the message by %.*g minimises the error\n", NEAR_ONE(f->scaling));
}

void
compress_print(const compress_measurements *f, const compress_subject *s)
{
    const double d = (double)s->x.dim;
    char text[512];

    compressor_class_text(&f->constants, true, text, sizeof text);
    printf("compressor  %s\n", f->spec);
    terminal_field(stdout, COLUMN, "class", "%s", text);
    terminal_field(stdout, COLUMN, "vector", "%s, %zu entries, %s, norm %.3g, largest %.3g", s->name, s->x.dim,
                   p2p_dtype_name(s->x.type), p2p_vec_norm2(s->x), p2p_vec_norminf(s->x));
    printf("messages    %zu\n", f->draws);
    terminal_field(stdout, COLUMN, "bits/entry",
                   "%.3g on the wire, %.3g as a frame, %.3g nominal, %.0f uncompressed (ratio %.3g)",
                   f->bits_lean / d, f->bits_frame / d, f->bits_nominal / d, raw_bits(s),
                   raw_bits(s) * d / f->bits_lean);
    printf("longest     %s for any vector of this size (%.3g bits/entry)\n",
           p2p_quantity_format(P2P_SIZE, (double)f->longest).s, 8 * (double)f->longest / d);
    print_errors(f);
    if (!isnan(f->bits_bound))
        terminal_field(stdout, COLUMN, "bound",
                       "any compressor with this error needs %.3g bits/entry; this one sends %.3g times that",
                       f->bits_bound / d, f->bits_lean / f->bits_bound);
    if (!isnan(f->encode))
        printf("GB/s        encode %.3g, decode %.3g, decode and add %.3g; memcpy %.3g\n", f->encode, f->decode,
               f->add, f->copy);
}

/* Print "-" where there is no number. */
static void
print_cell(int width, int digits, double value)
{
    if (isnan(value))
        printf(" %*s", width, "-");
    else
        printf(" %*.*g", width, digits, value);
}

void
compress_print_table(const compress_measurements *f, size_t count, const compress_subject *s)
{
    const double d = (double)s->x.dim;
    size_t width = 10;

    for (size_t i = 0; i < count; i++)
        width = strlen(f[i].spec) > width ? strlen(f[i].spec) : width;
    printf("%s, %zu entries, %s, norm %.3g\n", s->name, s->x.dim, p2p_dtype_name(s->x.type), p2p_vec_norm2(s->x));
    puts("bits per entry, errors relative to ||x||^2, speeds in GB/s");
    printf("%-*s %6s %7s %8s %8s %8s %6s %6s %s\n", (int)width, "compressor", "bits", "nominal", "error", "declared",
           "bias", "encode", "decode", "constants");
    for (size_t i = 0; i < count; i++) {
        printf("%-*s %6.3g %7.3g", (int)width, f[i].spec, f[i].bits_lean / d, f[i].bits_nominal / d);
        print_cell(8, NEAR_ONE(f[i].error));
        print_cell(8, NEAR_ONE(f[i].error_allowed));
        print_cell(8, NEAR_ONE(f[i].bias));
        print_cell(6, 3, f[i].encode);
        print_cell(6, 3, f[i].decode);
        printf(" %s\n", compress_verdict(&f[i]) < 0 ? "-" : verdict_word(&f[i]));
    }
}

static json_t *
result_of(const compress_measurements *f, const compress_subject *s)
{
    const double d = (double)s->x.dim;
    const struct {
        const char *key;
        double v;
    } numbers[] = {
        { "bits_lean", f->bits_lean / d },
        { "bits_frame", f->bits_frame / d },
        { "bits_nominal", f->bits_nominal / d },
        { "bits_bound", f->bits_bound / d },
        { "error", f->error },
        { "error_allowed", f->error_allowed },
        { "error_room", f->error_margin },
        { "error_largest", f->error_largest },
        { "bias", f->bias },
        { "bias_allowed", f->bias_allowed },
        { "scaling", f->scaling },
        { "omega", f->constants.omega },
        { "delta", f->constants.delta },
        { "encode", f->encode },
        { "decode", f->decode },
        { "decode_add", f->add },
        { "memcpy", f->copy },
    };
    json_t *object = json_pack("{s:s, s:I, s:I}", "compressor", f->spec, "messages", (json_int_t)f->draws,
                               "bytes_longest", (json_int_t)f->longest);
    int verdict = compress_verdict(f);

    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        json_object_set_new(object, numbers[i].key, json_number(numbers[i].v));
    json_object_set_new(object, "constants_kept", verdict < 0 ? json_null() : json_boolean(verdict));
    return object;
}

void
compress_print_json(const compress_measurements *f, size_t count, const compress_subject *s)
{
    json_t *results = json_array(), *object;

    for (size_t i = 0; i < count; i++)
        json_array_append_new(results, result_of(&f[i], s));
    object = json_pack("{s:s, s:I, s:s, s:o}", "vector", s->name, "dim", (json_int_t)s->x.dim, "dtype",
                       p2p_dtype_name(s->x.type), "results", results);
    json_object_set_new(object, "norm", json_number(p2p_vec_norm2(s->x)));
    json_print(object, JSON_COMPACT);
}
