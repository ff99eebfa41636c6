/* p2popt topology: makes, converts, checks, describes and draws topologies. */
#include "commands.h"
#include "common/digits.h"
#include "common/json_output.h"
#include "common/option_names.h"
#include "common/terminal.h"
#include "common/topology_word.h"
#include "graph/topology_attackers.h"
#include "graph/topology_draw.h"

#include <inttypes.h>
#include <jansson.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    OPTION_SEED = 256,
    OPTION_NODES,
    OPTION_OUTPUT,
    OPTION_MIXING,
    OPTION_LARGEST,
    OPTION_FORMAT,
    OPTION_ENGINE,
    OPTION_JSON,
    OPTION_BYZANTINE
};
enum { ATTACKERS_MAX = 64 };

/* Which options a verb takes. */
enum {
    TAKES_NODES = 1, /* and --seed */
    TAKES_MIXING = 2,
    TAKES_LARGEST = 4,
    TAKES_FORMAT = 8,
    TAKES_OUTPUT = 16,
    TAKES_ENGINE = 32,
    TAKES_JSON = 64,
    TAKES_BYZANTINE = 128
};

/* In the order of the words of --format. */
typedef enum { AS_EDGES, AS_PLAIN, AS_DOT, AS_GRAPHML, AS_NPY, FORMATS } file_format;

typedef struct {
    size_t nodes, attackers;
    uint64_t seed;
    const char *mixing, *output, *engine;
    file_format format; /* FORMATS: not given */
    bool largest, as_json;
} arguments;

/* What a verb does with one operand. */
typedef int verb_action(const arguments *a, const char *operand);

typedef struct {
    const char *name;
    unsigned takes;
    bool many; /* any number of operands, else one */
    verb_action *action;
} verb;

static int
fail(p2p_status status)
{
    return command_failure(&topology_command, status);
}

/* ---- make, convert */

static const char *const endings[FORMATS][2] = {
    [AS_EDGES] = { ".edges", ".txt" },
    [AS_DOT] = { ".dot", ".gv" },
    [AS_GRAPHML] = { ".graphml", ".xml" },
    [AS_NPY] = { ".npy" },
};

static bool
ends_with(const char *text, const char *ending)
{
    size_t n = strlen(text), m = ending ? strlen(ending) : 0;

    return m > 0 && n >= m && strcmp(text + n - m, ending) == 0;
}

/* The format asked for, else that of the output's ending, else an edge list. */
static file_format
format_of(const arguments *a)
{
    if (a->format != FORMATS)
        return a->format;
    for (file_format f = AS_EDGES; a->output != NULL && f < FORMATS; f++)
        if (ends_with(a->output, endings[f][0]) || ends_with(a->output, endings[f][1]))
            return f;
    return AS_EDGES;
}

/* Row i of W, of round 0 where rounds differ. */
static p2p_status
fill_row(const p2p_topology *t, size_t i, double *row)
{
    p2p_neighbourhood here = p2p_topology_at(t, i);
    double *weights = calloc(here.degree + 1, sizeof *weights);
    unsigned char *sends = calloc(here.degree + 1, 1);
    p2p_status st = P2P_OK;

    if (weights == NULL || sends == NULL)
        st = p2p_fail(P2P_ENOMEM, "no memory for a row of %zu weights", here.degree);
    else {
        p2p_topology_round(t, i, 0, &row[i], weights, sends);
        for (size_t k = 0; k < here.degree; k++)
            row[here.peers[k]] = weights[k];
    }
    free(weights);
    free(sends);
    return st;
}

/* W as a dense matrix. */
static p2p_status
write_matrix(const p2p_topology *t, const char *path)
{
    size_t n = p2p_topology_size(t);
    p2p_array w = { .rows = n, .cols = n, .axes = 2, .type = P2P_F64 };
    double *entries;
    p2p_status st;

    if ((w.data = entries = calloc(n * n, sizeof *entries)) == NULL)
        return p2p_fail(P2P_ENOMEM, "%s: no memory for %zu x %zu entries", path, n, n);
    st = P2P_OK;
    for (size_t i = 0; i < n && st == P2P_OK; i++)
        st = fill_row(t, i, entries + i * n);
    if (st == P2P_OK)
        st = p2p_array_write(&w, path);
    p2p_array_clear(&w);
    return st;
}

static int
write_topology(const p2p_topology *t, const arguments *a)
{
    static const p2p_topology_format library[] = { [AS_EDGES] = P2P_TOPOLOGY_EDGES,
                                                   [AS_PLAIN] = P2P_TOPOLOGY_PLAIN,
                                                   [AS_DOT] = P2P_TOPOLOGY_DOT,
                                                   [AS_GRAPHML] = P2P_TOPOLOGY_GRAPHML };
    file_format format = format_of(a);
    p2p_status st;

    if (format == AS_NPY && a->output == NULL)
        return command_usage_error(&topology_command, "--format npy: requires --output FILE");
    if (a->output == NULL) {
        p2p_topology_print(t, library[format], stdout);
        return command_flush(&topology_command);
    }
    st = format == AS_NPY ? write_matrix(t, a->output) : p2p_topology_write(t, library[format], a->output);
    if (st != P2P_OK)
        return fail(st);
    return EXIT_OK;
}

static int
make(const arguments *a, const char *spec)
{
    p2p_topology *t;
    p2p_status st = p2p_topology_new(&t, spec, a->mixing, a->nodes, a->seed);
    int status;

    if (st != P2P_OK)
        return fail(st);
    status = write_topology(t, a);
    p2p_topology_destroy(&t);
    return status;
}

static int
convert(const arguments *a, const char *path)
{
    p2p_topology *t;
    p2p_status st = p2p_topology_read(&t, path, a->mixing, a->largest);
    int status;

    if (st != P2P_OK)
        return fail(st);
    if (p2p_topology_notice(t)[0] != '\0')
        fprintf(stderr, "p2popt topology: %s: %s\n", path, with_options(p2p_topology_notice(t)).s);
    status = write_topology(t, a);
    p2p_topology_destroy(&t);
    return status;
}

/* ---- check */

static int
check(const arguments *a, const char *path)
{
    p2p_topology *t;
    const char *notice;
    p2p_status status;
    bool tolerates = true;

    if (p2p_topology_read(&t, path, a->mixing, a->largest) != P2P_OK) {
        fprintf(stderr, "p2popt topology: %s\n", with_options(p2p_last_error()).s);
        return EXIT_RUN;
    }
    notice = p2p_topology_notice(t);
    printf("%s: correct: nodes %zu, edges %zu, mixing %s%s%s\n", path, p2p_topology_size(t), p2p_topology_edges(t),
           p2p_topology_mixing(t), notice[0] ? "; " : "", with_options(notice).s);
    status = a->attackers > 0 ? attackers_check(t, a->attackers, &tolerates) : P2P_OK;
    if (status != P2P_OK) {
        command_failure(&topology_command, status);
        tolerates = false;
    }
    p2p_topology_destroy(&t);
    return command_flush(&topology_command) != EXIT_OK || !tolerates ? EXIT_RUN : EXIT_OK;
}

/* ---- describe */

enum { COLUMN = 11 };

/* Largest modulus of the eigenvalues other than the 1 of the constant vector; of a schedule its long-run factor. */
static double
modulus(const p2p_topology *t, const p2p_topology_metrics *f)
{
    return p2p_topology_traits(t) ? f->lambda_2 : fmax(fabs(f->lambda_2), fabs(f->lambda_n));
}

/* What kind of rounds a topology has; "" for one graph and one W. */
static const char *
rounds_of(const p2p_topology *t)
{
    unsigned traits = p2p_topology_traits(t);

    if (traits & P2P_TOPOLOGY_PUSH)
        return "directed";
    if (traits & P2P_TOPOLOGY_PAIRS)
        return traits & P2P_TOPOLOGY_DIRECTED ? "changing, one peer each way" : "changing, one peer";
    return traits & P2P_TOPOLOGY_VARIES ? "changing" : "";
}

static void
print_spectrum(const p2p_topology *t, const p2p_topology_metrics *f)
{
    if (p2p_topology_traits(t)) {
        printf("rounds     %s\n", rounds_of(t));
        terminal_field(stdout, COLUMN, "factor", "%.*g of the consensus distance remains after a round%s",
                       NEAR_ONE(f->lambda_2),
                       f->lambda_2 == 0 ? ": a finite sequence of rounds averages exactly" : "");
        printf("gap        %.3g\n", f->gap);
        printf("beta       at most %.3g\n", f->beta);
        return;
    }
    printf("lambda_2   %.*g\n", NEAR_ONE(f->lambda_2));
    printf("lambda_n   %.*g\n", NEAR_ONE(f->lambda_n));
    printf("gap        %.3g\n", f->gap);
    printf("beta       %.3g\n", f->beta);
    printf("modulus    %.*g\n", NEAR_ONE(modulus(t, f)));
}

static void
print_metrics(const p2p_topology *t, const p2p_topology_metrics *f)
{
    printf("topology   %s\n", p2p_topology_spec(t));
    printf("mixing     %s\n", p2p_topology_mixing(t));
    printf("nodes      %zu\n", f->nodes);
    printf("edges      %zu\n", f->edges);
    printf("degree     %zu to %zu, mean %.3g\n", f->degree_min, f->degree_max, f->degree_mean);
    printf("diameter   %s%zu\n", f->diameter_exact ? "" : "at most ", f->diameter);
    print_spectrum(t, f);
    printf("hash       %016" PRIx64 "\n", p2p_topology_hash(t));
    if (p2p_topology_notice(t)[0] != '\0')
        terminal_field(stdout, COLUMN, "notice", "%s", p2p_topology_notice(t));
}

static void
print_json(const p2p_topology *t, const p2p_topology_metrics *f)
{
    char hash[24];
    json_t *object;

    snprintf(hash, sizeof hash, "%016" PRIx64, p2p_topology_hash(t));
    object = json_pack("{s:s, s:s, s:I, s:I, s:I, s:I, s:f, s:I, s:b, s:f, s:f, s:f, s:f, s:f, s:s, s:s, s:s}",
                       "topology", p2p_topology_spec(t), "mixing", p2p_topology_mixing(t), "nodes",
                       (json_int_t)f->nodes, "edges", (json_int_t)f->edges, "degree_min", (json_int_t)f->degree_min,
                       "degree_max", (json_int_t)f->degree_max, "degree_mean", f->degree_mean, "diameter",
                       (json_int_t)f->diameter, "diameter_exact", f->diameter_exact, "lambda_2", f->lambda_2,
                       "lambda_n", f->lambda_n, "gap", f->gap, "beta", f->beta, "modulus", modulus(t, f), "hash",
                       hash, "notice", with_options(p2p_topology_notice(t)).s, "rounds", rounds_of(t));
    json_print(object, JSON_COMPACT);
}

static int
describe(const arguments *a, const char *spec)
{
    p2p_topology_metrics metrics;
    p2p_topology *t;
    p2p_status st = p2p_topology_new(&t, spec, a->mixing, a->nodes, a->seed);

    if (st == P2P_OK)
        st = p2p_topology_measure(t, &metrics);
    if (st == P2P_OK)
        (a->as_json ? print_json : print_metrics)(t, &metrics);
    p2p_topology_destroy(&t);
    if (st != P2P_OK)
        return fail(st);
    return command_flush(&topology_command);
}

/* ---- draw */

/* Springs look best, but cost the square of the nodes. */
static const char *
default_engine(const p2p_topology *t)
{
    return p2p_topology_size(t) <= 200 ? "neato" : "sfdp";
}

static int
draw(const arguments *a, const char *spec)
{
    p2p_topology *t;
    p2p_status st;

    if (a->output == NULL)
        return command_usage_error(&topology_command, "draw: expected --output FILE.svg, .png or .pdf");
    st = p2p_topology_new(&t, spec, a->mixing, a->nodes, a->seed);
    if (st == P2P_OK)
        st = topology_draw(t, a->engine ? a->engine : default_engine(t), a->output);
    p2p_topology_destroy(&t);
    if (st != P2P_OK)
        return fail(st);
    return EXIT_OK;
}

/* ---- the command */

static const verb verbs[] = {
    { "make", TAKES_NODES | TAKES_MIXING | TAKES_FORMAT | TAKES_OUTPUT, false, make },
    { "convert", TAKES_MIXING | TAKES_LARGEST | TAKES_FORMAT | TAKES_OUTPUT, false, convert },
    { "check", TAKES_MIXING | TAKES_LARGEST | TAKES_BYZANTINE, true, check },
    { "describe", TAKES_NODES | TAKES_MIXING | TAKES_JSON, false, describe },
    { "draw", TAKES_NODES | TAKES_MIXING | TAKES_OUTPUT | TAKES_ENGINE, false, draw },
};

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "nodes", OPTION_NODES, "N", "make, describe, draw: number of nodes [from the spec]" },
    { "output", OPTION_OUTPUT, "FILE", "make, convert: output file [standard output]; draw: FILE.svg, .png or .pdf" },
    FORCE_OPTION,
    { "json", OPTION_JSON, NULL, "describe: print one JSON object" },
    OPTION_GROUP("Graph"),
    { "seed", OPTION_SEED, "S", "make, describe, draw: seed of random graphs [1]" },
    { "mixing", OPTION_MIXING, "MIXING", "mixing weights, by name or as file:PATH [auto]" },
    { "largest-component", OPTION_LARGEST, NULL, "convert, check: keep the largest component only" },
    { "max-byzantine", OPTION_BYZANTINE, "F", "check: test whether the graph tolerates any F Byzantine nodes" },
    OPTION_GROUP("Files"),
    { "format", OPTION_FORMAT, "edges|plain|dot|graphml|npy",
      "make, convert: output format [from the extension of FILE]" },
    { "engine", OPTION_ENGINE, "dot|neato|fdp|sfdp|circo|twopi",
      "draw: Graphviz layout engine [neato; sfdp above 200 nodes]" },
    { NULL, 0, NULL, NULL },
};

static const verb *
find_verb(const char *name)
{
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
        if (strcmp(verbs[i].name, name) == 0)
            return &verbs[i];
    exit(command_unknown_word(&topology_command, "", name, "make, convert, check, describe or draw"));
}

/* The TAKES_ bit of an option. */
static unsigned
takes_of(int opt)
{
    switch (opt) {
    case OPTION_NODES:
    case OPTION_SEED:
        return TAKES_NODES;
    case OPTION_MIXING:
        return TAKES_MIXING;
    case OPTION_LARGEST:
        return TAKES_LARGEST;
    case OPTION_FORMAT:
        return TAKES_FORMAT;
    case OPTION_OUTPUT:
        return TAKES_OUTPUT;
    case OPTION_ENGINE:
        return TAKES_ENGINE;
    case OPTION_BYZANTINE:
        return TAKES_BYZANTINE;
    default:
        return TAKES_JSON;
    }
}

static void
take(arguments *a, int opt)
{
    switch (opt) {
    case OPTION_NODES:
        a->nodes = (size_t)command_integer(&topology_command, "nodes", optarg, 1, P2P_TOPOLOGY_NODES_MAX);
        break;
    case OPTION_SEED:
        a->seed = (uint64_t)command_integer(&topology_command, "seed", optarg, 0, INT64_MAX);
        break;
    case OPTION_MIXING:
        a->mixing = optarg;
        break;
    case OPTION_LARGEST:
        a->largest = true;
        break;
    case OPTION_BYZANTINE:
        a->attackers = (size_t)command_integer(&topology_command, "max-byzantine", optarg, 1, ATTACKERS_MAX);
        break;
    case OPTION_FORMAT:
        a->format = (file_format)command_choice(&topology_command, opt, optarg);
        break;
    case OPTION_OUTPUT:
        a->output = optarg;
        break;
    case OPTION_ENGINE:
        command_choice(&topology_command, opt, optarg);
        a->engine = optarg;
        break;
    case OPTION_JSON:
        a->as_json = true;
        break;
    }
}

/* Nothing that was given may be without effect. */
static void
refuse_others(const verb *v)
{
    for (size_t i = 0; options[i].name != NULL; i++)
        if (options[i].code != OPTION_FORCE && command_is_given(options[i].code) &&
            (takes_of(options[i].code) & v->takes) == 0)
            exit(command_usage_error(&topology_command, "%s: does not accept --%s", v->name, options[i].name));
}

static int
run(int argc, char **argv)
{
    arguments a = { .seed = 1, .format = FORMATS };
    int opt, status = EXIT_OK, result;
    const verb *v;

    while ((opt = command_next_option(&topology_command, argc, argv)) != -1)
        take(&a, opt);
    if (optind == argc)
        return command_usage_error(&topology_command, "expected make, convert, check, describe or draw");
    v = find_verb(argv[optind++]);
    refuse_others(v);
    if (v->many && optind == argc)
        return command_usage_error(&topology_command, "%s: expected at least one FILE, found 0 operands", v->name);
    if (!v->many && optind + 1 != argc)
        return command_usage_error(&topology_command, "%s: expected one %s, found %d operands", v->name,
                                   v->takes & TAKES_NODES ? "SPEC" : "FILE", argc - optind);
    command_protect(&topology_command, a.output);
    for (; optind < argc; optind++)
        if ((result = v->action(&a, v->takes & TAKES_NODES ? topology_word(argv[optind]) : argv[optind])) != EXIT_OK)
            status = result;
    return status;
}

const command topology_command = {
    .name = "topology",
    .summary = "Make, convert, check, describe or draw a topology",
    .usage = "make|describe|draw [OPTION]... TOPOLOGY\nconvert|check [OPTION]... FILE",
    .options = options,
    .run = run,
    .examples = { { "Print the degree, the diameter and the spectral gap of a graph",
                    "p2popt topology describe --nodes 16 ring" },
                  { "Write a random graph to a file",
                    "p2popt topology make --nodes 50 small-world:k=6 --output office.edges" } },
    .operands = "make|convert|check|describe|draw TOPOLOGY|FILE",
};
