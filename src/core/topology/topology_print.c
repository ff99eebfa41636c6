/* Writing topologies: edge lists, DOT, GraphML. */
#include "core/topology/schedule.h"

#include "core/base/text.h"

#include <p2popt/internal/save.h>
#include <p2popt/internal/topology_details.h>

/* Returns true for a fixed directed graph. */
static bool
is_directed(const p2p_topology *self)
{
    return self->schedule != NULL && (self->schedule->traits & P2P_TOPOLOGY_PUSH) != 0;
}

/* Weights are omitted for a directed or time-varying graph, which takes them from its schedule. */
static void
print_edge(const p2p_topology *self, p2p_topology_format format, size_t u, size_t v, double weight, FILE *stream)
{
    const bool weighted = self->schedule == NULL && format != P2P_TOPOLOGY_PLAIN;
    char text[32] = "";

    if (weighted)
        p2pi_text_real(text, sizeof text, weight);
    if (format == P2P_TOPOLOGY_DOT) {
        fprintf(stream, "    %zu %s %zu", u, is_directed(self) ? "->" : "--", v);
        fprintf(stream, weighted ? " [w=%s];\n" : ";\n", text);
    } else if (format == P2P_TOPOLOGY_GRAPHML) {
        fprintf(stream, "    <edge source=\"%zu\" target=\"%zu\">", u, v);
        fprintf(stream, weighted ? "<data key=\"w\">%s</data></edge>\n" : "</edge>\n", text);
    } else
        fprintf(stream, weighted ? "%zu %zu %s\n" : "%zu %zu\n", u, v, text);
}

/* Print every edge u < v, or every directed edge. */
static void
each_edge(const p2p_topology *self, p2p_topology_format format, FILE *stream)
{
    for (size_t u = 0; u < self->nodes; u++)
        for (size_t k = self->start[u]; k < self->start[u + 1]; k++) {
            uint32_t v = self->peers[k];

            if (is_directed(self) ? self->schedule->table[p2pi_topology_find(self, v, (uint32_t)u)] > 0 : v > u)
                print_edge(self, format, u, v, self->weights[k], stream);
        }
}

/*
 * Prints w_uu as a loop if it cannot be recovered exactly as 1 minus the rest of its row. A single node always gets a
 * loop, because it has no edge to appear in.
 */
static void
each_odd_row(const p2p_topology *self, p2p_topology_format format, FILE *stream)
{
    for (size_t u = 0; u < self->nodes; u++)
        if (self->nodes == 1 || self->self[u] != 1.0 - p2pi_topology_row_sum(self, u))
            print_edge(self, format, u, u, self->self[u], stream);
}

static void
print_list(const p2p_topology *self, bool weighted, FILE *stream)
{
    fprintf(stream, "# %s: %zu nodes, %zu edges", self->spec, self->nodes, self->edges);
    fprintf(stream, weighted ? "; u v w_uv, mixing %s\n" : "; u v\n", self->mixing);
    for (size_t i = 0; i < self->nodes; i++)
        if (p2p_topology_node_name(self, i) != NULL)
            fprintf(stream, "# node %zu %s\n", i, p2p_topology_node_name(self, i));
    if (weighted)
        each_odd_row(self, P2P_TOPOLOGY_EDGES, stream);
    else if (self->nodes == 1 && self->names == NULL)
        fputs("# node 0 0\n", stream);
    each_edge(self, weighted ? P2P_TOPOLOGY_EDGES : P2P_TOPOLOGY_PLAIN, stream);
}

/* A text between double quotes of DOT. Graphviz would copy an entity such as &nbsp; into its SVG. */
static void
print_quoted(const char *text, FILE *stream)
{
    fputc('"', stream);
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\')
            fputc('\\', stream);
        fputc(*text, stream);
        if (*text == '&')
            fputs("amp;", stream);
    }
    fputc('"', stream);
}

static void
print_dot(const p2p_topology *self, FILE *stream)
{
    fputs(is_directed(self) ? "digraph " : "graph ", stream);
    print_quoted(self->spec, stream);
    fputs(" {\n    node [shape=circle];\n    overlap=false;\n", stream);
    for (size_t i = 0; i < self->nodes; i++) {
        fprintf(stream, "    %zu", i);
        if (p2p_topology_node_name(self, i) != NULL) {
            fputs(" [shape=box, style=rounded, label=", stream);
            print_quoted(p2p_topology_node_name(self, i), stream);
            fputc(']', stream);
        }
        fputs(";\n", stream);
    }
    each_edge(self, P2P_TOPOLOGY_DOT, stream);
    fputs("}\n", stream);
}

/* A text as XML's character data. */
static void
print_escaped(const char *text, FILE *stream)
{
    for (; *text != '\0'; text++) {
        if (*text == '<')
            fputs("&lt;", stream);
        else if (*text == '>')
            fputs("&gt;", stream);
        else if (*text == '&')
            fputs("&amp;", stream);
        else
            fputc(*text, stream);
    }
}

static void
print_graphml(const p2p_topology *self, FILE *stream)
{
    fputs("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
          "<graphml xmlns=\"http://graphml.graphdrawing.org/xmlns\">\n"
          "  <key id=\"label\" for=\"node\" attr.name=\"label\" attr.type=\"string\"/>\n"
          "  <key id=\"w\" for=\"edge\" attr.name=\"mixing-weight\" attr.type=\"double\"/>\n"
          "  <graph edgedefault=\"",
          stream);
    fputs(is_directed(self) ? "directed\">\n" : "undirected\">\n", stream);
    for (size_t i = 0; i < self->nodes; i++) {
        fprintf(stream, "    <node id=\"%zu\">", i);
        if (p2p_topology_node_name(self, i) != NULL) {
            fputs("<data key=\"label\">", stream);
            print_escaped(p2p_topology_node_name(self, i), stream);
            fputs("</data>", stream);
        }
        fputs("</node>\n", stream);
    }
    if (self->schedule == NULL)
        each_odd_row(self, P2P_TOPOLOGY_GRAPHML, stream);
    each_edge(self, P2P_TOPOLOGY_GRAPHML, stream);
    fputs("  </graph>\n</graphml>\n", stream);
}

void
p2p_topology_print(const p2p_topology *self, p2p_topology_format format, FILE *stream)
{
    switch (format) {
    case P2P_TOPOLOGY_EDGES:
    case P2P_TOPOLOGY_PLAIN:
        print_list(self, format == P2P_TOPOLOGY_EDGES && self->schedule == NULL, stream);
        break;
    case P2P_TOPOLOGY_DOT:
        print_dot(self, stream);
        break;
    case P2P_TOPOLOGY_GRAPHML:
        print_graphml(self, stream);
        break;
    }
}

p2p_status
p2p_topology_write(const p2p_topology *self, p2p_topology_format format, const char *path)
{
    p2p_save save = { 0 };
    FILE *stream;
    const p2p_status st = p2p_save_open(&save, path, P2P_FILE_PLAIN, &stream);

    if (st == P2P_OK)
        p2p_topology_print(self, format, stream);
    return p2p_save_finish(&save, st);
}
