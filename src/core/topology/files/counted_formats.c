/*
 * MatrixMarket and Pajek. Both formats state the number of nodes, and count them from 1.
 *
 * Sources: Boisvert, Pozo, Remington, NISTIR 5935, 1996; Batagelj, Mrvar, "Pajek reference manual".
 */
#include "core/topology/files/graph_formats.h"
#include "core/topology/files/graph_lines.h"

#include "core/base/token.h"

static bool
next_row(p2pi_graph_reader *graph, p2pi_graph_line *line)
{
    const bool found = graph->status == P2P_OK && p2pi_graph_next_row(line);

    graph->line = line->number;
    line->separator = ' ';
    return found;
}

static size_t
take_integer(p2pi_graph_reader *graph, p2pi_graph_line *line, const char *what, size_t least, size_t most)
{
    const p2pi_span field = p2pi_graph_field(line);
    size_t value;

    if (p2pi_token_size(field, least, most, &value))
        return value;
    p2pi_graph_fail(graph, "%s \"%.*s\": expected a number from %zu to %zu", what, P2PI_SHOWN(field), least, most);
    return least;
}

static uint32_t
take_node(p2pi_graph_reader *graph, p2pi_graph_line *line)
{
    return (uint32_t)take_integer(graph, line, "node", 1, graph->out->nodes) - 1;
}

/* ---- MatrixMarket */

static bool
banner_has(p2pi_span text, size_t index, const char *word)
{
    p2pi_graph_line line = { .rest = text };

    p2pi_graph_next_line(&line);
    line.fields = line.comment;
    return p2pi_graph_word_is(p2pi_graph_field_at(line, index), word);
}

bool
p2pi_is_matrix_market(p2pi_span text)
{
    return banner_has(text, 0, "%matrixmarket") || banner_has(text, 0, "matrixmarket");
}

static void
take_entry(p2pi_graph_reader *graph, uint32_t row, uint32_t column, p2pi_span value)
{
    if (p2pi_graph_number(value) != 0)
        p2pi_graph_edge(graph, row, column, value);
}

static void
take_coordinates(p2pi_graph_reader *graph, p2pi_graph_line *line)
{
    const size_t stated = take_integer(graph, line, "number of entries", 0, P2P_TOPOLOGY_EDGES_MAX);
    size_t count = 0;

    for (; next_row(graph, line); count++) {
        const uint32_t row = take_node(graph, line), column = take_node(graph, line);

        take_entry(graph, row, column, p2pi_graph_field(line));
    }
    if (count != stated)
        p2pi_graph_fail(graph, "%zu entries; expected %zu, as the size line states", count, stated);
}

/* Entries are stored by columns. A symmetric matrix has only its lower triangle. */
static void
take_array(p2pi_graph_reader *graph, p2pi_graph_line *line, bool symmetric)
{
    for (uint32_t column = 0; column < graph->out->nodes && graph->status == P2P_OK; column++)
        for (uint32_t row = symmetric ? column : 0; row < graph->out->nodes && graph->status == P2P_OK; row++) {
            if (!next_row(graph, line) || isnan(p2pi_graph_number(line->fields)))
                p2pi_graph_fail(graph, "expected the entry of row %u, column %u", row + 1, column + 1);
            take_entry(graph, row, column, line->fields);
        }
}

void
p2pi_matrix_market_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    p2pi_graph_line line = { .rest = text };
    size_t columns;

    next_row(graph, &line);
    graph->out->nodes = take_integer(graph, &line, "number of rows", 1, P2P_TOPOLOGY_NODES_MAX);
    columns = take_integer(graph, &line, "number of columns", 1, P2P_TOPOLOGY_NODES_MAX);
    if (columns != graph->out->nodes)
        p2pi_graph_fail(graph, "%zu x %zu entries; expected a square matrix", graph->out->nodes, columns);
    graph->out->directed = banner_has(text, 4, "general");
    if (banner_has(text, 2, "array"))
        take_array(graph, &line, !graph->out->directed);
    else
        take_coordinates(graph, &line);
}

/* ---- Pajek */

typedef enum { VERTICES, PAIRS, LISTS } section;

bool
p2pi_is_pajek(p2pi_span text)
{
    p2pi_graph_line line = { .rest = text };

    return p2pi_graph_next_row(&line) && line.fields.at[0] == '*';
}

static section
take_heading(p2pi_graph_reader *graph, p2pi_graph_line *line)
{
    const p2pi_span name = p2pi_graph_field(line);

    graph->out->directed |= p2pi_graph_word_is(name, "*arcs") || p2pi_graph_word_is(name, "*arcslist");
    if (p2pi_graph_word_is(name, "*edges") || p2pi_graph_word_is(name, "*arcs"))
        return PAIRS;
    if (p2pi_graph_word_is(name, "*edgeslist") || p2pi_graph_word_is(name, "*arcslist"))
        return LISTS;
    if (p2pi_graph_word_is(name, "*vertices") && graph->out->nodes == 0)
        graph->out->nodes = take_integer(graph, line, "number of vertices", 1, P2P_TOPOLOGY_NODES_MAX);
    else if (!p2pi_graph_word_is(name, "*network"))
        p2pi_graph_fail(graph, "\"%.*s\": expected one *Vertices, then *Edges, *Arcs, *Edgeslist or *Arcslist",
                        P2PI_SHOWN(name));
    return VERTICES;
}

static void
take_pajek_line(p2pi_graph_reader *graph, p2pi_graph_line *line, section kind)
{
    const uint32_t node = take_node(graph, line);
    const p2pi_span name = p2pi_graph_field_at(*line, 0), weight = p2pi_graph_field_at(*line, 1);

    if (kind == VERTICES && name.len > 0 && graph->status == P2P_OK)
        graph->status = p2pi_edges_name(graph->out, node, name.at, name.len);
    if (kind == PAIRS)
        p2pi_graph_edge(graph, node, take_node(graph, line), weight);
    while (kind == LISTS && line->fields.len > 0)
        p2pi_graph_edge(graph, node, take_node(graph, line), p2pi_span_of(""));
}

void
p2pi_pajek_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    p2pi_graph_line line = { .rest = text };
    section kind = VERTICES;

    while (next_row(graph, &line))
        if (line.fields.at[0] == '*')
            kind = take_heading(graph, &line);
        else
            take_pajek_line(graph, &line, kind);
}
