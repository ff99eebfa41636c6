/* Replaces graphml.c in a build without the optional file formats. */
#include "core/topology/files/graph_formats.h"

#include "core/base/left_out.h"

void
p2pi_graphml_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    (void)text;
    graph->status =
        p2p_fail(P2P_ENOTSUP, "%s: " P2PI_LEFT_OUT("GraphML and GEXF", "--enable-formats"), graph->out->source);
}
