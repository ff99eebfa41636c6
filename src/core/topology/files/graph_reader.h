/*
 * State shared by all graph file parsers: the position in the file, the nodes indexed by id, and the edges. Errors
 * are sticky: once `status` records a failure, these functions do nothing.
 */
#ifndef P2PI_GRAPH_READER_H
#define P2PI_GRAPH_READER_H

#include "core/base/word_index.h"
#include "core/topology/edges.h"

/** Maximum length of the name of a node, in bytes. */
enum { P2PI_NAME_MAX = 255 };

#define P2PI_GRAPH_FORMATS                                                                                           \
    "an edge list, an adjacency list or matrix, GraphML, GEXF, GML, DOT, Pajek, MatrixMarket or .npy"

/** Arguments for "%.*s" that show the start of a span. */
#define P2PI_SHOWN(span) (int)((span).len < 40 ? (span).len : 40), (span).len > 0 ? (span).at : ""

typedef struct {
    p2pi_edges *out;
    p2p_status status;
    size_t line;
    bool weighted; /* the weights of the file become the mixing matrix */
    bool ignored;  /* the file has weights that are not used */
    bool is_typed; /* people type this format, so ids are compared as words (words.h), and not as bytes */
    struct p2pi_file_node *nodes;
    size_t count, capacity, declared;
    p2pi_word_index ids;
} p2pi_graph_reader;

/** Fail with P2P_EPARSE. The message begins with path:line. */
void p2pi_graph_fail(p2pi_graph_reader *self, const char *format, ...) P2P_PRINTF(2, 3);
/** The file states that its weights are a mixing matrix. Call this before the first edge. */
void p2pi_graph_has_mixing(p2pi_graph_reader *self);

/** Index of the node with this id. An unknown id makes a node. */
uint32_t p2pi_graph_node(p2pi_graph_reader *self, p2pi_span id);
/** As p2pi_graph_node, in formats that must declare each node once. The order of the declarations gives the ranks. */
uint32_t p2pi_graph_declare(p2pi_graph_reader *self, p2pi_span id);
/** Set the name of a node. The default is its id. */
void p2pi_graph_label(p2pi_graph_reader *self, uint32_t node, p2pi_span label);
/** Add an edge. The weight may be empty. Formats without ids set out->nodes, and pass ranks. */
void p2pi_graph_edge(p2pi_graph_reader *self, uint32_t u, uint32_t v, p2pi_span weight);

/** Give the nodes their ranks and names, free the reader, and return its status. */
p2p_status p2pi_graph_finish(p2pi_graph_reader *self);

/** The finite number that fills the span, or NaN. */
double p2pi_graph_number(p2pi_span text);
/** Returns true if two names have the same key (words.h). */
bool p2pi_graph_names_match(p2pi_span a, p2pi_span b);
/** Compare with a lower-case word, ignoring the case of ASCII letters. */
bool p2pi_graph_word_is(p2pi_span text, const char *word);

#endif
