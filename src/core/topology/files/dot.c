/*
 * The DOT language of Graphviz: https://graphviz.org/doc/info/lang.html. Its own parser, libcgraph, has global state
 * and the Eclipse licence, which would keep GPL programs from using this library.
 */
#include "core/topology/files/graph_formats.h"
#include "core/topology/files/graph_tokens.h"

#include "core/base/grow.h"

enum { DEPTH_MAX = 64 };

/* An occurrence of a node. In "a -- {b c} -- d", the operands are 0, 1, 1 and 2. */
typedef struct {
    uint32_t node, operand;
} occurrence;

typedef struct {
    p2pi_graph_reader *graph;
    p2pi_tokens in;
    occurrence *seen;
    size_t count, capacity;
} dot_parser;

typedef struct {
    p2pi_span label, weight;
} attributes;

static void take_block(dot_parser *p, attributes defaults, int depth);

/* Consumes "[strict] graph|digraph [NAME]", and returns true if the opening brace follows. */
static bool
take_head(p2pi_tokens *in, bool *directed)
{
    p2pi_tokens_keyword(in, "strict");
    *directed = p2pi_tokens_keyword(in, "digraph");
    if (!*directed && !p2pi_tokens_keyword(in, "graph"))
        return false;
    if (in->kind != '{')
        p2pi_tokens_next(in);
    return in->kind == '{';
}

bool
p2pi_is_dot(p2pi_span text)
{
    p2pi_tokens in = p2pi_tokens_of(text, true);
    bool directed;

    return take_head(&in, &directed);
}

static attributes
take_attributes(dot_parser *p, attributes found)
{
    while (p2pi_tokens_accept(&p->in, '['))
        while (p->graph->status == P2P_OK && !p2pi_tokens_accept(&p->in, ']')) {
            const p2pi_span key = p2pi_tokens_value(&p->in, p->graph, "an attribute or ]");
            const p2pi_span value =
                p2pi_tokens_accept(&p->in, '=') ? p2pi_tokens_value(&p->in, p->graph, "a value") : p2pi_span_of("");

            if (p2pi_span_is(key, "label") || (p2pi_span_is(key, "name") && found.label.len == 0))
                found.label = value;
            else if (p2pi_span_is(key, "weight") || p2pi_span_is(key, "w"))
                found.weight = value;
            if (!p2pi_tokens_accept(&p->in, ','))
                p2pi_tokens_accept(&p->in, ';');
        }
    return found;
}

/* Names a node, replacing DOT's line-break escapes by spaces and &amp; by &. The label \N means the node's id, and is ignored. */
static void
take_label(dot_parser *p, uint32_t node, p2pi_span text)
{
    char name[P2PI_NAME_MAX + 1];
    size_t len = 0;

    if (text.len == 0 || p2pi_span_is(text, "\\N"))
        return;
    for (size_t i = 0; i < text.len && len < sizeof name; i++) {
        const bool escaped = text.at[i] == '\\' && i + 1 < text.len;

        i += (size_t)escaped;
        name[len++] = escaped && strchr("nlr", text.at[i]) != NULL ? ' ' : text.at[i];
        if (text.len - i >= strlen("&amp;") && memcmp(text.at + i, "&amp;", strlen("&amp;")) == 0)
            i += strlen("amp;");
    }
    p2pi_graph_label(p->graph, node, (p2pi_span){ name, len });
}

static void
take_node(dot_parser *p)
{
    p2pi_graph_reader *graph = p->graph;
    const uint32_t node = p2pi_graph_node(graph, p2pi_tokens_value(&p->in, graph, "a node or }"));

    if (p->in.kind == P2PI_TOKEN_WORD && p2pi_span_is(p->in.text, "+"))
        p2pi_tokens_refuse(&p->in, graph, "the id of a node in one string");
    while (p2pi_tokens_accept(&p->in, ':'))
        p2pi_tokens_value(&p->in, graph, "a port");
    if (graph->status == P2P_OK)
        graph->status = p2pi_grow("nodes", &p->seen, &p->capacity, p->count + 1, sizeof *p->seen);
    if (graph->status == P2P_OK)
        p->seen[p->count++].node = node;
}

static void
take_operand(dot_parser *p, uint32_t operand, attributes defaults, int depth)
{
    const size_t first = p->count;
    const bool subgraph = p2pi_tokens_keyword(&p->in, "subgraph");

    if (subgraph && p->in.kind != '{')
        p2pi_tokens_next(&p->in);
    if (subgraph || p->in.kind == '{')
        take_block(p, defaults, depth + 1);
    else
        do
            take_node(p);
        while (p2pi_tokens_accept(&p->in, ','));
    for (size_t i = first; i < p->count; i++)
        p->seen[i].operand = operand;
}

/* Join each node to all nodes of the next operand. */
static void
join(dot_parser *p, size_t first, p2pi_span weight)
{
    for (size_t i = first, next = first; i < p->count && p->graph->status == P2P_OK; i++) {
        while (next < p->count && p->seen[next].operand <= p->seen[i].operand)
            next++;
        for (size_t j = next; j < p->count && p->seen[j].operand == p->seen[i].operand + 1; j++)
            p2pi_graph_edge(p->graph, p->seen[i].node, p->seen[j].node, weight);
    }
}

static void
take_chain(dot_parser *p, attributes defaults, int depth)
{
    const size_t first = p->count;
    uint32_t operands = 0;
    attributes own;

    do
        take_operand(p, operands++, defaults, depth);
    while (p->graph->status == P2P_OK && p2pi_tokens_accept(&p->in, P2PI_TOKEN_EDGE));
    own = take_attributes(p, defaults);
    if (operands > 1)
        join(p, first, own.weight);
    else if (p->count == first + 1)
        take_label(p, p->seen[first].node, own.label);
}

/* Skip a statement such as rankdir=LR. */
static bool
skips_assignment(dot_parser *p)
{
    p2pi_tokens ahead = p->in;

    p2pi_tokens_next(&ahead);
    if (!p2pi_tokens_accept(&ahead, '='))
        return false;
    p->in = ahead;
    p2pi_tokens_value(&p->in, p->graph, "a value");
    return true;
}

static void
take_block(dot_parser *p, attributes defaults, int depth)
{
    if (depth > DEPTH_MAX)
        p2pi_graph_fail(p->graph, "subgraphs nested deeper than %d", DEPTH_MAX);
    if (!p2pi_tokens_accept(&p->in, '{'))
        p2pi_tokens_refuse(&p->in, p->graph, "{");
    while (p->graph->status == P2P_OK && !p2pi_tokens_accept(&p->in, '}'))
        if (p2pi_tokens_keyword(&p->in, "edge"))
            defaults.weight = take_attributes(p, defaults).weight;
        else if (p2pi_tokens_keyword(&p->in, "node") || p2pi_tokens_keyword(&p->in, "graph"))
            take_attributes(p, defaults);
        else if (!p2pi_tokens_accept(&p->in, ';') && !skips_assignment(p))
            take_chain(p, defaults, depth);
}

void
p2pi_dot_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    dot_parser p = { .graph = graph, .in = p2pi_tokens_of(text, true) };

    take_head(&p.in, &graph->out->directed);
    take_block(&p, (attributes){ p2pi_span_of(""), p2pi_span_of("") }, 0);
    p2pi_tokens_accept(&p.in, ';');
    if (p.in.kind != P2PI_TOKEN_END)
        p2pi_tokens_refuse(&p.in, graph, "only one graph");
    free(p.seen);
}
