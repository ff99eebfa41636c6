/* GML: nested lists of keys and values. Source: Himsolt, "GML: A portable graph file format", 1997. */
#include "core/topology/files/graph_formats.h"
#include "core/topology/files/graph_tokens.h"

#include "core/base/token.h"
#include "core/base/utf8.h"

#include <string.h>

enum { ID, LABEL, NAME, SOURCE, TARGET, WEIGHT, VALUE, KEYS };
static const char *const keys[KEYS] = { "id", "label", "name", "source", "target", "weight", "value" };

/* Keys such as Creator and Version may come before the graph. */
static bool
enter_graph(p2pi_tokens *in)
{
    while (in->kind == P2PI_TOKEN_WORD && in->text.at[0] > '9' && !p2pi_graph_word_is(in->text, "graph")) {
        p2pi_tokens_next(in);
        p2pi_tokens_next(in);
    }
    return p2pi_tokens_keyword(in, "graph") && p2pi_tokens_accept(in, '[');
}

bool
p2pi_is_gml(p2pi_span text)
{
    p2pi_tokens in = p2pi_tokens_of(text, false);

    return enter_graph(&in);
}

/* A list is skipped, and counts as an empty value. */
static p2pi_span
take_value(p2pi_graph_reader *graph, p2pi_tokens *in)
{
    if (!p2pi_tokens_accept(in, '['))
        return p2pi_tokens_value(in, graph, "a value");
    for (long depth = 1; depth > 0 && in->kind != P2PI_TOKEN_END; p2pi_tokens_next(in))
        depth += (in->kind == '[') - (in->kind == ']');
    return p2pi_span_of("");
}

static void
take_list(p2pi_graph_reader *graph, p2pi_tokens *in, p2pi_span values[KEYS])
{
    if (!p2pi_tokens_accept(in, '['))
        p2pi_tokens_refuse(in, graph, "[");
    while (graph->status == P2P_OK && !p2pi_tokens_accept(in, ']')) {
        const p2pi_span key = p2pi_tokens_value(in, graph, "a key or ]"), value = take_value(graph, in);

        for (size_t k = 0; k < KEYS; k++)
            if (p2pi_graph_word_is(key, keys[k]))
                values[k] = value;
    }
}

/* Returns the code point of an entity such as "&#246" or "&amp", or 0 if it is unknown. */
static size_t
entity_code(p2pi_span entity)
{
    size_t code;

    if (entity.len > 2 && entity.at[1] == '#')
        return p2pi_token_size((p2pi_span){ entity.at + 2, entity.len - 2 }, 1, 0x10FFFF, &code) ? code : 0;
    if (p2pi_span_is(entity, "&amp"))
        return '&';
    return p2pi_span_is(entity, "&quot") ? '"' : 0;
}

/* Names a node, decoding character entities (&...;) to UTF-8. */
static void
take_label(p2pi_graph_reader *graph, uint32_t node, p2pi_span text)
{
    char name[P2PI_NAME_MAX + 4];
    size_t len = 0;

    for (size_t i = 0; i < text.len && len <= P2PI_NAME_MAX; i++) {
        const char *end = text.at[i] == '&' ? memchr(text.at + i, ';', text.len - i) : NULL;
        const size_t code = end != NULL ? entity_code((p2pi_span){ text.at + i, (size_t)(end - text.at) - i }) : 0;

        if (code != 0) {
            len += p2pi_utf8_write(name + len, (uint32_t)code);
            i = (size_t)(end - text.at);
        } else
            name[len++] = text.at[i];
    }
    p2pi_graph_label(graph, node, (p2pi_span){ name, len });
}

static void
take_node(p2pi_graph_reader *graph, p2pi_tokens *in)
{
    p2pi_span values[KEYS] = { { NULL, 0 } };

    take_list(graph, in, values);
    take_label(graph, p2pi_graph_declare(graph, values[ID]), values[values[LABEL].len > 0 ? LABEL : NAME]);
}

static void
take_edge(p2pi_graph_reader *graph, p2pi_tokens *in)
{
    p2pi_span values[KEYS] = { { NULL, 0 } };
    uint32_t source;

    take_list(graph, in, values);
    if (values[SOURCE].len == 0 || values[TARGET].len == 0)
        p2pi_graph_fail(graph, "the edge has no %s", keys[values[SOURCE].len == 0 ? SOURCE : TARGET]);
    source = p2pi_graph_node(graph, values[SOURCE]);
    p2pi_graph_edge(graph, source, p2pi_graph_node(graph, values[TARGET]),
                    values[values[WEIGHT].len > 0 ? WEIGHT : VALUE]);
}

void
p2pi_gml_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    p2pi_tokens in = p2pi_tokens_of(text, false);

    enter_graph(&in);
    while (graph->status == P2P_OK && !p2pi_tokens_accept(&in, ']')) {
        const p2pi_span key = p2pi_tokens_value(&in, graph, "a key or ]");

        if (p2pi_graph_word_is(key, "node"))
            take_node(graph, &in);
        else if (p2pi_graph_word_is(key, "edge"))
            take_edge(graph, &in);
        else if (p2pi_graph_number(take_value(graph, &in)) == 1 && p2pi_graph_word_is(key, "directed"))
            graph->out->directed = true;
    }
    if (p2pi_graph_word_is(in.text, "graph"))
        p2pi_tokens_refuse(&in, graph, "only one graph");
}
