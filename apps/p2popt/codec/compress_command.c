/*
 * p2popt compress: measures compressors on a vector, and encodes or decodes frames.
 *
 * A *lean* message omits what the configuration implies, whereas a *frame* is self-describing.
 */
#include "codec/compress_measure.h"
#include "codec/compress_report.h"
#include "codec/compress_vector.h"
#include "codec/frame_file.h"
#include "commands.h"
#include "common/output_file.h"
#include "common/plugin_arguments.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    OPTION_VECTOR = 256,
    OPTION_COMPRESSOR,
    OPTION_OUTPUT,
    OPTION_GENERATE,
    OPTION_DIM,
    OPTION_PROBLEM,
    OPTION_DATA,
    OPTION_DTYPE,
    OPTION_SEED,
    OPTION_NODE,
    OPTION_NODES,
    OPTION_ROUND,
    OPTION_SCALE,
    OPTION_DRAWS,
    OPTION_SECONDS,
    OPTION_COMPARE,
    OPTION_ENCODE,
    OPTION_DECODE,
    OPTION_JSON
};

/* What the command is asked to do. */
enum { MEASURE = 1, ENCODE = 2, DECODE = 4, ALL = 7 };

typedef struct {
    unsigned mode;
    const char *spec, *encode, *decode, *output;
    bool compare, as_json;
    compress_source source;
    compress_setting setting;
} codec_args;

static const char *
mode_name(unsigned mode)
{
    return mode == ENCODE ? "encode" : "decode";
}

static int
fail(p2p_status status)
{
    return command_failure(&compress_command, status);
}

/* ---- measuring */

/* Whether a compressor of the list takes the round's scale, so that --scale has a meaning. */
static bool
takes_scale(const compress_measurements *f, size_t count)
{
    unsigned traits = 0;

    for (size_t i = 0; i < count; i++)
        traits |= f[i].constants.traits;
    return (traits & (P2P_COMPRESSOR_ABSOLUTE | P2P_COMPRESSOR_ADDITIVE)) != 0;
}

static int
measure(const codec_args *a, p2p_view x, char **specs, size_t count)
{
    const char *origin = a->source.problem != NULL ? a->source.problem : a->source.generate;
    compress_subject subject = { a->source.path != NULL ? a->source.path : origin, x };
    compress_measurements *measurements = calloc(count, sizeof *measurements);
    p2p_status st = P2P_OK;
    bool kept = true;

    if (measurements == NULL)
        return fail(p2p_fail(P2P_ENOMEM, "no memory for %zu compressors", count));
    for (size_t i = 0; i < count && st == P2P_OK; i++) {
        st = compress_measure(&measurements[i], specs[i], x, &a->setting);
        kept &= compress_verdict(&measurements[i]) != 0;
    }
    if (st == P2P_OK && a->setting.env.scale != 0 && !takes_scale(measurements, count))
        st = p2p_fail(P2P_EINVAL, "--scale: expected a compressor that uses a per-round scale, such as binary");
    if (st == P2P_OK) {
        if (a->as_json)
            compress_print_json(measurements, count, &subject);
        else if (a->compare)
            compress_print_table(measurements, count, &subject);
        else
            compress_print(measurements, &subject);
    }
    free(measurements);
    if (st != P2P_OK)
        return fail(st);
    return command_flush(&compress_command) != EXIT_OK || !kept ? EXIT_RUN : EXIT_OK;
}

/* ---- frames */

static p2p_status
open_compressor(p2p_compressor **out, const codec_args *a, size_t dim, p2p_dtype type)
{
    p2p_vector_shape shape = { dim, type, a->setting.nodes };

    return p2p_compressor_new(out, a->spec, &shape);
}

/* Encoders and decoders must agree on a scale that does not travel: here it is 1 unless given. */
static p2p_message_context
env_of(const codec_args *a)
{
    p2p_message_context env = a->setting.env;

    env.scale = env.scale == 0 ? 1 : env.scale;
    return env;
}

static p2p_status
write_frame(p2p_compressor *c, const codec_args *a, p2p_view x)
{
    const p2p_message_context env = env_of(a);
    size_t cap = p2p_compressor_bound(c) + p2p_compressor_frame_extra(c), len, frame_len;
    uint8_t *lean = malloc(cap), *frame = malloc(cap);
    p2p_status st = P2P_OK;

    if (lean == NULL || frame == NULL)
        st = p2p_fail(P2P_ENOMEM, "no memory for a frame of %zu bytes", cap);
    if (st == P2P_OK)
        st = p2p_compressor_encode(c, x, &env, lean, cap, &len);
    if (st == P2P_OK)
        st = p2p_compressor_frame(c, &env, lean, len, frame, cap, &frame_len);
    if (st == P2P_OK)
        st = output_write(a->encode, frame, frame_len);
    if (st == P2P_OK)
        printf("%s: %zu entries of %s in %zu bytes\n", a->encode, x.dim, p2p_dtype_name(x.type), frame_len);
    free(lean);
    free(frame);
    return st;
}

static int
encode(const codec_args *a, p2p_view x)
{
    p2p_compressor *c = NULL;
    p2p_status st = open_compressor(&c, a, x.dim, x.type);

    if (st == P2P_OK)
        st = write_frame(c, a, x);
    p2p_compressor_destroy(&c);
    if (st != P2P_OK)
        return fail(st);
    return command_flush(&compress_command);
}

static p2p_status
write_vector(p2p_compressor *c, const codec_args *a, const uint8_t *frame, size_t len, size_t dim, p2p_dtype type)
{
    const p2p_message_context env = env_of(a);
    p2p_array y = { .data = malloc(dim * p2p_dtype_size(type)), .rows = dim, .cols = 1, .axes = 1, .type = type };
    uint8_t *lean = malloc(len);
    size_t lean_len;
    p2p_status st = P2P_OK;

    if (y.data == NULL || lean == NULL)
        st = p2p_fail(P2P_ENOMEM, "no memory for a vector of %zu entries", dim);
    if (st == P2P_OK)
        st = p2p_compressor_unframe(c, &env, frame, len, lean, len, &lean_len);
    if (st == P2P_OK)
        st = p2p_compressor_decode(c, &env, lean, lean_len, (p2p_vec){ y.data, dim, type });
    if (st == P2P_OK)
        st = p2p_array_write(&y, a->output);
    free(lean);
    p2p_array_clear(&y);
    return st;
}

static int
decode(const codec_args *a)
{
    p2p_compressor *c = NULL;
    uint8_t *frame;
    size_t len, dim;
    p2p_dtype type;
    p2p_status st = frame_file_read(a->decode, &frame, &len);

    if (st == P2P_OK)
        st = frame_file_shape(a->decode, frame, len, &dim, &type);
    if (st == P2P_OK)
        st = open_compressor(&c, a, dim, type);
    if (st == P2P_OK)
        st = write_vector(c, a, frame, len, dim, type);
    p2p_compressor_destroy(&c);
    free(frame);
    if (st != P2P_OK)
        return fail(st);
    return EXIT_OK;
}

/* ---- the command */

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "compressor", OPTION_COMPRESSOR, "COMPRESSOR", "the compressor to measure" },
    { "compare", OPTION_COMPARE, NULL, "compare the compressors given as operands in a table" },
    { "json", OPTION_JSON, NULL, "print one JSON object" },
    PLUGIN_OPTION,
    OPTION_GROUP("Vector"),
    { "vector", OPTION_VECTOR, "FILE", "read the vector from this .npy file [a generated vector]" },
    { "generate", OPTION_GENERATE, "gauss|heavy|sparse|equal", "kind of vector to generate [gauss]" },
    { "dim", OPTION_DIM, "N", "number of entries in the generated vector [100000]" },
    { "problem", OPTION_PROBLEM, "PROBLEM", "use the gradient of this problem at its initial point" },
    { "data", OPTION_DATA, "FILE", "data set for --problem; --rank and --nodes select the shard" },
    { "dtype", OPTION_DTYPE, "f32|f64", "element type [from the file, or f64]" },
    OPTION_GROUP("Measurement"),
    { "draws", OPTION_DRAWS, "N", "number of messages to average over for a randomised compressor [100]" },
    { "seconds", OPTION_SECONDS, "TIME", "duration of each speed measurement; 0 skips them [200ms]" },
    { "seed", OPTION_SEED, "S", "random seed [1]" },
    { "rank", OPTION_NODE, "I", "rank of the sender [0]" },
    { "nodes", OPTION_NODES, "N", "number of nodes [1]" },
    { "round", OPTION_ROUND, "K", "round of the first message [0]" },
    { "scale", OPTION_SCALE, "S", "per-round scale, for compressors that use one [max|x|; 1 for frames]" },
    OPTION_GROUP("Frames"),
    { "encode", OPTION_ENCODE, "FILE", "encode the vector, and write the frame to FILE" },
    { "decode", OPTION_DECODE, "FILE", "decode the frame in FILE" },
    { "output", OPTION_OUTPUT, "FILE", ".npy file for the result of --decode" },
    FORCE_OPTION,
    { NULL, 0, NULL, NULL },
};

/* The modes that an option means something to. */
static unsigned
modes_of(int opt)
{
    switch (opt) {
    case OPTION_VECTOR:
    case OPTION_GENERATE:
    case OPTION_DIM:
    case OPTION_PROBLEM:
    case OPTION_DATA:
    case OPTION_DTYPE:
        return MEASURE | ENCODE;
    case OPTION_DRAWS:
    case OPTION_SECONDS:
    case OPTION_COMPARE:
    case OPTION_JSON:
        return MEASURE;
    case OPTION_ENCODE:
        return ENCODE;
    case OPTION_DECODE:
    case OPTION_OUTPUT:
        return DECODE;
    default:
        return ALL;
    }
}

static double
checked_scale(const char *text)
{
    double scale = command_number(&compress_command, "scale", text, 0, 1e300);

    if (scale == 0)
        exit(command_usage_error(&compress_command, "--scale %s: expected a number above 0", text));
    return scale;
}

static long long
integer(const char *name, long long low, long long high)
{
    return command_integer(&compress_command, name, optarg, low, high);
}

static void
take_source(compress_source *source, int opt)
{
    if (opt == OPTION_VECTOR)
        source->path = optarg;
    else if (opt == OPTION_GENERATE)
        source->generate = compress_vector_kinds[command_choice(&compress_command, opt, optarg)];
    else if (opt == OPTION_DIM)
        source->dim = (size_t)integer("dim", 1, UINT32_MAX);
    else if (opt == OPTION_PROBLEM)
        source->problem = optarg;
    else if (opt == OPTION_DATA)
        source->data = optarg;
    else
        source->type = command_choice(&compress_command, opt, optarg) == 0 ? P2P_F32 : P2P_F64;
}

static void
take(codec_args *a, int opt)
{
    switch (opt) {
    case OPTION_COMPRESSOR:
        a->spec = optarg;
        break;
    case OPTION_OUTPUT:
        a->output = optarg;
        break;
    case OPTION_COMPARE:
        a->compare = true;
        break;
    case OPTION_SEED:
        a->source.seed = a->setting.env.seed = (uint64_t)integer("seed", 0, INT64_MAX);
        break;
    case OPTION_NODE:
        a->source.node = a->setting.env.node = (uint32_t)integer("rank", 0, UINT32_MAX - 1);
        break;
    case OPTION_NODES:
        a->source.nodes = a->setting.nodes = (size_t)integer("nodes", 1, UINT32_MAX - 1);
        break;
    case OPTION_ROUND:
        a->setting.env.round = (uint32_t)integer("round", 0, UINT32_MAX);
        break;
    case OPTION_SCALE:
        a->setting.env.scale = checked_scale(optarg);
        break;
    case OPTION_DRAWS:
        a->setting.draws = (size_t)integer("draws", 1, 1000000000);
        break;
    case OPTION_SECONDS:
        a->setting.seconds = command_quantity(&compress_command, "seconds", P2P_TIME, optarg, 0, 3600);
        break;
    case OPTION_ENCODE:
        a->encode = optarg;
        break;
    case OPTION_DECODE:
        a->decode = optarg;
        break;
    case OPTION_JSON:
        a->as_json = true;
        break;
    default:
        take_source(&a->source, opt);
    }
}

/* Nothing that was given may be without effect. */
static void
refuse_others(const codec_args *a)
{
    for (size_t i = 0; options[i].name != NULL; i++)
        if (command_is_given(options[i].code) && (modes_of(options[i].code) & a->mode) == 0) {
            if (a->mode == MEASURE)
                exit(command_usage_error(&compress_command, "--%s: requires --decode FILE", options[i].name));
            exit(command_usage_error(&compress_command, "--%s: cannot be combined with --%s", mode_name(a->mode),
                                     options[i].name));
        }
}

/* What must go together, or must not. */
static int
check_arguments(const codec_args *a, int operands)
{
    if (a->encode != NULL && a->decode != NULL)
        return command_usage_error(&compress_command, "--encode, --decode: expected only one of them");
    refuse_others(a);
    if (a->compare ? a->spec != NULL || operands < 1 : a->spec == NULL || operands > 0)
        return command_usage_error(&compress_command, "expected --compressor SPEC, or --compare and SPEC...");
    if (a->source.path != NULL && (command_is_given(OPTION_GENERATE) || command_is_given(OPTION_DIM)))
        return command_usage_error(&compress_command, "--vector: cannot be combined with --generate or --dim");
    if (a->source.problem != NULL &&
        (a->source.path != NULL || command_is_given(OPTION_GENERATE) || command_is_given(OPTION_DIM)))
        return command_usage_error(&compress_command,
                                   "--problem: cannot be combined with --vector, --generate or --dim");
    if (a->source.data != NULL && a->source.problem == NULL)
        return command_usage_error(&compress_command, "--data %s: requires --problem", a->source.data);
    if (a->mode == DECODE && a->output == NULL)
        return command_usage_error(&compress_command, "--decode: requires --output FILE");
    return EXIT_OK;
}

static int
run(int argc, char **argv)
{
    codec_args a = { .source = { .generate = "gauss", .nodes = 1, .dim = 100000, .seed = 1, .type = -1 },
                     .setting = { .draws = 100, .seconds = 0.2, .env = { .seed = 1 }, .nodes = 1 } };
    p2p_array vector;
    int opt, status;
    p2p_status st;

    while ((opt = command_next_option(&compress_command, argc, argv)) != -1)
        take(&a, opt);
    if (a.decode != NULL)
        a.mode = DECODE;
    else
        a.mode = a.encode != NULL ? ENCODE : MEASURE;
    if ((status = check_arguments(&a, argc - optind)) != EXIT_OK)
        return status;
    command_protect(&compress_command, a.mode == ENCODE ? a.encode : a.output);
    if (a.mode == DECODE)
        return decode(&a);
    st = compress_vector(&vector, &a.source);
    if (st != P2P_OK)
        return fail(st);
    if (a.mode == ENCODE)
        status = encode(&a, compress_view(&vector));
    else if (a.compare)
        status = measure(&a, compress_view(&vector), argv + optind, (size_t)(argc - optind));
    else
        status = measure(&a, compress_view(&vector), (char **)&a.spec, 1);
    p2p_array_clear(&vector);
    return status;
}

const command compress_command = {
    .name = "compress",
    .summary = "Benchmark compressors on a vector, or encode and decode frames",
    .usage = "[OPTION]... --compressor COMPRESSOR\n--compare [OPTION]... COMPRESSOR...",
    .options = options,
    .run = run,
    .examples = { { "Measure the error, the size and the speed of a compressor",
                    "p2popt compress --compressor qinf:bits=2 --dim 1000" },
                  { "Compare three compressors",
                    "p2popt compress --dim 1000 --compare topk:k=10% qinf:bits=2 sign" } },
    .operands = "COMPRESSOR",
};
