/*
 * Edge lists: each line is "u v" or "u v w", unless a header names the columns. The comment "# node 3 Oslo" names a
 * node. The first line may be the number of nodes. A first comment with "u v w_uv" states that the weights are a
 * mixing matrix.
 */
#include "config.h"

#include "core/topology/files/graph_formats.h"
#include "core/topology/files/graph_lines.h"

#include "core/base/file.h"
#include "core/base/token.h"

#include <string.h>

typedef struct {
    size_t source, target, weight; /* columns; SIZE_MAX: there is none */
    bool numbered;                 /* every node must be a number */
} edge_columns;

static bool
is_integer(p2pi_span text)
{
    size_t value;

    return p2pi_token_size(text, 0, SIZE_MAX, &value);
}

static size_t
column_of(p2pi_graph_line line, const char *name)
{
    for (size_t i = 0; line.fields.len > 0; i++)
        if (p2pi_graph_word_is(p2pi_graph_field(&line), name))
            return i;
    return SIZE_MAX;
}

/*
 * Returns true if the first column is a pandas row index, under a header such as ",u,v" or ",0,1". A square table is
 * assumed to be a labelled adjacency matrix instead, unless it has just two named columns.
 */
static bool
has_row_numbers(p2pi_graph_line line)
{
    const size_t width = p2pi_graph_width(line);
    const bool named = !is_integer(p2pi_graph_field_at(line, 1));
    size_t rows = 0;

    if (width < 3 || p2pi_graph_field_at(line, 0).len > 0)
        return false;
    for (; p2pi_graph_next_row(&line); rows++)
        if (!is_integer(p2pi_graph_field_at(line, 0)))
            return false;
    return named ? width == 3 || rows + 1 != width : width == 3 && rows != 2;
}

/*
 * Recognises a header by its names for the two ends, or by a column of row numbers. A single further column after the
 * ends is taken as the weight, whatever its name.
 */
static bool
read_header(p2pi_graph_line line, edge_columns *out)
{
    static const char *const names[][2] = { { "source", "target" }, { "from", "to" }, { "src", "dst" } };

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        edge_columns found = { .source = column_of(line, names[i][0]),
                               .target = column_of(line, names[i][1]),
                               .weight = column_of(line, "weight"),
                               .numbered = false };

        if (found.source == SIZE_MAX || found.target == SIZE_MAX)
            continue;
        if (found.weight == SIZE_MAX && found.source + found.target == 1 && p2pi_graph_width(line) == 3)
            found.weight = 2;
        *out = found;
        return true;
    }
    if (!has_row_numbers(line))
        return false;
    *out = (edge_columns){ .source = 1,
                           .target = 2,
                           .weight = p2pi_graph_width(line) == 4 ? 3 : column_of(line, "weight"),
                           .numbered = false };
    return true;
}

static bool
has_end(p2pi_graph_line line, p2pi_span node)
{
    for (int i = 0; i < 2; i++) {
        const p2pi_span end = p2pi_graph_field(&line);

        if (p2pi_graph_names_match(end, node))
            return true;
    }
    return false;
}

/*
 * Recognises a header with unknown column names: it contains no number, and its first two fields are not the end of
 * any later edge, so it cannot be an edge of a connected graph.
 */
static bool
is_other_header(p2pi_graph_line line)
{
    const p2pi_span u = p2pi_graph_field_at(line, 0), v = p2pi_graph_field_at(line, 1);
    size_t rows = 0;

    while (line.fields.len > 0)
        if (!isnan(p2pi_graph_number(p2pi_graph_field(&line))) || line.attributes.len > 0)
            return false;
    for (; p2pi_graph_next_row(&line); rows++)
        if (has_end(line, u) || has_end(line, v))
            return false;
    return rows > 0;
}

static bool
states_mixing(p2pi_span text)
{
    static const char mark[] = "u v w_uv";
    p2pi_graph_line line = { .rest = text };

    return p2pi_graph_next_line(&line) && memmem(line.comment.at, line.comment.len, mark, strlen(mark)) != NULL;
}

/*
 * Returns the number of nodes if the next row has only this number, and then moves to that row. Otherwise returns 0.
 */
static size_t
take_count(p2pi_graph_line *line)
{
    p2pi_graph_line first = *line;
    size_t count;

    if (!p2pi_graph_next_row(&first) || p2pi_graph_width(first) != 1 ||
        !p2pi_token_size(p2pi_graph_field_at(first, 0), 2, SIZE_MAX, &count))
        return 0;
    *line = first;
    return count;
}

/* An adjacency list may also begin with a single number, but its other rows differ in length. */
bool
p2pi_is_counted_edge_list(p2pi_span text)
{
    p2pi_graph_line line = { .rest = text };

    if (take_count(&line) == 0 || !p2pi_graph_next_row(&line))
        return false;
    for (const size_t width = p2pi_graph_width(line); p2pi_graph_next_row(&line);)
        if (p2pi_graph_width(line) != width)
            return false;
    return true;
}

bool
p2pi_is_edge_list(p2pi_span text)
{
    p2pi_graph_line line = { .rest = text };
    edge_columns unused;

    return states_mixing(text) || !p2pi_graph_next_row(&line) || text.at[0] == '%' || read_header(line, &unused);
}

/*
 * Determines the columns, and returns the header's line number, or 0. If a file without a header starts with numeric
 * nodes, all must be numeric, because a name among them is probably a typing error.
 */
static size_t
find_layout(p2pi_graph_reader *graph, p2pi_graph_line line, edge_columns *out)
{
    *out = (edge_columns){ .source = 0, .target = 1, .weight = 2, .numbered = false };
    if (!p2pi_graph_next_row(&line))
        return 0;
    if (read_header(line, out) || is_other_header(line)) {
        p2pi_edges_note(graph->out, "first line treated as a header");
        return line.number;
    }
    out->numbered = is_integer(p2pi_graph_field_at(line, 0)) &&
                    !isnan(p2pi_graph_number(p2pi_graph_field_at(line, 1))) && line.attributes.len == 0 &&
                    !p2pi_file_stem(graph->out->source, ".ncol");
    return 0;
}

static uint32_t
take_node(p2pi_graph_reader *graph, const edge_columns *columns, p2pi_span id)
{
    if (columns->numbered && !is_integer(id))
        p2pi_graph_fail(graph, "node \"%.*s\": expected a number from 0; a .ncol file may mix numbers and names",
                        P2PI_SHOWN(id));
    while (columns->numbered && id.len > 1 && id.at[0] == '0')
        id = (p2pi_span){ id.at + 1, id.len - 1 };
    return p2pi_graph_node(graph, id);
}

static void
take_edge(p2pi_graph_reader *graph, const edge_columns *columns, p2pi_graph_line line)
{
    uint32_t u, v;

    if (p2pi_graph_width(line) < 2)
        p2pi_graph_fail(graph, "\"%.*s\" is not a pair of nodes; expected " P2PI_GRAPH_FORMATS,
                        P2PI_SHOWN(line.fields));
    if (line.attributes.len > 0 && p2pi_graph_width(line) > 2)
        p2pi_graph_fail(graph,
                        "\"%.*s\": expected two nodes; use commas or tabs to separate names that contain spaces",
                        P2PI_SHOWN(line.fields));
    u = take_node(graph, columns, p2pi_graph_field_at(line, columns->source));
    v = take_node(graph, columns, p2pi_graph_field_at(line, columns->target));
    p2pi_graph_edge(graph, u, v,
                    line.attributes.len > 0 ? p2pi_graph_weight_attribute(&line)
                                            : p2pi_graph_field_at(line, columns->weight));
}

static void
take_comment(p2pi_graph_reader *graph, p2pi_span comment)
{
    p2pi_graph_line words = { .fields = comment, .separator = ' ' };
    const p2pi_span first = p2pi_graph_field(&words), id = p2pi_graph_field(&words);

    if (p2pi_span_is(first, "node") && is_integer(id) && words.fields.len > 0)
        p2pi_graph_label(graph, p2pi_graph_node(graph, id), words.fields);
}

void
p2pi_edge_list_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    p2pi_graph_line line = { .rest = text };
    p2pi_graph_line start = line;
    edge_columns columns;
    const size_t count = take_count(&start), header = find_layout(graph, start, &columns);

    if (states_mixing(text))
        p2pi_graph_has_mixing(graph);
    while (graph->status == P2P_OK && p2pi_graph_next_line(&line))
        take_comment(graph, line.comment);
    line = start;
    while (graph->status == P2P_OK && p2pi_graph_next_row(&line))
        if ((graph->line = line.number) != header)
            take_edge(graph, &columns, line);
    if (count > 0 && count != graph->count) {
        graph->line = start.number;
        p2pi_graph_fail(graph, "%zu is neither a pair of nodes nor the node count: the edges have %zu nodes", count,
                        graph->count);
    }
}
