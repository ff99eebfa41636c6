/*
 * GraphML, and the GEXF of Gephi, through expat. Names are the data called label or name. The edge data called
 * mixing-weight are a mixing matrix. Entities cannot be declared, so nothing expands.
 */
#include "core/topology/files/graph_formats.h"

#include "core/base/fail.h"

#include <expat.h>
#include <string.h>

enum { DEPTH_MAX = 64, KEY_MAX = 128 };

/* Meanings of data: the index of its key's id in the reader's `keys`. */
typedef enum { DATA_LABEL, DATA_NAME, DATA_WEIGHT, DATA_KINDS, DATA_OTHER = DATA_KINDS } data_kind;

typedef struct {
    XML_Parser parser;
    p2pi_graph_reader *graph;
    bool gexf;                              /* nodes and edges are one level deeper, in <nodes> and <edges> */
    bool mixing;                            /* the key of the weights is called mixing-weight */
    bool is_directed, is_mutual_by_default; /* the default type of the edges */
    bool is_mutual;                         /* the current edge has both directions */
    int depth, graphs, graph_depth, node_depth, edge_depth, data_depth;
    char keys[DATA_KINDS][KEY_MAX]; /* "": no such key */
    char defaults[DATA_KINDS][P2PI_NAME_MAX + 1];
    data_kind key; /* of the latest <key> */
    data_kind data;
    bool is_default;                          /* the text belongs to a <default>, and not to a <data> */
    char text[DATA_KINDS][P2PI_NAME_MAX + 1]; /* data of the current node or edge */
    uint32_t node, target;
} graphml_reader;

#define STOP(r, ...) p2pi_graph_fail((r)->graph, __VA_ARGS__)

/* Each handler calls this first. It notes the line, and stops the parser after a failure. */
static bool
has_failed(graphml_reader *r)
{
#if XML_MAJOR_VERSION > 2 || XML_MINOR_VERSION >= 9 /* Expat 2.9 deprecates the older function */
    r->graph->line = (size_t)XML_GetCurrentLineNumber64(r->parser);
#else
    r->graph->line = XML_GetCurrentLineNumber(r->parser);
#endif
    if (r->graph->status != P2P_OK)
        XML_StopParser(r->parser, XML_FALSE);
    return r->graph->status != P2P_OK;
}

static const char *
attribute(const XML_Char **attributes, const char *name)
{
    for (; *attributes != NULL; attributes += 2)
        if (strcmp(attributes[0], name) == 0)
            return attributes[1];
    return NULL;
}

static bool
is_any(const char *text, const char *a, const char *b)
{
    return text != NULL && (strcmp(text, a) == 0 || strcmp(text, b) == 0);
}

/* <key id= for= attr.name=>: remember the ids of those that matter here. */
static void
start_key(graphml_reader *r, const XML_Char **attributes)
{
    const char *id = attribute(attributes, "id"), *name = attribute(attributes, "attr.name");
    const char *domain = attribute(attributes, "for");
    data_kind kind = DATA_OTHER;

    r->key = DATA_OTHER;
    if (domain == NULL)
        domain = "all";
    if (id == NULL || name == NULL)
        return;
    if (is_any(domain, "node", "all") && is_any(name, "label", "Label"))
        kind = DATA_LABEL;
    else if (is_any(domain, "node", "all") && is_any(name, "name", "Name"))
        kind = DATA_NAME;
    else if (is_any(domain, "edge", "all") && strcmp(name, "mixing-weight") == 0) {
        kind = DATA_WEIGHT;
        r->mixing = true;
    } else if (is_any(domain, "edge", "all") && is_any(name, "weight", "Weight") && !r->mixing)
        kind = DATA_WEIGHT;
    if (kind == DATA_OTHER)
        return;
    r->key = kind;
    r->defaults[kind][0] = '\0';
    if (strlen(id) >= KEY_MAX)
        STOP(r, "key \"%.40s...\": the id is longer than %d bytes", id, KEY_MAX - 1);
    else
        strcpy(r->keys[kind], id);
}

static void
start_default(graphml_reader *r)
{
    r->data = r->key;
    r->data_depth = r->depth;
    r->is_default = true;
}

static void
start_graph(graphml_reader *r, const XML_Char **attributes)
{
    const char *direction = attribute(attributes, r->gexf ? "defaultedgetype" : "edgedefault");

    if (++r->graphs > 1)
        STOP(r, "%s graph; expected one graph that is not nested", r->graph_depth ? "a nested" : "a second");
    r->graph_depth = r->depth;
    r->is_mutual_by_default = direction != NULL && strcmp(direction, "mutual") == 0;
    r->is_directed = direction != NULL && strcmp(direction, "directed") == 0;
}

/* An element without data has the default of their key. GEXF has the label and the weight as attributes. */
static void
reset_data(graphml_reader *r, data_kind kind, const char *value)
{
    memcpy(r->text, r->defaults, sizeof r->text);
    if (value != NULL && strlen(value) <= P2PI_NAME_MAX)
        strcpy(r->text[kind], value);
}

static void
start_node(graphml_reader *r, const XML_Char **attributes)
{
    const char *id = attribute(attributes, "id");

    if (id == NULL) {
        STOP(r, "node %zu has no id", r->graph->declared);
        return;
    }
    r->node = p2pi_graph_declare(r->graph, p2pi_span_of(id));
    r->node_depth = r->depth;
    reset_data(r, DATA_LABEL, attribute(attributes, "label"));
}

static void
start_edge(graphml_reader *r, const XML_Char **attributes)
{
    const char *source = attribute(attributes, "source"), *target = attribute(attributes, "target");

    if (source == NULL || target == NULL) {
        STOP(r, "edge %zu has no %s", r->graph->out->count, source == NULL ? "source" : "target");
        return;
    }
    r->node = p2pi_graph_node(r->graph, p2pi_span_of(source));
    r->target = p2pi_graph_node(r->graph, p2pi_span_of(target));
    r->edge_depth = r->depth;
    const char *type = attribute(attributes, r->gexf ? "type" : "directed");
    const bool is_arc = type != NULL ? is_any(type, "true", "1") || strcmp(type, "directed") == 0 : r->is_directed;

    r->graph->out->directed |= is_arc;
    r->is_mutual = !is_arc && (type != NULL || r->is_mutual_by_default);
    reset_data(r, DATA_WEIGHT, attribute(attributes, "weight"));
}

/* <data key=> directly in a node or an edge, if its key matters there. */
static void
start_data(graphml_reader *r, const XML_Char **attributes)
{
    const char *key = attribute(attributes, "key");
    bool in_node = r->node_depth != 0 && r->depth == r->node_depth + 1;
    bool in_edge = r->edge_depth != 0 && r->depth == r->edge_depth + 1;

    r->data = DATA_OTHER;
    r->is_default = false;
    for (int kind = 0; key != NULL && kind < DATA_KINDS; kind++)
        if (r->keys[kind][0] != '\0' && strcmp(r->keys[kind], key) == 0 && (kind == DATA_WEIGHT ? in_edge : in_node))
            r->data = (data_kind)kind;
    r->data_depth = r->depth;
    if (r->data != DATA_OTHER)
        r->text[r->data][0] = '\0';
}

static const char *
local_name(const char *name)
{
    const char *colon = strrchr(name, ':');

    return colon ? colon + 1 : name;
}

static void XMLCALL
on_start(void *user, const XML_Char *qualified, const XML_Char **attributes)
{
    graphml_reader *r = user;
    const char *name = local_name(qualified);

    if (has_failed(r))
        return;
    if (++r->depth > DEPTH_MAX)
        STOP(r, "elements nested deeper than %d", DEPTH_MAX);
    else if (r->depth == 1 && !is_any(name, "graphml", "gexf"))
        STOP(r, "<%.40s>: expected <graphml> or <gexf>", name);
    else if (r->depth == 1)
        r->gexf = strcmp(name, "gexf") == 0;
    else if (strcmp(name, "hyperedge") == 0)
        STOP(r, "a hyperedge: expected edges of two nodes");
    else if (strcmp(name, "key") == 0)
        start_key(r, attributes);
    else if (strcmp(name, "default") == 0 && !r->gexf && r->graphs == 0)
        start_default(r);
    else if (strcmp(name, "graph") == 0)
        start_graph(r, attributes);
    else if (strcmp(name, "node") == 0 && r->depth == r->graph_depth + 1 + r->gexf)
        start_node(r, attributes);
    else if (strcmp(name, "edge") == 0 && r->depth == r->graph_depth + 1 + r->gexf)
        start_edge(r, attributes);
    else if (strcmp(name, "data") == 0)
        start_data(r, attributes);
}

static void XMLCALL
on_text(void *user, const XML_Char *text, int len)
{
    graphml_reader *r = user;

    if (has_failed(r) || r->data == DATA_OTHER || r->depth != r->data_depth)
        return;
    char *so_far = r->is_default ? r->defaults[r->data] : r->text[r->data];

    if ((size_t)len > P2PI_NAME_MAX - strlen(so_far))
        STOP(r, "data of key \"%s\" is longer than %d bytes", r->keys[r->data], P2PI_NAME_MAX);
    else
        strncat(so_far, text, (size_t)len);
}

/* A file may declare the key mixing-weight without using it. */
static void
end_edge(graphml_reader *r)
{
    char weight[P2PI_WORD];

    p2pi_word_copy(weight, r->text[DATA_WEIGHT]);
    if (r->mixing && *weight != '\0')
        p2pi_graph_has_mixing(r->graph);
    p2pi_graph_edge(r->graph, r->node, r->target, p2pi_span_of(weight));
    if (r->is_mutual && r->graph->out->keeps_directions)
        p2pi_graph_edge(r->graph, r->target, r->node, p2pi_span_of(weight));
    r->edge_depth = 0;
}

static void XMLCALL
on_end(void *user, const XML_Char *qualified)
{
    graphml_reader *r = user;

    (void)qualified;
    if (has_failed(r))
        return;
    if (r->depth == r->data_depth) {
        r->data = DATA_OTHER;
        r->data_depth = 0;
    }
    if (r->depth == r->node_depth) {
        p2pi_graph_label(r->graph, r->node, p2pi_span_of(r->text[r->text[DATA_LABEL][0] ? DATA_LABEL : DATA_NAME]));
        r->node_depth = 0;
    }
    if (r->depth == r->edge_depth)
        end_edge(r);
    if (r->depth == r->graph_depth)
        r->graph_depth = 0;
    r->depth--;
}

static void XMLCALL
on_entity(void *user, const XML_Char *name, int is_parameter, const XML_Char *value, int value_len,
          const XML_Char *base, const XML_Char *system_id, const XML_Char *public_id, const XML_Char *notation)
{
    graphml_reader *r = user;

    (void)is_parameter, (void)value, (void)value_len, (void)base, (void)system_id, (void)public_id, (void)notation;
    if (!has_failed(r))
        STOP(r, "entity \"%.40s\" is declared; expected a file without entity declarations", name);
    XML_StopParser(r->parser, XML_FALSE);
}

void
p2pi_graphml_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    graphml_reader r = { .parser = XML_ParserCreate(NULL), .graph = graph, .key = DATA_OTHER, .data = DATA_OTHER };

    if (r.parser == NULL) {
        graph->status = p2pi_fail_memory(graph->out->source, sizeof r);
        return;
    }
    XML_SetUserData(r.parser, &r);
    XML_SetElementHandler(r.parser, on_start, on_end);
    XML_SetCharacterDataHandler(r.parser, on_text);
    XML_SetEntityDeclHandler(r.parser, on_entity);
    if (XML_Parse(r.parser, text.at, (int)text.len, XML_TRUE) != XML_STATUS_OK && !has_failed(&r))
        STOP(&r, "%s", XML_ErrorString(XML_GetErrorCode(r.parser)));
    if (r.graphs == 0)
        STOP(&r, "no graph in the file");
    XML_ParserFree(r.parser);
}
