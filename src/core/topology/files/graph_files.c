/* Reading a graph from a file of any format, and the topologies "file" and "sample". */
#include "core/topology/files/graph_files.h"
#include "core/topology/files/graph_formats.h"
#include "core/topology/generator.h"
#include "core/topology/site_names.h"

#include "core/base/delimited/text_lines.h"
#include "core/base/file.h"
#include "core/base/text.h"

#include <math.h>
#include <p2popt/internal/array.h>
#include <p2popt/internal/data_details.h>
#include <p2popt/internal/suggestion.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Absolute tolerances for a row sum of 1, and for w_ij = w_ji. */
static const double ROW_SUM_TOLERANCE = 1e-6, SYMMETRY_TOLERANCE = 1e-12;

static const size_t FILE_MAX = (size_t)1 << 30;

static double
entry(const p2p_array *a, size_t i, size_t j)
{
    size_t k = i * a->cols + j;

    return a->type == P2P_F32 ? (double)((const float *)a->data)[k] : ((const double *)a->data)[k];
}

/*
 * Tells an adjacency matrix from a mixing matrix: its diagonal is 0, and its rows do not all sum to 1 unless there
 * are only two nodes.
 */
static bool
is_adjacency(const p2p_array *a)
{
    bool stochastic = true;

    for (size_t i = 0; i < a->rows; i++) {
        double sum = 0;

        if (entry(a, i, i) != 0)
            return false;
        for (size_t j = 0; j < a->cols; j++)
            sum += entry(a, i, j);
        stochastic &= fabs(sum - 1) <= ROW_SUM_TOLERANCE;
    }
    return !stochastic || a->rows == 2;
}

static p2p_status
take_pattern(p2pi_edges *out, const p2p_array *a)
{
    if (out->wanted == P2PI_MIXING_WEIGHTS)
        p2pi_edges_note(out, "read as an adjacency matrix");
    for (size_t i = 0; i < a->rows; i++)
        for (size_t j = 0; j < a->cols; j++)
            if (i != j && entry(a, i, j) != 0)
                P2P_TRY(p2pi_edges_add(out, (uint32_t)i, (uint32_t)j));
    return P2P_OK;
}

/* W from a square array: nonzero entries off the diagonal are edges, the diagonal becomes weighted loops. */
static p2p_status
take_matrix(p2pi_edges *out, const p2p_array *a)
{
    if (a->axes != 2 || a->rows != a->cols)
        return p2p_fail(P2P_EINVAL, "%s: %zu x %zu entries; expected a square matrix", out->source, a->rows, a->cols);
    P2P_TRY(p2pi_edges_set_nodes(out, a->rows));
    if (out->wanted == P2PI_NO_WEIGHTS || (out->wanted == P2PI_MIXING_WEIGHTS && is_adjacency(a)))
        return take_pattern(out, a);
    for (size_t i = 0; i < a->rows; i++)
        for (size_t j = i; j < a->cols; j++) {
            double w = entry(a, i, j), back = entry(a, j, i);

            if (!(fabs(w - back) <= SYMMETRY_TOLERANCE))
                return p2p_fail(P2P_EINVAL,
                                "%s: row %zu, column %zu is %.15g, but row %zu, column %zu is %.15g; W must be "
                                "symmetric",
                                out->source, i, j, w, j, i, back);
            if (w != 0 || i == j)
                P2P_TRY(p2pi_edges_add_given(out, (uint32_t)i, (uint32_t)j, &w, 0));
        }
    return P2P_OK;
}

static p2p_status
read_matrix(p2pi_edges *out, const char *path)
{
    p2p_array array;
    p2p_status st;

    p2pi_text_append(out->source, sizeof out->source, "%s", path);
    P2P_TRY(p2p_array_read(&array, path));
    st = take_matrix(out, &array);
    p2p_array_clear(&array);
    return st;
}

static bool
is_xml(p2pi_span text)
{
    size_t i = 0;

    while (i < text.len && (unsigned char)text.at[i] <= ' ')
        i++;
    return i < text.len && text.at[i] == '<';
}

static const struct {
    bool (*matches)(p2pi_span text);
    void (*parse)(p2pi_graph_reader *graph, p2pi_span text);
} formats[] = {
    { is_xml, p2pi_graphml_parse },      { p2pi_is_matrix_market, p2pi_matrix_market_parse },
    { p2pi_is_pajek, p2pi_pajek_parse }, { p2pi_is_dot, p2pi_dot_parse },
    { p2pi_is_gml, p2pi_gml_parse },     { NULL, p2pi_graph_list_parse },
};

static p2p_status
accept_line(void *user, char *line)
{
    (void)user, (void)line;
    return P2P_OK;
}

p2p_status
p2pi_graph_parse(p2pi_edges *out, const char *path, const uint8_t *bytes, size_t len)
{
    const size_t bom_len = len >= 3 && memcmp(bytes, "\xEF\xBB\xBF", 3) == 0 ? 3 : 0;
    const p2pi_span text = { (const char *)bytes + bom_len, len - bom_len };
    p2pi_graph_reader graph = { .out = out, .line = 1, .weighted = out->wanted == P2PI_ANY_WEIGHTS };
    size_t f = 0;

    p2pi_text_append(out->source, sizeof out->source, "%s", path);
    if (memchr(text.at, '\0', text.len) != NULL)
        return p2p_fail(P2P_EPARSE,
                        "%s: binary, compressed or UTF-16 data; expected UTF-8 text with " P2PI_GRAPH_FORMATS, path);
    if (text.len > 0 && (text.at[0] == '{' || text.at[0] == '['))
        return p2p_fail(P2P_EPARSE, "%s: JSON; expected " P2PI_GRAPH_FORMATS, path);
    if (!is_xml(text)) /* XML states its own encoding */
        P2P_TRY(p2pi_text_file_lines(&(p2pi_text_file){ path, text }, accept_line, NULL));
    while (formats[f].matches != NULL && !formats[f].matches(text))
        f++;
    formats[f].parse(&graph, text);
    return p2pi_graph_finish(&graph);
}

p2p_status
p2pi_graph_read(p2pi_edges *out, const char *path, bool largest)
{
    uint8_t *bytes;
    size_t len;
    p2p_status st;

    P2P_TRY(p2pi_file_read(path, FILE_MAX, &bytes, &len));
    if (len >= 6 && memcmp(bytes, "\x93NUMPY", 6) == 0)
        st = read_matrix(out, path);
    else
        st = p2pi_graph_parse(out, path, bytes, len);
    free(bytes);
    if (st != P2P_OK || !largest)
        return st;
    return p2pi_edges_keep_largest(out);
}

/* The file name extensions of sample topologies. */
static const char *const endings[] = { "", ".edges", ".graphml", NULL };

static bool
is_folder(const char *path)
{
    struct stat about;

    return stat(path, &about) == 0 && S_ISDIR(about.st_mode);
}

/* Path of the installed topology of this name; false if there is none. */
static bool
find_sample(const char *name, char *path, size_t cap)
{
    char relative[P2P_TEXT_MAX + 32];

    for (size_t i = 0; endings[i] != NULL; i++) {
        snprintf(relative, sizeof relative, "topologies/%s%s", name, endings[i]);
        if (p2p_data_locate(path, cap, relative) == P2P_OK && access(path, R_OK) == 0 && !is_folder(path))
            return true;
    }
    return false;
}

/* Reports an unknown sample name, and lists the installed ones. */
static p2p_status
unknown_sample(const char *name)
{
    char folder[4096], all[640] = "";

    if (p2p_data_locate(folder, sizeof folder, "topologies") == P2P_OK)
        p2pi_file_list(folder, endings + 1, all, sizeof all);
    if (all[0] == '\0')
        return p2p_fail(P2P_EINVAL,
                        "topology \"sample\": no topologies are installed in %s (P2POPT_DATADIR overrides)", folder);
    return p2p_fail(P2P_EINVAL, "topology \"sample\": \"%.80s\" is not installed; expected one of: %s%s", name, all,
                    p2p_suggest(&(p2p_suggestion){ 0 }, name, strlen(name), all));
}

typedef struct {
    p2p_text path;
    int64_t largest, directed;
} file_param;

static p2p_status
build_from(const char *path, const file_param *p, size_t nodes, p2pi_edges *out)
{
    out->keeps_directions = p->directed != 0;
    P2P_TRY(p2pi_graph_read(out, path, p->largest != 0));
    if (nodes != 0 && out->nodes != nodes)
        return p2p_fail(P2P_EINVAL, "%s: %zu nodes, but %zu were requested", path, out->nodes, nodes);
    if (p->directed && out->weights != NULL)
        return p2p_fail(P2P_EINVAL,
                        "%s: weights of directed edges follow from the out-degrees; expected lines \"u v\"", path);
    out->arcs = p->directed != 0;
    out->directed = out->directed && !p->directed;
    return p2pi_edges_match_sites(out);
}

/*
 * Reads the given path or, if it does not exist, the installed sample of that name. A path that contains commas is
 * enclosed in parentheses.
 */
static p2p_status
build_file(const p2pi_graph_request *r, p2pi_edges *out)
{
    const file_param *p = r->param;
    const p2pi_span given = p2pi_span_unwrap(p2pi_span_of(p->path.s));
    char path[4096];
    p2p_text bare;
    const char *name = bare.s;

    snprintf(bare.s, sizeof bare.s, "%.*s", (int)given.len, given.at);
    if (name[0] == '\0')
        return p2p_fail(P2P_EINVAL, "topology \"file\": the path is missing; expected file:PATH");
    if (access(name, F_OK) != 0 && strchr(name, '/') == NULL && find_sample(name, path, sizeof path)) {
        name = path;
        out->sites = NULL;
    }
    return build_from(name, p, r->nodes, out);
}

static p2p_status
build_sample(const p2pi_graph_request *r, p2pi_edges *out)
{
    const file_param *p = r->param; /* directed is 0: no option of sample sets it */
    char path[4096];

    out->sites = NULL; /* the names of a sample are those of another network */
    if (p->path.s[0] != '\0' && strchr(p->path.s, '/') == NULL && find_sample(p->path.s, path, sizeof path))
        return build_from(path, p, r->nodes, out);
    return unknown_sample(p->path.s);
}

static const char component_help[] = "all: reject a disconnected graph; largest: keep its largest component";

static const p2p_option file_options[] = {
    { "path", P2P_OPT_TEXT, "", NULL, NULL, "a graph file, or the name of an installed one",
      offsetof(file_param, path) },
    { "component", P2P_OPT_CHOICE, "all", "all|largest", NULL, component_help, offsetof(file_param, largest) },
    { "directed", P2P_OPT_BOOL, "no", NULL, NULL, "each edge u v is directed from u to v",
      offsetof(file_param, directed) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};

static const p2p_option sample_options[] = {
    { "name", P2P_OPT_TEXT, "", NULL, NULL, "an installed topology", offsetof(file_param, path) },
    { "component", P2P_OPT_CHOICE, "all", "all|largest", NULL, component_help, offsetof(file_param, largest) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};

const p2pi_generator p2pi_topology_file = {
    .entry = { .name = "file",
               .help = "read from a file: file:PATH",
               .source = "p2popt-topologies(7), section FILES",
               .options = file_options,
               .param_size = sizeof(file_param) },
    .traits = P2PI_BARE | P2PI_OWN_SIZE,
    .spec_traits = P2P_SPEC_FILE,
    .build = build_file,
};

const p2pi_generator p2pi_topology_sample = {
    .entry = { .name = "sample",
               .help = "an installed topology: sample:NAME",
               .source = "p2popt-topologies(7), section SAMPLES",
               .options = sample_options,
               .param_size = sizeof(file_param) },
    .traits = P2PI_BARE | P2PI_OWN_SIZE,
    .build = build_sample,
};
