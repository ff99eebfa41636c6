/* Adjacency lists and matrices, as networkx, igraph and Gephi write them. */
#include "core/topology/files/graph_formats.h"
#include "core/topology/files/graph_lines.h"

#include <math.h>
#include <string.h>

/*
 * A file from networkx, recognised by the timestamp in its second line, has one line per node. A different count
 * suggests that names were split at spaces.
 */
static void
check_networkx(p2pi_graph_reader *graph, p2pi_span text)
{
    static const char mark[] = "# GMT ";
    p2pi_graph_line line = { .rest = text };
    size_t rows = 0;

    if (!p2pi_graph_next_line(&line) || line.rest.len < strlen(mark) || memcmp(line.rest.at, mark, strlen(mark)) != 0)
        return;
    while (p2pi_graph_next_row(&line))
        rows++;
    if (rows != graph->count)
        p2pi_graph_fail(graph,
                        "%zu nodes in %zu lines of networkx: expected one line for each node; put names that contain "
                        "spaces or # in double quotes",
                        graph->count, rows);
}

/* Carries the separator over from earlier lines, so that "New York" in a comma-separated file remains one name. */
static void
keep_separator(p2pi_graph_line *line, char *separator)
{
    if (line->separator != ' ')
        *separator = line->separator;
    else if (isnan(p2pi_graph_number(p2pi_graph_field_at(*line, 0))))
        line->separator = *separator;
}

/* Each line has a node and its neighbours. The node may be followed by ':', "--" or "->". */
void
p2pi_adjacency_list_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    p2pi_graph_line line = { .rest = text };
    char separator = ' ';

    while (graph->status == P2P_OK && p2pi_graph_next_row(&line)) {
        p2pi_span id;
        uint32_t node;

        keep_separator(&line, &separator);
        id = p2pi_graph_field(&line);
        graph->line = line.number;
        id.len -= (size_t)p2pi_graph_has_colon(id);
        node = p2pi_graph_node(graph, id);
        while (line.fields.len > 0)
            if ((id = p2pi_graph_field(&line)).len > 0 && !p2pi_span_is(id, "--") && !p2pi_span_is(id, "->"))
                p2pi_graph_edge(graph, node, p2pi_graph_node(graph, id), p2pi_span_of(""));
    }
    check_networkx(graph, text);
}

/* networkx: a line "node degree", then a line "neighbour {attributes}" for each edge. */
void
p2pi_multiline_list_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    p2pi_graph_line line = { .rest = text };
    uint32_t node = 0;

    while (graph->status == P2P_OK && p2pi_graph_next_row(&line)) {
        const p2pi_span id = p2pi_graph_field(&line);

        graph->line = line.number;
        if (line.attributes.len > 0 && graph->count > 0)
            p2pi_graph_edge(graph, node, p2pi_graph_node(graph, id), p2pi_graph_weight_attribute(&line));
        else if (p2pi_graph_number(line.fields) >= 0)
            node = p2pi_graph_node(graph, id);
        else
            p2pi_graph_fail(graph, "\"%.*s\" has no degree; expected " P2PI_GRAPH_FORMATS, P2PI_SHOWN(id));
    }
}

/* igraph: a line "# node", then a line "neighbour [weight]" for each edge. */
void
p2pi_lgl_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    p2pi_graph_line line = { .rest = text };
    uint32_t node = 0;

    while (graph->status == P2P_OK && p2pi_graph_next_line(&line)) {
        const p2pi_span id = p2pi_graph_field(&line);

        graph->line = line.number;
        if (id.len > 0 && graph->count == 0)
            p2pi_graph_fail(graph, "\"%.*s\": expected \"# NODE\" before the neighbours", P2PI_SHOWN(id));
        else if (id.len > 0)
            p2pi_graph_edge(graph, node, p2pi_graph_node(graph, id), line.fields);
        else if (line.comment.len > 0)
            node = p2pi_graph_node(graph, line.comment);
    }
}

static void
take_entries(p2pi_graph_reader *graph, uint32_t row, p2pi_graph_line *line, size_t count)
{
    if (p2pi_graph_width(*line) != count || row >= count)
        p2pi_graph_fail(graph, "row %u has %zu entries; expected a matrix of %zu x %zu", row + 1,
                        p2pi_graph_width(*line), count, count);
    for (uint32_t column = 0; column < count && graph->status == P2P_OK; column++) {
        const p2pi_span entry = p2pi_graph_field(line);

        if (isnan(p2pi_graph_number(entry)))
            p2pi_graph_fail(graph, "entry \"%.*s\": expected a number", P2PI_SHOWN(entry));
        else if (p2pi_graph_number(entry) != 0)
            p2pi_graph_edge(graph, row, column, entry);
    }
}

/* Returns true if the first row and the first column have the ids of the nodes. An empty first field is skipped. */
static bool
has_ids(p2pi_graph_line *first)
{
    p2pi_graph_line second = *first;

    if (p2pi_graph_field_at(*first, 0).len == 0)
        p2pi_graph_field(first);
    return p2pi_graph_next_row(&second) && p2pi_graph_width(second) > p2pi_graph_width(*first);
}

void
p2pi_adjacency_matrix_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    p2pi_graph_line line = { .rest = text };
    const bool labelled = p2pi_graph_next_row(&line) && has_ids(&line);
    const size_t count = p2pi_graph_width(line);

    graph->line = line.number;
    graph->status = p2pi_edges_set_nodes(graph->out, count);
    while (labelled && line.fields.len > 0)
        p2pi_graph_declare(graph, p2pi_graph_field(&line));
    if (!labelled)
        line = (p2pi_graph_line){ .rest = text };
    for (uint32_t row = 0; graph->status == P2P_OK && p2pi_graph_next_row(&line); row++) {
        graph->line = line.number;
        take_entries(graph, labelled ? p2pi_graph_node(graph, p2pi_graph_field(&line)) : row, &line, count);
    }
}
