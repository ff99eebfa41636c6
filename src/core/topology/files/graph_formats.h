/* The parsers of graph files. A function p2pi_is_NAME recognises a format by the start of its text. */
#ifndef P2PI_GRAPH_FORMATS_H
#define P2PI_GRAPH_FORMATS_H

#include "core/topology/files/graph_reader.h"

bool p2pi_is_dot(p2pi_span text);
bool p2pi_is_gml(p2pi_span text);
bool p2pi_is_matrix_market(p2pi_span text);
bool p2pi_is_pajek(p2pi_span text);

void p2pi_dot_parse(p2pi_graph_reader *graph, p2pi_span text);
void p2pi_gml_parse(p2pi_graph_reader *graph, p2pi_span text);
void p2pi_matrix_market_parse(p2pi_graph_reader *graph, p2pi_span text);
void p2pi_pajek_parse(p2pi_graph_reader *graph, p2pi_span text);
/** GraphML and GEXF. */
void p2pi_graphml_parse(p2pi_graph_reader *graph, p2pi_span text);

/* These formats have no signature. p2pi_graph_list_parse guesses the format, and calls its parser. */
void p2pi_graph_list_parse(p2pi_graph_reader *graph, p2pi_span text);
void p2pi_edge_list_parse(p2pi_graph_reader *graph, p2pi_span text);
void p2pi_adjacency_list_parse(p2pi_graph_reader *graph, p2pi_span text);
void p2pi_adjacency_matrix_parse(p2pi_graph_reader *graph, p2pi_span text);
void p2pi_multiline_list_parse(p2pi_graph_reader *graph, p2pi_span text);
void p2pi_lgl_parse(p2pi_graph_reader *graph, p2pi_span text);

/** Returns true if a header or a comment shows that the text is an edge list. */
bool p2pi_is_edge_list(p2pi_span text);
/** Returns true if the first row is a single number, and the other rows have equal lengths. */
bool p2pi_is_counted_edge_list(p2pi_span text);

#endif
